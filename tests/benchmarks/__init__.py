"""The end-to-end benchmark: `make bench`, or `python -m tests.benchmarks`.

It uses real processes and sockets on loopback, the load generator included. Statements are signed in advance, from a
seed. No time is asserted: each figure is reported with the bare cost of the signature checks that it needs, measured in
the same run. docs/contribute/benchmarks.md explains the figures.
"""
