"""State synchronisation: brings a new or lagging validator up to date from a peer's snapshot or from an archive.

Guarantees: only verified data is used, and it is kept across a restart. No single validator is trusted.

## A lying sender of a snapshot

A validator that is far behind fetches a snapshot of the ledger from a peer, which may lie. So it verifies every entry
and record against a final checkpoint, and abandons a sender after 30 seconds without progress. No signature covers the
Raft position, term and members, so a validator of each authority must confirm them.

Suppose that the other authority lies about a snapshot's position in the Raft log, while the receiver cannot reach any
validator of its own side. The receiver may then start at that wrong position. It then halts at the first checkpoint
that differs, or votes with a wrong term. That can lose entries that were committed but not final. Nothing wrong becomes
final.

A new validator must reject repeated statements before it has the old entries. It learns from cosigned summaries of
those entries which statement identifiers (`cti`) are used. A sender can withhold the summaries or the old entries,
which only delays the receiver. The summaries may be cosigned by validators that are being replaced, so a dishonest
authority that also has their keys could hide a used `cti` until the old entries arrive. The receiver compares those
with the summaries, and stops if they differ.
"""
