"""Validators refuse a terminal without steps, and a yard without a place of its own or with the steps of customs."""

import pytest

from comity._contracts.kernel.outcome import Outcome
from comity._contracts.reference.advice import advice_of
from comity._ledger.chain.chain import Chain
from comity._nodes.validator.intake.precheck import precheck_payload
from comity._nodes.validator.intake.yard_places import YardPlaces
from tests.support.contracts import corridor as c
from tests.support.contracts.chained_ledger import founding_versions
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.memory_post import CN_REGISTRAR, KZ, KZ_REGISTRAR, present

NAME = "kz/agro/new"
PLACE, BORDER_POST = "KZ/ELEVATOR-7@46700000,82700000", "KZ/BAKHTY@46672000,82735000"
STEPLESS = {"roles": ["terminal"]}
UNPLACED_YARD = STEPLESS | {"steps": ["load", "seal"]}
YARD = UNPLACED_YARD | {"post": PLACE}
LANE = STEPLESS | {"steps": ["load", "control"], "post": BORDER_POST}


def enrolment(fields):
    return {"key": c.key_of(NAME).cose_key, **fields}


def refusal_of(post, event, payload, name=NAME):
    """Return what the intake says of a statement. Execution must accept it, because old ledgers have such entries."""
    before = Chain.open(post.store.view())
    post.must(f"registry.{event}", KZ_REGISTRAR, name, payload)
    assert precheck_payload(post.chain, post.last_statement) is None  # a repetition still gets its receipt
    return precheck_payload(before, post.last_statement)


@pytest.mark.parametrize(
    ("fields", "advice"),
    [
        (STEPLESS, "needs its steps"),
        (STEPLESS | {"post": PLACE}, "needs its steps"),
        ({"roles": ["carrier", "terminal"]}, "needs its steps"),
        (UNPLACED_YARD, "a place of its own"),
        (UNPLACED_YARD | {"post": BORDER_POST}, "no border post"),
        (UNPLACED_YARD | {"post": "KZ/BAKHTY@46000000,82000000"}, "no border post"),
        (YARD | {"steps": ["load", "offer"]}, "a yard gets no offer"),
        (YARD | {"steps": ["accept"]}, "a yard gets no offer"),
        (YARD | {"steps": ["load", "control"]}, "a yard gets no offer"),
        (STEPLESS | {"steps": ["load", "seal", "control"]}, "a yard gets no offer"),
        (LANE, "names its border post"),
    ],
)
def test_an_incomplete_terminal_is_refused(fields, advice):
    refusal = refusal_of(IndexedPost(), "enrol", enrolment(fields))

    is_of_id = advice in ("a yard gets no offer", "names its border post")
    assert refusal.outcome is (Outcome.PAYLOAD_IDENTIFIER_INVALID if is_of_id else Outcome.PAYLOAD_FIELD_MISSING)
    assert advice in refusal.detail


@pytest.mark.parametrize("kind", ["yard", "elevator", "warehouse", "depot"])
def test_a_yard_that_is_named_after_a_post_gets_no_steps_of_customs(kind):
    refusal = refusal_of(IndexedPost(), "enrol", enrolment(LANE), f"kz/{kind}/bakhty")

    assert "names its border post" in refusal.detail


@pytest.mark.parametrize("fields", [YARD, {"roles": ["truck"]}])
def test_a_complete_enrolment_is_proposed(fields):
    assert refusal_of(IndexedPost(), "enrol", enrolment(fields)) is None


@pytest.mark.parametrize(
    ("name", "fields"), [("kz/bakhty/lane-1", LANE), ("kz-kgd/lane-1", LANE), ("kz-kgd/mobile", LANE | {"post": None})]
)
def test_customs_get_their_steps(name, fields):
    assert refusal_of(IndexedPost(), "enrol", present(enrolment(fields)), name) is None


class Intake:
    def __init__(self, post):
        self.queue = set()
        self.places = YardPlaces(post.chain.state, post.records, self.queue)


def place_refusal(post, name, event="enrol", payload=None, intake=None, signer=KZ_REGISTRAR):
    payload = payload or {"key": c.key_of(name).cose_key, **YARD}
    statement = c.fake_statement(f"registry.{event}", signer, name, payload, post.now_ms // 1000)
    intake = intake or Intake(post)
    refusal = intake.places.rejection(statement)
    if refusal is None:
        intake.places.queued(statement)
        intake.queue.add(statement.raw)
    assert refusal is None or "its own firm's" in advice_of(refusal.outcome).do
    return refusal and refusal.detail


def test_a_place_belongs_to_one_firm():
    post = IndexedPost()
    post.must("registry.enrol", KZ_REGISTRAR, NAME, enrolment(YARD))
    other = {"key": c.key_of("kz/rival/scale").cose_key, **YARD, "post": "KZ/ELEVATOR-9@46710000,82710000"}
    post.must("registry.enrol", KZ_REGISTRAR, "kz/rival/scale", other)
    moved = {"post": "KZ/ELEVATOR-7@46700001,82700000", "reason": "It has moved."}

    assert place_refusal(post, "kz/agro/second") is None
    assert f"belongs to the firm of {NAME}" in place_refusal(post, "kz/rival/gate")
    assert f"belongs to the firm of {NAME}" in place_refusal(post, "kz/rival/scale", "assign_post", moved)


NEW_KEY = {"key": c.key_of("kz/agro/spare").cose_key}
WHY = {"reason": "The lease has changed."}


@pytest.mark.parametrize(
    ("leaving", "returning"),
    [
        (("revoke_all", WHY), ("rotate", NEW_KEY)),
        (("change_roles", {"roles": ["carrier"]} | WHY), ("change_roles", STEPLESS | WHY)),
    ],
)
def test_a_yard_returns_to_its_place_only_while_that_is_free(leaving, returning):
    post = IndexedPost()
    post.must("registry.enrol", KZ_REGISTRAR, NAME, enrolment(YARD))
    post.must(f"registry.{leaving[0]}", KZ_REGISTRAR, NAME, leaving[1])
    assert place_refusal(post, NAME, *returning) is None

    post.must("registry.enrol", KZ_REGISTRAR, "kz/rival/scale", {"key": c.key_of("kz/rival/scale").cose_key, **YARD})

    assert "belongs to the firm of kz/rival/scale" in place_refusal(post, NAME, *returning)
    assert place_refusal(post, NAME) is None, "execution says that it is already enrolled"
    post.must(f"registry.{returning[0]}", KZ_REGISTRAR, NAME, returning[1])  # only the intake stands in its way


@pytest.mark.parametrize("kind", ["kz/scale-", "kz/terminal/firm-", "kz/yard/firm-", "kz/lane/yard-"])
def test_a_place_is_taken_while_its_enrolment_is_being_ordered(kind):
    post = IndexedPost()
    intake = Intake(post)

    assert place_refusal(post, f"{kind}7", intake=intake) is None
    assert f"{kind}7" in place_refusal(post, f"{kind}9", intake=intake)
    intake.queue.clear()
    assert place_refusal(post, f"{kind}9", intake=intake) is None


MOVED = ("assign_post", {"post": PLACE} | WHY)
YARD_ELSEWHERE = enrolment(YARD | {"post": "KZ/MILL@1,2"})


@pytest.mark.parametrize("is_enrolled", [True, False])
def test_a_change_is_checked_together_with_the_queued_ones_of_its_terminal(is_enrolled):
    post = IndexedPost()
    post.must("registry.enrol", KZ_REGISTRAR, "kz/rival/scale", {"key": c.key_of("kz/rival/scale").cose_key, **YARD})
    if is_enrolled:
        post.must("registry.enrol", KZ_REGISTRAR, NAME, YARD_ELSEWHERE)
        post.must("registry.change_roles", KZ_REGISTRAR, NAME, {"roles": ["carrier"]} | WHY)
    first = ("change_roles", STEPLESS | WHY) if is_enrolled else ("enrol", YARD_ELSEWHERE)
    intake = Intake(post)
    assert place_refusal(post, NAME, *MOVED) is None
    assert place_refusal(post, NAME, *first, intake) is None

    assert "belongs to the firm of kz/rival/scale" in place_refusal(post, NAME, *MOVED, intake)
    assert place_refusal(post, NAME, "assign_post", {"post": "KZ/FREE@1,2"} | WHY, intake) is None
    assert NAME in place_refusal(post, "kz/third/gate", "enrol", enrolment(YARD | {"post": "KZ/FREE@1,2"}), intake)


def test_a_queued_return_to_its_place_keeps_that_for_the_yard():
    post = IndexedPost()
    post.must("registry.enrol", KZ_REGISTRAR, NAME, enrolment(YARD))
    intake, away = Intake(post), {"post": "KZ/MILL@1,2"} | WHY
    assert place_refusal(post, NAME, "assign_post", away, intake) is None
    assert place_refusal(post, NAME, *MOVED, intake) is None

    post.must("registry.assign_post", KZ_REGISTRAR, NAME, away)

    assert NAME in place_refusal(post, "kz/rival/gate", intake=intake)


def test_a_yard_keeps_its_place_while_its_keys_are_being_replaced():
    post = IndexedPost()
    post.must("registry.enrol", KZ_REGISTRAR, NAME, enrolment(YARD))
    intake = Intake(post)
    assert place_refusal(post, NAME, "rotate", NEW_KEY, intake) is None

    post.must("registry.revoke_all", KZ_REGISTRAR, NAME, WHY)

    assert NAME in place_refusal(post, "kz/rival/gate", intake=intake)


def test_a_yard_that_shares_its_place_already_can_be_changed_twice():
    post = IndexedPost()
    post.must("registry.enrol", KZ_REGISTRAR, NAME, enrolment(YARD))
    post.must("registry.enrol", KZ_REGISTRAR, "kz/rival/scale", {"key": c.key_of("kz/rival/scale").cose_key, **YARD})
    intake = Intake(post)

    assert place_refusal(post, NAME, "rotate", NEW_KEY, intake) is None
    assert place_refusal(post, NAME, "assign_steps", {"steps": ["load"]} | WHY, intake) is None


def test_the_other_sides_registrar_reserves_no_place_for_a_yard():
    post = IndexedPost()
    post.must("registry.enrol", KZ_REGISTRAR, NAME, YARD_ELSEWHERE)
    intake = Intake(post)

    assert place_refusal(post, NAME, *MOVED, intake, signer="cn-gacc/registrar") is None
    assert place_refusal(post, "kz/rival/gate", intake=intake) is None


@pytest.mark.parametrize(
    ("name", "is_refused"), [("kz-kgd/ayagoz/scale-1", False), ("kz/bakhty/scale-1", True), ("kz/kz-kgd/scale-1", True)]
)
def test_an_inland_customs_post_is_known_by_its_id(name, is_refused):
    refusal = refusal_of(IndexedPost(), "enrol", enrolment(LANE | {"post": PLACE}), name)

    assert (refusal is not None) == is_refused


@pytest.mark.parametrize(
    ("fields", "event", "change", "is_refused"),
    [
        ({"roles": ["carrier"]}, "change_roles", {"roles": ["terminal"]}, True),
        ({"roles": ["customs.officer", "terminal"]}, "change_roles", {"roles": ["terminal"]}, True),
        (LANE, "assign_steps", {"steps": ["load"]}, True),
        (YARD, "assign_post", {}, True),
        (YARD, "assign_post", {"post": BORDER_POST}, True),
        (YARD, "assign_post", {"post": "KZ/MILL@1,2"}, False),
        (LANE, "assign_post", {}, False),
        (LANE, "assign_post", {"post": PLACE}, True),
        (YARD, "assign_steps", {"steps": ["load", "control"]}, True),
        (LANE | {"post": PLACE}, "assign_steps", {"steps": ["load"]}, False),
        (STEPLESS, "assign_steps", {"steps": ["load"]}, False),
        (UNPLACED_YARD, "assign_post", {"post": PLACE}, False),
        (STEPLESS, "change_roles", {"roles": ["carrier"]}, False),
    ],
)
def test_a_change_may_repair_a_terminal_but_makes_none_incomplete(fields, event, change, is_refused):
    post = IndexedPost()
    name = "kz/bakhty/scale" if "control" in fields.get("steps", ()) else NAME
    post.must("registry.enrol", KZ_REGISTRAR, name, enrolment(fields))

    refusal = refusal_of(post, event, {"reason": "moved", **change}, name)

    assert (refusal is not None) == is_refused


@pytest.mark.parametrize("stranger", [KZ, CN_REGISTRAR])
def test_a_signer_who_may_not_change_a_terminal_learns_nothing_about_it(stranger):
    post = IndexedPost()
    post.must("registry.enrol", KZ_REGISTRAR, NAME, enrolment(YARD))

    outcome = post.send("registry.assign_post", stranger, NAME, {"reason": "a probe"})

    assert not outcome.accepted
    assert precheck_payload(post.chain, post.last_statement) is None


def test_a_registry_that_has_no_steps_asks_for_none():
    post = IndexedPost(versions=founding_versions(7) | {"registry": 4})

    assert refusal_of(post, "enrol", enrolment(STEPLESS)) is None
