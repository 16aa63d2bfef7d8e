"""Parses what a lane's devices send, and drives its barriers, sign and dispatch topic."""
