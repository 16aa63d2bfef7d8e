"""Chooses the tests of each run by their measured cost. `runs.toml` defines the runs, and `costs.txt` has the costs."""
