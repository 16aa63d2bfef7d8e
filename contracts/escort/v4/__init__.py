"""Version 4 of the `escort` contract."""
