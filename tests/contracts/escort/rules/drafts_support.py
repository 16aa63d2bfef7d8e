"""Drafts of the ordinary crossing, on which a test runs one rule of the newest version."""

from dataclasses import replace
from functools import cache

from comity._contracts.declaration.record import declaration_key
from comity._contracts.escort.rules import versions
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.kernel.machine import Context
from comity._contracts.kernel.parameters import read_parameters
from comity._contracts.kernel.working_set import WorkingSet
from tests.contracts import corridor as c
from tests.contracts.escort.summary.records_support import AFTER
from tests.contracts.escort.v4.post_support import FAR, GATE, HOUR, KZ
from tests.contracts.escort.v5.border_support import Border
from tests.contracts.escort.v8.customs_support import attest, declare_weather, lane
from tests.contracts.today import NEWEST_ESCORT

SIGNED_MS = AFTER + 5000
THIS_STATEMENT = b"\3" * 32
SCALE, YARD, COLLEAGUE = "kz/scale", "kz/yard", f"{KZ}-2"
ATTESTED_TRUCK = "KZ/778ABC18"  # with 15 t


@cache
def customs_post():
    """Return a post with the crossing's declaration, customs lanes, and 300 kg of snow on Kazakhstan's scales."""
    post = Border(NEWEST_ESCORT)
    post.declare()
    lane(post, GATE, "weigh_in", "load", "seal", "offer")
    lane(post, FAR, "accept", "arrive", "weigh_out")
    lane(post, SCALE, "control")
    lane(post, YARD, "load")
    attest(post, ATTESTED_TRUCK, 15_000)
    post.wait(12 * HOUR)
    declare_weather(post, followed=False)
    return post


def context_of(record, event="read", who=KZ, **payload):
    post = customs_post()
    statement = c.fake_statement(f"escort.{event}", who, record.plan.mrn, payload, SIGNED_MS // 1000, c.KEYS[KZ])
    parameters = read_parameters(post.state.get)
    return Context(WorkingSet(post.state), parameters, SIGNED_MS, 1, statement, payload, post.participant(who), record)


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
