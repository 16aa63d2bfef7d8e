"""The `escort` contract: a movement of goods under digital escort, and its handover at the border.

At every moment, exactly one authority has custody and one party is liable. The contract does not steer trucks or manage
queues.
"""
