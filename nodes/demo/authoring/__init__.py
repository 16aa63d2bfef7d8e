"""Scenario files, and the script of statements that is made from one."""
