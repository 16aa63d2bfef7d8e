"""Version 6 of `declaration`."""
