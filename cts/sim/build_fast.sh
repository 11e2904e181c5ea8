#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Builds DIRECTORY/cts/sim/sim for long runs, with GCC's profile-guided and link-time optimization.
# All assertions stay.
#
# usage: build_fast.sh DIRECTORY; after autoreconf.

set -eu
top=$(cd "$(dirname "$0")/../.." && pwd)
flags="-O2 -march=native -fomit-frame-pointer -fno-plt -w"

mkdir "${1:?usage: build_fast.sh DIRECTORY}"
cd "$1"
"$top/configure" -q --disable-dependency-tracking CC=gcc AR=gcc-ar RANLIB=gcc-ranlib
make -s -j"$(nproc)" CFLAGS="$flags -fprofile-generate" cts/sim/sim
cts/sim/sim --brief --seeds 1-60
find . -name '*.o' -delete
make -s -j"$(nproc)" CFLAGS="$flags -fprofile-use -flto=auto" cts/sim/sim
