"""Keeps on disk what a border lane needs in an outage. Each change is durable before it is used."""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import asdict, dataclass, fields, replace
from functools import cached_property
from pathlib import Path
from typing import Any, Final, cast

from comity._contracts.proofs.crossing_pass import PassFacts, parse_pass
from comity._contracts.registry.record import Participant, decode_participant
from comity._ledger import cbor
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, replace_file
from comity._ledger.errors import Malformed
from comity._ledger.paths import exists, matching

_SUFFIX: Final = ".truck"
_DAMAGED: Final = (Malformed, TypeError, ValueError, KeyError)


@dataclass(frozen=True)
class ExpectedTruck:
    """What a lane knows of one movement."""

    crossing_pass: bytes = b""
    revision: str = ""
    asked_s: int = 0  # when the lane last got the pass, or a refusal
    # Why no pass counts, and since when. A pass that the truck brings must be newer.
    refusal: str = ""
    refused_s: int = 0
    offer: bytes = b""  # the exit lane's statement

    @cached_property
    def facts(self) -> PassFacts | None:
        return parse_pass(self.crossing_pass).facts if self.crossing_pass else None

    @property
    def names(self) -> tuple[str, ...]:
        """Everything on its pass by which an officer can stop it."""
        if (facts := self.facts) is None:
            return ()
        trailer = facts.baseline.trailer if facts.baseline else ""
        return facts.mrn, facts.vehicle, trailer, *facts.containers, *(each.ucr for each in facts.declarations)


class PassStore:
    """The folder `passes` in a lane's data. Methods that write raise OSError."""

    def __init__(self, data: Path, now_s: int, warn: Callable[[str], None]) -> None:
        self._folder = data / "passes"
        self.trucks: dict[str, ExpectedTruck] = {}
        self.lanes: dict[str, Participant] = {}  # this one, and the exit lanes whose offers it takes
        self.plates: frozenset[str] = frozenset()
        self.tags: dict[str, str] = {}  # the plate of each
        with suppress(FileNotFoundError, *_DAMAGED):  # without them, plates decide
            self.tags = dict(cast(Any, cbor.decode((self._folder / "tags").read_bytes())))
        for path in matching(self._folder, f"*{_SUFFIX}"):
            try:
                stored = cast(Any, cbor.decode(path.read_bytes()))
                truck = ExpectedTruck(**{part.name: stored[part.name] for part in fields(ExpectedTruck)})
                _ = truck.facts
            except _DAMAGED:  # it may have said that the pass is used
                warn(f"{path}: cannot be read; that truck needs a new pass")
                truck = ExpectedTruck(refusal="the lane's file of it was damaged", refused_s=now_s)
            self.trucks[path.stem] = truck
        try:
            lanes, plates = cast(Any, cbor.decode((self._folder / "post").read_bytes()))
            self.lanes, self.plates = {each.id: each for each in map(decode_participant, lanes)}, frozenset(plates)
        except FileNotFoundError:
            pass
        except _DAMAGED:
            warn(f"{self._folder / 'post'}: cannot be read; no pass counts until the gateway answers")

    @property
    def is_in_use(self) -> bool:
        return exists(self._folder)

    def get(self, mrn: str) -> ExpectedTruck:
        return self.trucks.get(mrn, ExpectedTruck())

    def update(self, mrn: str, **changes: Any) -> None:
        truck = replace(self.get(mrn), **changes)
        if truck != self.get(mrn):
            self._write(f"{mrn}{_SUFFIX}", asdict(truck))
            self.trucks[mrn] = truck

    def forget(self, mrn: str) -> None:
        (self._folder / f"{mrn}{_SUFFIX}").unlink(missing_ok=True)
        del self.trucks[mrn]

    def update_post(self, lanes: dict[str, Participant], plates: frozenset[str]) -> None:
        if (lanes, plates) != (self.lanes, self.plates):
            self._write("post", [[each.encode() for each in lanes.values()], sorted(plates)])
            self.lanes, self.plates = lanes, plates

    def update_tags(self, tags: dict[str, str]) -> None:
        if tags != self.tags:
            self._write("tags", tags)
            self.tags = tags

    def _write(self, name: str, value: Any) -> None:
        self._folder.mkdir(exist_ok=True)
        replace_file(self._folder / name, cbor.encode(value), PRIVATE_FILE_MODE)
