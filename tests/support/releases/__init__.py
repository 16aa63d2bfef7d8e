"""Runs earlier releases from the Git history, and installs the present one."""
