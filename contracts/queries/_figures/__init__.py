"""The one definition of each figure (docs/figures.md). Validators, gateways, commands and tables all use these.

They read only records, of any contract version, and compute in integers. Waiting times are in `queries.dwell`.
"""
