"""Fetches the verdicts of the movements that `show` and `list` print."""

from collections.abc import Sequence

from comity._nodes.cli.record_text import View
from comity._nodes.cli.session import Session

_TRIPS_PER_REQUEST = 50


def fetch_verdicts(session: Session, mrns: Sequence[str]) -> dict[str, View]:
    """Return the verdicts by MRN."""
    verdicts: dict[str, View] = {}
    for start in range(0, len(mrns), _TRIPS_PER_REQUEST):
        verdicts |= session.client._verdicts(mrns[start : start + _TRIPS_PER_REQUEST])
    return verdicts
