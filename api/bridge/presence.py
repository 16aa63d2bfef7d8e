"""Knows which vehicle stands in a lane, and which readings are about it.

Promises: what was read or weighed of one vehicle is not taken for another one's. A vehicle that the barrier was not
opened for has left the lane

- once the weighbridge that it stood on is empty, or shows another mass after nobody has watched it;
- once another plate is read, unless its own is read again within `CLEARS_S`;
- once its plate was not read for `unseen_s`, unless it stands on the weighbridge.

If the barrier stands beyond the weighbridge, an empty weighbridge says nothing: a vehicle goes on from there to the
barrier. What is weighed from then on is the next one's.

Does not: sign, open, or write anything to a disk. `api.bridge.lane` does.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from typing import Final

from comity.api.bridge.passage import Seen
from comity.api.bridge.readings import Read, together
from comity.api.bridge.weighbridge import EMPTY_G

# A vehicle that was let through may stand before the camera for so long.
CLEARS_S: Final = 10.0
# So often it is noted that a vehicle still stands on the weighbridge.
NOTED_MS: Final = 60_000
# What cameras take for one another.
_FOLDED: Final = str.maketrans("OQDILZSGB", "000112568")


@dataclass(slots=True)
class Passage:
    """The vehicle in the lane, as far as it is known. Kept on the disk with each change."""

    began_ms: int
    seen: Seen = field(default_factory=Seen)
    crossing_pass: bytes = b""
    movement: str = ""
    # The answer of the contracts, until something else is seen.
    refused: str = ""
    refused_ms: int = 0
    opened_ms: int = 0
    # When it was certainly there.
    seen_ms: int = 0
    # Whether it has gone on from the weighbridge to a barrier that stands beyond.
    went_on: bool = False

    def encode(self) -> bytes:
        seen = self.seen
        photo = None if seen.photo_sha256 is None else seen.photo_sha256.hex()
        document = {
            "began_ms": self.began_ms,
            "vehicle": seen.vehicle,
            "containers": list(seen.containers),
            "seals": dict(seen.seals),
            "mass_g": seen.mass_g,
            "photo_sha256": photo,
            "pass": base64.b64encode(self.crossing_pass).decode(),
            "movement": self.movement,
            "opened_ms": self.opened_ms,
            "seen_ms": self.seen_ms,
            "went_on": self.went_on,
        }
        return json.dumps(document).encode()

    @classmethod
    def decode(cls, data: bytes) -> Passage:
        """Raises ValueError, KeyError or TypeError for what `encode` has not written."""
        document = json.loads(data)
        photo = document["photo_sha256"]
        seen = Seen(
            document["vehicle"],
            tuple(document["containers"]),
            document["seals"],
            document["mass_g"],
            None if photo is None else bytes.fromhex(photo),
        )
        return cls(
            document["began_ms"],
            seen,
            base64.b64decode(document["pass"]),
            document["movement"],
            opened_ms=document["opened_ms"],
            seen_ms=document["seen_ms"],
            went_on=document["went_on"],
        )


def alike(one: str, other: str) -> bool:
    """Whether a camera may have read one plate as the other."""
    return one.upper().translate(_FOLDED) == other.upper().translate(_FOLDED)


class Presence:
    """`passage`: the vehicle in the lane. `say` is told which vehicle has left without a barrier that opened."""

    def __init__(
        self, passage: Passage | None, say: Callable[[str], None], *, unseen_s: float, weighed_until_open: bool
    ) -> None:
        self.passage = passage
        self._say = say
        self._unseen_ms = unseen_s * 1000
        self._weighed_until_open = weighed_until_open
        # What stands on the weighbridge; None while nobody knows.
        self._scale_g: int | None = None
        # Of who stands on the weighbridge while the vehicle before it is still in the lane.
        self._next_mass_g: int | None = None
        # Whether the vehicle that the barrier opened for last may still stand on the weighbridge.
        self._still_weighed = False
        # What was known of who stands on the weighbridge, before another plate of it was read.
        self._read_before: Passage | None = None
        # While the barrier is told to open, a vehicle may leave.
        self.opening = False

    def _weighed_now(self, passage: Passage) -> bool:
        return bool(self._scale_g) and passage.seen.mass_g is not None and not passage.went_on

    def is_leaving(self, seen: Seen, now_ms: int) -> bool:
        """Whether this is about a vehicle on its way out, which the barrier has opened for."""
        passage = self.passage
        if passage is None or not passage.opened_ms or not 0 <= now_ms - passage.opened_ms < CLEARS_S * 1000:
            return False
        return not seen.vehicle or alike(seen.vehicle, passage.seen.vehicle)

    def take(self, read: Read, now_ms: int) -> bool:
        """A reading; False if it changes nothing."""
        passage, seen = self.passage, read.seen
        if self.is_leaving(seen, now_ms):
            self._next_mass_g = seen.mass_g or self._next_mass_g
            return False
        if passage is not None and passage.opened_ms:
            passage = None
        elif passage is not None and passage.seen.vehicle and seen.vehicle not in ("", passage.seen.vehicle):
            if not self._weighed_now(passage):
                passage = self._one_before(seen.vehicle, passage, now_ms)
            elif not alike(seen.vehicle, passage.seen.vehicle):
                passage = self._read_as(seen.vehicle, passage, now_ms)
            elif passage.movement:  # so it was read rightly before
                seen = replace(seen, vehicle=passage.seen.vehicle)
        if passage is None:
            went_on = self._next_mass_g is not None and self._scale_g == 0
            passage = Passage(now_ms, Seen(mass_g=self._next_mass_g), seen_ms=now_ms, went_on=went_on)
            self._next_mass_g = None
        if seen.vehicle or passage.seen.seals.keys() & seen.seals.keys():
            passage.seen_ms = now_ms
        before, passage.seen = passage.seen, together(passage.seen, seen)
        passage.crossing_pass = read.crossing_pass or passage.crossing_pass
        if replace(passage.seen, photo_sha256=None) != replace(before, photo_sha256=None):
            passage.refused = ""  # devices repeat themselves, and each picture is another
        self.passage = passage
        return True

    def _one_before(self, vehicle: str, passage: Passage, now_ms: int) -> Passage | None:
        """Another plate: the vehicle has left. If its own is read again at once, both are of one, as with a trailer.

        But not if each has a movement: then a camera sees the next one in the queue.
        """
        before, self._read_before = self._read_before, passage
        is_one = before is not None and before.seen.vehicle == vehicle and not (before.movement and passage.movement)
        if before is None or not is_one or not 0 <= now_ms - before.seen_ms < CLEARS_S * 1000:
            self._say(f"{passage.seen.vehicle} has left the lane; the barrier was not opened for it here")
            return None
        before.seen = together(before.seen, replace(passage.seen, vehicle=""))
        return before

    def _read_as(self, vehicle: str, passage: Passage, now_ms: int) -> Passage:
        """Who stands on the weighbridge has another plate, too: that of its trailer, or the right one."""
        self._say(f"{passage.seen.vehicle}, on the weighbridge, is now read as {vehicle}")
        before, self._read_before = self._read_before, passage
        if before is not None and before.seen.vehicle == vehicle:
            before.seen = replace(before.seen, mass_g=passage.seen.mass_g)
            return before
        return Passage(now_ms, Seen(mass_g=passage.seen.mass_g))

    def weighed(self, mass_g: int, now_ms: int) -> bool:
        """What the weighbridge shows, standing still; 0 if nothing is on it. False if it says nothing new."""
        watched, self._scale_g = self._scale_g is not None, mass_g
        passage = self.passage
        known_g = None if passage is None else passage.seen.mass_g
        if not mass_g:
            self._still_weighed, self._read_before = False, None
            if self._weighed_until_open:
                self._next_mass_g = None
            elif passage is not None and known_g is not None:
                passage.went_on = True
            return self.look(now_ms)
        another = known_g is not None and abs(mass_g - known_g) >= EMPTY_G
        if passage is None:
            pass
        elif passage.opened_ms:
            if self._still_weighed and not another:
                return False  # it rocks, or has not gone yet: not the mass of the next one
        elif passage.went_on:
            self._next_mass_g = mass_g
            return False
        elif another and not watched:
            self._leave(passage, "has left the weighbridge")
        elif mass_g == known_g:
            return False
        return self.take(Read(Seen(mass_g=mass_g)), now_ms)

    def unwatched(self) -> None:
        """Nobody sees the weighbridge: another vehicle may come onto it."""
        self._scale_g = self._read_before = None

    def opened(self, passage: Passage, now_ms: int) -> None:
        """The barrier has opened for it."""
        passage.opened_ms = now_ms
        self._still_weighed = self._scale_g != 0 and not passage.went_on

    def look(self, now_ms: int) -> bool:
        """Whether the vehicle has left, or something is to be kept about it."""
        passage = self.passage
        if passage is None or passage.opened_ms or self.opening:
            return False
        passage.seen_ms = min(passage.seen_ms, now_ms)  # the clock may have been set back
        if self._weighed_now(passage):
            if now_ms - passage.seen_ms < NOTED_MS:
                return False
            passage.seen_ms = now_ms
        elif passage.seen.mass_g is not None and self._scale_g == 0 and self._weighed_until_open:
            self._leave(passage, "has left the weighbridge")
        elif now_ms - passage.seen_ms >= self._unseen_ms:
            self._leave(passage, f"was not read for {self._unseen_ms / 1000:g} s, and has left the lane")
        else:
            return False
        return True

    def _leave(self, passage: Passage, how: str) -> None:
        self._say(f"{passage.seen.vehicle or 'a vehicle'} {how}; the barrier was not opened for it here")
        self.passage = self._read_before = None
