#!/bin/sh
# Checks that no recovery from kills and restarts waits for a timeout (sim_restarts.h).
set -eu
sim=${top_builddir:-.}/sim
"$sim" --sweep-restarts "${RESTART_VOTERS:-3}"
"$sim" --restarts --seeds "${RESTART_SEEDS:-20}"
