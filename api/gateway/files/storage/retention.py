"""The retention times of the gateways that share a database.

Whichever gateway runs the expiry deletes for all, so each announces its own times, and the longest apply.
"""

import json
from collections.abc import Mapping
from typing import NamedTuple

from comity._api.gateway.config import AttachmentLimits
from comity._api.gateway.files.storage.interfaces import Database
from comity._api.gateway.files.storage.settings import set_default, set_setting

_PREFIX = "retention "
# A gateway that has been stopped for longer counts as retired.
_VALID_S = 30 * 86_400


class Retention(NamedTuple):
    telemetry_days: int
    envelope_days: int

    @classmethod
    def of(cls, limits: AttachmentLimits) -> Retention:
        return cls(limits.telemetry_days, limits.envelope_days)


def announce_retention(database: Database, gateway: str, retention: Retention, now_s: int) -> None:
    with database.transaction() as db:
        set_setting(db, _PREFIX + gateway, json.dumps([now_s, *retention]))


def read_announcements(database: Database) -> dict[str, list[int]]:
    """Return each gateway's last announcement: its time, and then the retention times."""
    with database.transaction() as db:
        rows = db.execute("SELECT name, value FROM settings WHERE name LIKE ?", (f"{_PREFIX}%",)).fetchall()
    return {name.removeprefix(_PREFIX): json.loads(value) for name, value in sorted(rows)}


def restore_announcements(database: Database, announcements: Mapping[str, list[int]]) -> None:
    """Add the announcements of the gateways that have made none in this database."""
    with database.transaction() as db:
        for gateway, announcement in announcements.items():
            set_default(db, _PREFIX + gateway, json.dumps(announcement))


def announced_retentions(database: Database, now_s: int) -> dict[str, Retention]:
    """Return the times of each gateway that is not retired, by its name."""
    found = read_announcements(database)
    return {name: Retention(*days) for name, (at_s, *days) in found.items() if now_s - at_s < _VALID_S}
