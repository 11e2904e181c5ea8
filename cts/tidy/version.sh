#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The version is set in configure.ac. Fails when the newest entry of debian/changelog has
# another one, when NEWS lacks it, or when a source file or a manual repeats it.
#
# usage: version.sh; srcdir as make sets it.

set -eu
cd "${srcdir:-$(dirname -- "$0")/../..}"
version=$(sed -n 's/^AC_INIT(\[muster\], \[\([^]]*\)\].*/\1/p' configure.ac)
packaged=$(sed -n '1s/^muster (\([^)]*\)).*/\1/p' debian/changelog)
if [ -z "$version" ] || [ "$version" != "$packaged" ]; then
    echo "configure.ac has version \"$version\", debian/changelog has \"$packaged\";" \
        "add a changelog entry" >&2
    exit 1
fi
if ! grep -qxF "RELEASE ${version%.*}" NEWS; then
    echo "NEWS has no section \"RELEASE ${version%.*}\"; add the release notes" >&2
    exit 1
fi
if ! grep -qx "Version: *$version" rpm/muster.spec; then
    echo "rpm/muster.spec does not have version \"$version\"; correct its Version tag" >&2
    exit 1
fi
if ! grep -qxF "version: $version" tools/ansible/galaxy.yml; then
    echo "tools/ansible/galaxy.yml does not have version \"$version\"; correct it" >&2
    exit 1
fi
if grep -rnwFI --exclude=galaxy.yml --exclude-dir=.deps --exclude='*.pc' --exclude='*.log' \
    -- "$version" README.md agents daemon lib man tools >&2; then
    echo "these lines repeat the version; use PACKAGE_VERSION from config.h" >&2
    exit 1
fi
