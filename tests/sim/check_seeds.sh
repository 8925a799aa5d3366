#!/bin/sh
# Runs the simulator's first 60 seeds. Any change of the simulator changes what a seed does, so a bug that a seed has found gets a unit test
# or a scenario.
exec /bin/sh "${srcdir:-.}/tests/sim/seeds.sh" 1 60
