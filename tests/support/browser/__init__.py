"""Drives the console in a browser, and the verification page under Node."""
