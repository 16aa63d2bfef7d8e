"""Version 1 of `document`."""
