"""Tracks which protocol versions each validator supports, and which version the whole network uses.

A *protocol version* defines what validators may send each other and put into the Raft log. Two consecutive releases
have a version in common, so they can run together (docs/contribute/design.md#versions-and-upgrades). Each validator
announces its versions when a stream opens. A feature of a new version may be used only once the *effective* version has
it. Each member's last announcement is stored, so an offline member does not lower that version.

Announcements are not verified. A member that announces too low a version can hold the others back, as it could by
staying offline.

## Protocol versions

The network uses the highest protocol version that every member supports (`comity_protocol_effective`), so a new one
applies only after the last validator's [upgrade](docs/guides/upgrade.md). Two validators without a common version
refuse each other, and report which one to upgrade.

If a validator was added but has never responded, the others assume that it runs the oldest protocol version that they
support. If it is an observer, they disregard it after `unheard_observer_entries` blocks.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass

import structlog

from comity._contracts.release_history import current_release
from comity._ledger import cbor
from comity._ledger.errors import Malformed
from comity._ledger.store.interface import Store, StoreUnavailable

VERSIONS_KEY = b"node/versions"
# Far beyond any release, and short enough to print.
MAX_VERSION = 65_535
MAX_RELEASE_CHARS = 32
MAX_TRACKED_PEERS = 1024
MAX_RECORD_BYTES = 256 * 1024
# Unknown message types beyond this number are counted but not logged.
MAX_UNKNOWN_LOGGED = 64


class IncompatibleVersions(Exception):
    """Two validators have no protocol version in common; the message says which of them to upgrade first."""


@dataclass(frozen=True, slots=True)
class VersionRange:
    lowest: int
    highest: int

    def __post_init__(self) -> None:
        if not 1 <= self.lowest <= self.highest <= MAX_VERSION:
            raise ValueError(f"protocol versions: expected 1 <= lowest <= highest, got {self.lowest} to {self.highest}")

    def __str__(self) -> str:
        return str(self.lowest) if self.lowest == self.highest else f"{self.lowest} to {self.highest}"


SUPPORTED_VERSIONS = VersionRange(7, 7)


@dataclass(frozen=True, slots=True)
class VersionAnnouncement:
    """The protocol versions that a validator announces when a stream opens. `release` decides no feature."""

    versions: VersionRange
    release: str = ""


def announcement_of(lowest: int, highest: int, release: str) -> VersionAnnouncement:
    """Parse a received or stored announcement. Raises ValueError for an invalid range."""
    shown = "".join(char for char in release[:MAX_RELEASE_CHARS] if char.isascii() and char.isprintable())
    return VersionAnnouncement(VersionRange(lowest, highest), shown)


def own_announcement(protocol_versions: VersionRange = SUPPORTED_VERSIONS) -> VersionAnnouncement:
    return VersionAnnouncement(protocol_versions, current_release())


def check_compatible(own: str, protocol_versions: VersionRange, peer: str, theirs: VersionRange) -> None:
    """Check that two validators have a protocol version in common. Raises IncompatibleVersions."""
    if theirs.highest >= protocol_versions.lowest and theirs.lowest <= protocol_versions.highest:
        return
    behind = peer if theirs.highest < protocol_versions.lowest else own
    raise IncompatibleVersions(
        f"{own} speaks protocol version {protocol_versions}, {peer} speaks {theirs}: upgrade {behind} first, to a "
        "release that has a version in common with both"
    )


class ProtocolVersions:
    """Tracks the protocol versions of all members. Use on the event loop. `members` returns the current members."""

    def __init__(
        self,
        name: str,
        members: Callable[[], Iterable[str]],
        store: Store,
        *,
        protocol_versions: VersionRange = SUPPORTED_VERSIONS,
        given_up: Callable[[str], bool] = lambda _: False,
    ) -> None:
        """Load the stored announcements. `given_up` returns whether a member that never connected is no longer
        awaited.
        """
        self._given_up = given_up
        self.own = own_announcement(protocol_versions)
        self._name = name
        self._members = members
        self._store = store
        self._announced = _decode(store.get(VERSIONS_KEY))
        self._log = structlog.get_logger().bind(part="versions")
        self._logged_version = 0
        # By peer: why it is refused for having no protocol version in common with us.
        self.refusals: dict[str, str] = {}
        # Messages of a kind that this release does not know, by peer.
        self.unknown: dict[str, int] = {}
        self._unknown_logged: set[tuple[str, str]] = set()

    def hear(self, peer: str, announcement: VersionAnnouncement) -> None:
        """Record a peer's announcement. Raises IncompatibleVersions."""
        try:
            check_compatible(self._name, self.own.versions, peer, announcement.versions)
        except IncompatibleVersions as error:
            if self.refusals.get(peer) != str(error):
                self._log.error("protocol_versions_do_not_meet", peer=peer, reason=str(error))
            if len(self.refusals) < MAX_TRACKED_PEERS:
                self.refusals[peer] = str(error)
            raise
        self.refusals.pop(peer, None)
        before = self._announced.get(peer)
        if before == announcement:
            return
        if before is not None and announcement.versions.highest < before.versions.highest:
            self._log.warning("peer_went_back", peer=peer, before=str(before.versions), now=str(announcement.versions))
        if before is None and len(self._announced) >= MAX_TRACKED_PEERS:
            self._drop_non_members()
        self._announced[peer] = announcement
        self._log.info(
            "peer_announced", peer=peer, versions=str(announcement.versions), release=announcement.release or "unnamed"
        )
        self._persist()
        self._log_effective_version()

    def announced_by(self, peer: str) -> VersionAnnouncement | None:
        """Return a member's latest announcement, or None if it has never sent one."""
        return self.own if peer == self._name else self._announced.get(peer)

    @property
    def effective(self) -> int:
        """The highest version that every member supports."""
        return min(self._highest(member) for member in self._counted())

    def ignore(self, peer: str, kind: str) -> None:
        """Count a message of a type that this release does not know, and log it once per type and peer."""
        self.unknown[peer] = self.unknown.get(peer, 0) + 1
        key = (peer, kind)
        if key not in self._unknown_logged and len(self._unknown_logged) < MAX_UNKNOWN_LOGGED:
            self._unknown_logged.add(key)
            self._log.warning("unknown_message_ignored", peer=peer, kind=kind)

    def _counted(self) -> set[str]:
        """Return the members whose versions limit the effective version."""
        members = {self._name, *self._members()}
        return {member for member in members if self.announced_by(member) is not None or not self._given_up(member)}

    def _highest(self, member: str) -> int:
        announced = self.announced_by(member)
        return self.own.versions.lowest if announced is None else announced.versions.highest

    def _drop_non_members(self) -> None:
        members = set(self._members())
        self._announced = {peer: announced for peer, announced in self._announced.items() if peer in members}

    def _persist(self) -> None:
        """Store the announcements without a sync. If they are lost, peers announce again."""
        try:
            self._store.write({VERSIONS_KEY: _encode(self._announced)}, sync=False)
        except StoreUnavailable as error:
            self._log.warning("versions_not_kept", reason=str(error))

    def _log_effective_version(self) -> None:
        effective = self.effective
        if effective != self._logged_version:
            self._logged_version = effective
            self._log.info("effective_protocol_version", version=effective)


def _encode(announced: dict[str, VersionAnnouncement]) -> bytes:
    return cbor.encode({peer: [a.versions.lowest, a.versions.highest, a.release] for peer, a in announced.items()})


def _decode(record: bytes | None) -> dict[str, VersionAnnouncement]:
    """Decode the stored announcements. Unreadable ones are skipped, because peers announce again."""
    if record is None:
        return {}
    try:
        value = cbor.decode(record, max_bytes=MAX_RECORD_BYTES)
    except Malformed:
        return {}
    announced: dict[str, VersionAnnouncement] = {}
    for peer, fields in value.items() if isinstance(value, dict) else ():
        if not isinstance(peer, str) or not isinstance(fields, list) or len(fields) != 3:
            continue
        lowest, highest, release = fields
        if type(lowest) is int and type(highest) is int and isinstance(release, str):
            try:
                announced[peer] = announcement_of(lowest, highest, release)
            except ValueError:
                continue
    return announced
