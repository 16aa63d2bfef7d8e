"""Audits an archive: verifies every entry and executes the log again, without any server.

The same archive always gives the same report, with any number of processes. Each fault names its entry or file. The
archive is never trusted or modified.
"""
