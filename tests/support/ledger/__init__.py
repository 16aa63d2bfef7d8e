"""Keys, logs, proofs and archives, both valid and forged."""
