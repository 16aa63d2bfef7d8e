"""Notes: facts that are added to a record in any state, without changing that state.

Every contract that has the event `note` uses this schema and stores this type.

## Notes

Some information, such as a laboratory's result, belongs on a record without being a step of it. `note` adds a result, a
pending result or a reference, even to a closed record. It blocks no step, but it
[can change a verdict](docs/reference/verdicts.md#later-events). On a movement that has ended, the kind `recovery` says
that customs has begun to recover duties.
"""

from collections.abc import Iterable
from dataclasses import replace
from typing import Any, NamedTuple

from comity._contracts.kernel.listing import Task
from comity._contracts.kernel.machine import (
    OFFICER,
    SYSTEM,
    AllowedSender,
    Context,
    Contract,
    Guard,
    Machine,
    Transition,
    Transitions,
    refuses,
)
from comity._contracts.kernel.note_roles import RETRACTION, NoteRole, note_role
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.plain_view import hex_view
from comity._contracts.kernel.schema import Field, Schema, boolean, choice, integer, sha256, text
from comity._contracts.view_types.common import NoteView

MAX_NOTES_KEPT = 64  # per record; the log has all of them
MAX_LINE = 1_000_000
RECORDED = "recorded"
RETRACTED = "retracted"  # the status of a note that two officers have retracted
NOTE_KINDS = ("laboratory", "inspection", "reference", "certificate", "legal", "remark")

NOTE_SCHEMA = Schema(
    (
        Field("kind", choice(*NOTE_KINDS)),
        Field("result", choice("satisfactory", "findings"), False),
        Field("pending", boolean(), False, "true: a result is still to come"),
        Field("settles", sha256(), False, "the statement of the pending note that this one answers"),
        Field("sha256", sha256(), False, "hash of the report or certificate, which is stored off the ledger"),
        Field("record", text(128), False, "the record referred to, as `<contract>/<subject>`"),
        Field("ledger", text(128), False, "the origin of the ledger that has that record, if it is another one"),
        Field("line", integer(1, MAX_LINE), False, "the line of the manifest or goods list that it is about"),
        Field("note", text(), False),
    ),
    meaning="Adds a result, a pending result or a reference to the record, in any state. The state does not change.",
)


class Note(NamedTuple):
    """A note as stored in a record. `status` is `pending`, `settled`, `retracted` or empty."""

    kind: str
    result: str
    status: str
    settles: bytes | None
    sha256: bytes | None
    record: str
    ledger: str
    line: int | None
    text: str
    authority: str
    by: str
    statement: bytes
    recorded_ms: int

    def role_on(self, record_key: str) -> NoteRole:
        return note_role(self._asdict() | {"pending": self.status in ("pending", "settled")}, record_key)


def note_fault(ctx: Context, notes: tuple[Note, ...]) -> str | None:
    """Return why the statement's note refers to something that does not exist, or None."""
    payload = ctx.payload
    if "settles" in payload and not any(_is_settled_by(each, ctx) for each in notes):
        return "settles: expected a pending note of your authority on this record"
    if "record" in payload and "ledger" not in payload:
        contract, _, subject = payload["record"].partition("/")
        if not subject or not ctx.working.has(f"contract/{contract}") or not ctx.working.has(payload["record"]):
            return f"record: expected a record of this ledger, got {payload['record']}"
    return None


def _is_settled_by(note: Note, ctx: Context) -> bool:
    named = note.statement == ctx.payload.get("settles")
    return named and note.status == "pending" and note.authority == ctx.issuer.authority


def add_note(ctx: Context, notes: tuple[Note, ...]) -> tuple[Note, ...]:
    """Return the notes with the statement's note added.

    A full list drops a note of the authority that has more of them, so that neither side can push out the other's.
    Pending notes are dropped last.
    """
    payload = ctx.payload
    kept = [each._replace(status="settled") if _is_settled_by(each, ctx) else each for each in notes]
    if len(kept) >= MAX_NOTES_KEPT:
        authorities = [each.authority for each in kept]
        kept.remove(min(kept, key=lambda each: (-authorities.count(each.authority), each.status == "pending")))
    new = Note(
        kind=payload["kind"],
        result=payload.get("result", ""),
        status="pending" if payload.get("pending") else "",
        settles=payload.get("settles"),
        sha256=payload.get("sha256"),
        record=payload.get("record", ""),
        ledger=payload.get("ledger", ""),
        line=payload.get("line"),
        text=payload.get("note", ""),
        authority=ctx.issuer.authority,
        by=ctx.issuer.id,
        statement=ctx.statement.id,
        recorded_ms=ctx.time_ms,
    )
    return (*kept, new)


def notes_of(fields: Iterable[Any]) -> tuple[Note, ...]:
    """Build notes from their decoded CBOR arrays."""
    return tuple(Note(*each) for each in fields)


def note_tasks(notes: Iterable[Note]) -> list[Task]:
    """Return a task for each authority that has announced a result and has yet to give it."""
    awaited = (each for each in notes if each.status == "pending" and each.kind != RETRACTION)
    authorities = dict.fromkeys(each.authority for each in awaited if each.authority)
    return [Task.of(["note"], authority, (OFFICER, SYSTEM)) for authority in authorities]


def notes_view(notes: Iterable[Note], record_key: str = "") -> list[NoteView]:
    """`record_key` is needed for a participant or a movement, whose notes may have roles."""
    notes = tuple(notes)
    recalls = {each.statement for each in notes if each.role_on(record_key) == "recall"}

    def role(note: Note) -> str:
        says_more = note.status or note.result or note.text
        return "recall_reply" if note.sha256 in recalls and not says_more else note.role_on(record_key)

    return [
        {
            "role": role(each),
            "kind": each.kind,
            "result": each.result or None,
            "pending": each.status == "pending",
            "retracted": each.status == RETRACTED,
            "settles": hex_view(each.settles),
            "sha256": hex_view(each.sha256),
            "record": each.record or None,
            "ledger": each.ledger or None,
            "line": each.line,
            "note": each.text or None,
            "authority": each.authority,
            "by": each.by,
            "statement": each.statement.hex(),
            "recorded_ms": each.recorded_ms,
        }
        for each in notes
    ]


def any_authority(ctx: Context) -> bool:
    """Either authority."""
    return True


def reference_guard(unknown_reference: Outcome) -> Guard:
    @refuses(unknown_reference)
    def note_refers_to_what_exists(ctx: Context) -> Outcome | None:
        """A record of this ledger that the note refers to exists, and so does the pending note that it settles."""
        ctx.detail = note_fault(ctx, notes_of(ctx.record.notes))
        return None if ctx.detail is None else unknown_reference

    return note_refers_to_what_exists


def store_note(ctx: Context) -> Any:
    """The effect of `note` on a record that has its notes in `notes`, as plain tuples."""
    return replace(ctx.record, notes=tuple(map(tuple, add_note(ctx, notes_of(ctx.record.notes)))))


def notes_machine(transitions: Transitions, not_allowed: Outcome) -> Machine:
    """Notes have a machine of their own, with the one state `RECORDED`, so that they apply in every state."""
    states = {RECORDED: "the record exists, in whatever state"}
    return Machine("notes", transitions, lambda record, payload: RECORDED, not_allowed, states, begins=(RECORDED,))


def with_notes(contract: Contract, unknown_reference: Outcome) -> Contract:
    """Return the contract with the event `note`, which either authority's officers and systems may send."""
    who = (AllowedSender(OFFICER, any_authority), AllowedSender(SYSTEM, any_authority))
    rows = {(RECORDED, "note"): Transition(who, store_note, (RECORDED,), (reference_guard(unknown_reference),))}
    machine = notes_machine(rows, contract.machines[0].not_allowed)
    return replace(contract, machines=(*contract.machines, machine), schemas={**contract.schemas, "note": NOTE_SCHEMA})
