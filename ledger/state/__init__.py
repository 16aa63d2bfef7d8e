"""The ledger's state as a Merkle map: one root hash, proofs of presence and absence, and transfer between validators.

Guarantees: the same records always give the same root, in whatever order they were written. The contracts, not this
package, decide what is written.
"""
