"""Derives a blocking module from an asyncio one, as httpcore does, so that each operation is written once."""

import re

_REPLACEMENTS = (
    (r"\basync (def|for|with)\b", r"\1"),
    (r"\bawait ", ""),
    (r"\bAwaitable\[(None|Page)\]", r"\1"),
    (r"\bCoroutine\[Any, Any, (Result\[[\w.\[\], ]+?\])\]\]", r"\1]"),
    (r"\bAsync(?=[A-Z])", ""),
    (r"\baiter_bytes\b", "iter_bytes"),
    (r"\baclose\b", "close"),
    (r"__a(enter|exit)__", r"__\1__"),
    (r"\bconnect_async\b", "connect"),
    (r"\bclient\.async_http\b", "client.http"),
    (r"\bsdk\.handles\b", "sdk.blocking_handles"),
    (r"\ban asyncio\b", "a blocking"),
)


def blocking_module(source: str, name: str) -> str:
    """Return the blocking form of the module `name`, whose text is `source`."""
    code = source.split('"""', 2)[2]
    for pattern, replacement in _REPLACEMENTS:
        code = re.sub(pattern, replacement, code)
    return f'"""The blocking form of `{name}`. `make generate` writes this file; do not edit it."""{code}'
