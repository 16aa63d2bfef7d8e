"""The sides, guards and effects of today's `governance`, by subject. Begin at their table, in `contract`."""
