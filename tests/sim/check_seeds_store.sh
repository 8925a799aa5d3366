#!/bin/sh
# Runs the first 200 seeds with the real store (store/machine.h).
exec /bin/sh "${srcdir:-.}/tests/sim/seeds.sh" 1 200 sim_store
