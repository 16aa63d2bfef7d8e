"""Commands that audit, mirror, search and summarise an archive."""
