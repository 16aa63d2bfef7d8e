"""Keeps the signed key history (`ledger.tlog.trust.history`) up to date, and builds the trust file from it.

After a change, a validator first requests the voters' histories and adopts the best valid one. That is how the pins of
earlier periods outlive the validators that made them. If the history is still out of date, a voter drafts a new one and
collects signatures. Later it adds those of voters that were offline, for verifiers that require a majority.

A validator signs only what its own ledger confirms, and stores only what both authorities signed. The history is on
disk before it is served. The ledger never waits for it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

import structlog

from comity.api.runtime._backoff import Backoff
from comity.contracts.kernel.working_set import UnreadableRecord
from comity.ledger.errors import LedgerError, Untrue
from comity.ledger.keys.token import KeyUnavailable
from comity.ledger.tlog.entry import Genesis
from comity.ledger.tlog.note import Note, NoteSignature, format_note, parse_note
from comity.ledger.tlog.trust import TrustFile
from comity.ledger.tlog.trust.history import KeyHistory, parse_history, signature_line, verify_history
from comity.nodes.clock import Clock
from comity.nodes.data_files import DataFiles
from comity.nodes.finality._history_draft import HistoryDrafter
from comity.nodes.finality.attestations import AttestationRefused
from comity.nodes.membership.roster import Roster

FILE_NAME = "key-history"
MAX_RETRY_S = 30.0
_RETRY_OFFSET_S = 0.5  # taken off each delay, so that the first retry is immediate
_PEER_POLL_S = 0.02
_PEER_POLLS = 100
_FAILURES = (LedgerError, UnreadableRecord, AttestationRefused, KeyUnavailable, OSError)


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
    ) -> None:
        self._genesis = genesis
        self._roster = roster
        self._drafter = drafter
        self._peers = peers
        self._clock = clock
        self._files = files
        self._path = data / FILE_NAME
        self._log = structlog.get_logger().bind(part="key_history")
        self.history = KeyHistory(0, roster.registers()[0].digest)
        # Whether the ledger has a change that the signed history lacks, so that trust files cannot be updated.
        self.is_stale = False
        self._note = b""
        self._lines: tuple[NoteSignature, ...] = ()
        self._trust_file: tuple[tuple[str, bool, bytes], bytes] | None = None
        # The membership at which the peers were last asked for their histories.
        self._fetched_at = -1
        # Histories of a membership that we have not reached yet, by sender. The sender may be gone once we have.
        self._early_notes: dict[str, bytes] = {}
        self._round: asyncio.Task[None] | None = None
        self._goal: object = None
        self._not_before_s = 0.0
        self._backoff = Backoff(_RETRY_OFFSET_S, MAX_RETRY_S + _RETRY_OFFSET_S, factor=1.5)
        try:
            if files.exists(self._path):
                self._adopt(files.read(self._path), store=False)
        except _FAILURES as error:
            self._log.warning("key_history_unreadable", reason=str(error), remedy="none: it is fetched from the peers")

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
        try:
            draft = self._draft()
        except _FAILURES:
            return  # a block was being written; the next tick reads again
        if draft is not None:
            self.is_stale = draft.version > self.history.version
        if 0 < self._roster.committed.number != self._fetched_at:
            # Also during a change: it may remove the last validators that have the earlier pins.
            self._round = asyncio.create_task(self._renew_once_connected(), name="key history")
            return
        if draft is None:
            return
        unsigned = self._unsigned(draft)
        if not self.is_stale and not unsigned:
            return
        now_s = self._clock.monotonic_s()
        if self._goal != (draft.version, unsigned):
            self._goal, self._not_before_s = (draft.version, unsigned), now_s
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
        offered, self._early_notes = self._early_notes | notes, {}
        for name, note in offered.items():
            try:
                self._adopt(note)
            except _FAILURES as error:
                if isinstance(error, Untrue) and error.code == "steps_withheld":
                    self._early_notes[name] = note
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
        if not self._note or proposed.text() != self.history.text():
            # Until we have asked the peers, a pin that looks new to us may be an old one with another end.
            if self._fetched_at != self._roster.committed.number:
                raise AttestationRefused(
                    "not_ready", "this validator has not compared key histories with its peers yet"
                )
            try:
                accepted = self._drafter.accepts(proposed, self.history, self._clock.now_ms() // 1000)
            except (LedgerError, UnreadableRecord):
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
        return self._drafter.draft(self.history, self._clock.now_ms() // 1000)

    def _unsigned(self, draft: KeyHistory) -> list[str]:
        """Return the voters that can be asked and have not signed; nobody if there is nothing to sign."""
        if draft.version == (0, 0):
            return []
        signed = {line.name for line in self._lines} if draft.version == self.history.version else set()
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
            self._adopt(format_note(Note(text, tuple(lines[name] for name in sorted(lines)))))

    async def _answers(self, names: Iterable[str], text: bytes) -> dict[str, bytes]:
        """Ask these validators in parallel, and return the answers of those that gave one."""
        found: dict[str, bytes] = {}

        async def ask(name: str) -> None:
            with suppress(AttestationRefused, KeyUnavailable, TimeoutError):
                found[name] = await (self.answer(text) if name == self._peers.name else self._peers.ask(name, text))

        await asyncio.gather(*map(ask, names))
        return found

    def _adopt(self, note: bytes, *, store: bool = True) -> None:
        """Keep a signed history if it is better than ours. Raises Malformed, Untrue, OSError."""
        if not note or note == self._note:
            return
        registers = self._roster.registers()[: self._roster.committed.number + 1]
        history = verify_history(note, self._genesis, registers, majority=False)
        lines = parse_note(note).signatures
        # A total order, so that validators which signed different drafts at the same moment settle on one.
        if (history.version, len(lines), note) <= (self.history.version, len(self._lines), self._note):
            return
        if store:
            self._files.keep(self._path, note)
            self._log.info("key_history", membership=history.number, lines=history.version[1], signatures=len(lines))
        self.history, self._note, self._lines = history, note, lines
