"""What an operator does around a running node.

`provisioning` creates a network or a node, `doctor` checks a node and its machine, and `upgrade_plan` finds the next
step of an upgrade, with what `upgrade_settings` finds in the files. Their commands are in `nodes.cli.servers`.
"""
