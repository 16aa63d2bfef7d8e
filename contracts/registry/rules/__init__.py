"""The sides, guards and effects of today's `registry`, by subject. Begin at their table, in `contract`."""
