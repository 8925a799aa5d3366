#!/bin/sh
# Runs the first half of the seeds 61 to 2000; check_seeds_2.sh runs the second half. SIM_SEEDS and SIM_FIRST select another range:
#   make -j2 check TESTS='tests/sim/check_seeds_1.sh tests/sim/check_seeds_2.sh' SIM_SEEDS=10000 SIM_FIRST=5000
half=$((${SIM_SEEDS:-1940} / 2))
exec /bin/sh "${srcdir:-.}/tests/sim/seeds.sh" "${SIM_FIRST:-61}" "$half"
