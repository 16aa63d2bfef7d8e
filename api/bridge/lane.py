"""One lane of a gate: takes what its devices see, signs for the gate, and opens the barrier.

Promises: the barrier opens when a proof, cosigned by both authorities, shows that the movement has passed this lane. If
the ledger cannot be asked, the vehicle's crossing pass decides; the lane writes down which vehicles it let through,
signs what it saw, and sends that later; if the ledger then refuses it, a person is told. If a reading is missing after
`patience_s`, an officer sees the vehicle on the console, with everything that was read. If the lane is killed, it
continues with the same vehicle; after a long time, once that was seen again. While the token with its key is away, it
opens nothing; it signs as soon as the token is back.

Does not: judge what was seen; the contracts do. `api.bridge.passage` knows what they need next.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final, Protocol

from comity.api.bridge.alerts import PERSON_TOLD_EVERY_S, Calling, Halt, Row, Tell, answered
from comity.api.bridge.barrier import Barrier, BarrierFailed
from comity.api.bridge.offline_passages import TOLD_FOR_MS, LetThrough
from comity.api.bridge.passage import (
    DIFFERENCES,
    DIFFERS,
    WAITED_FOR,
    Seen,
    Standing,
    missing,
    next_event,
    passed,
    payload,
    reads_seals,
    waits_for_truck,
)
from comity.api.bridge.pictures import Pictures
from comity.api.bridge.presence import Passage, Presence
from comity.api.bridge.readings import Read
from comity.api.client.exchange import ClientError, Overloaded, RejectedStatement, Unavailable, Unreachable
from comity.api.client.http import AsyncClient
from comity.api.client.onboard import Refusal, Sent
from comity.contracts.documents.file_verifier import Context
from comity.contracts.documents.proof_verifiers import check_pass, check_status_proof
from comity.contracts.escort import record as e
from comity.contracts.kernel.schema import PayloadError
from comity.contracts.queries.lists import OVER, phase_of
from comity.ledger.atomic_files import PRIVATE_FILE_MODE, replace_file
from comity.ledger.keys.token import KeyUnavailable
from comity.ledger.tlog.proof_check import Verdict

LOOK_S: Final = 0.25
ASK_EVERY_S: Final = 1.0
# So long the ledger may be away before the pass decides.
OFFLINE_AFTER_S: Final = 5.0
# What one vehicle found out about that holds for the next one.
AWAY_HOLDS_S: Final = 120.0
AGAIN_S: Final = 10.0
# What the ledger has refused may have been put right by an officer: it is asked again after so long.
REFUSED_S: Final = 60.0
# After a power cut another vehicle may stand in the lane. If it was off for a shorter time, it is the same.
OFF_S: Final = 120.0
# A reader may tell each new seal by itself: they are signed together once no other has come for so long.
SEALS_SETTLE_S: Final = 3.0
_AWAY: Final = (Unreachable, Unavailable, Overloaded)


@dataclass(frozen=True, slots=True)
class LaneRules:
    """`signs`: what this gate says, in the order in which a vehicle passes."""

    name: str
    signs: tuple[str, ...]
    patience_s: float = 90.0
    seal_class: str = "H"
    # After so long without its plate a vehicle has left.
    unseen_s: float = 600.0
    # Whether it stands on the weighbridge until the barrier opens; else it goes on from there to the barrier.
    weighed_until_open: bool = True


class Signer(Protocol):
    """What of a device is needed: `api.client.onboard.OnboardDevice` has it."""

    @property
    def waiting(self) -> int: ...
    def sign(self, kind: str, subject: str, payload: Mapping[str, Any], /) -> object: ...
    def waits(self, kind: str, subject: str, /) -> bool: ...
    async def send_async(self, link: AsyncClient, /) -> Sent: ...


class Lane:
    def __init__(
        self,
        rules: LaneRules,
        device: Signer,
        link: AsyncClient,
        barrier: Barrier,
        folder: Path,
        policy: bytes,
        say: Callable[[str], None],
        tell: Tell,
        clock_ms: Callable[[], int] = lambda: time.time_ns() // 1_000_000,
    ) -> None:
        self._rules = rules
        self._device = device
        self._link = link
        self._barrier = barrier
        self._policy = policy
        self._say = say
        self._clock_ms = clock_ms
        self._person = Calling(rules.name, rules.patience_s, say, tell)
        self._file = folder / "passage.json"
        self._pictures = Pictures(folder / "photos", say, clock_ms)
        self._let_through = LetThrough(folder / "let-through.jsonl", clock_ms())
        kept = self._kept()
        self._here = Presence(kept, say, unseen_s=rules.unseen_s, weighed_until_open=rules.weighed_until_open)
        # Until when the vehicle that was kept was seen, if that is long ago: it has to be seen again.
        self._seen_before_ms = -1
        if kept is not None and not 0 <= clock_ms() - kept.seen_ms < OFF_S * 1000:
            self._seen_before_ms = kept.seen_ms = min(kept.seen_ms, clock_ms())
        self._changed = asyncio.Event()
        self._seals_changed_ms = clock_ms()
        # Since when the ledger is away, and when it last was: 0 if it has answered.
        self._away_since_ms = self._away_ms = 0
        self._told_of_gone_ms = 0
        self._beside: asyncio.Task[None] | None = None

    def _kept(self) -> Passage | None:
        try:
            return Passage.decode(self._file.read_bytes())
        except FileNotFoundError:
            return None
        except (ValueError, KeyError, TypeError):
            self._say(f"{self._file}: cannot be read; the lane begins anew")
            return None

    def _keep(self) -> None:
        if self._here.passage is None:
            self._file.unlink(missing_ok=True)
        else:
            replace_file(self._file, self._here.passage.encode(), PRIVATE_FILE_MODE)

    # ---- what is seen

    def take(self, read: Read) -> None:
        """A reading; on the disk when this returns. Raises OSError."""
        now_ms, before = self._clock_ms(), self._here.passage
        seals_before = {} if before is None else before.seen.seals
        if read.photo and read.seen.photo_sha256 is not None and not self._here.is_leaving(read.seen, now_ms):
            self._pictures.keep(read.seen.photo_sha256, read.photo)
        if not self._here.take(read, now_ms):
            return
        passage = self._here.passage
        if passage is not None and passage.seen.seals != seals_before:
            self._seals_changed_ms = now_ms
        self._keep()
        self._changed.set()

    def _sign(self, event: str, mrn: str, seen: Seen) -> None:
        """Raises PayloadError, OSError, KeyUnavailable."""
        if seen.photo_sha256 is not None:
            self._pictures.name(seen.photo_sha256)
        self._device.sign(f"escort.{event}", mrn, payload(event, seen, self._rules.seal_class))

    def weighed(self, mass_g: int) -> None:
        """What the weighbridge shows, standing still; 0 if nothing is on it. Raises OSError."""
        if self._here.weighed(mass_g, self._clock_ms()):
            self._keep()
            self._changed.set()

    def unwatched(self) -> None:
        """Nobody can say what stands on the weighbridge, until it is weighed."""
        self._here.unwatched()

    # ---- what comes of it

    async def run(self, stop: asyncio.Event) -> None:
        """Until told to stop."""
        while not stop.is_set():
            self._changed.clear()
            try:
                pause_s = await self.step()
            except OSError as error:  # a full disk: nothing is signed that could be forgotten
                self._say(f"the lane waits for its disk: {error}")
                pause_s = AGAIN_S
            except KeyUnavailable as error:  # of what waits for the ledger: no vehicle is there
                self._say(f"the lane waits for its key: {error}")
                pause_s = AGAIN_S
            with suppress(TimeoutError):
                await asyncio.wait_for(self._changed.wait(), pause_s)
        if self._beside is not None:
            self._beside.cancel()
            await asyncio.gather(self._beside, return_exceptions=True)

    async def step(self) -> float:
        """One step further with the vehicle in the lane; returns how long nothing else is to be expected."""
        if self._here.look(self._clock_ms()):
            self._keep()
        passage = self._here.passage
        await self._person.only_for(passage)
        halt = None
        if passage is not None and not passage.opened_ms:
            try:
                is_seen = passage.seen_ms > self._seen_before_ms
                halt = await self._go_on(passage) if is_seen else Halt("incomplete", missing=("vehicle",))
            except KeyUnavailable as error:
                halt = Halt("no_key", str(error))
            except OSError:
                raise
            except Exception as error:  # whatever is odd about one vehicle, or an answer, does not end the lane
                halt = Halt("no_answer", f"{type(error).__name__}: {error}")
            if halt is not None:
                await self._person.halted(passage, halt, self._clock_ms())
        elif self._device.waiting:  # of a vehicle that was let through without a ledger
            await self._send_later()
        if self._beside is None or self._beside.done():
            self._beside = asyncio.create_task(self._what_holds_up_no_vehicle())
            await asyncio.sleep(0)
        return LOOK_S if halt is None else ASK_EVERY_S

    async def _what_holds_up_no_vehicle(self) -> None:
        """However slow the line is."""
        await self._pictures.send(self._link)
        if not 0 <= self._clock_ms() - self._told_of_gone_ms < PERSON_TOLD_EVERY_S * 1000:
            self._told_of_gone_ms = self._clock_ms()
            await self._tell_of_gone()

    async def _tell_of_gone(self) -> None:
        """Of vehicles that have passed, and whose movements the ledger still has before this lane."""
        for gone in list(self._let_through.refused.values()):
            try:
                standing = await answered(self._standing_of(gone.movement))
                is_settled = passed(self._rules.signs, standing) or phase_of(standing.state) == OVER
            except (*_AWAY, KeyUnavailable):
                return
            except (ClientError, KeyError, TypeError):  # it is not shown to this gate any more, or in another way
                is_settled = False
            if is_settled or self._clock_ms() - gone.at_ms > TOLD_FOR_MS:
                del self._let_through.refused[gone.movement]
                await self._person.tell(gone.movement, None)
                continue
            row = Row(gone.at_ms, "refused_later", gone.refused, gone.movement, gone.there)
            await self._person.tell(gone.movement, row)

    async def _send_later(self) -> None:
        """Until another vehicle is seen: it comes first."""
        sending = asyncio.ensure_future(answered(self._device.send_async(self._link)))
        another = asyncio.ensure_future(self._changed.wait())
        await asyncio.wait((sending, another), return_when=asyncio.FIRST_COMPLETED)
        another.cancel()
        if not sending.done():
            sending.cancel()
        (sent,) = await asyncio.gather(sending, return_exceptions=True)
        if isinstance(sent, Unreachable | asyncio.CancelledError):
            return
        if isinstance(sent, BaseException):
            raise sent
        for refusal in sent.refusals:
            self._take_refusal(refusal, None)

    def _take_refusal(self, refusal: Refusal, passage: Passage | None) -> None:
        """`passage`: the vehicle in the lane, which the refusal may be about."""
        error, said = refusal.error, refusal.statement
        self._say(f"{'' if said is None else said.sub}: refused: {error}")
        outcome = error.outcome if isinstance(error, RejectedStatement) else str(error)
        if said is None:
            return
        if passage is not None and said.sub == passage.movement:
            passage.refused, passage.refused_ms = outcome, self._clock_ms()
        elif not self._let_through.has(said.sub):
            return
        elif said.kind == "escort.accept" and outcome in DIFFERENCES:
            with suppress(PayloadError):  # the vehicle does not come back for it
                self._device.sign(f"escort.{DIFFERS}", said.sub, {str(key): each for key, each in said.payload.items()})
        else:
            self._let_through.refuse(said.sub, outcome, self._clock_ms())
            self._told_of_gone_ms = 0

    async def _go_on(self, passage: Passage) -> Halt | None:
        """One step further, or why there is none yet."""
        if not passage.seen.vehicle:
            return Halt("unknown_vehicle", missing=("vehicle",))
        if "seal" in self._rules.signs and 0 <= self._clock_ms() - self._seals_changed_ms < SEALS_SETTLE_S * 1000:
            return None
        asked_ms, waiting = self._clock_ms(), self._device.waiting
        unsent: ClientError | None = None
        try:
            if waiting:
                sent = await answered(self._device.send_async(self._link))
                if isinstance(sent.last_error, _AWAY):
                    raise sent.last_error
                for refusal in sent.refusals:
                    self._take_refusal(refusal, passage)
                unsent = sent.last_error
            found = await answered(self._standing(passage))
            self._away_ms = 0
        except _AWAY as error:
            if self._device.waiting < waiting:
                return None  # it answers, and has much to take after an outage
            if not 0 <= asked_ms - self._away_ms < AWAY_HOLDS_S * 1000:
                self._away_since_ms = asked_ms
            self._away_ms = self._clock_ms()
            return await self._offline(passage, error)
        except ClientError as error:
            return Halt("no_answer", str(error))
        if self._here.passage is not passage:
            return None  # it has left while we asked
        if found is None:
            return Halt("no_movement", passage.seen.vehicle)
        if not passed(self._rules.signs, found):
            return self._sign_next(passage, found, unsent)
        try:
            proof = await answered(self._link.status_proof("movements", found.mrn))
            proven = check_status_proof(proof, Context(self._policy, self._clock_ms() // 1000, present=True))
        except ClientError:
            return None  # it is not final yet, or nobody answers: asked again at once
        if not proven.holds or proven.facts["key"] != f"escort/{found.mrn}":
            return Halt("no_answer", "the proof of the movement does not hold")
        if proven.facts["record"] and passed(self._rules.signs, Standing.of_view(proven.facts["record"])):
            await self._open(passage)
        return None

    def _sign_next(self, passage: Passage, standing: Standing, unsent: ClientError | None) -> Halt | None:
        """`unsent`: why something that was signed is not on the ledger."""
        event = next_event(self._rules.signs, standing)
        if event is None:
            waits = waits_for_truck(self._rules.signs, standing)
            return Halt("truck_silent" if waits else "other_state", standing.state)
        lacks = missing(event, passage.seen, standing)
        if lacks:
            return Halt("incomplete", missing=tuple(lacks))
        if event == "accept" and passage.refused in DIFFERENCES:
            event = DIFFERS
        elif passage.refused and 0 <= self._clock_ms() - passage.refused_ms < REFUSED_S * 1000:
            return Halt("refused", passage.refused)
        if self._device.waits(f"escort.{event}", standing.mrn):
            return None if unsent is None else Halt("no_answer", str(unsent))
        try:
            self._sign(event, standing.mrn, passage.seen)
        except PayloadError as error:
            return Halt("refused", f"{event}: {error}")
        self._changed.set()  # it is sent at once
        return None

    async def _standing(self, passage: Passage) -> Standing | None:
        """How the vehicle's movement stands, as the gateway says; final or not."""
        if not passage.movement:
            passage.movement = await self._movement_of(passage.seen.vehicle)
            if not passage.movement:
                return None
            self._keep()
        standing = await self._standing_of(passage.movement)
        signs = self._rules.signs
        if not passed(signs, standing) and not next_event(signs, standing) and not waits_for_truck(signs, standing):
            another = await self._movement_of(passage.seen.vehicle)
            if another not in ("", passage.movement):  # it was planned anew while it waits here
                passage.movement, passage.refused = another, ""
                self._keep()
                return await self._standing_of(another)
        return standing

    async def _standing_of(self, movement: str) -> Standing:
        return Standing.of_view((await self._link.movement(movement))["record"])

    async def _movement_of(self, vehicle: str) -> str:
        """The newest movement of a vehicle that waits for something that this lane says."""
        states = {state for event in self._rules.signs for state in WAITED_FOR[event]} | {e.DISPUTED}
        async for found in self._link.find(vehicle, kind="vehicle"):
            if found["contract"] == "escort" and found["state"] in states:
                record = (await self._link.movement(found["subject"]))["record"]
                if record["vehicle"] == vehicle:  # and not one that its goods were on before
                    return str(record["mrn"])
        return ""

    async def _open(self, passage: Passage) -> None:
        if self._here.passage is not passage:
            return  # it has left while we asked
        self._here.opening = True
        try:
            await self._barrier.open()
            self._here.opened(passage, self._clock_ms())
        except BarrierFailed as error:
            self._say(f"the barrier does not open: {error}")
            return
        finally:
            self._here.opening = False
        self._keep()
        took_s = (passage.opened_ms - passage.began_ms) / 1000
        self._say(f"{passage.seen.vehicle}: opened after {took_s:.1f} s; movement {passage.movement}")
        await self._person.only_for(None)

    # ---- without a ledger

    async def _offline(self, passage: Passage, error: ClientError) -> Halt | None:
        now_ms = self._clock_ms()
        if now_ms - self._away_since_ms < OFFLINE_AFTER_S * 1000 or self._here.passage is not passage:
            return None
        if not passage.crossing_pass:
            return Halt("no_pass", str(error), ("pass",))
        seen = passage.seen
        intact = tuple(sorted(number for number, state in seen.seals.items() if state == "intact"))
        context = Context(
            self._policy,
            now_ms // 1000,
            vehicle=seen.vehicle,
            containers=seen.containers or None,
            seals=intact if seen.seals or reads_seals(self._rules.signs) else None,
        )
        found = check_pass(passage.crossing_pass, context)
        if not found.holds:
            faults = "; ".join(check.detail for check in found.checks if check.verdict is Verdict.FAILS)
            return Halt("bad_pass", faults)
        facts = found.facts
        standing = Standing(facts["mrn"], facts["state"], tuple(facts["seals"]), tuple(facts["containers"]))
        has_passed = passage.movement == standing.mrn and passed(self._rules.signs, standing)
        if next_event(self._rules.signs, standing) is None and not has_passed:
            return Halt("other_state", standing.state)
        if self._let_through.has(standing.mrn, but=passage):
            return Halt("used_pass", standing.mrn)
        if not self._let_through.has(standing.mrn):  # else the barrier did not open for it
            passage.movement = standing.mrn
            if not has_passed:
                self._sign_offline(passage, standing)
            self._let_through.add(passage, self._clock_ms())
        await self._open(passage)
        return None

    def _sign_offline(self, passage: Passage, standing: Standing) -> None:
        """What the gate has seen, as far as it is complete; the ledger judges it when it is back."""
        first = next_event(self._rules.signs, standing)
        for event in self._rules.signs[self._rules.signs.index(first or self._rules.signs[0]) :]:
            if self._device.waits(f"escort.{event}", standing.mrn):
                continue
            if missing(event, passage.seen, standing):
                return
            with suppress(PayloadError):
                self._sign(event, standing.mrn, passage.seen)
