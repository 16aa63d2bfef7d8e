"""Commands for the decisions that both authorities sign: governance and membership."""
