#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Fails when code has its own list of the agents that manage an IP address.
#
# usage: address_agents.sh; srcdir as make sets it.

set -eu
cd "${srcdir:-$(dirname -- "$0")/../..}"
if grep -rnE --include='*.[ch]' '"[^"]*\<(IPaddr|IPv6addr)\>' lib daemon tools agents |
    grep -v '^lib/model/ip_params.c:'; then
    echo "call mu_ip_params_is_address_type() instead" >&2
    exit 1
fi
