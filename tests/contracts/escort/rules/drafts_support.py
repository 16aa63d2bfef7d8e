"""Drafts of the ordinary crossing, on which a test runs one rule of the newest version."""

from dataclasses import replace
from functools import cache

from comity._contracts.declaration.record import declaration_key
from comity._contracts.escort import versions
from comity._contracts.escort.record import movement_key
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.timeline import Lot, Removal
from comity._contracts.kernel.machine import Context
from comity._contracts.kernel.parameters import read_parameters
from comity._contracts.kernel.working_set import WorkingSet
from tests.contracts.verdict.records_support import AFTER, UCR, finding, movement
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import attest, declare_weather, lane
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import FAR, GATE, HOUR, KZ, MemoryPost, T, box

SIGNED_MS = AFTER + 5000
THIS_STATEMENT = b"\3" * 32
SCALE, YARD, COLLEAGUE = "kz/scale", "kz/yard", f"{KZ}-2"
ATTESTED_TRUCK = "KZ/778ABC18"  # with 15 t
SECOND_UCR = c.make_ucr(2)  # also of 30 t, and on no movement
OTHER_MRN = c.make_mrn(77)
PLATE, SEAL = "fleet/V-2", "HS000000020"  # those of the crossing
BOX, OTHER_BOX = box(1), box(2)


@cache
def customs_post():
    """Return a post with the crossing's declaration, customs lanes, and 300 kg of snow on Kazakhstan's scales."""
    post = MemoryPost(NEWEST_ESCORT)
    post.declare()
    post.declare()
    lane(post, GATE, "weigh_in", "load", "seal", "offer")
    lane(post, FAR, "accept", "arrive", "weigh_out")
    lane(post, SCALE, "control")
    lane(post, YARD, "load")
    attest(post, ATTESTED_TRUCK, 15_000)
    post.wait(12 * HOUR)
    declare_weather(post, followed=False)
    return post


def context_of(record, event="read", who=KZ, *, age_s=0, bound_to="", **payload):
    """Return the context of a statement. A plan has no record. `bound_to` is the sender's post."""
    post = customs_post()
    mrn = OTHER_MRN if record is None else record.plan.mrn
    issuer = replace(post.participant(who), post=bound_to)
    statement = c.fake_statement(f"escort.{event}", who, mrn, payload, SIGNED_MS // 1000 - age_s, c.KEYS[KZ])
    parameters = read_parameters(post.state.get)
    return Context(WorkingSet(post.state), parameters, SIGNED_MS, 1, statement, payload, issuer, record)


def draft_of(record, event="read", who=KZ, *, now=None, version=NEWEST_ESCORT, **payload):
    """Return the draft of a statement. `now` is the movement as the statement has changed it so far."""
    draft = MovementDraft(getattr(versions, f"VERSION_{version}"), context_of(record, event, who, **payload))
    draft.statement = THIS_STATEMENT
    if now is not None:
        draft.timeline = now.timeline.copy()
        draft.plan = now.plan
        draft.extension = now.extension
        draft.vehicle = now.vehicle
    return draft


def with_plan(record, **changes):
    return replace(record, plan=replace(record.plan, **changes))


def store_declaration(draft, declaration):
    draft.working.put(declaration_key(declaration.ucr), declaration)


def passage(step, **more):
    return {"passage": {"step": step, "ticket": 1, **more}}


def after_rule(rule, record, event="read", who=KZ, **payload):
    """Return the draft after a rule that takes nothing else."""
    draft = draft_of(record, event, who, **payload)
    rule(draft)
    return draft


def after_event(effect, record, who=KZ, *, version=NEWEST_ESCORT, **payload):
    """Return the draft after the effect of the event that has its name."""
    draft = draft_of(record, effect.__name__, who, version=version, **payload)
    effect(context_of(record, effect.__name__, who, **payload), draft)
    return draft


def unanswered(kind="mass", **more):
    return finding(kind, "", answered_by="", answered_ms=None, **more)


def with_findings(at, *findings, flags=(), **changes):
    """Return the movement with these findings, which are numbered in order, and with the flag of an open one."""
    numbered = tuple(each._replace(number=number) for number, each in enumerate(findings, 1))
    if not all(each.verdict for each in findings):
        flags = tuple(sorted((*flags, "finding")))
    return movement(at, findings=numbered, finding_count=len(numbered), flags=flags, **changes)


def open_kinds(draft):
    return [each.kind for each in draft.timeline.open_findings()]


def new_steps(draft):
    return [what for what, _ in draft.new_steps]


def lot(tonnes=30, ucr=UCR, **more):
    return Lot(ucr, tonnes * T, booked="under_way", booked_g=tonnes * T)._replace(**more)


def removal(tonnes, fate="delivered", ucr=UCR, abroad=1, **more):
    return Removal(ucr, "", tonnes * T, fate, abroad, **more)


def two_lots(at, **changes):
    """Return the movement with 20 t of its own declaration, and 10 t of the second."""
    changes.setdefault("lots", (lot(20), lot(10, SECOND_UCR)))
    return with_plan(movement(at, **changes), declarations=((UCR, 1), (SECOND_UCR, 1)))


def empty_truck(at, **changes):
    changes.setdefault("measures", ())
    return with_plan(movement(at, lots=(), extension={"empty": True}, **changes), declarations=())


def change_declaration(draft, ucr=UCR, **changes):
    store_declaration(draft, replace(customs_post().declaration(ucr), **changes))


def store_other_movement(draft, record, *keys):
    """Store the record under another MRN, and let these index keys name it."""
    draft.working.put(movement_key(OTHER_MRN), with_plan(record, mrn=OTHER_MRN))
    for key in keys:
        draft.working.put(key, (OTHER_MRN,))
