#!/bin/sh
# Tests tests/count with prepared verdicts and logs: it must print the correct summary line for each.
set -eu
count=${srcdir:-.}/tests/count
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
passed=0 failed=0

# plant NAME VERDICT: creates a test's result; the log comes from stdin
plant() {
    mkdir -p "$(dirname "$tmp/$1")"
    printf ':test-result: %s\n:global-test-result: %s\n:recheck: no\n' "$2" "$2" >"$tmp/$1.trs"
    cat >"$tmp/$1.log"
}

# expect STATUS LINES [OPTION]: runs tests/count on the prepared results, checks its output, and deletes them
expect() {
    status=0
    line=$(sh "$count" ${3:+"$3"} "$tmp") || status=$?
    if [ "$status $line" = "$1 $2" ]; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "expected: $1 $2"
        echo "     got: $status $line"
    fi
    rm -rf "${tmp:?}"/*
}

expect 1 '0 passed, 1 failed'

plant check_one PASS <<'END'
Running suite(s): one
100%: Checks: 12, Failures: 0, Errors: 0
Running suite(s): two
100%: Checks: 3, Failures: 0, Errors: 0
PASS check_one (exit status: 0)
END
plant tests/plain PASS <<'END'
said nothing that counts
END
expect 0 '16 passed, 0 failed'

plant check_one FAIL <<'END'
75%: Checks: 12, Failures: 2, Errors: 1
END
expect 1 '9 passed, 3 failed'

plant tests/e2e/run FAIL <<'END'
3 passed, 0 failed
40 passed, 2 failed, 1 skipped
END
expect 1 '40 passed, 2 failed, 1 skipped'

plant tests/e2e/run PASS <<'END'
ok 1 - a name
1..1
# 1 passed, 0 failed, 2 skipped with kazoo in 0.3 s
END
plant tests/sim/run PASS <<'END'
400 passed, 0 failed in 12 s
END
expect 0 '401 passed, 0 failed, 2 skipped'

plant tests/python FAIL <<'END'
Ran 10 tests in 0.300s

FAILED (failures=1, errors=2, skipped=3)
END
expect 1 '4 passed, 3 failed, 3 skipped'

plant tests/python PASS <<'END'
Ran 1 test in 0.300s

OK
END
plant tests/away SKIP </dev/null
expect 0 '1 passed, 0 failed, 1 skipped'

# A program that crashed after successful counts has failed.
plant check_crash FAIL <<'END'
100%: Checks: 5, Failures: 0, Errors: 0
END
plant check_hard ERROR </dev/null
expect 1 '5 passed, 2 failed'

# A program whose log reports a failure has failed, whatever its exit status.
plant check_lying PASS <<'END'
5 passed, 1 failed
END
expect 1 '5 passed, 1 failed'

# Each skipped test has a reason, or the name of its log. The comment of a failure is no skip.
plant tests/e2e/run PASS <<'END'
ok 1 - a (0.00 s) # SKIP there is no go
# ok 1 - quoted # SKIP not this
ok 2 - b (0.00 s) # SKIP there is no go
# 0 passed, 0 failed, 2 skipped with ours in 0.3 s
END
plant tests/python PASS <<'END'
test_a (__main__.A.test_a) ... skipped 'needs root'
Ran 2 tests in 0.300s
OK (skipped=1)
END
plant tests/away SKIP </dev/null
expect 0 "   2 there is no go
   1 needs root
   1 no reason in $tmp/tests/away.log" --skips

# A program that reports the time of its tests is not listed itself.
plant tests/check_slow FAIL <<'END'
ok 1 - f.A.test_a (9.00 s) (1.50 s of processor time)
not ok 2 - f.A.test_b (9.00 s) (70.00 s of processor time)
# f.B: 3.00 s of processor time
END
plant check_one PASS </dev/null
printf '0m0.00s 0m0.00s\n1m2.50s 0m1.50s\n' | tee -a "$tmp/check_one.trs" >>"$tmp/tests/check_slow.trs"
expect 0 "   70.0 s  f.A.test_b
   64.0 s  $tmp/check_one
    3.0 s  f.B
    1.5 s  f.A.test_a" --costs

echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ]
