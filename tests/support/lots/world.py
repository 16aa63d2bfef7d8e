"""What is true of a year's exports, imports, documents and trucks. It imports nothing of Comity."""

from dataclasses import dataclass, field

IN_FORCE = ("declared", "examined", "released")
REFUSED = ("refused", "returned")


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
    truck: LotTruck
    state: str = "declared"  # examined, released, refused, returned, or deleted if no goods stay refused
    is_whole: bool = True  # it has the truck's whole load
    is_assigned: bool = False
    names_truck: bool = False  # on the ledger, which may be out of date
    cancellation: bytes = b""


@dataclass(eq=False)
class Export:
    ucr: str
    tonnes: int
    content: dict
    net_percent: int = 100  # the rest of the gross mass is packaging
    certificate: Paper | None = None
    plant: Paper | None = None
    recognition: str = "recognised"  # none, suspended, withdrawn or refused
    is_mistyped: bool = False
    is_cleared: bool = False
    asks_invalidation: bool = False
    pending_note: bytes = b""
    trucks: list[LotTruck] = field(default_factory=list)
    imports: list[Import] = field(default_factory=list)

    @property
    def left_tonnes(self):
        return self.tonnes - sum(truck.tonnes[self] for truck in self.trucks)

    @property
    def is_lot(self):
        return len(self.trucks) > 1 or self.left_tonnes > 0

    def unassigned(self, *states):
        return [each for each in self.imports if each.state in states and not each.is_assigned]

    def imports_in(self, *states):
        return [each for each in self.imports if each.state in states]

    def imports_of(self, truck, *states):
        return [each for each in self.imports if each.truck is truck and each.state in states]

    def without_import(self):
        return [truck for truck in self.trucks if not self.imports_of(truck, *IN_FORCE, *REFUSED)]

    def free_numbers(self):
        taken = {each.number for each in self.imports if each.state in (*IN_FORCE, "returned")}
        return sorted({each.number for each in self.imports} - taken)

    def end_refusals(self, truck):
        for declared in self.imports_of(truck, "refused"):
            declared.state = "deleted"

    @property
    def is_decided(self):
        """Whether China has released or refused the goods of every truck so far."""
        return all(self.imports_of(truck, "released", *REFUSED) for truck in self.trucks)


@dataclass(eq=False)
class LotTruck:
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
        if self.imports("returned"):
            yield "returned goods"
        if any(paper.is_bad for paper in self.certificates):
            yield "bad document"
        for export in self.tonnes:
            is_own_suspension = export.recognition == "suspended" and not export.is_lot
            if export.recognition in ("withdrawn", "refused") or export.is_mistyped or is_own_suspension:
                yield "bad declaration"

    def misleading_exports(self):
        """Return the exports on which a cancellation looks like this truck's refusal, although it is none."""
        return [
            export
            for export in self.tonnes
            for each in export.imports_of(self, "deleted")
            if each.names_truck or not (each.is_assigned or export.is_lot)
        ]

    def is_undecided(self):
        """Return whether somebody has yet to decide or to say something that may concern this truck."""
        if self.pending_note or self.imports("examined"):
            return True
        return any(
            export.unassigned("examined", "deleted", *REFUSED)
            or export.recognition == "none"
            or export.pending_note
            or (export.asks_invalidation and not export.is_cleared)
            for export in self.tonnes
        )

    def has_flooded_papers(self):
        plants = [export.plant for export in self.tonnes if export.plant]
        return any(paper.is_flooded for paper in (*self.certificates, *plants))
