dnl What this machine has and what was asked for; the result is config.h and one Makefile.
AC_PREREQ([2.69])
AC_INIT([pseudo-cluster], [0.1.0], [], [pseudo-cluster])
dnl The lists of C files for Makefile.am.
m4_syscmd([./sources.sh])
AC_CONFIG_SRCDIR([lib/wire/proto.h])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_HEADERS([config.h])
AC_CANONICAL_HOST
AM_INIT_AUTOMAKE([1.15 foreign subdir-objects no-dependencies tar-pax -Wall -Wno-portability])
AM_SILENT_RULES([yes])

dnl Without CFLAGS, the build is made for a short first start: no debug information, and the levels of optimization of Makefile.am.
AM_CONDITIONAL([DEFAULT_CFLAGS], [test "x${CFLAGS+given}" = x])
: ${CFLAGS=-O2}

dnl pip, npm and the Debian package do not run ./bootstrap, so configure uses its search for a compiler.
AC_MSG_CHECKING([for a compiler with C23])
c23_compiler=`CC=$CC CPPFLAGS=$CPPFLAGS $SHELL "$srcdir/bootstrap" --compiler "$ac_tool_prefix" 2>&AS_MESSAGE_LOG_FD`
dnl If --host equals --build, the compiler needs no prefix.
AS_IF([test "x$c23_compiler" = x && test "x$ac_tool_prefix" != x && test "x$cross_compiling" = xno],
  [c23_compiler=`CC=$CC CPPFLAGS=$CPPFLAGS $SHELL "$srcdir/bootstrap" --compiler 2>&AS_MESSAGE_LOG_FD`])
AC_MSG_RESULT([${c23_compiler:-none}])
AS_IF([test "x$c23_compiler" != x], [CC=$c23_compiler],
  [test "x$CC" != x], [AC_MSG_ERROR([CC=$CC cannot compile C23; config.log has the cause.
Unset CC, or set it to gcc 14, clang 19 or a later release.])],
  [test "x$cross_compiling" != xno], [AC_MSG_ERROR([no compiler in PATH has the prefix $ac_tool_prefix and can compile C23.
Set CC to a compiler for $host_alias: gcc 14, clang 19 or a later release.])],
  [AC_MSG_ERROR([no compiler in PATH can compile C23.
Install gcc 14, clang 19 or a later release (Debian 12: clang-22), or run ./bootstrap in a checkout.])])
AC_SUBST([STD_CFLAGS], [-std=gnu23])
AC_PROG_CC
AC_USE_SYSTEM_EXTENSIONS
AM_PROG_AR
: ${ARFLAGS=cr}
AC_SUBST([ARFLAGS])
AC_PROG_RANLIB
AC_PROG_LN_S
AC_CHECK_TOOL([NM], [nm], [nm])
AC_CHECK_TOOL([OBJDUMP], [objdump], [objdump])
AC_CHECK_TOOL([OBJCOPY], [objcopy], [objcopy])
m4_ifndef([PKG_PROG_PKG_CONFIG], [m4_fatal([pkg-config is missing: install it or pkgconf, and run autoreconf again])])
PKG_PROG_PKG_CONFIG

dnl Each probe reaches its function through the header that our code includes, because a header can rename the function. On macOS, libSystem
dnl has dn_expand, but a call of it needs res_9_dn_expand of libresolv.

dnl TRY_LIBRARY(NAME, HEADER, FUNCTION, IF-FOUND, IF-NOT): tests that a program can call the function with NAME_CFLAGS and NAME_LIBS.
dnl Name the newest function that we call. The library can be too old, or be made for another C library than the compiler's.
AC_DEFUN([TRY_LIBRARY], [
  AC_MSG_CHECKING([for $3])
  former_cppflags=$CPPFLAGS former_libs=$LIBS
  CPPFLAGS="$CPPFLAGS $$1_CFLAGS" LIBS="$$1_LIBS $LIBS"
  AC_LINK_IFELSE([AC_LANG_PROGRAM([[#include <stdio.h>
#include <$2>]], [[void (*volatile address)(void) = (void (*)(void))$3; return !address;]])], [usable=yes], [usable=no])
  CPPFLAGS=$former_cppflags LIBS=$former_libs
  AC_MSG_RESULT([$usable])
  AS_IF([test "x$usable" = xyes], [$4], [$5])])

dnl REQUIRE_LIBRARY(NAME, MODULES, HEADER, FUNCTION)
AC_DEFUN([REQUIRE_LIBRARY], [
  PKG_CHECK_MODULES([$1], [$2])
  TRY_LIBRARY([$1], [$3], [$4], [], [AC_MSG_ERROR([$PKG_CONFIG finds $2, but $CC cannot link $4; config.log has the cause])])])

dnl OPTIONAL_LIBRARY(NAME, MODULE, HEADER, FUNCTION, VARIABLE): sets the variable to yes or no. With no, the flags are empty.
AC_DEFUN([OPTIONAL_LIBRARY], [
  $5=no
  PKG_CHECK_MODULES([$1], [$2], [
    TRY_LIBRARY([$1], [$3], [$4], [$5=yes], [
      $1_CFLAGS= $1_LIBS=
      AC_MSG_WARN([building without $2, because the installed library lacks $4])])], [:])])

dnl TRY_HEADER(NAME, HEADER, FUNCTION, IF-FOUND): tests that the header declares the function with NAME_CFLAGS. It is for libraries that the
dnl programs load on demand.
AC_DEFUN([TRY_HEADER], [
  former_cppflags=$CPPFLAGS
  CPPFLAGS="$CPPFLAGS $$1_CFLAGS"
  AC_CHECK_DECL([$3], [$4], [], [[#include <$2>]])
  CPPFLAGS=$former_cppflags])

dnl SEARCH_LIBRARY(FUNCTION, LIBRARY, INCLUDES, BODY, IF-FOUND, IF-NOT): links a program with the C library alone, and then with the library,
dnl which stays in LIBS if the program needs it.
AC_DEFUN([SEARCH_LIBRARY], [
  AC_MSG_CHECKING([for the library with $1])
  former_libs=$LIBS found=no
  for flag in "" m4_ifval([$2], [-l$2]); do
    LIBS="$flag $former_libs"
    AC_LINK_IFELSE([AC_LANG_PROGRAM([[$3]], [[$4]])], [found=${flag:-libc}; break], [LIBS=$former_libs])
  done
  AC_MSG_RESULT([$found])
  AS_IF([test "x$found" != xno], [$5], [$6])])

AC_ARG_ENABLE([sanitizers],
  [AS_HELP_STRING([--enable-sanitizers], [build with AddressSanitizer and UndefinedBehaviorSanitizer])])
AC_ARG_ENABLE([tsan],
  [AS_HELP_STRING([--enable-tsan], [build with ThreadSanitizer])])
AC_ARG_ENABLE([fuzzers],
  [AS_HELP_STRING([--enable-fuzzers], [build the libFuzzer programs, and everything with their sanitizers (needs CC=clang-22)])])
AC_ARG_ENABLE([linux],
  [AS_HELP_STRING([--disable-linux], [on Linux, compile the code for other systems instead (tests/systems/run does)])])
AC_ARG_ENABLE([werror],
  [AS_HELP_STRING([--enable-werror], [treat warnings as errors (CI does)])])

WARN_CFLAGS="-Wall -Wextra -Wshadow -Wconversion -Wno-sign-conversion -Wstrict-prototypes -Wmissing-prototypes -Wvla"
AS_IF([test "x$enable_werror" = xyes], [WARN_CFLAGS="$WARN_CFLAGS -Werror"])
AS_IF([test "x$enable_sanitizers" = xyes && test "x$enable_tsan" = xyes],
  [AC_MSG_ERROR([--enable-sanitizers and --enable-tsan exclude each other: choose one])])
SAN_CFLAGS=
AS_IF([test "x$enable_sanitizers" = xyes],
  [SAN_CFLAGS="-fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer"])
AS_IF([test "x$enable_tsan" = xyes], [SAN_CFLAGS="-fsanitize=thread -fno-omit-frame-pointer"])
FUZZ_LDFLAGS=
AS_IF([test "x$enable_fuzzers" = xyes], [
  AS_IF([test "x$enable_tsan" = xyes], [AC_MSG_ERROR([--enable-fuzzers and --enable-tsan exclude each other: choose one])])
  SAN_CFLAGS="-fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer"
  FUZZ_LDFLAGS="-fsanitize=fuzzer,address,undefined"
  AC_MSG_CHECKING([whether $CC has libFuzzer])
  former_cflags=$CFLAGS
  CFLAGS="$CFLAGS $FUZZ_LDFLAGS"
  AC_LINK_IFELSE([AC_LANG_SOURCE([[
    int LLVMFuzzerTestOneInput(const unsigned char *p, unsigned long n) { return p == 0 && n == 1; }]])],
    [AC_MSG_RESULT([yes])],
    [AC_MSG_RESULT([no])
     AC_MSG_ERROR([--enable-fuzzers needs clang with its compiler-rt: configure CC=clang-22, Debian: clang-22 libclang-rt-22-dev])])
  CFLAGS=$former_cflags])
AM_CONDITIONAL([ENABLE_FUZZERS], [test "x$enable_fuzzers" = xyes])
AC_SUBST([FUZZ_LDFLAGS])
AC_SUBST([WARN_CFLAGS])
AC_SUBST([SAN_CFLAGS])

dnl Asserts name their file: by its path in the sources, wherever these are.
PREFIX_CFLAGS=
AS_IF([test "x$srcdir" != x.], [PREFIX_CFLAGS='-fmacro-prefix-map=$(srcdir)/='])
AC_SUBST([PREFIX_CFLAGS])

dnl Asserts state what cannot be; they stay on in every build.
case " $CPPFLAGS $CFLAGS " in
  *" -DNDEBUG "* | *" -DNDEBUG="*) AC_MSG_ERROR([asserts stay on in every build: remove -DNDEBUG from CPPFLAGS and CFLAGS]);;
esac

dnl extra: HTTP. Both are in the package of libevent itself.
REQUIRE_LIBRARY([LIBEVENT], [libevent_core >= 2.1 libevent_extra >= 2.1], [event2/http.h], [evhttp_set_bevcb])
REQUIRE_LIBRARY([SQLITE], [sqlite3 >= 3.36], [sqlite3.h], [sqlite3_serialize])
dnl Apple's SQLite rejects a connection after one of its open files has been linked, renamed or deleted. The store does all three.
dnl Any other SQLite on a Mac is in a folder that the linker must be given.
AS_CASE([$host_os], [darwin*], [
  sqlite_of_apple=yes
  for flag in $SQLITE_LIBS; do
    AS_CASE([$flag], [-L/usr/lib | -L*.sdk/usr/lib], [], [-L* | /*], [sqlite_of_apple=no])
  done
  AS_IF([test "x$sqlite_of_apple" = xyes],
    [AC_MSG_ERROR([the SQLite of macOS cannot be used: it reports a disk I/O error after a server has made a hard link to its open log.
Run "brew install sqlite" and ./bootstrap, or add the folder lib/pkgconfig of another SQLite to PKG_CONFIG_PATH.])])])
dnl Apache ZooKeeper's files have zlib's checksum, and can be compressed. All programs that open a store need both libraries.
PKG_CHECK_MODULES([ZLIB], [zlib], [:], [ZLIB_LIBS=-lz])
TRY_LIBRARY([ZLIB], [zlib.h], [adler32_z], [], [AC_MSG_ERROR([zlib 1.2.9 or later is missing; ./bootstrap names its package])])
SQLITE_LIBS="$SQLITE_LIBS $ZLIB_LIBS"
REQUIRE_LIBRARY([CRYPTO], [libcrypto >= 3], [openssl/provider.h], [OSSL_PROVIDER_load])
REQUIRE_LIBRARY([SSL], [libssl >= 3], [openssl/ssl.h], [SSL_CTX_set_ciphersuites])
REQUIRE_LIBRARY([JANSSON], [jansson >= 2.12], [jansson.h], [json_sprintf])
dnl up --like reads Compose files and Kubernetes objects.
REQUIRE_LIBRARY([YAML], [yaml-0.1 >= 0.2.2], [yaml.h], [yaml_parser_parse])
OPTIONAL_LIBRARY([CHECK], [check >= 0.13], [check.h], [srunner_create], [have_check])
AC_PREPROC_IFELSE([AC_LANG_SOURCE([[
#ifndef __linux__
#error
#endif]])], [linux=yes], [linux=no])
AM_CONDITIONAL([LINUX], [test "x$linux" = xyes && test "x$enable_linux" != xno])
AM_COND_IF([LINUX], [AC_DEFINE([HAVE_LINUX_CODE], [1], [Define to 1 if the programs contain the code for Linux. The tests read it.])])
AM_CONDITIONAL([HAVE_CHECK], [test "x$have_check" = xyes])
SEARCH_LIBRARY([swapcontext], [], [#include <ucontext.h>], [static ucontext_t from, to; return swapcontext(&from, &to);],
  [have_swapcontext=yes], [have_swapcontext=no])
AM_CONDITIONAL([HAVE_SWAPCONTEXT], [test "x$linux$have_swapcontext" = xyesyes])
SEARCH_LIBRARY([pthread_create], [pthread], [#include <pthread.h>
static void *run(void *arg) { return arg; }], [pthread_t thread; return pthread_create(&thread, 0, run, 0);],
  [], [AC_MSG_ERROR([$CC cannot link pthread_create; config.log has the cause])])
SEARCH_LIBRARY([dlopen], [dl], [#include <dlfcn.h>], [return !dlopen("a", RTLD_NOW);])

dnl These are the calls of lib/os/names/services.c, which looks up SRV records.
SEARCH_LIBRARY([dn_expand], [resolv], [#include <netinet/in.h>
#include <arpa/nameser.h>
#include <resolv.h>], [
  static unsigned char answer@<:@512@:>@;
  static char host@<:@NS_MAXDNAME@:>@;
#if __RES >= 19991006
  static struct __res_state resolver;
  int len = res_ninit(&resolver) + res_nsearch(&resolver, "a", ns_c_in, ns_t_srv, answer, sizeof answer);
  res_nclose(&resolver);
#else
  int len = res_search("a", ns_c_in, ns_t_srv, answer, sizeof answer);
#endif
  return dn_skipname(answer, answer + len) + dn_expand(answer, answer + len, answer, host, sizeof host);],
  [AC_DEFINE([HAVE_RESOLVER], [1], [Define to 1 if programs can call the functions of resolv.h.])],
  [AC_MSG_WARN([building without SRV records (dns-srv://), because $CC cannot link the functions of resolv.h])])

dnl The shell edits lines where libedit is there, and reads them plainly where it is not.
OPTIONAL_LIBRARY([LIBEDIT], [libedit], [editline/readline.h], [rl_replace_line], [have_libedit])
AS_IF([test "x$have_libedit" = xyes], [AC_DEFINE([HAVE_LIBEDIT], [1], [Define to 1 if libedit is there.])])

dnl Watch draws on a terminal where ncurses is there, and prints lines where it is not.
OPTIONAL_LIBRARY([NCURSES], [ncursesw], [curses.h], [use_default_colors], [have_ncurses])
AS_IF([test "x$have_ncurses" = xno], [OPTIONAL_LIBRARY([NCURSES], [ncurses], [curses.h], [use_default_colors], [have_ncurses])])
AS_IF([test "x$have_ncurses" = xyes], [AC_DEFINE([HAVE_NCURSES], [1], [Define to 1 if ncurses is there.])])

dnl glibc declares nftw(), wcwidth() and the functions for pseudo-terminals only on request. The flags of ncurses often contain the
dnl same request, but the build must not depend on them.
FEATURE_CPPFLAGS=
AS_IF([test "x$linux" = xyes], [
  FEATURE_CPPFLAGS='-D_DEFAULT_SOURCE -D_XOPEN_SOURCE=600'
  AS_IF([test "x$enable_linux" = xno], [FEATURE_CPPFLAGS="$FEATURE_CPPFLAGS -U__linux__"])
  NCURSES_CFLAGS=`echo "$NCURSES_CFLAGS" | sed -e 's/-D_DEFAULT_SOURCE//' -e 's/-D_XOPEN_SOURCE=[[0-9]]*//'`])
AC_SUBST([FEATURE_CPPFLAGS])

dnl SASL DIGEST-MD5, for servers and shells that are told of a JAAS file.
AC_ARG_WITH([sasl],
  [AS_HELP_STRING([--with-sasl], [SASL DIGEST-MD5 with GNU SASL: yes, no, or auto for where it is there (auto)])], [],
  [with_sasl=auto])
have_gsasl=no
AS_IF([test "x$with_sasl" != xno], [OPTIONAL_LIBRARY([GSASL], [libgsasl >= 1.8], [gsasl.h], [gsasl_init], [have_gsasl])])
AS_IF([test "x$have_gsasl" = xyes], [AC_DEFINE([HAVE_GSASL], [1], [Define to 1 if GNU SASL is there.])],
  [test "x$with_sasl" = xyes], [AC_MSG_ERROR([--with-sasl needs GNU SASL (Debian: libgsasl-dev, Homebrew: gsasl): $GSASL_PKG_ERRORS])])
dnl Kerberos for SASL. Only the headers are needed, because programs load the library when a JAAS file names Kerberos.
AC_ARG_WITH([kerberos],
  [AS_HELP_STRING([--with-kerberos], [SASL GSSAPI with MIT Kerberos: yes, no, or auto for where it is there (auto)])], [],
  [with_kerberos=auto])
have_gssapi=no
AS_IF([test "x$with_kerberos" != xno],
  [PKG_CHECK_MODULES([GSSAPI], [mit-krb5-gssapi], [TRY_HEADER([GSSAPI], [gssapi/gssapi_ext.h], [gss_acquire_cred_from], [have_gssapi=yes])], [:])])
AS_IF([test "x$have_gssapi" = xyes], [AC_DEFINE([HAVE_GSSAPI], [1], [Define to 1 if the headers of MIT Kerberos are there.])],
  [test "x$with_kerberos" = xyes], [AC_MSG_ERROR([--with-kerberos needs MIT Kerberos (Debian: libkrb5-dev, Homebrew: krb5): $GSSAPI_PKG_ERRORS])])
AM_CONDITIONAL([HAVE_GSASL], [test "x$have_gsasl" = xyes])
AM_CONDITIONAL([HAVE_GSSAPI], [test "x$have_gssapi" = xyes])

dnl Snapshots of Apache ZooKeeper that are compressed with snappy. The library is loaded only for them, because it would double
dnl the time that a program needs to start.
AC_ARG_WITH([snappy],
  [AS_HELP_STRING([--with-snappy], [read snapshots that Apache ZooKeeper has compressed with snappy: yes, no, or auto for where it is there (auto)])],
  [], [with_snappy=auto])
have_snappy=no
AS_IF([test "x$with_snappy" != xno], [
  PKG_CHECK_MODULES([SNAPPY], [snappy], [:], [
    dnl Homebrew installs no file for pkg-config, and the compiler does not search its folders.
    snappy_prefix=`brew --prefix 2>/dev/null`/opt/snappy
    SNAPPY_CFLAGS=
    AS_IF([test -f "$snappy_prefix/include/snappy-c.h"], [SNAPPY_CFLAGS=-I$snappy_prefix/include SNAPPY_LIBS=-L$snappy_prefix/lib])])
  TRY_HEADER([SNAPPY], [snappy-c.h], [snappy_uncompress], [have_snappy=yes])])
AS_IF([test "x$have_snappy" = xyes], [AC_DEFINE([HAVE_SNAPPY], [1], [Define to 1 if snappy is there.])],
  [test "x$with_snappy" = xyes], [AC_MSG_ERROR([--with-snappy needs snappy (Debian: libsnappy-dev, Homebrew: snappy)])])

dnl The loader and dlopen() find a library of conda, of Homebrew or in the user's home only through the run path of the program. pkg-config
dnl prints -L only for such folders. A path must not occur twice.
AS_IF([test "x$cross_compiling" = xno], [
  for flag in $LIBEVENT_LIBS $SQLITE_LIBS $SSL_LIBS $JANSSON_LIBS $YAML_LIBS $CHECK_LIBS $LIBEDIT_LIBS $NCURSES_LIBS $GSASL_LIBS \
      $GSSAPI_LIBS $SNAPPY_LIBS; do
    AS_CASE([$flag], [-L/usr/lib* | -L/lib*], [continue], [-L/*], [[folder=${flag#-L}]], [continue])
    AS_CASE([" $LDFLAGS "], [*"-rpath,$folder "*], [], [LDFLAGS="$LDFLAGS -Wl,-rpath,$folder"])
  done])

dnl Apache's C client is only needed by the end-to-end tests. Those call each function of the C client.
ZOOKEEPER_C_CFLAGS=-DTHREADED ZOOKEEPER_C_LIBS=-lzookeeper_mt
have_zookeeper_c=yes
m4_foreach_w([client_function], [zoo_create2_ttl zoo_set_servers_resolution_delay],
  [TRY_LIBRARY([ZOOKEEPER_C], [zookeeper/zookeeper.h], client_function, [], [have_zookeeper_c=no])])
AM_CONDITIONAL([HAVE_ZOOKEEPER_C], [test "x$have_zookeeper_c" = xyes])

dnl What a static program links with; make portable alone asks for it. libbsd's own needs are missing where libedit names it.
STATIC_LIBS=
for module in libevent_core libevent_extra sqlite3 zlib libssl libcrypto jansson yaml-0.1 libgsasl libedit libbsd ncursesw; do
  STATIC_LIBS="$STATIC_LIBS `$PKG_CONFIG --static --libs $module 2>/dev/null`"
done
AC_SUBST([STATIC_LIBS])

AC_DEFUN([GSASL_PROGRAM], [AC_LANG_PROGRAM([[#include <gsasl.h>]], [[Gsasl *context; return gsasl_init(&context);]])])

dnl Static libraries save some milliseconds at each start, but get no security updates from the system.
AC_ARG_WITH([built-in-libs],
  [AS_HELP_STRING([--with-built-in-libs], [the programs contain OpenSSL, SQLite, libevent, Jansson, libyaml, ncurses and GNU SASL:
                          yes, no, or auto for where their archives are there (no)])], [], [with_built_in_libs=no])
BUILT_IN_LIBS= INSTALLS_LICENCES=no
AS_IF([test "x$with_built_in_libs" != xno && test "x$SAN_CFLAGS" = x], [
  AC_MSG_CHECKING([whether programs can contain their libraries])
  inside= outside=
  for flag in `$PKG_CONFIG --static --libs libssl libcrypto libevent_extra libevent_core sqlite3 zlib jansson yaml-0.1` $NCURSES_LIBS; do
    AS_CASE([$flag], [-lm | -ldl | -lpthread | -pthread], [outside="$outside $flag"], [inside="$inside $flag"])
  done
  dnl A position-independent program would relocate 28,000 pointers of these libraries at each start.
  BUILT_IN_LIBS="-no-pie -Wl,-Bstatic $inside -Wl,-Bdynamic $outside -Wl,--as-needed"
  former_cppflags=$CPPFLAGS former_libs=$LIBS
  CPPFLAGS="$CPPFLAGS $LIBEVENT_CFLAGS $SQLITE_CFLAGS $ZLIB_CFLAGS $SSL_CFLAGS $JANSSON_CFLAGS $YAML_CFLAGS $GSASL_CFLAGS"
  LIBS="$BUILT_IN_LIBS $LIBS"
  AC_LINK_IFELSE([AC_LANG_PROGRAM([[#include <event2/event.h>
#include <event2/http.h>
#include <jansson.h>
#include <openssl/ssl.h>
#include <sqlite3.h>
#include <yaml.h>
#include <zlib.h>]], [[sqlite3 *db; yaml_parser_t parser;
    return !SSL_new(0) + !evhttp_new(event_base_new()) + sqlite3_open("", &db) + inflate(0, 0) + !json_object() + yaml_parser_initialize(&parser);]])],
    [built_in_libs=yes], [built_in_libs=no BUILT_IN_LIBS=])
  dnl GNU SASL is added if its archives are there, and `make install` can install the notices that its LGPL demands.
  dnl Its file for pkg-config omits gssglue, which Debian's build needs.
  AS_IF([test "x$built_in_libs$have_gsasl" = xyesyes], [
    for glue in "" -lgssglue; do
      with_gsasl="-Wl,-Bstatic `$PKG_CONFIG --static --libs libgsasl` $glue $BUILT_IN_LIBS"
      LIBS="$with_gsasl $former_libs"
      AC_LINK_IFELSE([GSASL_PROGRAM], [
        AS_IF([CC=$CC $SHELL "$srcdir/packaging/built_in_licences" conftest.licences $with_gsasl 2>&AS_MESSAGE_LOG_FD],
          [BUILT_IN_LIBS=$with_gsasl INSTALLS_LICENCES=yes])
        rm -rf conftest.licences
        break])
    done])
  CPPFLAGS=$former_cppflags LIBS=$former_libs
  AC_MSG_RESULT([$built_in_libs])
  AS_IF([test "x$with_built_in_libs$built_in_libs" = xyesno], [AC_MSG_ERROR([--with-built-in-libs needs GNU ld and the archives of$inside; config.log names the missing one])])])
AC_SUBST([BUILT_IN_LIBS])
AC_SUBST([INSTALLS_LICENCES])

dnl A shared GNU SASL is loaded on demand (lib/secure/digest_library.c), by the name that the linker would record.
AS_IF([test "x$linux$have_gsasl$BUILT_IN_LIBS" = xyesyes], [
  former_cppflags=$CPPFLAGS former_libs=$LIBS soname=
  CPPFLAGS="$CPPFLAGS $GSASL_CFLAGS" LIBS="$GSASL_LIBS $LIBS"
  AC_LINK_IFELSE([GSASL_PROGRAM],
    [soname=`$OBJDUMP -p conftest$EXEEXT 2>&AS_MESSAGE_LOG_FD | sed -n 's/^ *NEEDED  *libgsasl/libgsasl/p'`])
  CPPFLAGS=$former_cppflags LIBS=$former_libs
  AS_IF([test "x$soname" != x], [
    AC_DEFINE_UNQUOTED([GSASL_SONAME], ["$soname"], [The file of GNU SASL, if the programs load it on demand.])
    GSASL_LIBS=])])

dnl Most compilers make position-independent programs by default. Fedora's needs flags.
PIE_CFLAGS= PIE_LDFLAGS=
AS_IF([test "x$linux$BUILT_IN_LIBS" = xyes], [
  AC_CHECK_DECL([__PIE__], [], [
    former_cflags=$CFLAGS
    CFLAGS="-fPIE -pie $CFLAGS"
    AC_LINK_IFELSE([AC_LANG_PROGRAM([[#include <stdio.h>]], [[return puts("a");]])], [PIE_CFLAGS=-fPIE PIE_LDFLAGS=-pie])
    CFLAGS=$former_cflags])])
AC_SUBST([PIE_CFLAGS])
AC_SUBST([PIE_LDFLAGS])

dnl The loader searches the libraries in their order, so those with most symbols come first. With lazy binding, each forked server would
dnl repeat the searches.
FIRST_LIBS=
AS_IF([test "x$linux$BUILT_IN_LIBS" = xyes], [FIRST_LIBS="-Wl,-z,now $CRYPTO_LIBS $SQLITE_LIBS $SSL_LIBS"])
AC_SUBST([FIRST_LIBS])

dnl The tests are more than a hundred programs. They use gold, which is faster, if a program with their libraries then runs. Other linkers
dnl are not tested with them, so only the user selects one, with -fuse-ld in LDFLAGS.
FAST_LINKER=
AS_CASE(["$CC $CFLAGS $LDFLAGS"], [*-fuse-ld=*], [], [
  AS_IF([test "x$SAN_CFLAGS$have_check" = xyes], [
    AC_MSG_CHECKING([for a fast linker])
    former_cflags=$CFLAGS former_ldflags=$LDFLAGS former_libs=$LIBS
    CFLAGS="$PIE_CFLAGS $CHECK_CFLAGS $SQLITE_CFLAGS $CFLAGS"
    LDFLAGS="$PIE_LDFLAGS -fuse-ld=gold $LDFLAGS"
    LIBS="$SSL_LIBS $CRYPTO_LIBS $LIBEVENT_LIBS $JANSSON_LIBS $YAML_LIBS $SQLITE_LIBS $NCURSES_LIBS $LIBEDIT_LIBS $CHECK_LIBS $LIBS"
    AC_RUN_IFELSE([AC_LANG_PROGRAM([[#include <check.h>
#include <sqlite3.h>]], [[return !suite_create("a") || sqlite3_initialize();]])], [FAST_LINKER=-fuse-ld=gold], [], [:])
    CFLAGS=$former_cflags LDFLAGS=$former_ldflags LIBS=$former_libs
    AC_MSG_RESULT([${FAST_LINKER:-none}])])])
AC_SUBST([FAST_LINKER])

AC_CONFIG_FILES([Makefile])
AC_OUTPUT
AS_IF([test "x$silent" != xyes || test "x$have_gsasl" = xno],
  [AC_MSG_NOTICE([SASL DIGEST-MD5 (GNU SASL): $have_gsasl])])
