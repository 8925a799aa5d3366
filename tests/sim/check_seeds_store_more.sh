#!/bin/sh
# Runs the seeds 201 to 500 with the real store (store/machine.h).
exec /bin/sh "${srcdir:-.}/tests/sim/seeds.sh" 201 300 sim_store
