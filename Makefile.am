# SPDX-License-Identifier: GPL-2.0-or-later
# One Makefile: this file declares the lists, the fragments append to them.

ACLOCAL_AMFLAGS =
AM_CFLAGS = $(MU_CFLAGS) $(MU_HARDENING)
AM_CPPFLAGS = -I$(srcdir)/lib -I$(srcdir)
AM_LDFLAGS = $(MU_LDFLAGS)
# On hardened systems, the umask of root would hide the installed files from other users.
MKDIR_P = umask 022 && @MKDIR_P@

noinst_LIBRARIES =
noinst_PROGRAMS =
sbin_PROGRAMS =
bin_PROGRAMS =
bin_SCRIPTS =
dist_bin_SCRIPTS =
dist_sbin_SCRIPTS =
check_LIBRARIES =
check_PROGRAMS =
check_SCRIPTS =
dist_check_SCRIPTS =
dist_doc_DATA = NEWS SECURITY.md
dist_man_MANS =
dist_noinst_DATA =
dist_noinst_SCRIPTS =
noinst_HEADERS =
EXTRA_DIST = debian doc README.md COPYING .clang-format .clang-tidy .editorconfig .gitattributes .ci/run
CLEANFILES =
TESTS =
BUILT_SOURCES =

include lib/lib.am
include daemon/daemon.am
include agents/agents.am
include tools/tools.am
include cts/cts.am
include cts/unit/daemon.am
include man/man.am
include doc/doc.am
