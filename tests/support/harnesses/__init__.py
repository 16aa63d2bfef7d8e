"""The harnesses. Each module says what is real in it, and opens with an example."""
