"""Routes for statistics."""
