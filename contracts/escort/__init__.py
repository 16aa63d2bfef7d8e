"""The `escort` contract: a movement of goods under digital escort, and its handover at the border.

At every moment, exactly one authority has custody and one party is liable. The contract does not steer trucks or manage
queues.

`rules` has the rules from version 4 on: begin there. `versions` has their flags, and `payloads` their fields. `history`
is for old ledgers, and `base` is what all versions share. The other modules define the record.
"""
