"""Version 4 of `registry`: agencies that issue official documents."""
