"""The connector (`comity connect`): exchanges messages between the ledger and a participant's own systems.

    ledger -> follower -> outbox -> delivery -> folder, webhook or AMQP broker
    folder, webhook or AMQP broker -> inbox -> decider -> ledger

`_followers` and `_outputs` have the first direction, `_inputs` the second, and `_transports` serves both.

Each part is a thread. They share only one SQLite file, and each step between two of them is one transaction, so the
process may be killed at any moment. docs/reference/connect.md is the manual. Needs the extra `connect`.
"""
