"""Key-value stores: one interface, implemented in memory and on LevelDB, with a checksum on every record.

Guarantees: a batch is written atomically. With `sync`, the default, it is on disk when the call returns. Records are
opaque bytes here.
"""
