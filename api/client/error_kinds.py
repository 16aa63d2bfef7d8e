"""Classifies client errors by who responded: the gateway, a proxy in front of it, or nobody."""

from typing import Any

REQUEST_TOO_LARGE = 413


def is_proxy_error(error: Any) -> bool:
    """Return whether a proxy, not the gateway, sent the error. Status 413 (too large) counts as a real refusal."""
    from comity._api.client.sender.verdicts import is_from_gateway

    return bool(not is_from_gateway(error) and error.status != REQUEST_TOO_LARGE)


def is_retryable(error: Exception) -> bool:
    """Return whether the gateway did not decide on the request, so that it may be retried."""
    from comity._api.client import http
    from comity._api.client.errors import WebPage
    from comity._api.client.exchange import is_temporary_error

    proxy = isinstance(error, WebPage) or (isinstance(error, http.ProblemError) and is_proxy_error(error))
    return proxy or (isinstance(error, http.ClientError) and is_temporary_error(error))


def unknown_ca_hint(error: Exception) -> str:
    """Return a hint to append to the error if the gateway's TLS certificate is from an unknown CA, otherwise ""."""
    if "CERTIFICATE_VERIFY_FAILED" not in str(error):
        return ""
    return "; if the gateway has a certificate of the authority's own CA, name that CA: SSL_CERT_FILE=ca.pem comity ..."
