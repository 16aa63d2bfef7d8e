"""The shared ledger: canonical encoding, signed statements, the log and its proofs, the state, and offline
verification.

Everything here works on bytes, without a network, clock or server. Each format has one small module
(`docs/reference/formats.md`). Errors fall into four classes (`ledger.errors`).

This package knows nothing about declarations, escorts or consensus, and imports no other Comity package.
"""
