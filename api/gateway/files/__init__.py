"""Files that a gateway stores outside the ledger: attachments, erasure requests and legal holds.

Guarantees: an accepted file is on disk. Nothing that a legal hold covers is deleted.

A gateway never pushes files to another one. `copying` and `comity attachment mirror` fetch them.
"""
