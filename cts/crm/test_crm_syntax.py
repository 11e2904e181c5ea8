#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The crm language against the original: texts, commands and statements that
the real crm shell was run on, with what it made of them.

The collection is no part of the sources: it is in $MUSTER_CASES/crm-syntax.
Without it the test is skipped (77).
"""
import os
import sys

sys.dont_write_bytecode = True

from test_crm import main, syntax_cases

if not os.environ.get("MUSTER_CASES"):
    print("skipped: MUSTER_CASES is not set; see cts/README")
    sys.exit(77)
sys.exit(main(syntax_cases()))
