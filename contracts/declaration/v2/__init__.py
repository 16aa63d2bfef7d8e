"""Version 2 of the contract `declaration`."""
