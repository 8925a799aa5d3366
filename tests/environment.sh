# Prepares the environment of all tests, so that their results do not depend on the settings of the user. make and tests/run source it.
# shellcheck shell=sh
export TESTS_ENVIRONMENT_READY=yes

# The tests run on $PYTHON. The default is the virtual environment that ./bootstrap has created in the build folder.
if [ -z "${PYTHON:-}" ] && [ -f "${top_builddir:-.}/.venv-tests/complete" ]; then
    PATH=$(CDPATH='' cd "${top_builddir:-.}" && pwd)/.venv-tests/bin:$PATH
fi

# Tests compare the messages and the sorting of other programs, and write names outside ASCII. macOS has no C.UTF-8.
unset LANGUAGE LC_ALL LC_COLLATE LC_CTYPE LC_MESSAGES LC_MONETARY LC_NUMERIC LC_TIME
unset LC_ADDRESS LC_IDENTIFICATION LC_MEASUREMENT LC_NAME LC_PAPER LC_TELEPHONE
if [ "$(uname)" = Darwin ]; then export LANG=en_US.UTF-8; else export LANG=C.UTF-8; fi
export TZ=UTC

# The servers of the tests are on this machine. The proxy remains for tests that install packages.
no_proxy=${no_proxy:-${NO_PROXY:-}}
[ "$no_proxy" = '*' ] || no_proxy="localhost,127.0.0.1,127.0.0.0/8,::1${no_proxy:+,$no_proxy}"
export no_proxy NO_PROXY="$no_proxy"

# These variables select or configure the user's own cluster. `pseudo-cluster env` sets most of them.
unset PSEUDO_CLUSTER_AUTH PSEUDO_CLUSTER_DIR PSEUDO_CLUSTER_ENGINE ZKCLI_HISTORY
unset ZOOKEEPER_ADDRESSES ZOOKEEPER_CA ZOOKEEPER_CERT ZOOKEEPER_CONNECT ZOOKEEPER_HOSTS ZOOKEEPER_JAAS_AUTH ZOOKEEPER_KEY ZOOKEEPER_PASSWORD
unset CLIENT_JVMFLAGS JVMFLAGS KAFKA_OPTS LOG_DIR SERVER_JVMFLAGS ZOOCFG ZOOCFGDIR ZOOPIDFILE ZOO_LOG_DIR ZOO_LOG_LEVEL

# These variables change the output of the shell, of Python and of our programs.
unset CDPATH COLUMNS FORCE_COLOR LINES NO_COLOR PYTEST_ADDOPTS PYTHONIOENCODING PYTHONOPTIMIZE PYTHONSAFEPATH PYTHONWARNINGS TMUX
export PYTHONDONTWRITEBYTECODE=1

# The programs print paths without symlinks, and tests compare them with their own. On macOS, TMPDIR is behind the symlink /var.
real_tmpdir=$(cd "${TMPDIR:-/tmp}" && pwd -P) && export TMPDIR="$real_tmpdir"

# Maven runs only for seconds, and would spend most of its processor time in the optimizing compiler.
export MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS:-}"

# Go's compiler and linker run only for seconds, so they need not collect garbage often.
export GOGC="${GOGC:-400}"

# A test keeps a descriptor for each port and each client. The default limit of macOS is 256.
# shellcheck disable=SC3045 # dash, bash and BusyBox have the option
if [ "$(ulimit -S -n)" != unlimited ] && [ "$(ulimit -S -n)" -lt 1024 ]; then ulimit -S -n 1024 2>/dev/null || :; fi

# Tests compare the permissions of new files.
umask 022

# The time limit of each unit test (UNIT_TIMEOUT_S) assumes an idle processor.
export CK_TIMEOUT_MULTIPLIER="${CK_TIMEOUT_MULTIPLIER:-3}"
