#!/bin/sh
# Tests that the tests find bugs: tests/bugs/check_bugs.sh [BUG...]
#
# A seeded bug is a patch in this folder. Its first line describes a mistake that a programmer might make. A line "Found by: PROGRAM ARGUMENTS"
# names a command that must exit with 1 if the program is built with the bug. Bugs without this line belong to end-to-end tests.
#
# A line "Seed: N" saves time: the command first runs with only this seed. If the seed does not find the bug, for example after a change of
# the simulator, the whole command runs. A line "Test: NAME" does the same for one test of a Check program.
set -u
bugs=$(cd "$(dirname "$0")" && pwd)
passed=0 failed=0

# seed_of BUG COMMAND: prints the seed of the patch, if the command includes it. Any other seed would prove nothing about the command.
seed_of() {
    named=$(sed -n 's/^Seed: \([1-9][0-9]*\)$/\1/p' "$bugs/$1.patch")
    last=$(echo "$2" | sed -n '/--first/!s/.* --seeds \([0-9]*\).*/\1/p')
    [ -z "$named" ] || [ "$named" -gt "${last:-0}" ] || echo "$named"
}

# run_program ARGUMENT...: sets output and code. Files in the arguments are relative to the sources.
run_program() {
    output=$(cd "$bugs/../.." && nice -n 10 "$program" "$@" 2>&1)
    code=$?
}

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
    seed=$(seed_of "$bug" "$command")
    unit_test=$(sed -n 's/^Test: //p' "$bugs/$bug.patch")
    name=${command%% *} output='' code=2
    if program=$("$bugs/build" "$bug" "$name"); then
        # shellcheck disable=SC2086
        {
            [ -z "$seed" ] || run_program ${command#"$name"} --first "$seed" --seeds 1
            [ -z "$unit_test" ] || { export UNIT_TEST="$unit_test" && run_program ${command#"$name"} && unset UNIT_TEST; }
            [ "$code" -eq 1 ] || run_program ${command#"$name"}
        }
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
