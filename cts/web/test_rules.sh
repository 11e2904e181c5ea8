#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Prometheus accepts the alerting rules, and each fires when it should.

set -eu
here=$(dirname "$0")
command -v promtool >/dev/null || {
    echo "needs promtool; cts/packages installs it"
    exit 77
}
promtool check rules "$here/../../daemon/web/muster-alerts.yml"
promtool test rules "$here/rules.yml"
