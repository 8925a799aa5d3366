#!/bin/sh
# Tests that the tests find bugs: tests/bugs/check_bugs.sh [BUG...]
#
# A seeded bug is a patch in this folder. Its first line describes a mistake that a programmer might make. A line "Found by: PROGRAM ARGUMENTS"
# names a command that must exit with 1 if the program is built with the bug. Bugs without this line belong to end-to-end tests.
set -u
bugs=$(cd "$(dirname "$0")" && pwd)
passed=0 failed=0
for bug; do
    grep -qs '^Found by: ' "$bugs/$(basename "$bug" .patch).patch" && continue
    echo "$bug is no patch in $bugs with a line \"Found by:\"" >&2
    exit 2
done
[ $# -gt 0 ] || set -- "$bugs"/*.patch
for bug; do
    bug=$(basename "$bug" .patch)
    command=$(sed -n 's/^Found by: //p' "$bugs/$bug.patch") || exit 2
    [ -n "$command" ] || continue
    name=${command%% *} output='' code=2
    if program=$("$bugs/build" "$bug" "$name"); then
        # Files in the arguments are relative to the sources.
        # shellcheck disable=SC2086
        output=$(cd "$bugs/../.." && nice -n 10 "$program" ${command#"$name"} 2>&1)
        code=$?
        rm -f "$program"
    fi
    if [ "$code" -eq 1 ]; then
        passed=$((passed + 1))
        printf '%-28s %s\n' "$bug" "$(printf '%s\n' "$output" | grep -m 1 -E '^seed [0-9]+: |VIOLATION|\.txt:' | cut -c 1-150)"
    else
        failed=$((failed + 1))
        printf '%-28s NOT FOUND by %s (exit code %d)\n' "$bug" "$command" "$code"
    fi
done
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
