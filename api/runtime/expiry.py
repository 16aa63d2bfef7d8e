"""Warns about certificates and keys that will expire soon.

Warnings appear 90, 30 and 7 days ahead and after expiry: in the status, in `/readyz` and in `/metrics`. This module
only reports. An expired certificate or key is refused where it is used.
"""

import datetime
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from cryptography import x509
from prometheus_client import CollectorRegistry, Gauge

from comity._api.protocol.conditions import Observation

WARNING_DAYS = (7, 30, 90)
DAY_MS = 86_400_000
MAX_WARNINGS_SHOWN = 3
_ANONYMOUS_KEY = "a participant's key"
_PERSONAL_KEY = re.compile(r"key of [^\s/]+/(?!registrar expire)\S+(?= expire)")


@dataclass(frozen=True, slots=True)
class ExpiryTime:
    """The expiry time of a certificate or key, such as `certificate of kz-kgd-1`. `ends_ms` is Unix time."""

    what: str
    ends_ms: int

    def within_days(self, now_ms: int) -> int | None:
        """Return the smallest warning period, in days, that includes the expiry; 0 if expired; None if it is far
        off.
        """
        left_ms = self.ends_ms - now_ms
        if left_ms <= 0:
            return 0
        return next((days for days in WARNING_DAYS if left_ms <= days * DAY_MS), None)

    def in_words(self, now_ms: int) -> str:
        date = datetime.datetime.fromtimestamp(self.ends_ms // 1000, datetime.UTC).date().isoformat()
        if self.ends_ms <= now_ms:
            return f"{self.what} expired on {date}"
        return f"{self.what} expires in {(self.ends_ms - now_ms) // DAY_MS} days, on {date}"


def certificate_expiries(what: str, pem: bytes) -> list[ExpiryTime]:
    """Return the expiry of every certificate in PEM data. Raises ValueError if there is none."""
    certificates = x509.load_pem_x509_certificates(pem)
    return [ExpiryTime(what, int(each.not_valid_after_utc.timestamp()) * 1000) for each in certificates]


def file_expiries(files: Iterable[tuple[str, Path]]) -> list[ExpiryTime]:
    """Return the expiries of certificate files. Unreadable files are skipped: they are reported where they are used."""
    found = []
    for what, path in files:
        try:
            found += certificate_expiries(what, path.read_bytes())
        except OSError, ValueError:
            continue
    return found


def expiring_soon(endings: Iterable[ExpiryTime], now_ms: int) -> list[ExpiryTime]:
    """Return the expiries that need a warning, earliest first."""
    near = [each for each in endings if each.within_days(now_ms) is not None]
    return sorted(near, key=lambda each: (each.ends_ms, each.what))


def warning(near: list[ExpiryTime], now_ms: int) -> str:
    """Format expiry warnings as one line, which is empty if there are none."""
    line = "; ".join(each.in_words(now_ms) for each in near[:MAX_WARNINGS_SHOWN])
    return line + (f"; and {len(near) - MAX_WARNINGS_SHOWN} more" if len(near) > MAX_WARNINGS_SHOWN else "")


def without_names(text: str) -> str:
    """Remove from expiry warnings whose key it is. A founding registrar's id is public, and names no person."""
    return _PERSONAL_KEY.sub(_ANONYMOUS_KEY, text)


def _is_personal_key(what: str) -> bool:
    """Read the name under which validators of every release report an expiry, such as `key of kz-kgd/aigerim`."""
    return re.fullmatch(r"key of [^\s/]+/(?!registrar$)\S+", what) is not None


def expiry_observations(endings: Iterable[ExpiryTime], now_ms: int) -> Iterator[Observation]:
    for each in expiring_soon(endings, now_ms):
        if _is_personal_key(each.what):  # never an error: the border does not depend on one officer
            anonymous = ExpiryTime(_ANONYMOUS_KEY, each.ends_ms)
            cause = f"{anonymous.in_words(now_ms)}: comity status with --as and --key lists whose keys expire"
            yield Observation("expiry_near", "participants", cause)
        else:
            is_imminent = each.ends_ms - now_ms <= WARNING_DAYS[0] * DAY_MS
            yield Observation("expiry_imminent" if is_imminent else "expiry_near", each.what, each.in_words(now_ms))


class ExpiryGauges:
    """Prometheus gauges for each expiry time, and for the number of expiries within each warning period."""

    def __init__(self, prefix: str, registry: CollectorRegistry) -> None:
        self._ends = Gauge(
            f"{prefix}_ends_timestamp_seconds",
            "Unix time at which a certificate or key expires",
            ["what"],
            registry=registry,
        )
        self._within = Gauge(
            f"{prefix}_ends_within_days",
            "Certificates and keys that expire within this many days, or have expired",
            ["days"],
            registry=registry,
        )

    def set(self, endings: Iterable[ExpiryTime], now_ms: int) -> None:
        self._ends.clear()
        earliest: dict[str, int] = {}
        for each in endings:
            earliest[each.what] = min(each.ends_ms, earliest.get(each.what, each.ends_ms))
        for what, ends_ms in earliest.items():
            self._ends.labels(what).set(ends_ms / 1000)
        for days in (0, *WARNING_DAYS):
            left_ms = days * DAY_MS
            self._within.labels(str(days)).set(sum(ends_ms - now_ms <= left_ms for ends_ms in earliest.values()))
