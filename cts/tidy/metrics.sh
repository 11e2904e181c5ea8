#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Fails when a command formats the labels of a metric itself, and so might not escape them.
#
# usage: metrics.sh; srcdir as make sets it.

set -eu
cd "${srcdir:-$(dirname -- "$0")/../..}"
if grep -nE '[{,][a-z_]+=\\"' tools/common/metrics/*.c tools/muster/status/metrics.c >&2; then
    echo "use mu_metric_write() of tools/common/metrics/metric.h" >&2
    exit 1
fi
