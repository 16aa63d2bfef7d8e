"""Version 3 of the contract `escort`. Only ledgers that began under it, or before it, run this code."""
