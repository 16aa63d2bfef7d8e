"""Archives: the whole log as a folder of files, which any web server can serve.

Everything is verified before it is exported, and checked against the checkpoint when it is read. `ledger.audit` checks
the content of the entries.
"""
