"""Tests of the repository as a whole: its layout, its packages, and the rules of its test suite."""
