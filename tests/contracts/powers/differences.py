"""Executes the same block under the newest contracts and under their predecessors, and explains each difference.

Each block starts from the state that the predecessors have left, so every step is also an activation in mid-trip.
"""

import random
from collections.abc import Callable
from dataclasses import replace
from typing import NamedTuple

from comity._contracts.catalogue import read_record
from comity._contracts.declaration.import_decisions import possibly_refuses
from comity._contracts.declaration.record import load_declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import load_movement
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.work import work_of
from comity._contracts.registry.record import load_participant
from comity._contracts.verdict.movement import summarise_in_state
from comity._ledger import cbor
from tests.contracts.powers.scenes import CUSTOMS, HONEST_SCRIPT, OWN, SENDERS
from tests.contracts.replay import corpus
from tests.contracts.replay.in_release.block_runner import Input, changed, run_block, run_genesis
from tests.support.contracts import corridor as c
from tests.support.contracts.every_statement import kinds_of, samples
from tests.support.harnesses.memory_post import present

SUCCESSORS = {"escort": (10, 11), "document": (3, 4), "weather": (1, 2)}
_YARDS_EVENTS = ("load", "seal", "reach_border", "arrive", "read", "consent")
# Where a document's deadline stands, who has presented or had it, and which trips were given up. Those have models.
_BOOKKEEPING = ("contract/", "due", "documents/by/", "documents/former/", "given_up_trips/")


class Side(NamedTuple):
    """What one set of versions has made of a block."""

    outcomes: list
    records: dict
    remarks: dict
    tasks: dict


class Difference(NamedTuple):
    state: dict  # before the block
    statement: Input | None
    old: Side
    new: Side

    @property
    def kind(self):
        return self.statement.kind if self.statement else ""

    @property
    def movement(self):
        is_of_trip = self.kind.startswith("escort.")
        return load_movement(WorkingSet(self.state), self.statement.sub) if is_of_trip else None

    @property
    def timeline(self):
        return self.movement and timeline_of(self.movement)

    def is_yard(self, signer):
        """This is written independently of the contracts."""
        participant = load_participant(WorkingSet(self.state), signer) if signer else None
        if participant is None or participant.roles != ("terminal",):
            return False
        is_restricted = participant.steps or f"steps_required/{participant.authority}" in self.state
        return bool(is_restricted) and {"offer", "accept", "control"}.isdisjoint(participant.steps)

    @property
    def is_from_yard(self):
        return bool(self.movement) and self.is_yard(self.statement.iss)

    def __str__(self):
        what = (*self.statement[:3], cbor.decode(self.statement.payload)) if self.statement else "deadlines"
        parts = [name for name in Side._fields if getattr(self.old, name) != getattr(self.new, name)]
        outcomes = [Outcome(each).fact for each in (*self.old.outcomes, *self.new.outcomes)]
        return f"{what!r:.400}: {', '.join(parts)} differ; {outcomes}"


def _is_not_a_yards_event(found):
    is_foreign = found.is_from_yard and found.kind.partition(".")[2] not in _YARDS_EVENTS
    return is_foreign and found.new.outcomes == [Outcome.SIDE_NOT_ALLOWED]


def _yard_has_no_part(found):
    if not found.is_from_yard:
        return False
    has_signed = any(each.by == found.statement.iss for each in (*found.timeline.steps, *found.timeline.readings))
    rejections = ([Outcome.TERMINAL_OF_OTHER_POST], [Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED])
    return found.new.outcomes in rejections and not (has_signed and found.kind == "escort.read")


def _yard_replaces_nothing(found):
    if not found.is_from_yard or found.new.outcomes not in ([Outcome.ACCEPTED], [Outcome.OFFICER_NEEDED]):
        return False
    timeline = found.timeline
    entries = (*timeline.readings, *timeline.amendments, *timeline.findings, *found.movement.seals)
    return timeline.phase != "planned" or any(each.by != found.statement.iss for each in entries)


def _yards_finding_is_its_own(found):
    findings = found.timeline.open_findings() if found.movement else ()
    return found.old.outcomes == found.new.outcomes and any(found.is_yard(each.by) for each in findings)


def _list_is_full(found):
    """Return whether one statement could take a list beyond its former limit."""
    if found.kind.startswith("document."):
        rows = (cbor.decode(raw) for key, raw in found.state.items() if key.startswith("documents/for/"))
        return any(len(row) >= 64 for row in rows)
    if not found.movement:
        return False
    timeline, additions = found.timeline, found.timeline.supplement.additions
    lengths = {
        9: (timeline.measures,),
        16: (found.movement.incidents, found.movement.extension.sightings),
        32: (additions.poor_readings, additions.calls, additions.blockages),
        64: (timeline.readings,),
        120: (timeline.steps,),
        180: (timeline.findings,),
    }
    has_many_seals = Outcome.SEAL_LIMIT_REACHED in found.old.outcomes
    return has_many_seals or any(len(each) >= limit for limit, lists in lengths.items() for each in lists)


def _stopped_document_stays(found):
    is_rejected = found.new.outcomes == [Outcome.DOCUMENT_NOT_FOR_THIS_CONSIGNMENT]
    documents = (read_record("document", raw)[1] for key, raw in found.state.items() if key.startswith("document/"))
    return found.kind == "document.present" and is_rejected and any(each.standing() != "in_force" for each in documents)


def _noted_document_stays(found):
    """The new versions leave a noted document as it was."""
    if found.new.outcomes == [Outcome.DOCUMENT_NOT_REPLACEABLE]:
        return bool(read_record("document", found.state[f"document/{found.statement.payload['replaces']}"])[1].notes)
    released = (key for key in found.old.records.keys() - found.new.records.keys() if key.startswith("document/"))
    has_notes = any(read_record("document", found.state[key])[1].notes for key in released)
    return has_notes and found.old.outcomes == found.new.outcomes


def _document_has_many_notes(found):
    raw = found.kind == "document.note" and found.state.get(f"document/{found.statement.sub}")
    return bool(raw) and len(read_record("document", raw)[1].notes) == 63


def _weather_signer_is_withdrawn(found):
    signers = (read_record("registry", raw)[1] for key, raw in found.state.items() if key.startswith("registry/"))
    return found.kind.startswith("weather.") and any(key.state != "active" for each in signers for key in each.keys)


def _refusal_stays(found):
    """A trip is amended or loaded again, or its plan is cancelled, and one of its exports has a refusal."""
    if not found.movement or found.kind not in ("escort.amend", "escort.load", "escort.end", "escort.refuse_start"):
        return False
    exports = (load_declaration(WorkingSet(found.state), ucr) for ucr in found.movement.came_with())
    return any(possibly_refuses(declared) for export in exports for declared in export.all_imports)


def _objection_stays(found):
    may_bring_back = found.kind in ("escort.undo", "escort.amend", "escort.resume")
    is_rejected = may_bring_back and found.new.outcomes == [Outcome.MOVEMENT_DOCUMENT_NOT_IN_FORCE]
    documents = (read_record("document", raw)[1] for key, raw in found.state.items() if key.startswith("document/"))
    return is_rejected and any(each.notes or each.standing() != "in_force" for each in documents)


def _tare_counts_once(found):
    if found.kind != "escort.answer" or cbor.decode(found.statement.payload)["verdict"] != "vehicle":
        return False
    is_amended = any(change[0] == "tare_g" for each in found.timeline.amendments for change in each.changes)
    return is_amended or any(each.kind == "tare" and each.verdict for each in found.timeline.findings)


def _note_ends_silence(found):
    return found.new.outcomes == [Outcome.DECISION_STILL_AWAITED] and len(found.timeline.notes) > 1


def _list_names_producers(found):
    is_rejected = found.kind in ("escort.start", "escort.offer") and found.new.outcomes == [Outcome.OFFICER_NEEDED]
    is_asked = any(task.code == "check_producers" for tasks in found.new.tasks.values() for task in tasks)
    if not found.movement or not (is_rejected or is_asked):
        return False
    records = (found.state[f"declaration/{ucr}"] for ucr, _ in found.movement.plan.declarations)
    contents = (read_record("declaration", raw)[1].content.payload() for raw in records)
    return any("producers" in each.get("goods_list", {}) for each in contents)


class Change(NamedTuple):
    words: str  # of the changelog
    explains: Callable


CHANGES = (
    Change("A yard sends only its steps, `read` and `consent`", _is_not_a_yards_event),
    Change("only for a trip in which it has a part", _yard_has_no_part),
    Change("It replaces nothing of customs, and outvotes nobody", _yard_replaces_nothing),
    Change("A yard's finding stands for nobody else's", _yards_finding_is_its_own),
    Change("No firm fills a record for the others", _list_is_full),
    Change("only the side that stopped it presents another", _stopped_document_stays),
    Change("A truck keeps a document that has customs' adverse note", _noted_document_stays),
    Change("Harmless notes no longer fill a document", _document_has_many_notes),
    Change("A withdrawn signer does not count for snow", _weather_signer_is_withdrawn),
    Change("A refusal stays with its goods", _refusal_stays),
    Change("whose goods list may hide an unapproved producer", _list_names_producers),
    Change("Goods that leave a trip under such a stop or note do not return to it", _objection_stays),
    Change("An amended tare is not deducted twice", _tare_counts_once),
    Change("A note keeps a trip from counting as abandoned", _note_ends_silence),
)


def change_for(difference):
    return next((each for each in CHANGES if each.explains(difference)), None)


def _comparable(key, raw):
    """A document's deadline is within the hour after its validity. `test_version_4.py` tests that."""
    return replace(read_record("document", raw)[1], due_s=None) if raw and key.startswith("document/") else raw


def _run(state, time_ms, height, inputs):
    result, changes = run_block(state, time_ms, height, inputs)
    after = changed(state, changes)
    written = {key: raw for key, raw in changes.items() if raw != state.get(key) and not key.startswith(_BOOKKEEPING)}
    side = Side(result.outcomes, {key: _comparable(key, raw) for key, raw in written.items()}, {}, {})
    for key, raw in written.items():
        contract = key.partition("/")[0]
        if raw and contract in (*SUCCESSORS, "declaration"):
            record = read_record(contract, raw)[1]
            side.tasks[key] = work_of(contract, record, WorkingSet(after)).tasks
            side.remarks[key] = summarise_in_state(record, after).remarks if contract == "escort" else ()
    return side, after


def compare(state, time_ms, height, inputs):
    """Return the differences of a block's steps, and the state that the predecessors leave."""
    found = []
    for step in ([], *([each] for each in inputs)):
        activated = {
            f"contract/{name}": cbor.encode([new])
            for name, (old, new) in SUCCESSORS.items()
            if state.get(f"contract/{name}") == cbor.encode([old])
        }
        old, after = _run(state, time_ms, height, step)
        new, _ = _run(state | activated, time_ms, height, step)
        if old != new:
            found.append(Difference(state, next(iter(step), None), old, new))
        state = after
    return found, state


def _input(kind, sender, subject, payload, age_s):
    key = c.KEYS.get(sender) or c.key_of(sender)
    return Input(kind, sender, subject, age_s, key.alg, key.kid, cbor.encode(present(payload)))


def random_history(scene, seed, length=40):
    """Yield the differences in a trip whose honest steps alternate with anybody's samples."""
    dice, scene = random.Random(seed), scene.fork()
    post, script = scene.post, list(HONEST_SCRIPT[scene.done :])
    weights = [{CUSTOMS: 6, OWN: 3}.get(each.relation, 0.5) * (1 + (each.role == "terminal")) for each in SENDERS]
    for _ in range(length):
        (sender,) = dice.choices(SENDERS, weights)
        kinds = kinds_of(scene.versions, sender.role)
        if script and (dice.random() < 0.25 or not kinds):
            _, event, who, payload = script.pop(0)
            statement = _input(f"escort.{event}", who, scene.mrn, payload, 0)
        elif kinds:
            favoured = dice.choices(kinds, [4 if each.startswith("escort.") else 1 for each in kinds])
            sample = dice.choice(list(samples(scene.versions, scene.target(dice.randrange(3)), sender.id, favoured)))
            statement = _input(sample.kind, sender.id, sample.subject, sample.payload, sample.age_s)
        else:
            continue
        post.now_ms += dice.choice((1, 1, 1, 60, 600)) * 1000
        found, post.state.records = compare(post.state.records, post.now_ms, post.height, [statement])
        yield from found


def recorded_histories(release):
    """Yield the differences in the replay corpus of a release: its own contract tests, and its random days."""
    states = {}
    for number, (_, distance, content) in enumerate(corpus.load(release)[0]):
        state = states[number - distance] if distance else {}
        if isinstance(content, bytes):
            states[number] = run_genesis(content)
        elif isinstance(content, dict):
            states[number] = changed(state, content)
        else:
            time_ms, height, inputs, (outcomes, *_) = content
            inputs = [Input(*each) for each in inputs]
            if Outcome.EXECUTION_FAILED not in outcomes:
                yield from compare(state, time_ms, height, inputs)[0]
                state = changed(state, run_block(state, time_ms, height, inputs)[1])
            states[number] = state
