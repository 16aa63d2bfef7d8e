"""The payloads of `escort`. They import no rule, so that a verifier can check a statement."""
