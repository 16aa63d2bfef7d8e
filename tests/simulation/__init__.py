"""A deterministic, single-threaded simulation of complete validators, driven by a seed. Start reading at
`simulation`.
"""
