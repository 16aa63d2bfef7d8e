"""The stored ledger: entries, Merkle tree, state and indexes, written together one block at a time.

Guarantees: after a crash at any moment, the ledger ends at a block boundary. This package neither executes contracts
nor signs.
"""
