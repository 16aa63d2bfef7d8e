"""The parts of a script: steps of one statement each, and stories, which are sequences of steps about one subject.

A `driving` step happens on the road, whether or not a gateway responds. All other steps are physical events (a gate
opens, a seal is read), and happen only when every earlier step of their story is final. A waiting step signs nothing
and lasts until the record reaches the named state. A `batch` step signs the hash of the truck's recorded track.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from hashlib import sha256
from itertools import pairwise
from typing import Final

from comity._contracts.payloads import validate_payload, validate_subject
from comity._ledger.cbor import Value
from comity._ledger.statement import Statement
from comity._nodes.demo.authoring.scenario import Position, Seal

SPEED_MM_S: Final = 8_300
MINUTE_S: Final = 60
CERTIFICATE_MS: Final = 30 * 86_400_000
_ANY_START_MS: Final = 10**12  # for checking a payload before its story has begun
ACCEPTED: Final = "accepted"
_AMEND: Final = "declaration.request_amendment"

Payload = Mapping[str, Value]


@dataclass(frozen=True, slots=True)
class ScriptStep:
    """One planned statement. `fix` is the device's position; its clock is read at signing."""

    actor: str
    authority: str
    kind: str
    subject: str
    payload: Payload
    where: str
    fix: Position | None = None
    driving: bool = False
    outcome: str = ACCEPTED
    remark: str = ""
    wait: str = ""
    batch: bool = False
    clock_s: int = 0  # how far the device's clock is ahead
    again: bool = False  # resent once it is final, and expected to be reported as a duplicate
    names_proposal: bool = False  # it refers to the proposing statement
    names_decision: bool = False  # it refers to the previous decision, which it reverts
    names_amendment: bool = False  # it refers to the last request for an amendment
    rules_on_present: bool = False  # a ruling that happens when its first officer signs

    def payload_at(self, time_ms: int, began_ms: int = _ANY_START_MS) -> dict[str, Value]:
        """Return the payload as signed at the given device time. A ruling's times count from `began_ms`."""
        payload = dict(self.payload)
        if self.kind == "escort.rule":
            times = ((name, value) for name, value in payload.items() if name.endswith("_ms"))
            payload |= {name: began_ms + value for name, value in times if isinstance(value, int)}
        if self.fix is not None:
            payload["fix"] = {
                "at_ms": time_ms,
                "latitude_udeg": self.fix.latitude_udeg,
                "longitude_udeg": self.fix.longitude_udeg,
                "speed_mm_s": SPEED_MM_S if self.driving else 0,
            }
        if self.kind == "phytosanitary.issue":
            payload.setdefault("valid_until_ms", time_ms + CERTIFICATE_MS)
        return payload

    def amendment_field(self, accepted: Iterable[Statement]) -> dict[str, Value]:
        """Return the field that names the amendment which the step answers, given the statements so far."""
        requests = [each.id for each in accepted if (each.kind, each.sub) == (_AMEND, self.subject)]
        return {"amendment": requests[-1]} if self.names_amendment and requests else {}

    def retracted_note_field(self, accepted: Iterable[Statement]) -> dict[str, Value]:
        """Return the field that names the note which the step retracts: its subject's last one with findings."""
        if not self.kind.endswith(".retract_note"):
            return {}
        notes = (each for each in accepted if each.kind.endswith(".note") and each.sub == self.subject)
        adverse = [each.id for each in notes if each.payload.get("result") == "findings"]
        return {"retracts": adverse[-1] if adverse else bytes(32)}

    def _ruling_time_field(self, accepted: Iterable[Statement], now_ms: int) -> dict[str, Value]:
        """Return the time of a ruling on the present. The second officer must sign the same time as the first."""
        if not self.rules_on_present:
            return {}
        rulings = [each for each in accepted if (each.kind, each.sub) == (self.kind, self.subject)]
        rulings = [each for each in rulings if each.payload["result"] == self.payload["result"]]
        return {"happened_ms": rulings[-1].payload["happened_ms"] if rulings else now_ms}

    def decides(self) -> bool:
        """Whether the step is expected to be accepted and is more than a report."""
        reports = ("escort.position", "escort.control", "escort.seen", "escort.note", "escort.retract_note")
        return self.outcome == ACCEPTED and not self.wait and self.kind not in reports

    def check(self) -> None:
        """Raise PayloadError if the contracts would reject the payload in any state."""
        if self.wait:
            return
        validate_subject(self.kind, self.subject)
        if self.batch:
            return  # stands in for the track that the truck will record
        named: dict[str, Value] = {"proposal": bytes(32)} if self.names_proposal else {}
        named |= {"statement": bytes(32)} if self.names_decision else {}
        validate_payload(self.kind, self.payload_at(0) | named | self.retracted_note_field(()))


@dataclass(frozen=True, slots=True)
class Story:
    """The steps about one declaration or crossing, and the expected final state of its record."""

    subject: str
    steps: tuple[ScriptStep, ...]
    final_state: str
    custody: str = ""
    recognition: str = ""

    def count(self, kind: str) -> int:
        """Count the statements of a kind that are expected to be accepted."""
        return sum(step.kind == kind and step.outcome == ACCEPTED for step in self.steps)

    @property
    def keeps_track(self) -> bool:
        """Whether the truck records its positions, to sign them as a batch."""
        return any(step.batch for step in self.steps)

    @property
    def wrong_clocks(self) -> int:
        """Count the accepted statements that are signed with a wrong clock."""
        return sum(step.clock_s != 0 and step.outcome == ACCEPTED for step in self.steps)

    @property
    def accepted(self) -> int:
        return sum(step.outcome == ACCEPTED for step in self.steps if not step.wait)


def photo(*of: str) -> bytes:
    """Return a placeholder for a photo's hash. Real photos stay with the authority that took them."""
    return sha256(("photograph " + " ".join(of)).encode()).digest()


def new_seal(seal: Seal) -> Value:
    value: dict[str | int, Value] = {"id": seal.number, "class": seal.seal_class}
    if seal.container is not None:
        value["container"] = seal.container
    if seal.device is not None:
        value["device"] = seal.device
    return value


def positions_along(points: tuple[Position, ...], count: int) -> list[Position]:
    """Return positions spread evenly over a polyline's segments, in whole microdegrees."""
    legs = list(pairwise(points))
    spread = []
    for number in range(1, count + 1):
        # Position k of n lies k * legs / (n + 1) legs from the start.
        leg, rest = divmod(number * len(legs), count + 1)
        begin, end = legs[min(leg, len(legs) - 1)]
        spread.append(
            Position(
                begin.latitude_udeg + (end.latitude_udeg - begin.latitude_udeg) * rest // (count + 1),
                begin.longitude_udeg + (end.longitude_udeg - begin.longitude_udeg) * rest // (count + 1),
            )
        )
    return spread
