#!/bin/sh
# Runs the second half of the seeds that check_seeds_1.sh selects.
half=$((${SIM_SEEDS:-1940} / 2))
exec /bin/sh "${srcdir:-.}/tests/sim/seeds.sh" $((${SIM_FIRST:-61} + half)) "$half"
