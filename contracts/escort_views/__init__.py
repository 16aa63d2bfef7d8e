"""The JSON of a movement, its lists and its tasks. They show the verdict, so they stand above it, outside `escort`."""
