"""The contract `governance`: changes that both authorities must sign, and the height at which they take effect.

Nothing takes effect with only one side's approval, and no change applies retroactively.
"""
