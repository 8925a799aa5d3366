#!/bin/sh
# Runs check_restarts.sh with five voters in the sweep, and with more seeds.
RESTART_VOTERS=5 RESTART_SEEDS=200 exec nice -n 10 /bin/sh "${srcdir:-.}/tests/sim/check_restarts.sh"
