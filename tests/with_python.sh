#!/bin/sh
# Runs a test program in the environment of the tests, or reports it as skipped if its Python is too old.
# shellcheck source=tests/environment.sh
[ -n "${TESTS_ENVIRONMENT_READY:-}" ] || . "$(dirname "$0")/environment.sh"

if "${PYTHON:=python3}" -c 'import sys; sys.exit(sys.version_info < (3, 15))' 2>/dev/null; then
    exec "$PYTHON" "$@"
fi
echo "1..0 # SKIP Python 3.15 or later is missing: $PYTHON is older or does not start"
exit 77
