"""The records of an ordinary crossing with 30 t, and the entries by which a test makes them differ from it."""

from dataclasses import replace
from functools import cache

from comity._contracts.escort.additions import Additions
from comity._contracts.escort.record_parts import IncidentReport
from comity._contracts.escort.timeline import (
    Amendment,
    Breach,
    FieldChange,
    Finding,
    Proposal,
    Reading,
    Ruling,
    Step,
    Supplement,
)
from comity._contracts.kernel.notes import Note
from tests.support.contracts.corridor import NUMBERS_MS, make_ucr
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import DAY, GATE, KZ, MemoryPost, T

HOME, ABROAD = "kz-kgd", "cn-gacc"
UCR, OTHER_UCR = make_ucr(1), make_ucr(99)
NOW = NUMBERS_MS + DAY * 1000  # after the whole crossing
BEFORE, AFTER = NOW - 5000, NOW + 5000
STATEMENT, OTHER_STATEMENT = b"\1" * 32, b"\2" * 32


@cache
def crossing():
    """Return the post after the crossing, which callers must not change, and the movement in each of its states."""
    post = MemoryPost(NEWEST_ESCORT)
    mrn = post.trip(post.declare(), None)
    states = ("planned", "loaded", "started", "at_border", "handed_over", "discharged")
    return post, {state: post.movement(post.on(mrn, state)) for state in states}


def movement(at="discharged", then=(), extension=None, **changes):
    """Return the movement with further steps. Each change goes to the part of the record that has its field."""
    record = crossing()[1][at]
    timeline = record.timeline

    def taken(names):
        return {name: changes.pop(name) for name in names if name in changes}

    additions = timeline.supplement.additions._replace(**taken(Additions._fields))
    supplement = timeline.supplement._replace(additions=additions, **taken(Supplement._fields))
    changes.setdefault("steps", (*timeline.steps, *then))
    timeline = replace(timeline, supplement=supplement, claims=None, **taken(timeline.__dataclass_fields__))
    changes.setdefault("timeline", timeline)
    return replace(record, stored_extension=record.extension.amended(**extension or {}), **changes)


def step(what, state="started", event="event", at=NOW, **more):
    return Step(event, what, state, KZ, STATEMENT, at, at)._replace(**more)


def finding(kind="mass", verdict="confirmed", **more):
    found = Finding(1, kind, "", 30 * T, 20 * T, None, HOME, GATE, STATEMENT, NOW, NOW)
    return found._replace(verdict=verdict, answered_by=KZ, answered_ms=NOW)._replace(**more)


def reading(event="offer", by=GATE, **more):
    weighing = Reading(event, 45 * T, None, 30 * T, (), None, None, "", "", "", HOME, by, OTHER_STATEMENT, AFTER, AFTER)
    return weighing._replace(**more)


def ruling(result="delivered", goods_g=30 * T, at=AFTER):
    return Ruling(result, goods_g, None, "", (), at, at)


def proposal(authority=HOME, event="rule"):
    return Proposal(authority, event, authority.encode(), "checked", "", KZ, STATEMENT, AFTER)


def amendment(name, old="OLD", new="NEW", at=AFTER):
    return Amendment((FieldChange(name, old, new),), "checked", "", KZ, STATEMENT, at, at)


def breach(kind):
    return Breach(kind, "", STATEMENT, NOW, NOW)


def incident(code, consequence="held", seal=None):
    return IncidentReport(code, consequence, seal, GATE, NOW, STATEMENT)


def note(result, authority=HOME, status="", text="", at=NOW):
    return Note("remark", result, status, None, None, "", "", None, text, authority, KZ, STATEMENT, at)


def names(remarks):
    """Return `topic:value` for each remark, in brackets if it is resolved."""
    return {("({}:{})" if each.resolved else "{}:{}").format(each.topic, each.value) for each in remarks}
