"""An importer's profile: the values that its declarations repeat, each with the facts under which it holds.

`profile` is the model, `file` reads and writes it, `learning` makes one, and `completion` applies one to a draft.
"""
