#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The checks of "make distcheck" without its build: the tarball has every source file, building
# changed none, and "make uninstall" and "make distclean" leave nothing behind.
#
# Usage: dist.sh BUILD TREE UNPACKED
#
# BUILD is a finished build, and TREE its installation. The tarball is extracted into UNPACKED.

set -eu
source=$(cd "$(dirname -- "$0")/../.." && pwd)
build=$1.dist
tree=$(realpath "$2").dist
unpacked=$3
status=0

# none PROBLEM FILES
none() {
    [ -n "$2" ] || return 0
    printf '%s:\n%s\n' "$1" "$2"
    status=1
}

rm -rf "$build" "$tree" "$unpacked"
cp -al "$1" "$build"
cp -al "$2" "$tree"
mkdir "$unpacked"

XZ_OPT=-0 make -s -C "$build" dist
tar -xf "$build"/muster-*.tar.xz -C "$unpacked" --strip-components=1
rm "$build"/muster-*.tar.xz
if [ -d "$source/.git" ]; then
    none "missing from the tarball; list them in an Automake file" "$(
        git -C "$source" ls-files ':!*.gitignore' | while read -r file; do
            [ -e "$unpacked/$file" ] || echo "$file"
        done
    )"
    none "written into the source directory" "$(git -C "$source" status --short)"
else
    echo "skipped: the source is not a git repository"
fi

# The tarball can be made again from itself, and obeys another prefix.
mkdir "$build/again"
configure=$(realpath "$unpacked")/configure
(cd "$build/again" && "$configure" -q --disable-dependency-tracking --prefix=/opt/muster && make -s distdir)
none "installed outside of --prefix" "$(
    make -n -C "$build/again" install DESTDIR=/DESTDIR | grep -o '/DESTDIR/[[:alnum:]/._-]*' |
        grep -v '^/DESTDIR/opt/muster/' | sort -u
)"
rm -rf "$build/again"

make -s -C "$build" uninstall DESTDIR="$tree" >/dev/null
none 'left by "make uninstall"' "$(find "$tree" ! -type d)"
make -s -C "$build" distclean
none 'left by "make distclean"' "$(find "$build" -type f)"
exit "$status"
