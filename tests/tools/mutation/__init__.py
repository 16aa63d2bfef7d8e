"""The mutation search: it removes each condition of the safety code, and looks for a test that fails."""
