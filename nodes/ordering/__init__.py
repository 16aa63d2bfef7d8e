"""Orders blocks with Raft, backed by a disk, behind one narrow interface. Older names call the Raft log *the order*.

Guarantees: a committed block is on a disk of each authority. The contents of a block are not interpreted here.
"""
