"""Version 5 of `declaration`."""
