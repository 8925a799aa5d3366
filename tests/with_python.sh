#!/bin/sh
# Runs a test program with $PYTHON, or reports it as skipped if the machine has no suitable Python.
if "$PYTHON" -c 'import sys; sys.exit(sys.version_info < (3, 13))' 2>/dev/null; then
    exec "$PYTHON" "$@"
fi
echo "1..0 # SKIP Python 3.13 or later is missing; configure has chosen $PYTHON"
exit 77
