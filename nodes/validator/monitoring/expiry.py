"""Finds certificates and keys that expire soon, and contracts that need a newer release.

It covers this validator's own certificate and its trusted CAs, as read at startup, and the certificates that its peers
have presented. It names the expiring keys of each authority's registrar and of its own authority's customs participants
(`kz-kgd/…`). All participants of its own authority, including trucks and terminals, are only counted, a few at a time,
because there may be a million.

A participant is named only if all its valid keys have an expiry date. So a key that was replaced by one without an
expiry date is not reported, and neither is a suspended or revoked key. Nothing is renewed here.

### Expiry warnings

A node warns 90, 30 and 7 days before a [TLS certificate](docs/guides/change.md#renew-a-certificate), a registrar's key
or a key of its own customs service expires. It reports the [condition](docs/reference/conditions.md) `expiry_near`. In
the last week, that becomes `expiry_imminent`, unless the key is an officer's. To see whose key it is, give
`comity status` the options `--as` and `--key`.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import islice

from comity._api.runtime.expiry import DAY_MS, WARNING_DAYS, ExpiryTime, certificate_expiries, expiring_soon
from comity._contracts.corridors.in_force import corridor_in_state
from comity._contracts.kernel.corridor import Corridor
from comity._contracts.kernel.working_set import StateView, UnreadableRecord
from comity._contracts.queries.terminal_gaps import Gap, gap_of
from comity._contracts.registry.record import ACTIVE, Participant, decode_authority, decode_participant
from comity._contracts.releases import UnsupportedVersion, upcoming_unsupported_versions
from comity._ledger.errors import LedgerError
from comity._nodes.config import ValidatorConfig
from comity._nodes.validator.indexes.record_index import RecordIndex
from comity._nodes.validator.machine.clock import Clock
from comity._nodes.validator.machine.data_files import DataFiles

# The interval between reads of the ledger. Warnings come 90 days ahead, so there is no hurry.
REFRESH_S = 10.0
MAX_PARTICIPANTS = 500
# Participants counted per read of the ledger, which takes a few milliseconds.
COUNTED_AT_ONCE = 200


def own_certificates(config: ValidatorConfig, files: DataFiles) -> list[ExpiryTime]:
    """Return the expiry dates of the node's certificate and its CAs. The transport reports unreadable files."""
    named = [(f"certificate of {config.name}", config.certificate)]
    named += [(f"CA certificate of {each.name}", each.ca_certificate) for each in config.authorities]
    found = []
    for what, path in named:
        try:
            found += certificate_expiries(what, files.read(path))
        except OSError, ValueError, KeyError:
            continue
    return found


def key_expiries(participant: Participant, now_ms: int) -> list[ExpiryTime]:
    """Return the latest expiry of a participant's active keys; nothing if one never expires or all expired long ago."""
    counting = [key for key in participant.keys if key.state == ACTIVE]
    ends_ms = [key.valid_until_ms for key in counting if key.valid_until_ms is not None]
    if not ends_ms or len(ends_ms) < len(counting) or max(ends_ms) < now_ms - 90 * DAY_MS:
        return []
    return [ExpiryTime(f"key of {participant.id}", max(ends_ms))]


@dataclass(slots=True)
class ExpiryCounts:
    """The result of one scan: how many participants were counted, and how many expire within each warning period."""

    participants: int = 0
    within_days: dict[int, int] = field(default_factory=lambda: dict.fromkeys((0, *WARNING_DAYS), 0))
    terminal_gaps: Counter[Gap] = field(default_factory=Counter)

    def count(self, participant: Participant, now_ms: int, corridor: Corridor) -> None:
        self.participants += 1
        if gap := gap_of(participant, corridor):
            self.terminal_gaps[gap] += any(key.usable(now_ms) for key in participant.keys)
        for ending in key_expiries(participant, now_ms):
            days = ending.within_days(now_ms)
            for band in self.within_days:
                self.within_days[band] += days is not None and days <= band


class ParticipantScanner:
    """Counts expiring keys among the participants under some name prefixes, a few at a time, in repeated scans."""

    def __init__(self, records: RecordIndex, state: StateView, prefixes: Sequence[str]) -> None:
        self._records = records
        self._state = state
        self._prefixes = prefixes
        # The scan's position: the index of the prefix, and the last name read.
        self._prefix, self._after = 0, ""
        self._counting = ExpiryCounts()
        # The result of the last complete scan, or the partial counts during the first.
        self.counted = self._counting

    def walk(self, now_ms: int) -> None:
        """Count the next batch of participants. A read error propagates, and the next call resumes there."""
        left, corridor = COUNTED_AT_ONCE, corridor_in_state(self._state.get)
        while left > 0:
            after = self._after
            for name in islice(self._records.keys(self._prefixes[self._prefix], after), left):
                raw = self._state.get(name)
                if raw is not None:
                    self._counting.count(decode_participant(raw), now_ms, corridor)
                self._after = name
                left -= 1
            if left == 0:
                return
            self._prefix, self._after = self._prefix + 1, ""
            if self._prefix == len(self._prefixes):
                self.counted, self._counting = self._counting, ExpiryCounts()
                self._prefix = 0
                return


class ExpiryMonitor:
    """Reports expiring certificates and keys, and contracts that need a newer release. Use on the event loop."""

    def __init__(
        self,
        config: ValidatorConfig,
        files: DataFiles,
        state: StateView,
        records: RecordIndex,
        clock: Clock,
        *,
        peers: Callable[[], Mapping[str, int]] = dict,
    ) -> None:
        """Create the monitor. `peers` returns the expiry time of each peer's certificate, in Unix milliseconds."""
        self._config = config
        self._peers = peers
        own = next(each for each in config.authorities if each.name == config.authority)
        self._scanner = ParticipantScanner(
            records, state, (f"registry/{own.country.lower()}/", f"registry/{own.name}/")
        )
        self._state = state
        self._records = records
        self._clock = clock
        self._certificates = own_certificates(config, files)
        self._keys: list[ExpiryTime] = []
        self._releases: list[UnsupportedVersion] = []
        self._refreshed_s: float | None = None

    def endings(self) -> list[ExpiryTime]:
        """Return all known expiry dates, near or not."""
        self._refresh()
        peers = [ExpiryTime(f"certificate of {name}", ends_ms) for name, ends_ms in sorted(self._peers().items())]
        renewed = {each.what for each in peers}  # the transport also reports a renewal of our own
        return [*(each for each in self._certificates if each.what not in renewed), *peers, *self._keys]

    def counted(self) -> ExpiryCounts:
        """Return how many of our authority's participants have keys that expire soon."""
        self._refresh()
        return self._scanner.counted

    def releases_needed(self) -> list[UnsupportedVersion]:
        """Return the approved or proposed contracts that this release does not have."""
        self._refresh()
        return self._releases

    def _refresh(self) -> None:
        now_s = self._clock.monotonic_s()
        if self._refreshed_s is None or now_s - self._refreshed_s >= REFRESH_S:
            self._refreshed_s = now_s
            now_ms = self._clock.now_ms()
            # The status reports disk problems and a ledger that needs a newer release separately.
            with suppress(LedgerError, UnreadableRecord):
                found = {participant.id: participant for participant in self._participants()}
                self._keys = [each for who in sorted(found) for each in key_expiries(found[who], now_ms)]
                self._releases = upcoming_unsupported_versions(self._state)
                self._scanner.walk(now_ms)

    def nearing(self) -> list[ExpiryTime]:
        """Return the expiry dates that are near enough for a warning."""
        return expiring_soon(self.endings(), self._clock.now_ms())

    def _participants(self) -> Iterator[Participant]:
        for authority in self._config.authorities:
            raw = self._state.get(f"authority/{authority.name}")
            if raw is not None:
                yield from self._participant(f"registry/{decode_authority(raw).registrar}")
        names = self._records.keys(f"registry/{self._config.authority}/", "")
        for _, name in zip(range(MAX_PARTICIPANTS), names, strict=False):
            yield from self._participant(name)

    def _participant(self, key: str) -> Iterator[Participant]:
        raw = self._state.get(key)
        if raw is not None:
            yield decode_participant(raw)
