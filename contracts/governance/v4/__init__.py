"""Version 4 of `governance`: a statement is valid on one ledger only."""
