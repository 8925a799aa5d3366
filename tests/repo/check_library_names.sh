#!/bin/sh
# Tests that no global name of our programs is a name of a library that they load or contain. The library would call our function
# instead of its own, or the link would fail. It runs in the build folder. The preloaded wrappers replace functions on purpose, and are
# not examined.
set -eu
if ! command -v ldd >/dev/null; then
    echo '1..0 # SKIP there is no ldd to list the libraries of a program'
    exit 77
fi
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

# Prints the path of a library, or nothing if the compiler does not find it.
find_library() {
    ${CC:-cc} -print-file-name="$1" | grep '^/' || :
}

# Prints the shared libraries of the programs, including those for dlopen().
shared_libraries() {
    ldd ./zkserver ./pseudo-cluster ./zkcli | sed -n 's|.* => \(/.*\) (0x.*|\1|p'
    find_library libgsasl.so
    find_library libsnappy.so
    find_library libgssapi_krb5.so
}

# Prints the archives that --with-built-in-libs and `make portable` link. They also contain the internal names of a library.
archives() {
    sed -n 's/^STATIC_LIBS = //p' Makefile | tr ' ' '\n' | sed -n 's/^-l//p' | while read -r name; do find_library "lib$name.a"; done
}

# names_in ARGUMENT...: prints "NAME FILE" for each global definition. Names with an underscore at the start belong to the compiler.
names_in() {
    "${NM:-nm}" -A -P --defined-only --extern-only "$@" 2>/dev/null | awk -F ': ' '$2 ~ /^[A-Za-z]/ { sub(/[@ ].*/, "", $2); print $2, $1 }'
}

# clashes FILE: prints each name of this list that a library defines
clashes() {
    awk 'NR == FNR { ours[$1] = $2; next } $1 in ours && $1 != "main" { print ours[$1] " defines " $0 }' "$1" "$tmp/theirs"
}

{
    shared_libraries | sort -u | while read -r library; do names_in -D "$library"; done
    archives | sort -u | while read -r library; do names_in "$library"; done
} >"$tmp/theirs"
names_in libadmin.a libclient.a libconf.a libcore.a libfaults.a liblauncher.a libnet.a libos.a libsecure.a libstore.a libwire.a \
    server/cli/*.o server/runtime/*.o launcher/main.o client/shell/zkcli.o >"$tmp/ours"

# An empty list has no clash, so both lists must prove that they were read.
echo 'adler32 seeded.o' >"$tmp/seeded"
if ! grep -q '^core_step ' "$tmp/ours" || [ -z "$(clashes "$tmp/seeded")" ]; then
    echo "nm has not listed our core_step, or zlib's adler32"
    exit 1
fi
! clashes "$tmp/ours" | grep .
