#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Fails when a command of muster writes text of others to the terminal without
# tools/common/cli/output.h, which takes out what would steer it. The commands that agents call
# hand values over as they are; the line editor draws itself.
#
# usage: output.sh; srcdir as make sets it.

set -eu
cd "${srcdir:-$(dirname -- "$0")/../..}"
found=$(grep -nE '(^|[^a-z_])(printf|puts|vprintf)\(|fputs\([^"].*stdout|fprintf\(std(out|err), [^"]*"[^"]*%[^"]*s' \
    tools/muster/*.c tools/muster/*/*.c tools/common/*/*.c tools/setup/*.c tools/shell/*.c \
    tools/pcmk/pcmk.c tools/pcmk/classic*.c |
    grep -vE '^tools/(common/cli/output|common/cli/tool|shell/line)\.c:' || true)
if [ -n "$found" ]; then
    printf '%s\n' "$found" >&2
    echo "these go through tools/common/cli/output.h" >&2
    exit 1
fi
