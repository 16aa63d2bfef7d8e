"""Masks passwords in text that is about to be shown or logged.

Standard error and the log of every command pass through `redact`, so that an error message may quote a URL, whether it
is ours or a library's. Code that prints a URL as part of its result, or sends it elsewhere, calls `redact` itself.
"""

import re

MASK = "***"

# People leave `@` and `/` unescaped in passwords, so the password extends to the last `@`. Digits before a slash are a
# port. One slash after the scheme is what remains of a URL that was given in place of a path.
_USER_PASSWORD = re.compile(r"""(:/{1,2}[^\s/:@\["]{0,200}:)(?!\d+/)[^\s"]{1,500}@""")
_QUERY_SECRET = re.compile(
    r"""([?&](?:access_token|api_?key|key|pass|passwd|password|pwd|secret|token)=|pin-value=)[^\s&"']+""", re.IGNORECASE
)


def redact(text: str) -> str:
    """Return the text with the passwords of URLs and the PINs of PKCS #11 URIs replaced by `MASK`."""
    if "@" in text:
        text = _USER_PASSWORD.sub(rf"\1{MASK}@", text)
    if "=" in text:
        text = _QUERY_SECRET.sub(rf"\1{MASK}", text)
    return text
