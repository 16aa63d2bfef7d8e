"""Executes the same block under the newest contracts and under their predecessors, and explains each difference.

Each block starts from the state that the predecessors have left, so every step is also an activation in mid-trip.
"""

import random
from typing import NamedTuple

from comity._contracts.catalogue import read_record
from comity._contracts.declaration.procedure_marks import procedure_of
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
from tests.support.harnesses.memory_post import T, present

SUCCESSORS = {"escort": (11, 12), "declaration": (6, 7)}
# No verdict reads these rows. `tests/contracts/lots` has their model.
_BOOKKEEPING = ("contract/", "shortages/", "objections/", "documents/objected/", "sealed_number/")
# The contract `standing` derives these from the records and the rows above. `tests/contracts/standing` has their model.
_DERIVED = ("derived/", "standings/")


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


def _objection_is_stored(found):
    """A truck is handed over after a given-up trip or a refusal, or while a document is not plainly in force."""
    if not found.kind.startswith("escort.") or found.old.outcomes != found.new.outcomes:
        return False
    has_return = any(key.startswith("given_up_trips/") for key in found.state | found.new.records)
    documents = (read_record("document", raw)[1] for key, raw in found.state.items() if key.startswith("document/"))
    exports = (read_record("declaration", raw)[1] for key, raw in found.state.items() if key.startswith("declaration/"))
    imports = (declared for each in exports for declared in each.all_imports)
    has_refusal = any(each.state == "cancelled" or procedure_of(each) != "release" for each in imports)
    has_return |= found.kind == "escort.rule" and b"returned" in found.statement.payload
    has_cause = has_return or has_refusal or any(each.notes or each.standing() != "in_force" for each in documents)
    trucks = (read_record("escort", raw)[1] for key, raw in found.new.records.items() if key.startswith("escort/"))
    return has_cause and any(each.custody.authority == each.plan.destination for each in trucks)


def _unstarted_trip_is_listed(found):
    """Later handovers look for objections to a cancelled truck's own documents, and to a trip that went on paper."""
    has_documents = found.movement and f"documents/for/movement/{found.statement.sub}" in found.state
    went_on_paper = found.kind == "escort.rule" and found.movement and found.timeline.phase == "planned"
    others = {key: raw for key, raw in found.new.records.items() if not key.startswith("given_up_trips/")}
    return bool(has_documents or went_on_paper) and found.old == found.new._replace(records=others)


def _without_freeing_tasks(side):
    return side._replace(
        tasks={key: [each for each in tasks if each.code != "objection"] for key, tasks in side.tasks.items()}
    )


def _china_is_asked(found):
    return _without_freeing_tasks(found.old) == _without_freeing_tasks(found.new)


def _given_up_trip_has_objected_goods(found):
    """A trip's own objection can date from before its handover, as after a ruling. It is not in order anyway."""
    key = f"escort/{found.statement.sub}" if found.movement else None
    remarks = found.new.remarks.get(key, ())
    open_remarks = {(each.topic, each.value) for each in remarks if not each.resolved}
    is_given_up = not open_remarks.isdisjoint({("movement", "returned"), ("movement", "aborted")})
    others = tuple(each for each in remarks if (each.topic, each.value) != ("objection", "earlier"))
    without_doubt = found.new._replace(remarks=found.new.remarks | {key: others})
    return is_given_up and _without_freeing_tasks(found.old) == _without_freeing_tasks(without_doubt)


def _lane_settles_own_note(found):
    if found.kind != "escort.note" or found.new.outcomes != [Outcome.OFFICER_NEEDED]:
        return False
    settles = cbor.decode(found.statement.payload).get("settles")
    is_terminal = load_participant(WorkingSet(found.state), found.statement.iss).roles == ("terminal",)
    return is_terminal and any(
        each.statement == settles and each.by != found.statement.iss for each in found.timeline.notes
    )


def _outvote_needs_officer(found):
    masses = [each for each in found.timeline.open_findings() if each.kind == "mass"] if found.movement else []
    return found.old.outcomes == found.new.outcomes and any(abs(each.seen - each.expected) > T for each in masses)


def _yard_reports_late(found):
    is_late_reading = found.kind == "escort.read" and found.is_from_yard and found.timeline.phase == "closed"
    return is_late_reading and found.old.outcomes == found.new.outcomes


def _shared_values_stay_sealed(found):
    return found.kind.endswith("_import") and found.new.outcomes == [Outcome.SEALED_FIELD_OPENED]


INTENDED_CHANGES = (
    _objection_is_stored,
    _unstarted_trip_is_listed,
    _china_is_asked,
    _given_up_trip_has_objected_goods,
    _lane_settles_own_note,
    _outvote_needs_officer,
    _yard_reports_late,
    _shared_values_stay_sealed,
)


def is_intended(difference):
    return any(explains(difference) for explains in INTENDED_CHANGES)


def _run(state, time_ms, height, inputs):
    result, changes = run_block(state, time_ms, height, inputs)
    after = changed(state, changes)
    ignored = _BOOKKEEPING + _DERIVED
    written = {key: raw for key, raw in changes.items() if raw != state.get(key) and not key.startswith(ignored)}
    side = Side(result.outcomes, written, {}, {})
    for key, raw in written.items():
        contract = key.partition("/")[0]
        if raw and contract in (*SUCCESSORS, "document"):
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
