"""Runs the `comity` command as `python -m comity.nodes.cli`."""

from comity.nodes.cli import main

main()
