"""The sides, guards and effects of today's `declaration`, by subject. Begin at their table, in `contract`."""
