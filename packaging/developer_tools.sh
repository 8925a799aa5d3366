# The part of ./bootstrap for developers: the packages and probes for the peers of the tests, the linters and `make packages`. ./bootstrap
# reads this file only for the goals lint and packages, and for the tests if CI is set. The tables have the columns of its needs().
# They omit the toolchains of .tool-versions, because Debian's are too old.
# shellcheck shell=sh

# The compilers for other machines and the tools of the registries, for `make packages`.
packaging() {
    cat <<'END'
clang-22      clang-22             -            -              -
musl-gcc      musl-tools           -            -              -
arm64-gcc     gcc-aarch64-linux-gnu -           -              -
x86-64-gcc    gcc-x86-64-linux-gnu -            -              -
dpkg-source   dpkg-dev             -            -              -
libtoolize    libtool              -            -              -
tclsh         tcl                  -            -              -
venv          python3-venv,python3-pip -        -              -
image-shell   bash-static,busybox-static -      -              -
END
}

# Other ZooKeeper servers, clients and frameworks for the tests. They are large, and tests whose packages are missing are skipped.
peers() {
    cat <<'END'
zookeeper     zookeeper            -            -              -
curator       libcurator-recipes-java -         -              -
junit5        junit5               -            -              -
arm64-gcc     gcc-aarch64-linux-gnu -           -              -
qemu          qemu-user-static     -            -              -
zsh           zsh                  -            -              -
fish          fish                 -            -              -
junit4        junit4               -            -              -
image-shell   bash-static,busybox-static -      -              -
krb5kdc       krb5-admin-server    -            -              -
dpkg-source   dpkg-dev             -            -              -
chromium      chromium             -            -              -
chromium-headless-shell chromium-headless-shell - -     -
btrfs         btrfs-progs          -            -              -
sqlite-shell  sqlite3              -            -              -
ip            iproute2             -            -              -
packers       lz4,zstd             -            -              -
curl          curl                 -            -              -
rsync         rsync                -            -              -
zip           zip                  -            -              -
unzip         unzip                -            -              -
musl-gcc      musl-tools           -            -              -
debootstrap   debootstrap          -            -              -
END
}

# The programs of `make lint`, and the libraries of the code that it compiles. tests/lint/checks.py names the same release of LLVM.
linters() {
    cat <<'END'
clang-format-22 clang-format-22    -            -              -
clang-tidy-22 clang-tidy-22        -            -              -
shellcheck    shellcheck           -            -              -
git           git                  -            -              -
venv          python3-venv,python3-pip -        -              -
testng        testng               -            -              -
junit5        junit5               -            -              -
curator       libcurator-recipes-java -         -              -
END
}

# Takes the place of has() for the requirements of this file.
has_developer_tool() {
    case $1 in
    arm64-gcc) ! by_apt || [ "$(uname -m)" = aarch64 ] || command -v aarch64-linux-gnu-gcc >/dev/null 2>&1 ;;
    x86-64-gcc) [ "$(uname -m)" = x86_64 ] || command -v x86_64-linux-gnu-gcc >/dev/null 2>&1 ;;
    qemu) ! by_apt || command -v qemu-aarch64-static >/dev/null 2>&1 ;;
    dpkg-source | libtoolize | tclsh) ! by_apt || command -v "$1" >/dev/null 2>&1 ;;
    image-shell) ! by_apt || { [ -x /bin/bash-static ] && [ -f /usr/share/doc/busybox-static/copyright ]; } ;;
    sqlite-shell) ! by_apt || command -v sqlite3 >/dev/null 2>&1 ;;
    ip) ! by_apt || [ -x /sbin/ip ] ;;
    packers) ! by_apt || { command -v lz4 && command -v zstd; } >/dev/null 2>&1 ;;
    # These are packaged only by Debian; on other systems their tests are skipped.
    zookeeper) there_if_packaged /usr/share/java/zookeeper.jar ;;
    testng) there_if_packaged /usr/share/java/testng.jar ;;
    curator) there_if_packaged /usr/share/java/curator-recipes.jar ;;
    junit5) there_if_packaged /usr/share/java/junit-platform-console-standalone.jar ;;
    krb5kdc) there_if_packaged /usr/sbin/kadmin.local ;;
    junit4) ! by_apt || [ -f /usr/share/java/junit4.jar ] ;;
    clang-* | shellcheck | git) ! by_apt || command -v "$1" >/dev/null 2>&1 ;;
    btrfs) ! by_apt || [ -x /sbin/mkfs.btrfs ] ;;
    debootstrap) there_if_packaged /usr/sbin/debootstrap ;;
    zsh | fish | rsync | zip | unzip | curl | musl-gcc) ! by_apt || command -v "$1" >/dev/null 2>&1 ;;
    # Ubuntu packages it only as a snap, which a test cannot control.
    chromium*) ! grep -qs '^ID=debian' /etc/os-release || command -v "$1" >/dev/null 2>&1 ;;
    *) has "$1" ;;
    esac
}

# require_developer_tools TABLE
require_developer_tools() {
    require_packages "$1" has_developer_tool
}

get_peers() {
    require_developer_tools peers
    get_linters
    fill_go_cache
}

# With an empty cache, Go compiles its standard library for the race detector. On a busy machine, that exceeds the time limit of a test.
fill_go_cache() {
    command -v go >/dev/null || return 0
    (cd fixtures/go && GOFLAGS='' GOPROXY=off GOTOOLCHAIN=local CGO_ENABLED=1 go test -race -c -o /dev/null .) </dev/null || :
}

# Installs type checkers, linters and the browser driver from their registries into a folder of the checkout.
# tests/fixtures/check_types.py and tests/e2e/page/test_page.py skip checks whose tools are missing.
get_linters() {
    require_developer_tools linters
    if [ ! -x linters/bin/ruff ]; then
        step "ruff, mypy and check-jsonschema"
        get_python_tools 'ruff==0.17.*' 'mypy==2.5.*' hatchling pytest check-jsonschema </dev/null || rm -rf linters/bin
    fi
    if [ ! -d linters/node_modules/mocha ] && command -v npm >/dev/null; then
        step "tsc and mocha"
        npm install --silent --no-save --prefix linters typescript @types/node mocha </dev/null || rm -rf linters/node_modules
    fi
    # ESLint has its own folder, because its parser needs an older TypeScript.
    if [ ! -d linters/eslint ] && command -v npm >/dev/null; then
        step "eslint"
        npm install --silent --no-save --prefix linters/eslint eslint@10 @eslint/js@10 globals@17 typescript-eslint@8 typescript@6.0 </dev/null ||
            rm -rf linters/eslint
    fi
    if [ ! -d linters/browser/node_modules/playwright-core ] && command -v npm >/dev/null; then
        step "playwright-core"
        npm install --silent --no-save --prefix linters/browser playwright-core </dev/null || :
    fi
}

# An existing pip takes half the time, because a new one would first be installed and compiled.
get_python_tools() {
    if python3 -m venv --without-pip linters && python3 -m pip --python linters/bin/python install -q --no-compile "$@" 2>/dev/null; then return; fi
    python3 -m venv --clear linters && linters/bin/pip install -q --no-compile "$@"
}
