#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Tells the cluster that a backup runs on this node, for a rule such as
#   location web-away web rule -100: backup eq running
# and waits until services that give way to it have done so.
#
# usage: backup.sh COMMAND...

set -eu

# "local" is the name of this node.
node=$(muster api nodes | sed -n 's/.*"local": *"\([^"]*\)".*/\1/p' | head -n 1)
trap 'muster api attribute "node=$node" name=backup >/dev/null' EXIT
muster api attribute "node=$node" name=backup value=running >/dev/null
muster --timeout 5min api wait >/dev/null
"$@"
