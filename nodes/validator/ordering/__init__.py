"""Orders blocks with Raft, backed by a disk, behind one narrow interface. Older names call the Raft log *the order*.

Guarantees: a committed block is on a disk of each authority. The contents of a block are not interpreted here.

## A lying leader

The Raft leader proposes each block and its time, so the other validators check both. Block time never decreases.
Followers refuse a block that is more than five seconds ahead of their clock, a block of the current term that names
another proposer, and an invalid membership change. They then ignore that leader for a while.

Two weaknesses remain. A leader can understate how far the log is, so that a reader gets an outdated record. A proof
still shows when each side signed it. And because blocks are not signed, two successive leaders of one authority can
falsify the `proposer` of an earlier term's block. That field decides nothing.
"""
