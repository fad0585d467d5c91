#!/usr/bin/env python3
"""Runs last, and reads the steps that the test `eventually` has fetched from the ledger."""

from pathlib import Path

from splitbrain import always

steps = set(Path("steps.txt").read_text().splitlines())
for order in sorted({line.split()[0] for line in steps}):
    is_paid_and_cancelled = {f"{order} cancel", f"{order} charge"} <= steps
    always(not is_paid_and_cancelled, "a cancelled order is not paid", {"order": order})
