#!/bin/sh
# Runs the first seeds of the simulator of the supervisor's core.
exec /bin/sh "${srcdir:-.}/tests/sim/seeds.sh" 1 5000 sim_supervisor
