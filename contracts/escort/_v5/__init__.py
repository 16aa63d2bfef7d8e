"""Version 5 of `escort`. It changes the drafts of version 4, and has only the rules that differ."""
