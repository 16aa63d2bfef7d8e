"""Version 3 of the contract `escort`."""
