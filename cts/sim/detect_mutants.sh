#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks that the simulator detects the mutants of P1, P2, F1 and W1. Runs in the build directory.
# Other tests use that directory at the same time, so nothing in it is rebuilt.
exec make -s -o Makefile -o cts/sim/sim check-mutants \
    MUTANTS="command-twice update-costs-quorum update-costs-lease survivor-stays-armed attempts-overlap"
