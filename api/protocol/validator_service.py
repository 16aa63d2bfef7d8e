"""What a gateway and a validator agree on beyond the messages of `validator.proto`."""

# The prefix of a validator's error for an unconfirmed read. It distinguishes this from an unreachable validator.
NOT_CONFIRMED = "read not confirmed: "
# The prefix of its error for a read that needs old entries which it has not fetched yet.
OLD_ENTRIES_MISSING = "not here yet: "
# Per request to a validator: building each proof delays its heartbeats by a fifth of a millisecond.
MAX_PROOFS = 32
