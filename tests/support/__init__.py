"""Code that the tests of several subjects share. docs/contribute/testing.md says which harness to use."""
