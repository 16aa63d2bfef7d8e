"""The one description of a movement. Views, lists, queues, figures, tables and certificates only render it.

`movement.summarise` is the entrance. It joins when the truck crossed (`crossing`), what stands against it (`remarks`,
as `table` classifies them), who saw what (`witnesses`) and whose step is next (`next_steps`). No contract reads a
summary, so it can be corrected.
"""
