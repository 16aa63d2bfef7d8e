"""Rules that only versions 4 and 5 run. They stay so that those blocks replay, and other readers can skip them.

Each module names the flag that replaces it.
"""
