"""Reference material for the contracts: advice for each outcome, and JSON Schemas of the payloads."""
