"""The stages of the demo that check a result."""
