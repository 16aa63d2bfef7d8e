"""Derives small state rows that hold only what a declaration or a document has against trucks.

A certificate proves these rows in place of whole records, so a firm gets its verdict and sees nothing of other firms.
Begin at `rows`. `exports` and `documents` project a whole record, and `derivation` stores the results after each block.

Validators execute all of this from `standing` 1 on, so what it computes must never change.
"""
