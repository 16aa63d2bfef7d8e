"""Lets the access control read a state in memory."""


def reader_of(records, asked=None):
    """Return a reader of these records, which adds the keys of each query to `asked`."""

    async def read(keys):
        if asked is not None:
            asked.extend(keys)
        return {key: records[key] for key in keys if key in records}

    return read
