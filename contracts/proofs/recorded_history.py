"""Tells the history of a crossing from its proven record, for `escort` 4 and later.

The contract's transitions write what they did into the record's timeline, so nothing is decided again here: states,
custody and times are read from the timeline. The statements add who signed what, and are matched to it by id.

Guarantee: unless the certificate is abridged, a statement that the record names cannot be left out unnoticed.
The exception is a ruling on a list of movements under `escort` 5. It would show the others, so the record stands in
for it. Incidents and seals are those of the record, whichever statements are there.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

from comity._contracts.declaration.additions import ImportDeclaration
from comity._contracts.declaration.record import CLEARED, Declaration, declaration_key, decode_declaration
from comity._contracts.escort import record as escort
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import Step
from comity._contracts.kernel.machine import kind_parts
from comity._contracts.kernel.working_set import StateView, WorkingSet
from comity._contracts.official_documents.indexes import presented_for_movement
from comity._contracts.official_documents.record import OfficialDocument, load_document
from comity._contracts.official_documents.write_offs import DocumentUse, movement_documents
from comity._contracts.proofs.certificate import belongs_in_certificate
from comity._contracts.proofs.crossing_history import (
    DECLARATION,
    CrossingHistory,
    CustodyPeriod,
    DeclarationHistory,
    HistoryEvent,
    SealHistory,
)
from comity._contracts.verdict.documents import documents_in
from comity._contracts.verdict.remarks import document_row_keys
from comity._contracts.verdict.standings import names_every_document
from comity._ledger.errors import Untrue
from comity._ledger.statement import Statement

_CODE = "story_breaks"
States = Mapping[str, bytes | None]


@dataclass(frozen=True, slots=True)
class SupportingDocument:
    """A document that a movement used or that was presented for it. `record` is None if the certificate lacks it."""

    use: DocumentUse
    record: OfficialDocument | None


def documents_of(mrn: str, states: StateView) -> list[DocumentUse]:
    """Return the documents that a movement used, then those that were only presented for it."""
    working = WorkingSet(states)
    uses = list(movement_documents(working, mrn))
    used = {use.document for use in uses}
    return uses + [DocumentUse(each, "", 0) for each in presented_for_movement(working, mrn) if each not in used]


def _proven_documents(mrn: str, states: States) -> Iterator[SupportingDocument]:
    """Yield the documents whose own records name the movement."""
    for record in documents_in(states):
        amounts = dict((*record.under_way, *record.finished))
        if mrn in amounts or record.mrn == mrn:
            yield SupportingDocument(DocumentUse(record.subject, "", amounts.get(mrn, 0)), record)


def named_statements(record: Movement) -> list[bytes]:
    """Return the ids of the statements that a movement's record names, and that a certificate must have, the most
    important first.
    """
    timeline = timeline_of(record)
    named: list[bytes | None] = [
        record.plan.planned_statement,
        *(each.statement for each in reversed(timeline.custody)),
    ]
    named += [signature.statement for ruling in timeline.rulings for signature in ruling.signatures]
    for entries in (
        timeline.breaches,
        timeline.steps,
        timeline.findings,
        timeline.amendments,
        timeline.readings,
        timeline.notes,
    ):
        named += [each.statement for each in entries]
    named += [each.answer_statement for each in timeline.findings]
    named += [each.statement for each in record.incidents]
    return [each for each in dict.fromkeys(named) if each and each not in timeline.supplement.list_rulings]


def _list_rulings(record: Movement, index: int) -> Iterator[HistoryEvent]:
    """Yield an unsigned event for each ruling on a list. `index` is the entry that proves the record."""
    timeline = timeline_of(record)
    # By the statement that brought it into effect. The rulings are bounded, and may lack one that dates the custody.
    known: dict[bytes, tuple[str, str, int, Any]] = {
        each.statement: (each.authority, "", each.recorded_ms, {}) for each in timeline.custody
    }
    for ruling in timeline.rulings:
        authority, by, statement_id, _, _ = ruling.signatures[-1]
        terms = {"result": ruling.result, "happened_ms": ruling.happened_ms}
        known[statement_id] = (authority, by, ruling.recorded_ms, terms)
    for statement_id, (authority, by, time_ms, payload) in known.items():
        if statement_id in timeline.supplement.list_rulings:
            statement = _unsigned("escort.rule", by, record.plan.mrn, time_ms, payload, statement_id)
            yield HistoryEvent(index, time_ms, statement, authority)


def _unsigned(kind: str, by: str, subject: str, time_ms: int, payload: Any, statement_id: bytes) -> Statement:
    """Return what a record knows of a statement that the certificate lacks."""
    return Statement(b"", 0, b"", kind, by, subject, time_ms // 1000, b"", payload, b"", 0, statement_id)


class RecordedHistory(CrossingHistory):
    """A crossing's history as its record has it.

    `documents` is None if the certificate has none of them and does not list them. Without `lists_documents`, there may
    be others.
    """

    def __init__(
        self, record: Movement, states: States, events: Iterable[HistoryEvent], time_ms: int, index: int = 0
    ) -> None:
        """Build the history as of the block record `index`, with the time `time_ms`.

        Raises Untrue if a statement is foreign or repeated.
        """
        super().__init__(record.plan.mrn)
        self.record, self.timeline, self.time_ms = record, timeline_of(record), time_ms
        events = list(events)
        given = {logged.statement.id for logged in events}
        events += [logged for logged in _list_rulings(record, index) if logged.statement.id not in given]
        self.events = list(self._with_steps(sorted(events, key=lambda logged: logged.block_time_ms)))
        self._by_id = {logged.statement.id: logged for logged in self.events}
        self._check_statements()
        # Without a declaration's record, nothing shows whether the holder left out a later decision.
        unproven = {ucr for ucr in record.came_with() if states.get(declaration_key(ucr)) is None}
        self.events = [logged for logged in self.events if logged.statement.sub not in unproven]
        self._read_movement()
        self._read_incidents(index)
        self._read_seals()
        # By UCR: the imports that its record proves, and of which the certificate has no statement.
        self.unlisted_imports: dict[str, list[ImportDeclaration]] = {}
        for ucr in self.plan["declarations"]:
            if (raw := states.get(declaration_key(ucr))) is not None:
                self._read_declaration(decode_declaration(raw))
        self.documents: list[SupportingDocument] | None = list(_proven_documents(self.mrn, states)) or None
        self.lists_documents = all(key in states for key in document_row_keys(self.mrn))
        if self.lists_documents:
            working = WorkingSet(states)
            uses = documents_of(self.mrn, states)
            self.documents = [SupportingDocument(use, load_document(working, use.document)) for use in uses]
        elif names_every_document(self.mrn, states):
            self.documents, self.lists_documents = self.documents or [], True

    def missing_statements(self) -> list[bytes]:
        """Return the ids of the statements that the record names and the certificate lacks."""
        return [each for each in named_statements(self.record) if each not in self._by_id]

    def _with_steps(self, events: Iterable[HistoryEvent]) -> Iterator[HistoryEvent]:
        """Add to each event the state that it led to, and when it really happened."""
        steps: dict[bytes, tuple[Step, str]] = {}
        lapsed = ""
        for step in self.timeline.steps:
            if step.statement is not None:
                steps[step.statement], lapsed = (step, lapsed), ""
            elif step.event == "deadline":
                lapsed = step.state
        labels: CrossingHistory | None = CrossingHistory(self.mrn)
        for logged in events:
            if logged.statement.id in steps:
                step, lapsed = steps[logged.statement.id]
                yield replace(
                    logged, state=step.state, lapsed=lapsed, happened_ms=step.happened_ms, void=bool(step.void)
                )
            elif kind_parts(logged.statement.kind)[0] == DECLARATION and labels is not None:
                # A declaration's record keeps no earlier states. Name them for as long as its statements explain them.
                try:
                    labels.take(logged.index, logged.block_time_ms, logged.statement, logged.authority)
                    yield labels.events[-1]
                except Untrue:
                    labels = None
                    yield logged
            else:
                yield logged

    def _check_statements(self) -> None:
        if len(self._by_id) != len(self.events):
            raise Untrue(_CODE, "a statement occurs twice")
        # A ruling on a list of movements is signed on only one of them.
        named, ucrs = {*named_statements(self.record), *self.timeline.supplement.list_rulings}, self.record.came_with()
        for logged in self.events:
            statement = logged.statement
            if statement.id not in named and not belongs_in_certificate(statement, self.mrn, ucrs):
                raise Untrue(_CODE, f"entry {logged.index}: {statement.kind} about {statement.sub} does not belong")
        for needed in (self.record.plan.planned_statement, self.record.custody.since_statement):
            if needed not in self._by_id:
                raise Untrue(_CODE, f"statement {needed.hex()}, which the record names, is not in the certificate")

    def _read_movement(self) -> None:
        record, plan, by_id = self.record, self.record.plan, self._by_id
        self.plan = {
            **by_id[plan.planned_statement].payload,
            **{name: getattr(plan, name) for name in ("carrier", "receiver", "exit_post", "entry_post")},
            "declarations": list(dict.fromkeys(record.came_with())),
        }
        self.state, self.departure, self.destination = record.state, plan.departure, plan.destination
        self.truck, self.vehicle, self.containers = record.truck, record.vehicle, plan.containers
        self.custody = [
            CustodyPeriod(each.authority, each.liable, replace(by_id[each.statement], happened_ms=each.happened_ms))
            for each in self.timeline.custody
            if each.statement in by_id
        ]
        own = [logged for logged in self.events if logged.statement.sub == self.mrn]
        self.masses_g = [(logged, logged.payload["mass_g"]) for logged in own if "mass_g" in logged.payload]
        if record.state == escort.DISCHARGED:
            self.discharged = next(
                (logged for logged in self.events if logged.state == escort.DISCHARGED and not logged.void), None
            )
        for ucr, _, _, time_ms, _ in record.extension.parted:
            for logged in own:
                if logged.block_time_ms == time_ms:
                    self.parted[ucr] = logged

    def _read_incidents(self, index: int) -> None:
        self.incidents = [logged for logged in self.events if logged.statement.kind == "escort.incident"]
        for each in self.record.incidents:
            if each.statement not in self._by_id:
                payload = {"code": each.code, **({"seal": each.seal} if each.seal else {})}
                statement = _unsigned("escort.incident", each.by, self.mrn, each.time_ms, payload, each.statement)
                self.incidents.append(HistoryEvent(index, each.time_ms, statement, ""))
        self.incidents.sort(key=lambda logged: logged.block_time_ms)

    def _read_seals(self) -> None:
        put_on: dict[str, HistoryEvent] = {}
        readings: dict[str, list[tuple[HistoryEvent, str]]] = {}
        ended: dict[str, HistoryEvent] = {}
        put_on_by = {each.id: each.by for each in self.record.seals}
        for logged in self.events:
            for seal in (each for name in ("seals", "new_seals", "add_seals") for each in logged.payload.get(name, ())):
                if "class" in seal:
                    # An amendment also names the seals that stay. The record knows who put each one on.
                    is_new = seal["id"] not in put_on or seal["id"] in ended or logged.event == "seal"
                    if logged.statement.iss == put_on_by.get(seal["id"]) and is_new:
                        put_on[seal["id"]] = logged
                else:
                    readings.setdefault(seal["id"], []).append((logged, seal["state"]))
                    ended |= {seal["id"]: logged} if logged.event == "unload" else {}
            if logged.event == "incident" and "seal" in logged.payload:
                ended[logged.payload["seal"]] = logged
        for each in self.record.seals:
            end = None if each.state == escort.INTACT else ended.get(each.id)
            known = (each.id, each.seal_class, each.container, each.device, put_on.get(each.id), each.state)
            self.seals[each.id] = SealHistory(*known, end, readings.get(each.id, []))

    def _correct_cleared_states(self, record: Declaration) -> None:
        """Take the states after a clearance from the record, or leave them empty if its status began later.

        A new version or a movement can reopen a cleared declaration, and their statements do not show whether they did.
        """
        has_present_status = False
        for position, logged in enumerate(self.events):
            if logged.statement.id == record.since_statement or logged.block_time_ms > record.since_ms:
                has_present_status = True
            if logged.statement.sub == record.ucr and logged.state == CLEARED and logged.event != "clear":
                self.events[position] = replace(logged, state=record.status if has_present_status else "")

    def _read_declaration(self, record: Declaration) -> None:
        self._correct_cleared_states(record)
        own = [logged for logged in self.events if logged.statement.sub == record.ucr]
        unlisted = [declared for declared in record.all_imports if declared.since_statement not in self._by_id]
        self.unlisted_imports[record.ucr] = unlisted
        named = record.content_statement
        signed = _last_accepted_content(own) if named is None else self._by_id.get(named)
        recognition = record.recognition
        basis: dict[str, Any] = dict(zip(("agreement", "article", "effective"), recognition.legal_basis, strict=True))
        self.declarations[record.ucr] = DeclarationHistory(
            ucr=record.ucr,
            status=record.status,
            recognition=recognition.state,
            recognised_version=recognition.version,
            version=record.version,
            home=record.home,
            partner=record.partner,
            number=record.number,
            partner_number=recognition.number,
            legal_basis=basis if basis["agreement"] else {},
            declarant=record.declarant,
            content=record.content.payload(),
            content_of=None if signed is None else signed.statement,
            events=own,
        )


def _last_accepted_content(events: Iterable[HistoryEvent]) -> HistoryEvent | None:
    """Return the event with a declaration's present content, for records that do not name it."""
    content = requested = None
    for logged in events:
        if logged.event == "request_amendment":
            requested = logged
        elif logged.event == "accept_amendment":
            content = requested
        elif "content" in logged.payload:
            content = logged
    return content
