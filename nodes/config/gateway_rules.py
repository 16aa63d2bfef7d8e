"""What every command that sets up a gateway must ensure: one storage for an authority, and TLS beyond loopback.

A gateway does not apply these rules to its own file, so that one from an earlier release still starts.
"""

from collections.abc import Mapping
from types import MappingProxyType
from typing import Any

from comity._api.runtime.proxies import is_loopback
from comity._nodes.config.table import Address, ConfigError

# The table `public_tls` with which a gateway serves the certificate from its authority's CA.
OWN_CERTIFICATE = MappingProxyType({"certificate": "certificate.pem", "certificate_key": "certificate.key"})


def default_tls(*listening: Address | str, plaintext: bool) -> dict[str, Any]:
    """Return the settings for TLS of a new gateway that listens at these addresses, unless it names a certificate."""
    if plaintext or all(is_loopback(str(address)) for address in listening):
        return {}
    return {"public_tls": dict(OWN_CERTIFICATE)}


def storage_fault(gateways: Mapping[str, Mapping[str, Any]]) -> str | None:
    """Return why an authority's gateways would not act as one, given the settings of each by its name."""
    buckets = {_bucket(settings) for settings in gateways.values()}
    if len(gateways) < 2 or (len(buckets) == 1 and None not in buckets):
        return None
    return (
        f"{' and '.join(gateways)} need the same [attachments.database] and [attachments.bucket], or each ignores the "
        "other's legal holds and held trucks. Set up shared storage before a second gateway; if both have run, "
        "join them with comity gateway move-in (docs/guides/gateways.md)"
    )


def check_shared_storage(gateways: Mapping[str, Mapping[str, Any]]) -> None:
    """Raise ConfigError unless an authority's gateways act as one."""
    if (fault := storage_fault(gateways)) is not None:
        raise ConfigError(fault)


def _bucket(settings: Mapping[str, Any]) -> tuple[str, ...] | None:
    """The bucket identifies the storage, because a gateway refuses a database that is not paired with it."""
    attachments = settings.get("attachments")
    bucket = attachments.get("bucket") if isinstance(attachments, Mapping) else None
    if not isinstance(bucket, Mapping):
        return None
    return tuple(str(bucket.get(key, "")).removesuffix("/") for key in ("endpoint", "name", "prefix"))
