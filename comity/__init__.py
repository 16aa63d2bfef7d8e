"""Comity, a shared ledger of two customs authorities.

Programs import `comity.client` and `comity.verify`. The five packages with an underscore are private. In the repository
each is a top-level folder, and the links beside this file lead there.
"""
