"""Version 3 of the contract `registry`."""
