"""The verdict on a movement, with its declarations and documents. Views, lists and certificates only render it.

Begin at `movement.summarise`. It joins when the truck crossed (`crossing`), what is against it (`remarks` and
`later_events`, which reads `standings`; `table` classifies both), who saw what (`witnesses`) and whose
step is next (`next_steps`).

It reads records, and imports no contract's rules. No contract reads a verdict, so it can be corrected.
"""
