"""The procedures behind the commands for files: erasures, legal holds, sealed documents and envelopes.

They use a blocking client and let its errors pass. Their own errors are those of `api.runtime.failures`.
"""
