"""Keeps the signed key history (`ledger.tlog.trust.history`) up to date, and builds the trust file from it.

After a change, a validator first requests the voters' histories and adopts the best valid one. That is how the pins of
earlier periods outlive the validators that made them. If the history is still out of date, a voter drafts a new one and
collects signatures. Later it adds those of voters that were offline, for verifiers that require a majority.

A validator signs only what its own ledger confirms, and stores only what both authorities signed. It adopts a history
only from its own authority, or with the signature of a present member of it: retired keys can sign any history of their
period. The history is on disk, beside the Raft log, before it is served. The ledger never waits for it.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

import structlog

from comity._api.runtime.backoff import Backoff
from comity._contracts.kernel.working_set import UnreadableRecord
from comity._ledger.errors import LedgerError, Untrue
from comity._ledger.keys.token import KeyUnavailable
from comity._ledger.store.interface import Store
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.note import Note, NoteSignature, format_note, parse_note
from comity._ledger.tlog.policy import Pin
from comity._ledger.tlog.trust import TrustFile
from comity._ledger.tlog.trust.history import KeyHistory, parse_history, signature_line, verify_history
from comity._nodes.validator.finality.attestations import AttestationRefused
from comity._nodes.validator.finality.history_draft import MAX_APART_S, HistoryBlocked, HistoryDrafter
from comity._nodes.validator.machine.clock import Clock
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.membership.roster import Roster

# A second copy, which is the only one in a folder that release 0.3.0 wrote.
FILE_NAME = "key-history"
_RECORD = b"h/note"
MAX_RETRY_S = 30.0
_RETRY_OFFSET_S = 0.5  # taken off each delay, so that the first retry is immediate
# A history that has been out of date for this long is reported, and no longer delays a promotion.
STALLED_AFTER_S = 30.0
_PROMOTION_POLL_S = 0.25
_PROMOTION_POLLS = 12
_PEER_POLL_S = 0.02
_PEER_POLLS = 100
_FAILURES = (LedgerError, UnreadableRecord, AttestationRefused, HistoryBlocked, KeyUnavailable, OSError)


@dataclass(frozen=True, slots=True)
class HistoryPeers:
    """How the keeper reaches its own key and the other voters."""

    name: str
    # Signs a text with the cosigner key. Raises AttestationRefused, KeyUnavailable.
    sign: Callable[[bytes], Awaitable[bytes]]
    # Asks a peer to sign a text, or with no text for its stored note. Raises AttestationRefused, TimeoutError.
    ask: Callable[[str, bytes], Awaitable[bytes]]
    reachable: Callable[[str], bool]


class HistoryKeeper:
    """Keeps the signed key history up to date. Call `tick` on the event loop about once a second."""

    def __init__(
        self,
        genesis: Genesis,
        roster: Roster,
        drafter: HistoryDrafter,
        peers: HistoryPeers,
        clock: Clock,
        files: DataFiles,
        data: Path,
        store: Store,
        configured: KeyHistory | None = None,
    ) -> None:
        """`store` is that of the Raft log. `configured` is from the operator's trust file; its ends prevail."""
        self._store = store
        self._configured = configured
        self._genesis = genesis
        self._roster = roster
        self._drafter = drafter
        self._peers = peers
        self._clock = clock
        self._files = files
        self._path = data / FILE_NAME
        self._log = structlog.get_logger().bind(part="key_history")
        self.history = KeyHistory(0, roster.registers()[0].digest)
        self._stale_since_s: float | None = None
        # Why we cannot draft the history, and why a peer last refused to sign it.
        self._blocked = self._refusal = ""
        self._note = b""
        self._lines: tuple[NoteSignature, ...] = ()
        self._trust_file: tuple[tuple[str, bool, bytes], bytes] | None = None
        # The membership at which the peers were last asked for their histories.
        self._fetched_at = -1
        # Histories of a membership that we have not reached yet, by sender, and whether it was of our authority. The
        # sender may be gone once we have.
        self._early_notes: dict[str, tuple[bytes, bool]] = {}
        self._round: asyncio.Task[None] | None = None
        self._goal: object = None
        self._not_before_s = 0.0
        self._backoff = Backoff(_RETRY_OFFSET_S, MAX_RETRY_S + _RETRY_OFFSET_S, factor=1.5)
        self._load()

    def _load(self) -> None:
        """Adopt the better of the two stored copies."""
        notes = [self._store.get(_RECORD)]
        with suppress(OSError):
            notes.append(self._files.read(self._path))
        for note in filter(None, notes):
            try:
                self._adopt(note, self._peers.name, is_ours=True)
            except _FAILURES as error:
                self._log.warning("key_history_unreadable", reason=str(error), remedy="none: there are other copies")

    @property
    def is_stale(self) -> bool:
        """Whether the ledger has a change that the signed history lacks, so that trust files cannot be updated."""
        return self._stale_since_s is not None

    @property
    def _is_stalled(self) -> bool:
        return self._stale_since_s is not None and self._clock.monotonic_s() - self._stale_since_s >= STALLED_AFTER_S

    def to_do(self) -> list[str]:
        """Return why the history has been out of date for some time, if it has."""
        reason = self._blocked or self._refusal or "a validator of each authority must sign it"
        return [f"trust files lack a change of validators or keys: {reason}"] if self._is_stalled else []

    async def is_lacking_at(self, name: str) -> bool:
        """Return whether a member still lacks the end of a period. Waits briefly for it to fetch them."""
        needed = set(self._drafter.ended_periods())
        if self._is_stalled:  # the promotion may be what repairs it
            needed &= {pin.subject for pin in self.history.pins}
        member = self._roster.members().get(name)
        if not needed or member is None or not member.cosigner_key:
            return False
        for _ in range(_PROMOTION_POLLS):
            try:
                note = await (self.answer(b"") if name == self._peers.name else self._peers.ask(name, b""))
                if note and needed <= {pin.subject for pin in parse_history(parse_note(note).text).pins}:
                    return False
            except AttestationRefused as error:
                if error.code == "unknown":
                    return False  # its release has no key history
            except LedgerError, TimeoutError:
                break
            await asyncio.sleep(_PROMOTION_POLL_S)
        return True

    def trust_file(self, authority: str, majority: bool) -> bytes:
        """Return the trust file with the stored history. It asks for a majority only if the history has one."""
        key = (authority, majority, self._note)
        if self._trust_file is None or self._trust_file[0] != key:
            changes = tuple(self._roster.notes(0)[: self.history.number])
            trust = TrustFile(self._genesis, authority, changes=changes, history_note=self._note)
            with suppress(Untrue):
                trust = replace(trust, majority=majority)
            self._trust_file = key, trust.encode()
        return self._trust_file[1]

    def tick(self) -> None:
        """Start a round in the background if the history is out of date, or lacks a signature that can be had."""
        if self._round is not None and not self._round.done():
            return
        now_s, draft = self._clock.monotonic_s(), None
        try:
            draft, self._blocked = self._draft(), ""
        except HistoryBlocked as error:
            self._blocked = str(error)
        except _FAILURES:
            return  # a block was being written; the next tick reads again
        if self._blocked or (draft is not None and self._is_newer(draft)):
            self._stale_since_s = now_s if self._stale_since_s is None else self._stale_since_s
        elif draft is not None:
            self._stale_since_s, self._refusal = None, ""
        if 0 < self._roster.committed.number != self._fetched_at:
            # Also during a change: it may remove the last validators that have the earlier pins.
            self._round = asyncio.create_task(self._renew_once_connected(), name="key history")
            return
        unsigned = [] if draft is None else self._unsigned(draft)
        if not self.is_stale and not unsigned:
            return
        goal = (self._blocked, self._other_voters()) if draft is None else (draft.version, unsigned)
        if self._goal != goal:
            self._goal, self._not_before_s = goal, now_s
            self._backoff.reset()
        if now_s >= self._not_before_s:
            self._not_before_s = now_s + (self._backoff.next_s() - _RETRY_OFFSET_S)
            self._round = asyncio.create_task(self.renew(), name="key history")

    def close(self) -> None:
        if self._round is not None:
            self._round.cancel()

    async def renew(self) -> None:
        """Adopt the best history of the voters; then, as a voter, collect the signatures that are still needed."""
        number = self._roster.committed.number
        notes = await self._answers(self._other_voters(), b"")
        offered = self._early_notes | {name: (note, name in self._colleagues()) for name, note in notes.items()}
        self._early_notes = {}
        for name, (note, is_ours) in offered.items():
            try:
                self._adopt(note, name, is_ours=is_ours)
            except _FAILURES as error:
                if isinstance(error, Untrue) and error.code == "steps_withheld":
                    self._early_notes[name] = note, is_ours
        if notes:
            self._fetched_at = number
        try:
            if self._peers.name in self._roster.voters():
                await self._collect()
        except _FAILURES as error:
            self._log.info("key_history_not_signed_yet", reason=str(error))

    async def answer(self, text: bytes) -> bytes:
        """Answer a peer: our signature of a text, or the stored note if there is no text. Raises AttestationRefused,
        Malformed.
        """
        if not text:
            return self._note
        proposed = parse_history(text.decode(errors="replace"))
        if not self._note or proposed.text() != self.history.text() or not self._is_as_configured(proposed):
            # Until we have asked the peers, a pin that looks new to us may be an old one with another end.
            if self._fetched_at != self._roster.committed.number:
                raise AttestationRefused(
                    "not_ready", "this validator has not compared key histories with its peers yet"
                )
            try:
                accepted = self._drafter.accepts(proposed, self._known(), self._clock.now_ms() // 1000)
            except HistoryBlocked as error:
                raise AttestationRefused("other_history", str(error)) from error
            except LedgerError, UnreadableRecord:
                accepted = False
            if not accepted:
                raise AttestationRefused("other_history", "our ledger gives another key history")
        return await self._peers.sign(text)

    async def _renew_once_connected(self) -> None:
        for _ in range(_PEER_POLLS):
            if self._note or self._other_voters():
                await self.renew()
                return
            await asyncio.sleep(_PEER_POLL_S)

    def _other_voters(self) -> list[str]:
        return [name for name in self._roster.voters() if name != self._peers.name and self._peers.reachable(name)]

    def _draft(self) -> KeyHistory | None:
        return self._drafter.draft(self._known(), self._clock.now_ms() // 1000)

    def _known(self) -> KeyHistory:
        """Return the stored history with the ends, and the confirmed changes, of the operator's trust file."""
        if self._configured is None:
            return self.history
        pins = {pin.subject: pin for pin in (*self.history.pins, *self._configured.pins)}
        return replace(self.history, number=max(self.history.number, self._configured.number), pins=(*pins.values(),))

    def _is_as_configured(self, history: KeyHistory) -> bool:
        return self._configured is None or all(history.pin(pin.subject) in (None, pin) for pin in self._configured.pins)

    def _is_newer(self, draft: KeyHistory) -> bool:
        return draft.version >= self.history.version and draft.text() != self.history.text()

    def _unsigned(self, draft: KeyHistory) -> list[str]:
        """Return the voters that can be asked and have not signed; nobody if there is nothing to sign."""
        if draft.version == (0, 0):
            return []
        signed = {line.name for line in self._lines} if not self._is_newer(draft) else set()
        voters = (name for name in self._roster.voters() if name not in signed)
        return [name for name in voters if name == self._peers.name or self._peers.reachable(name)]

    async def _collect(self) -> None:
        draft = self._draft()
        if draft is None or draft.version < self.history.version:
            return
        voters, text = self._roster.voters(), draft.text()
        lines = {line.name: line for line in self._lines} if text == self.history.text() else {}
        for name, signature in (await self._answers(self._unsigned(draft), text.encode())).items():
            with suppress(LedgerError):
                lines[name] = signature_line(voters[name], text, signature)
        if lines:
            note = format_note(Note(text, tuple(lines[name] for name in sorted(lines))))
            self._adopt(note, self._peers.name, is_ours=True)

    async def _answers(self, names: Iterable[str], text: bytes) -> dict[str, bytes]:
        """Ask these validators in parallel, and return the answers of those that gave one."""
        found: dict[str, bytes] = {}

        async def ask(name: str) -> None:
            try:
                found[name] = await (self.answer(text) if name == self._peers.name else self._peers.ask(name, text))
            except (AttestationRefused, KeyUnavailable) as error:
                self._refusal = str(error)
            except TimeoutError:
                pass

        await asyncio.gather(*map(ask, names))
        return found

    def _adopt(self, note: bytes, sender: str, *, is_ours: bool) -> None:
        """Keep a signed history that is better than ours, if our authority has sent (`is_ours`) or signed it.

        Raises LedgerError, OSError.
        """
        if not note or note == self._note:
            return
        registers = self._roster.registers()[: self._roster.committed.number + 1]
        history = verify_history(note, self._genesis, registers, majority=False)
        lines = parse_note(note).signatures
        if not is_ours and self._colleagues().isdisjoint(line.name for line in lines):
            return
        # A total order, so that validators which signed different drafts at the same moment settle on one.
        ours = self._is_as_configured(self.history), self.history.version, len(self._lines), self._note
        if self._note and (self._is_as_configured(history), history.version, len(lines), note) <= ours:
            return
        known = self._known()
        moved = [pin.subject for pin in history.pins if not _is_same_end(known.pin(pin.subject) or pin, pin)]
        if moved and (self._note or sender != self._peers.name):
            self._refusal = f"{sender} has a key history with another end of {moved[0]}"
            return
        if note != self._store.get(_RECORD):
            self._store.write({_RECORD: note}, sync=True)
            self._log.info("key_history", membership=history.number, lines=history.version[1], signatures=len(lines))
        self.history, self._note, self._lines = history, note, lines
        if not self._files.exists(self._path) or self._files.read(self._path) != note:
            self._files.keep(self._path, note)

    def _colleagues(self) -> set[str]:
        """Return the members of our authority whose keys are not retired, as far as we have heard."""
        members = self._roster.newest.members
        own = members.get(self._peers.name)
        if own is None:
            return set()
        # A neutral party has no authority of its own, and signs no history.
        is_neutral = own.party not in self._roster.committed.authorities
        return {name for name, member in members.items() if is_neutral or member.party == own.party}


def _is_same_end(ours: Pin, theirs: Pin) -> bool:
    """Two drafts that were dated by clocks at the same moment name the same end, at slightly different times."""
    return (ours.size, ours.root) == (theirs.size, theirs.root) and abs(ours.time_s - theirs.time_s) <= 2 * MAX_APART_S
