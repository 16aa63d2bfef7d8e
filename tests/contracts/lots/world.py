"""What is true of a year's exports, imports, documents and trucks. It imports nothing of Comity."""

from __future__ import annotations

from dataclasses import dataclass, field


@dataclass(eq=False)
class Paper:
    """A plant health certificate, or the approval of a plant."""

    name: str
    last_day: int
    stop: str = ""  # the event by which a side no longer vouches for it
    is_forged: bool = False
    is_flooded: bool = False  # it has had more notes or changes than a record keeps
    awaits_recognition: bool = False  # as a replacement
    was_stopped_before_replacement: bool = False

    @property
    def is_bad(self):
        return bool(self.stop) or self.is_forged or self.was_stopped_before_replacement


@dataclass(eq=False)
class Import:
    """One import declaration. `truck` has its goods, whether or not anybody has told the ledger."""

    number: str
    truck: Truck
    state: str = "declared"  # examined, released, refused, or deleted if no goods stay refused
    is_assigned: bool = False
    follows_assignment: bool = False  # it has the number of a refused import whose truck had been named
    cancellation: bytes = b""

    @property
    def is_cancelled(self):
        return self.state in ("refused", "deleted")


@dataclass(eq=False)
class Export:
    ucr: str
    tonnes: int
    content: dict
    certificate: Paper | None = None
    plant: Paper | None = None
    recognition: str = "recognised"  # none, suspended, withdrawn or refused
    is_mistyped: bool = False
    is_cleared: bool = False
    asks_invalidation: bool = False
    pending_note: bytes = b""
    trucks: list[Truck] = field(default_factory=list)
    imports: list[Import] = field(default_factory=list)

    @property
    def left_tonnes(self):
        return self.tonnes - sum(truck.tonnes[self] for truck in self.trucks)

    @property
    def is_lot(self):
        return len(self.trucks) > 1 or self.left_tonnes > 0

    def unassigned(self, *states):
        return [each for each in self.imports if each.state in states and not each.is_assigned]

    def unexplained_releases(self):
        """Return the releases under a refused number that could be for any truck of a lot."""
        return [each for each in self.unassigned("released") if each.follows_assignment and self.is_lot]


@dataclass(eq=False)
class Truck:
    mrn: str
    tonnes: dict[Export, int]
    certificates: list[Paper]
    pending_note: bytes = b""

    def imports(self, *states):
        return [
            each for export in self.tonnes for each in export.imports if each.truck is self and each.state in states
        ]

    def faults(self):
        """Yield why the truck is truly not in order."""
        if self.imports("refused"):
            yield "refused goods"
        if any(paper.is_bad for paper in self.certificates):
            yield "bad document"
        for export in self.tonnes:
            is_own_suspension = export.recognition == "suspended" and not export.is_lot
            if export.recognition in ("withdrawn", "refused") or export.is_mistyped or is_own_suspension:
                yield "bad declaration"

    def may_look_refused(self):
        """Nobody can tell a deletion from a refusal, and an export on one truck leaves no doubt whose it is."""
        unexplained = self.imports("deleted")
        is_alone = any(export.unassigned("deleted") and not export.is_lot for export in self.tonnes)
        return bool(unexplained) and is_alone

    def is_undecided(self):
        """Return whether somebody has yet to decide or to say something that may concern this truck."""
        if self.pending_note or self.imports("examined"):
            return True
        return any(
            export.unassigned("examined", "refused", "deleted")
            or export.recognition == "none"
            or export.pending_note
            or (export.asks_invalidation and not export.is_cleared)
            for export in self.tonnes
        )

    def may_look_released(self):
        """Return whether the number of its refused import was released, and nobody has said for which truck."""
        numbers = {each.number for export in self.tonnes for each in export.unexplained_releases()}
        return any(each.number in numbers for each in self.imports("refused", "deleted"))

    def has_flooded_papers(self):
        plants = [export.plant for export in self.tonnes if export.plant]
        return any(paper.is_flooded for paper in (*self.certificates, *plants))
