#!/bin/sh
# Injects each fault after each step of each recovery in tests/sim/recoveries. SWEEP_FAULTS is the number of faults in a schedule, and
# SWEEP_RECOVERIES lists the names of the recoveries.
set -u
export LD_BIND_NOW=1 # otherwise each forked process would look up the same library functions again
passed=0
failed=0
for name in ${SWEEP_RECOVERIES:-diff trunc snap differ observer five}; do
    if "${top_builddir:-.}/sim" --sweep "${SWEEP_FAULTS:-1}" "${srcdir:-.}/tests/sim/recoveries/$name.txt"; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
    fi
done
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
