"""Executes committed blocks in order, each with one atomic write.

Every validator reaches the same state, and resumes from its stored state after a restart. Nothing is signed before its
write is on disk.
"""
