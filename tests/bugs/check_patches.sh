#!/bin/sh
# Checks that each seeded bug applies to the sources.
set -u
cd "${srcdir:-.}" || exit 2
if ! command -v patch >/dev/null; then
    echo '1..0 # SKIP the program patch is missing'
    exit 77
fi
failed=0
for bug in tests/bugs/*.patch; do
    patch --dry-run -s -f -F0 -p1 <"$bug" >/dev/null 2>&1 && continue
    echo "$bug does not apply. Make its change by hand, and replace the hunks with the output of git diff -U1"
    failed=1
done
echo "$((1 - failed)) passed, $failed failed"
exit "$failed"
