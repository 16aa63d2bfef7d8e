"""What an error of the client says: did a gateway answer, or only a proxy before it, or nobody?"""

from __future__ import annotations

from typing import Any

REQUEST_TOO_LARGE = 413


def is_of_a_proxy(error: Any) -> bool:
    """What is not in a gateway's words is a proxy's; of what is asked, it says nothing. It may refuse a large body."""
    from comity.api.client.errors import FOREIGN

    return bool(error.code == FOREIGN and error.status != REQUEST_TOO_LARGE)


def is_no_answer(error: Exception) -> bool:
    """Whether no gateway has said anything about what was asked, so that it may be asked again."""
    from comity.api.client import http
    from comity.api.client.exchange import may_pass

    proxy = isinstance(error, http.ProblemError) and is_of_a_proxy(error)
    return proxy or (isinstance(error, http.ClientError) and may_pass(error))


def whom_to_believe(error: Exception) -> str:
    """What to do about a certificate of a CA that this machine does not know."""
    if "CERTIFICATE_VERIFY_FAILED" not in str(error):
        return ""
    return "; if the gateway has a certificate of the authority's own CA, name that CA: SSL_CERT_FILE=ca.pem comity ..."
