"""The contract `declaration`: one electronic declaration, and its recognition by the other authority.

Begin at `contract`, which is the table of the newest version. `rules` has its guards and effects by subject, `payloads`
its fields, and `history` the earlier versions. The other modules define the record and read it.
Duties are not computed.
"""
