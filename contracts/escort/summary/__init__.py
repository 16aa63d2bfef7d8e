"""The one description of a movement. Views, lists, queues, figures, tables and certificates only render it.

`movement.summarise` is the entrance. It joins when the truck crossed (`crossing`), what is against it (`remarks` and
`later_events`, as `table` classifies them), who saw what (`witnesses`) and whose step is next (`next_steps`). No
contract reads a summary, so it can be corrected.
"""
