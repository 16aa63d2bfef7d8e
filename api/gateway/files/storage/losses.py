"""Files that have vanished although no deletion of them is recorded.

Whoever notices a loss records it. It is reported until the file is stored again or deleted, or an operator accepts it.
"""

from collections.abc import Callable, Iterable
from typing import Any

from comity._api.gateway.files.storage import settings
from comity._api.gateway.files.storage.interfaces import Database

_PREFIX = f"{settings.LOST} "
_HASHES_PER_QUERY = 500


def loss_setting(sha256: bytes) -> str:
    return _PREFIX + sha256.hex()


def losses_in(setting_names: Iterable[str]) -> list[str]:
    """Return the hashes of the lost files."""
    return sorted(name.removeprefix(_PREFIX) for name in setting_names if name.startswith(_PREFIX))


def count_losses(database: Database) -> int:
    with database.transaction() as db:
        return int(db.execute("SELECT count(*) FROM settings WHERE name LIKE ?", (f"{_PREFIX}%",)).fetchone()[0])


def accept_losses(database: Database, names: Iterable[str]) -> None:
    with database.transaction() as db:
        db.executemany("DELETE FROM settings WHERE name = ?", [(_PREFIX + name,) for name in names])


def still_damaged(quarantined: Iterable[bytes], select: Callable[[str, str, str, list[bytes]], list[Any]]) -> list[str]:
    """Return the quarantined files that are not indexed again. The damaged copy stays when an intact one returns."""
    hashes = sorted(filter(None, quarantined))
    returned: set[bytes] = set()
    for start in range(0, len(hashes), _HASHES_PER_QUERY):
        page = hashes[start : start + _HASHES_PER_QUERY]
        returned.update(
            row[0] for row in select("files", "sha256", f"WHERE sha256 IN ({','.join('?' * len(page))})", page)
        )
    return [each.hex() for each in hashes if each not in returned]


def describe_losses(names: list[str]) -> str:
    return f"{len(names)} files have vanished although nobody deleted them, such as {names[0]}"


ADVICE = "Upload them again, or give them up with comity backup confirm --accept-loss"
