"""Files that a gateway stores outside the ledger: attachments, erasure requests and legal holds.

Guarantees: an accepted file is on disk. Nothing that a legal hold covers is deleted.

`erasing` says what an erasure deletes. `copying` and `comity attachment mirror` fetch another gateway's files, and
`pushing` sends files to one that cannot fetch them.
"""
