"""Selects the statements of a crossing certificate, so that no number or kind of statements can prevent one.

While all statements fit, all are selected. Otherwise the certificate is abridged, and has:

- the statements that the history replays: those that changed the movement or a declaration, without round trips
  (offered, refused, offered again) and without changes that the next statement overwrote;
- the first and the last of the other statements of each signer and kind, so that a flood crowds out only its own kind;
- the number of omitted statements, by subject and kind.

Guarantees: after every replayed statement, the abridged history is exactly where the full history was. If even those
statements do not fit, the largest declarations are no longer replayed; then the history stops early, and the
certificate says so. The selection depends on the statements alone. Memory does not grow with the number of statements.

### The imports of a lot

A large export can have hundreds of import declarations. To stay small, a truck's certificate has the statements of only
those imports that are assigned to this truck, or that worsen its verdict, and only with `--with-records`.

### Abridged certificates

A certificate that would exceed the [limits](docs/reference/limits.md) leaves some statements out, and says that it is
*abridged*. The gateway first keeps those to which the movement's record refers, and the verifier reports if any of them
is missing. Of the other statements, the gateway keeps the first and last 32 of each signer and kind. The record itself
still proves state, custody, incidents and customs seals.
"""

from collections import Counter, deque
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field, replace

from comity._contracts.declaration.export_trucks import truck_count
from comity._contracts.declaration.import_coverage import is_import_statement
from comity._contracts.declaration.import_decisions import possibly_refuses
from comity._contracts.declaration.objections import FREE_TRUCKS
from comity._contracts.declaration.record import Declaration, declaration_key, decode_declaration
from comity._contracts.escort.record import Movement
from comity._contracts.proofs.certificate import (
    MAX_CERTIFICATE_BYTES,
    MAX_CERTIFICATE_ENTRIES,
    MAX_CERTIFICATE_RECORD_BYTES,
    Abridgement,
    ProvenState,
    belongs_in_certificate,
)
from comity._contracts.proofs.certificate_check import authority_of, differences
from comity._contracts.proofs.crossing_history import CrossingHistory
from comity._contracts.proofs.recorded_history import named_statements
from comity._contracts.standing.imports import import_facts
from comity._contracts.verdict.lifted_refusals import changes_imports, of_lifted_refusals
from comity._contracts.verdict.standings import with_excerpts
from comity._ledger.errors import Untrue
from comity._ledger.statement import Statement
from comity._ledger.tlog.entry import Genesis

# Each statement may need its own block record. The genesis record and the last block record come on top.
MAX_CERTIFICATE_STATEMENTS = MAX_CERTIFICATE_ENTRIES // 2 - 1
SAMPLES_AT_EACH_END = 32
# For the record, its proof, the checkpoint, the genesis record and the counts.
_RESERVED_BYTES = 3 * MAX_CERTIFICATE_RECORD_BYTES
_BLOCK_RECORD_BYTES = 320
_HASH_BYTES = 32
# The rest of the room is kept for samples.
_REPLAYED_PERCENT = 75
_PLAN = "escort.plan"
_DECLARANTS_OWN = ("declaration.lodge", "declaration.request_amendment")
_UNDO = "escort.undo"
# These read or change the declarations, so no round trip of a declaration may span one.
_JOINT_KINDS = (_PLAN, "escort.take_back")
# A statement that changes one of these is a precondition of later ones: it is never merely overwritten.
_PROGRESS = frozenset({"state", "status", "recognition", "version"})

_Snapshot = dict[str, object]


@dataclass(slots=True)
class SelectedStatement:
    """A statement at its index. A reader that passes the statement's block record may store it in `block`."""

    index: int
    statement: Statement
    block: tuple[int, bytes] | None = None


@dataclass(frozen=True, slots=True)
class Selection:
    """The statements of a certificate by rising index, and what it must say about the others."""

    statements: tuple[SelectedStatement, ...]
    abridgement: Abridgement | None


@dataclass(frozen=True, slots=True)
class _Step:
    """A statement that changed its subject."""

    selected: SelectedStatement
    before: _Snapshot
    after: _Snapshot

    @property
    def changed(self) -> set[str]:
        return {name for name, _ in self.before.items() ^ self.after.items()}


@dataclass(slots=True)
class _Path:
    """A short sequence of statements that brings one subject to its present condition."""

    steps: list[_Step] = field(default_factory=list)
    size_bytes: int = 0
    fixed: int = 0  # this many steps at the start are never removed
    is_complete: bool = True

    def add(self, step: _Step, may_shorten: bool) -> None:
        if not self.is_complete:
            return
        if may_shorten:
            self._shorten(step.before)
        self.steps.append(step)
        self.size_bytes += len(step.selected.statement.raw)
        self.is_complete = len(self.steps) <= MAX_CERTIFICATE_STATEMENTS and self.size_bytes <= MAX_CERTIFICATE_BYTES

    def _shorten(self, now: _Snapshot) -> None:
        steps = self.steps
        if len(steps) >= self.fixed + 2:
            first, second = steps[-2:]
            is_repeated = first.selected.statement.kind == second.selected.statement.kind != _UNDO
            if is_repeated and first.changed <= second.changed and not second.changed & _PROGRESS:
                self.size_bytes -= len(first.selected.statement.raw)
                steps[-2:] = [_Step(second.selected, first.before, second.after)]
        start = next((at for at in range(self.fixed, len(steps)) if steps[at].before == now), len(steps))
        self.size_bytes -= sum(len(step.selected.statement.raw) for step in steps[start:])
        del steps[start:]


@dataclass(slots=True)
class _Samples:
    """The first and the last statements of one signer, subject and kind."""

    first: list[SelectedStatement] = field(default_factory=list)
    last: deque[SelectedStatement] = field(default_factory=lambda: deque(maxlen=SAMPLES_AT_EACH_END))

    def add(self, selected: SelectedStatement) -> None:
        (self.first if len(self.first) < SAMPLES_AT_EACH_END else self.last).append(selected)

    def ranked(self) -> Iterator[tuple[int, SelectedStatement]]:
        """Yield each sample with its distance from the nearer end."""
        samples = [*self.first, *self.last]
        return ((min(at, len(samples) - 1 - at), each) for at, each in enumerate(samples))


class StatementSelector:
    """Takes the statements about a movement and the given declarations in log order, and selects among them."""

    def __init__(self, mrn: str, ucrs: Collection[str], genesis: Genesis, log_size: int) -> None:
        self._mrn = mrn
        self._ucrs = ucrs
        self._genesis = genesis
        # A block record, and at worst a whole audit path for it and for the statement.
        self._overhead_bytes = _BLOCK_RECORD_BYTES + 2 * _HASH_BYTES * log_size.bit_length()
        self._all: list[SelectedStatement] | None = []
        self._all_bytes = 0
        self._room_bytes = MAX_CERTIFICATE_BYTES - _RESERVED_BYTES
        self._counts: Counter[tuple[str, str]] = Counter()
        self._samples: dict[tuple[str, str, str, str], _Samples] = {}
        self._history: CrossingHistory | None = CrossingHistory(
            mrn
        )  # None once a statement does not follow from the others
        self._paths = {subject: _Path() for subject in (mrn, *ucrs)}
        self._plan: SelectedStatement | None = None

    def add(self, index: int, statement: Statement) -> SelectedStatement | None:
        """Consider the next statement of the log. Return None if it has no place in this certificate."""
        return self._consider(SelectedStatement(index, statement)) if self._belongs(statement) else None

    def _consider(self, selected: SelectedStatement) -> SelectedStatement:
        statement = selected.statement
        if statement.kind == _PLAN:
            self._plan = selected
        self._counts[statement.sub, statement.kind] += 1
        group = (statement.sub, statement.kind, statement.iss, str(statement.payload.get("code", "")))
        self._samples.setdefault(group, _Samples()).add(selected)
        if self._all is not None:
            self._all.append(selected)
            self._all_bytes += self._cost(selected)
            if not self._fits(len(self._all), self._all_bytes):
                self._all = None
        if self._history is not None:
            self._follow(self._history, selected)
        return selected

    def select(self, record: Movement | None = None) -> Selection:
        """Return the selection. `record` is the movement's record, if the certificate will have it."""
        history = self._history
        incidents = self._counts[self._mrn, "escort.incident"]
        if history is None or not history.plan or (record is not None and differences(history, record, incidents)):
            # The contract accepted something that the history does not follow. Only the plan is certain.
            return self._abridged([self._plan] if self._plan is not None else [], is_partial=True)
        if self._all is not None:
            return Selection(tuple(self._all), None)
        subjects = {subject for subject, path in self._paths.items() if path.is_complete} | {self._mrn}
        while True:
            replayed, stopped_at = self._replay(subjects)
            if stopped_at is None or subjects == {self._mrn}:
                return self._abridged(replayed, stopped_at is not None or not self._paths[self._mrn].is_complete)
            subjects.remove(stopped_at if stopped_at != self._mrn else self._largest(subjects - {self._mrn}))

    def _belongs(self, statement: Statement) -> bool:
        return belongs_in_certificate(statement, self._mrn, self._ucrs)

    def _follow(self, history: CrossingHistory, selected: SelectedStatement) -> None:
        subject = selected.statement.sub
        before = history.snapshot(subject)
        if not self._take(history, selected):
            self._history = None
            return
        after = history.snapshot(subject)
        if after != before:
            # An undo needs the decision that it names, and the condition that this decision found.
            needs_earlier = selected.statement.kind == _UNDO or history.undoable not in (None, selected.statement.id)
            self._paths[subject].add(_Step(selected, before, after), subject != self._mrn or not needs_earlier)
        if selected.statement.kind in _JOINT_KINDS:
            for path in self._paths.values():
                path.fixed = len(path.steps)
        history.forget_history()

    def _take(self, history: CrossingHistory, selected: SelectedStatement) -> bool:
        try:
            history.take(selected.index, 0, selected.statement, authority_of(self._genesis, selected.statement.iss))
        except Untrue:
            return False
        return True

    def _replay(self, subjects: Collection[str]) -> tuple[list[SelectedStatement], str | None]:
        """Replay the paths of these subjects while they fit and agree with the full history.

        Return the replayed statements, and the subject that is to blame if the replay stopped early.
        """
        steps = sorted((step for each in subjects for step in self._paths[each].steps), key=lambda s: s.selected.index)
        history = CrossingHistory(self._mrn)
        replayed: list[SelectedStatement] = []
        size_bytes = 0
        for step in steps:
            subject = step.selected.statement.sub
            size_bytes += self._cost(step.selected)
            if not self._fits(len(replayed) + 1, size_bytes, _REPLAYED_PERCENT):
                return replayed, self._mrn
            if not self._take(history, step.selected) or history.snapshot(subject) != step.after:
                return replayed, subject
            replayed.append(step.selected)
        return replayed, None

    def _abridged(self, replayed: list[SelectedStatement], is_partial: bool) -> Selection:
        chosen = {each.index: each for each in replayed}
        size_bytes = sum(map(self._cost, replayed))
        listed = []
        ranked = (each for samples in self._samples.values() for each in samples.ranked())
        for _, sample in sorted(ranked, key=lambda each: (each[0], -each[1].index)):
            if sample.index not in chosen and self._fits(len(chosen) + 1, size_bytes + self._cost(sample)):
                chosen[sample.index] = sample
                size_bytes += self._cost(sample)
                listed.append(sample.index)
        omitted = self._counts - Counter((each.statement.sub, each.statement.kind) for each in chosen.values())
        rows = tuple((subject, kind, count) for (subject, kind), count in sorted(omitted.items()))
        statements = tuple(chosen[index] for index in sorted(chosen))
        return Selection(statements, Abridgement(rows, tuple(sorted(listed)), is_partial))

    def _largest(self, subjects: Collection[str]) -> str:
        return max(sorted(subjects), key=lambda each: sum(self._cost(s.selected) for s in self._paths[each].steps))

    def _cost(self, selected: SelectedStatement) -> int:
        return len(selected.statement.raw) + self._overhead_bytes

    def _fits(self, count: int, size_bytes: int, percent: int = 100) -> bool:
        room_bytes = self._room_bytes
        return 100 * count <= percent * MAX_CERTIFICATE_STATEMENTS and 100 * size_bytes <= percent * room_bytes


def _unrelated_imports(record: Declaration, movement: Movement) -> set[str]:
    """Return the numbers of a lot's imports that neither name this truck nor count against it."""
    if truck_count(record) <= 1:
        return set()
    mrn = movement.plan.mrn
    related = {fact.subject for fact in import_facts(record) if not (fact.is_notice or fact.trucks)}
    related.update(declared.number for declared in record.all_imports if mrn in (declared.movements or ()))
    return {declared.number for declared in record.all_imports} - related


class TimelineSelector(StatementSelector):
    """Selects the statements for a movement whose record has its history. Those that the records name come first.

    An officer's correction has a reason, which may name others. So without its declaration's whole record, it is
    selected only if the caller `discloses` fields of it.
    """

    def __init__(
        self, record: Movement, states: Sequence[ProvenState], genesis: Genesis, log_size: int, discloses: bool = False
    ) -> None:
        declarations = [decode_declaration(raw) for key, raw, _ in states if raw and key.startswith("declaration/")]
        super().__init__(record.plan.mrn, [each.ucr for each in declarations], genesis, log_size)
        self._history = None
        self._room_bytes -= len(record.encode()) + sum(len(raw or b"") + len(proof) for _, raw, proof in states)
        self._unrelated_imports = {each.ucr: _unrelated_imports(each, record) for each in declarations}
        self._record, self._discloses = record, discloses
        self._exports = {each.ucr: each for each in declarations if any(map(possibly_refuses, each.all_imports))}
        # Only the last of these statements show whether a refusal has ever stood against this truck.
        self._about_imports: list[SelectedStatement] = []
        statements = named_statements(record)
        needed = [
            each for each in (record.plan.planned_statement, record.custody.since_statement) if each in statements
        ]
        # Without its whole record, a declaration has only the statement with its present content, for disclosures.
        printed = with_excerpts(record, {key: raw for key, raw, _ in states})
        excerpts = (printed.get(declaration_key(ucr)) for ucr in record.came_with() if ucr not in self._ucrs)
        shown = [decode_declaration(raw) for raw in excerpts if raw]
        self.contents = {each.content_statement: each.ucr for each in shown if each.content_statement}
        contents = (*filter(None, (each.content_statement for each in declarations)), *self.contents)
        self._named: dict[bytes, SelectedStatement | None] = dict.fromkeys((*needed, *contents, *statements))

    @property
    def subjects(self) -> tuple[str, ...]:
        """The subjects all of whose statements it must be given. Of others, it needs only `contents`."""
        return (self._mrn, *self._ucrs)

    def add(self, index: int, statement: Statement) -> SelectedStatement | None:
        selected = super().add(index, statement)
        if statement.id in self._named:
            self._named[statement.id] = selected
        if statement.sub in self._exports and changes_imports(statement):
            selected = selected or SelectedStatement(index, statement)
            self._about_imports.append(selected)
        return selected

    def _add_lifted_refusals(self) -> None:
        statements = [each.statement for each in self._about_imports]
        lifted = {
            (each.ucr, remark.subject)
            for each in self._exports.values()
            for remark in of_lifted_refusals(self._record, each, statements)
        }
        for each in self._about_imports:
            statement = each.statement
            if (statement.sub, statement.payload.get("number")) in lifted and statement.id not in self._named:
                self._named[statement.id] = each if self._belongs(statement) else self._consider(each)

    def select(self, record: Movement | None = None) -> Selection:
        self._add_lifted_refusals()
        if self._all is not None:
            return Selection(tuple(sorted(self._all, key=lambda each: each.index)), None)
        named: list[SelectedStatement] = []
        size_bytes = 0
        for each in filter(None, self._named.values()):
            if self._fits(len(named) + 1, size_bytes + self._cost(each)):
                named.append(each)
                size_bytes += self._cost(each)
        selection = self._abridged(named, is_partial=False)
        return replace(selection, abridgement=selection.abridgement and replace(selection.abridgement, listed=()))

    def _belongs(self, statement: Statement) -> bool:
        if statement.kind == FREE_TRUCKS:  # its row is proven instead, because a lot may have one for every truck
            return False
        if statement.id in self.contents and statement.kind not in _DECLARANTS_OWN:
            return self._discloses
        is_about_import = is_import_statement(statement.kind)
        if is_about_import and statement.payload.get("number") in self._unrelated_imports.get(statement.sub, ()):
            return False
        # A ruling on a list shows the other movements. Only a record of `escort` 4 can need one.
        return statement.id in self._named or (super()._belongs(statement) and "also" not in statement.payload)
