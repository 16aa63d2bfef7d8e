"""Commands that fetch and verify proofs, passes, certificates, evidence and trust files."""
