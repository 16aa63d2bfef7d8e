"""Building blocks of every contract: transition tables, payload schemas, outcomes and access to the state.

The same statement applied to the same state always has the same outcome. This package depends on no specific contract.
"""
