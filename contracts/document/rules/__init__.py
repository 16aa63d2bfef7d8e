"""The sides, guards and effects of today's `document`, by subject. Begin at their table, in `contract`."""
