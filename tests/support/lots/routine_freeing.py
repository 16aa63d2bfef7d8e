"""China's connector frees trucks, on the contracts."""

from comity._api.connect.routine.freeing import LotJudge
from comity._contracts.declaration.objections import load_objections
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.kernel.working_set import WorkingSet
from tests.support.harnesses.memory_post import CN, CN_SYSTEM


def trips_of(post, ucr):
    mrns = (key.removeprefix("escort/") for key in post.state.records if key.startswith("escort/2"))
    return [mrn for mrn in mrns if any(lot.ucr == ucr for lot in timeline_of(post.movement(mrn)).lots)]


def free_routinely(post, ucr, mrns=None):
    """Sign the routine freeing, and return its payload if there is one."""
    post.now_ms += 1000
    mrns = trips_of(post, ucr) if mrns is None else mrns
    reasons = {each.id: each.payload.get("reason_code", "") for each in post.cancellations}
    judge = LotJudge(
        post.declaration(ucr), mrns, WorkingSet(post.state), post.now_ms, lambda each: reasons.get(each, "")
    )
    payload = judge.freeing()
    if payload is not None:
        post.do("declaration.free_trucks", CN_SYSTEM, ucr, payload)
    return payload


def let_lot_go_on(post, ucr):
    total = load_objections(WorkingSet(post.state), ucr).total
    post.do("declaration.free_trucks", CN, ucr, {"objections": total, "close": True})
