"""The procedures that audit, mirror, search and summarise an archive. Those without a gateway need no extra.

They report through a `Feedback`, and raise the errors of `api.runtime.failures`.
"""
