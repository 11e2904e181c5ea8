dnl SPDX-License-Identifier: GPL-2.0-or-later
AC_PREREQ([2.69])
AC_INIT([muster], [0.5.0])
AC_CONFIG_SRCDIR([lib/base/panic.h])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_HEADERS([config.h])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects no-define tar-ustar dist-xz no-dist-gzip])
AM_SILENT_RULES([yes])
AM_MAINTAINER_MODE([enable])

AC_USE_SYSTEM_EXTENSIONS
AC_PROG_CC
AM_PROG_AR
AM_PROG_CC_C_O
AC_PROG_RANLIB
dnl Without automake's u, of which today's ar says that it ignores it.
AC_SUBST([ARFLAGS], [cr])
AC_PROG_LN_S
AC_PROG_SED
AC_PROG_MKDIR_P
PKG_PROG_PKG_CONFIG([0.29])
AC_PATH_PROG([PYTHON3], [python3], [/usr/bin/python3])

dnl Multiarch folders and the like follow the system's layout unless told
dnl otherwise: the places in muster(7) are fixed names.
AS_IF([test "x$prefix" = xNONE], [prefix=/usr])
AS_IF([test "x$sysconfdir" = 'x${prefix}/etc' && test "x$prefix" = x/usr],
      [sysconfdir=/etc])
AS_IF([test "x$localstatedir" = 'x${prefix}/var' && test "x$prefix" = x/usr],
      [localstatedir=/var])

dnl PAM, logrotate and firewalld read nothing below /usr/local.
AS_CASE([$prefix], [/usr|/usr/local], [systemprefix=/usr], [systemprefix='${prefix}'])
AS_IF([test "x$sysconfdir" = 'x${prefix}/etc' && test "x$prefix" = x/usr/local],
      [systemconfdir=/etc], [systemconfdir='${sysconfdir}'])
AC_SUBST([systemprefix])
AC_SUBST([systemconfdir])

mu_logrotate=`PATH=$PATH:/usr/sbin logrotate --version 2>&1 | $SED -n '1s/^logrotate //p'`
AS_VERSION_COMPARE([${mu_logrotate:-3.21}], [3.21], [mu_old_logrotate=yes])
AM_CONDITIONAL([OLD_LOGROTATE], [test "x$mu_old_logrotate" = xyes])

dnl MU_TRY_FLAGS(VARIABLE, FLAGS): append the flags that the compiler takes.
dnl -Werror makes clang refuse unknown warnings instead of noting them.
AC_DEFUN([MU_TRY_FLAGS], [
  for mu_flag in $2; do
    mu_save_CFLAGS=$CFLAGS
    CFLAGS="-Werror $mu_flag"
    AC_MSG_CHECKING([whether $CC takes $mu_flag])
    AC_COMPILE_IFELSE([AC_LANG_PROGRAM([], [])],
      [AC_MSG_RESULT([yes]); $1="$$1 $mu_flag"], [AC_MSG_RESULT([no])])
    CFLAGS=$mu_save_CFLAGS
  done])

AC_ARG_ENABLE([werror],
  [AS_HELP_STRING([--enable-werror], [turn warnings into errors])])
AC_ARG_ENABLE([sanitize],
  [AS_HELP_STRING([--enable-sanitize], [build with ASan and UBSan])])

MU_CFLAGS="-std=gnu17"
MU_TRY_FLAGS([MU_CFLAGS], [-Wall -Wextra -Wpedantic -Wshadow -Wconversion dnl
  -Wsign-conversion -Wcast-qual -Wcast-align -Wpointer-arith -Wundef -Wvla dnl
  -Wformat=2 -Wwrite-strings -Wstrict-prototypes -Wmissing-prototypes dnl
  -Wmissing-declarations -Wold-style-definition -Wnested-externs dnl
  -Wredundant-decls -Wswitch-enum -Wimplicit-fallthrough dnl
  -Wnull-dereference -Wdouble-promotion -Wfloat-equal -Walloca dnl
  -Wframe-larger-than=4096 -Wdate-time -Wunused-macros dnl
  -Wcast-align=strict -Wformat-signedness -Wduplicated-cond dnl
  -Wduplicated-branches -Wlogical-op -Wjump-misses-init dnl
  -Warith-conversion -Wstack-usage=4096 -Wtrampolines -Wbidi-chars=any dnl
  -Wmissing-variable-declarations -Wcomma -Wconditional-uninitialized dnl
  -Wassign-enum])
AS_IF([test "x$enable_werror" = xyes], [MU_CFLAGS="$MU_CFLAGS -Werror"])

MU_HARDENING=""
AS_IF([test "x$enable_sanitize" = xyes], [
  MU_CFLAGS="$MU_CFLAGS -fsanitize=address,undefined -fno-sanitize-recover=all"
  MU_TRY_FLAGS([MU_CFLAGS], [-Wno-stack-usage -Wno-frame-larger-than -Wno-null-dereference])
  MU_LDFLAGS="-fsanitize=address,undefined"
], [
  dnl The level of a distribution's flags or compiler prevails.
  AC_COMPILE_IFELSE([AC_LANG_SOURCE([[
    #if defined _FORTIFY_SOURCE || !defined __OPTIMIZE__
    #error already set, or without effect
    #endif
    int unused;]])], [MU_HARDENING="-D_FORTIFY_SOURCE=2"])
  MU_TRY_FLAGS([MU_HARDENING], [-fstack-protector-strong dnl
    -fstack-clash-protection -fcf-protection])
  MU_LDFLAGS="-Wl,-z,relro,-z,now"
])
MU_TRY_FLAGS([MU_HARDENING],
  [-fno-omit-frame-pointer -fno-strict-aliasing -fPIE])
MU_SHARED_LDFLAGS=$MU_LDFLAGS
MU_LDFLAGS="$MU_LDFLAGS -pie"

# muster-guard locks all of its code in memory. With the shared C library that is twice as much.
AC_ARG_ENABLE([static-guard],
  [AS_HELP_STRING([--disable-static-guard], [link muster-guard with the shared C library])])
MU_GUARD_LDFLAGS=$MU_LDFLAGS
AS_IF([test "x$enable_static_guard" != xno && test "x$enable_sanitize" != xyes], [
  mu_save_CFLAGS=$CFLAGS
  CFLAGS="$CFLAGS -fPIE -static-pie"
  AC_MSG_CHECKING([whether $CC can link with -static-pie])
  AC_LINK_IFELSE([AC_LANG_PROGRAM([], [])],
    [AC_MSG_RESULT([yes]); MU_GUARD_LDFLAGS="$MU_SHARED_LDFLAGS -static-pie"],
    [AC_MSG_RESULT([no])
     AS_IF([test "x$enable_static_guard" = xyes],
       [AC_MSG_ERROR([--enable-static-guard needs the static C library])])])
  CFLAGS=$mu_save_CFLAGS
])
AC_SUBST([MU_GUARD_LDFLAGS])

AM_CONDITIONAL([SANITIZE], [test "x$enable_sanitize" = xyes])
AC_SUBST([MU_CFLAGS])
AC_SUBST([MU_HARDENING])
AC_SUBST([MU_LDFLAGS])
AC_SUBST([MU_SHARED_LDFLAGS])

PKG_CHECK_MODULES([XML], [libxml-2.0 >= 2.9.10])
PKG_CHECK_MODULES([COROSYNC],
  [libcpg >= 3.1.6 libquorum >= 3.1.6 libcmap >= 3.1.6 libcfg >= 3.1.6
   libvotequorum >= 3.1.6 libcorosync_common >= 3.1.6])
PKG_CHECK_MODULES([QB], [libqb >= 2.0.0])
PKG_CHECK_MODULES([SYSTEMD], [libsystemd >= 247])
PKG_CHECK_MODULES([JANSSON], [jansson >= 2.12])
PKG_CHECK_MODULES([ZLIB], [zlib >= 1.2.9])
dnl The connection by which a machine joins: PBKDF2 and TLS 1.3 with shared keys.
PKG_CHECK_MODULES([GNUTLS], [gnutls >= 3.6.13])
dnl Addresses and links.
PKG_CHECK_MODULES([MNL], [libmnl >= 1.0.4])
dnl Health checks by HTTP and HTTPS.
PKG_CHECK_MODULES([CURL], [libcurl >= 7.68])
dnl The agent for PostgreSQL.
PKG_CHECK_MODULES([PQ], [libpq >= 13])
dnl The full screen of muster top.
PKG_CHECK_MODULES([NCURSES], [ncursesw >= 6.0])
dnl The shell of the operator's command.
PKG_CHECK_MODULES([EDIT], [libedit >= 3.0])
PKG_CHECK_MODULES([CHECK], [check >= 0.15], [mu_check=yes], [mu_check=no])

AC_CHECK_HEADER([security/pam_appl.h], [],
  [AC_MSG_ERROR([jobs need PAM: install its development package])])

dnl The page: built where its libraries are, unless somebody wants none.
AC_ARG_ENABLE([web],
  [AS_HELP_STRING([--enable-web],
    [build muster-web (default: where libmicrohttpd is found)])],
  [], [enable_web=auto])
AS_IF([test "x$enable_web" != xno], [
  PKG_CHECK_MODULES([MICROHTTPD], [libmicrohttpd >= 0.9.71], [mu_web=yes], [mu_web=no])
  AS_IF([test "x$enable_web$mu_web" = xyesno],
    [AC_MSG_ERROR([muster-web needs libmicrohttpd: install its development package, dnl
or specify --disable-web])])
  enable_web=$mu_web])
AM_CONDITIONAL([WEB], [test "x$enable_web" = xyes])
AC_SUBST([PAM_LIBS], [-lpam])
AC_ARG_WITH([pam-stack],
  [AS_HELP_STRING([--with-pam-stack=NAME],
    [PAM stack to include: common (Debian, SUSE), password-auth (RHEL) or
     another file in pam.d (default: that of this system)])],
  [],
  [AS_IF([test -f /etc/pam.d/password-auth], [with_pam_stack=password-auth],
         [test -f /etc/pam.d/system-auth], [with_pam_stack=system-auth],
         [with_pam_stack=common])])
AS_IF([test "x$with_pam_stack" = xcommon],
  [PAM_AUTH=common-auth PAM_ACCOUNT=common-account],
  [PAM_AUTH=$with_pam_stack PAM_ACCOUNT=$with_pam_stack])
AC_SUBST([PAM_AUTH])
AC_SUBST([PAM_ACCOUNT])

AC_ARG_WITH([systemdsystemunitdir],
  [AS_HELP_STRING([--with-systemdsystemunitdir=DIR],
    [where systemd looks for units (default PREFIX/lib/systemd/system)])],
  [],
  [with_systemdsystemunitdir='${prefix}/lib/systemd/system'])
AC_SUBST([systemdsystemunitdir], [$with_systemdsystemunitdir])

# Agents are looked for in one place, wherever the rest goes; a prefix that is nobody's
# system, as for 'make distcheck', keeps them.
AC_ARG_WITH([ocfdir],
  [AS_HELP_STRING([--with-ocfdir=DIR],
    [where cluster managers look for OCF agents (default /usr/lib/ocf)])],
  [],
  [AS_CASE([$prefix], [NONE|/usr|/usr/local],
    [with_ocfdir=/usr/lib/ocf],
    [with_ocfdir='${prefix}/lib/ocf'])])
AC_SUBST([ocfrootdir], [$with_ocfdir])

AC_CONFIG_FILES([Makefile])
AC_OUTPUT

AS_IF([test "x$mu_web" = xno],
  [AC_MSG_WARN([the web console is not built: it needs libmicrohttpd 0.9.71 or later])])
AS_IF([test "x$mu_check" = xno],
  [AC_MSG_WARN(["make check" will fail: the unit tests need Check 0.15 or later])])
