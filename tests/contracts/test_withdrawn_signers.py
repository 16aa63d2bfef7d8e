"""Every rule of `escort`, `equipment` and `weather` that needs two signers, against all that can befall the first."""

import itertools
import re
from collections.abc import Callable
from dataclasses import asdict
from typing import NamedTuple

import pytest

from comity._api.messages import catalogue
from comity._contracts.catalogue import read_record
from comity._contracts.equipment.record import attested_entry
from comity._contracts.equipment.v3 import withdrawn_signers
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.trial import predict
from comity._contracts.queries.work import work_of
from comity._contracts.registry.withdrawn_signers import Withdrawal, withdrawal_of
from comity._contracts.weather.record import weather_allowance_g
from comity._nodes.cli.record_text import fact_lines, retraction_lines
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import colleague, lane
from tests.support.contracts.notes import MISTAKE, NotedTruck
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import CN, FAR, GATE, KZ, KZ_REGISTRAR, WHY, MemoryPost, T

FIRST = "kz-kgd/first"
PLATE = "KZ/123ABC02"
TARE = {"tare_g": 15 * T}
REASON = {"reason": "as ordered"}


class Pair(NamedTuple):
    """A decision that `FIRST` has signed. A statement is its kind, signer, subject and payload."""

    second: tuple
    instead: list[tuple]  # what completes it without `FIRST`, after `second` was sent
    is_complete: Callable[[], bool]


def joint_decision(post, kind, mrn, terms):
    post.do(kind, FIRST, mrn, terms)
    second = (kind, CN, mrn, terms)
    return Pair(second, [(kind, KZ, mrn, terms), second], lambda: bool(post.view(mrn)["rulings"]))


def ruling(post, others=()):
    mrn = post.trip(post.declare(), "started")
    also = [{"mrn": each, "happened_ms": post.now_ms} for each in others]
    terms = {"result": "handed_over", "happened_ms": post.now_ms, **WHY}
    return joint_decision(post, "escort.rule", mrn, terms | {"also": also} if also else terms)


def ruling_on_a_list(post):
    return ruling(post, [post.trip(post.declare(), "started")])


def dispute(post):
    mrn = post.trip(post.declare(), "offered")
    post.do("accept", FAR, mrn, post.weighed(mrn, 40))
    return joint_decision(post, "escort.resolve", mrn, {"decision": "returned", **WHY})


def light_truck(post):
    mrn = post.trip(post.declare(), "at_border")
    post.do("read", GATE, mrn, post.weighed(mrn, 40))
    return mrn


def dismissal(post, mrn):
    answer = {"findings": [1], "verdict": "misread", **WHY}

    def is_settled():
        finding = post.view(mrn)["finding_details"][0]
        return not finding["open"] and not finding["awaits_second_source"]

    return Pair(("escort.answer", KZ, mrn, answer), [("escort.answer", CN, mrn, answer)], is_settled)


def second_answer(post):
    mrn = light_truck(post)
    post.answer(FIRST, mrn, "misread")
    return dismissal(post, mrn)


def second_reading(post):
    pair = second_answer(post)
    mrn = pair.second[2]
    return pair._replace(second=("escort.read", KZ, mrn, post.weighed(mrn, 45)))


def second_lane(post):
    pair = second_answer(post)
    mrn = pair.second[2]
    reading = post.weighed(mrn, 45, passage={"step": "offer", "ticket": 1})
    return pair._replace(second=("escort.offer", lane(post, "kz/terminal/second", "offer"), mrn, reading))


def answer_after_a_reading(post):
    mrn = light_truck(post)
    post.do("read", FIRST, mrn, post.weighed(mrn, 45))
    return dismissal(post, mrn)


def has_tare(post, authority):
    return lambda: attested_entry(WorkingSet(post.state), authority, PLATE) is not None


def attested_anew(post):
    return [("equipment.revise", KZ, PLATE, TARE | REASON), ("equipment.attest", colleague(post), PLATE, TARE)]


def attestation(post):
    post.do("equipment.register", FIRST, PLATE, TARE)
    return Pair(("equipment.attest", KZ, PLATE, TARE), attested_anew(post), has_tare(post, "kz-kgd"))


def adoption_from_the_proposer(post, proposer=FIRST, attester=KZ):
    post.do("equipment.register", proposer, PLATE, TARE)
    post.do("equipment.attest", attester, PLATE, TARE)
    second = ("equipment.adopt", CN, PLATE, TARE)
    return Pair(second, [*attested_anew(post), second], has_tare(post, "cn-gacc"))


def adoption_from_the_attester(post):
    return adoption_from_the_proposer(post, KZ, FIRST)


def retraction(post, contract="escort"):
    truck = NotedTruck(post, contract)
    truck.sign(FIRST)
    payload = {"retracts": truck.adverse, **MISTAKE}
    second, third = ((f"{contract}.retract_note", each, truck.subject, payload) for each in (KZ, colleague(post)))
    return Pair(second, [third], lambda: truck.notes()[0].status == "retracted")


def retraction_on_a_declaration(post):
    return retraction(post, "declaration")


def allowance(post):
    post.do("weather.declare", FIRST, "SNOW-1", {"condition": "snow", "allowance_g": 300_000, "hours": 24})
    instead = [("weather.confirm", colleague(post), "SNOW-1", {})]

    def is_complete():
        return weather_allowance_g(WorkingSet(post.state), "kz-kgd", post.now_ms) > 0

    return Pair(("weather.confirm", KZ, "SNOW-1", {}), instead, is_complete)


QUEUED = [ruling, ruling_on_a_list, dispute, second_answer, attestation]
ADOPTIONS = [adoption_from_the_proposer, adoption_from_the_attester]
RETRACTIONS = [retraction, retraction_on_a_declaration]
RULES = [*QUEUED, *ADOPTIONS, *RETRACTIONS, second_reading, second_lane, answer_after_a_reading, allowance]

OWN_KEY = {"kid": c.key_of(FIRST).kid, **REASON}
SPARE = c.key_of("a spare key")
# The registrar's statements about the first signer, and what follows for the signature.
EVENTS = {
    "revoked": ([("revoke", OWN_KEY)], Withdrawal.REVOKED),
    "revoked, with a new key": ([("revoke_all", REASON), ("rotate", {"key": SPARE.cose_key})], Withdrawal.REVOKED),
    "another key revoked": (
        [("rotate", {"key": SPARE.cose_key}), ("revoke", {"kid": SPARE.kid, **REASON})],
        Withdrawal.REVOKED,
    ),
    "role lost": ([("change_roles", {"roles": ["auditor"], **REASON})], Withdrawal.ROLE_LOST),
    "suspended": ([("suspend", OWN_KEY)], Withdrawal.SUSPENDED),
    "resumed": ([("suspend", OWN_KEY), ("resume", OWN_KEY)], None),
    "key replaced": ([("rotate", {"key": SPARE.cose_key, "replaces": OWN_KEY["kid"]})], None),
}


@pytest.fixture
def post():
    post = MemoryPost(NEWEST_ESCORT)
    post.enrol(FIRST, "customs.officer")
    return post


def befall(post, event):
    """Send the registrar's statements, and return why the first signature should no longer count."""
    statements, withdrawal = EVENTS[event]
    for kind, payload in statements:
        post.do(f"registry.{kind}", KZ_REGISTRAR, FIRST, payload)
    return withdrawal


def tasks_of(post, pair):
    kind, _, subject, _ = pair.second
    contract = kind.partition(".")[0]
    _, record = read_record(contract, post.state.get(f"{contract}/{subject}"))
    return work_of(contract, record, WorkingSet(post.state)).tasks


@pytest.mark.parametrize("event", EVENTS)
@pytest.mark.parametrize("rule", RULES)
def test_a_withdrawn_signer_is_not_one_of_two_and_another_can_sign_instead(post, rule, event):
    pair = rule(post)
    withdrawal = befall(post, event)
    assert not pair.is_complete()
    post.say(*pair.second)
    assert pair.is_complete() == (withdrawal is None)
    if withdrawal:
        post.say(*pair.second)
        assert not pair.is_complete(), "the second signer has counted twice"
        for statement in pair.instead:
            post.do(*statement)
        assert pair.is_complete()


@pytest.mark.parametrize("rule", [*QUEUED, *ADOPTIONS, *RETRACTIONS])
def test_a_signature_counts_again_after_a_suspension(post, rule):
    pair = rule(post)
    befall(post, "suspended")
    assert post.say(*pair.second).endswith(("accepted", "signer_suspended"))
    post.do("registry.resume", KZ_REGISTRAR, FIRST, OWN_KEY)
    post.do(*pair.second)
    assert pair.is_complete()


@pytest.mark.parametrize("rule", RULES)
def test_a_complete_pair_stands(post, rule):
    pair = rule(post)
    post.do(*pair.second)
    befall(post, "revoked")
    kind, _, subject, _ = pair.second
    post.do(f"{kind.partition('.')[0]}.note", KZ, subject, {"kind": "remark"})
    assert pair.is_complete()


@pytest.mark.parametrize("rule", RULES)
def test_a_key_that_was_revoked_earlier_does_not_matter(post, rule):
    befall(post, "another key revoked")
    pair = rule(post)
    post.do(*pair.second)
    assert pair.is_complete()


@pytest.mark.parametrize("event", ["revoked", "role lost", "suspended"])
@pytest.mark.parametrize("rule", [*QUEUED, *RETRACTIONS, allowance])
def test_the_queue_says_why(post, rule, event):
    pair = rule(post)
    reason = befall(post, event).explain(is_enforced=True)
    assert "kz-kgd" in [task.by for task in tasks_of(post, pair) if task.reason == reason]


def test_the_other_side_is_not_asked_to_complete_a_void_ruling(post):
    pair = ruling(post)
    befall(post, "revoked")
    assert [(task.event, task.by) for task in tasks_of(post, pair)] == [("rule", "kz-kgd"), ("reach_border", "kz-kgd")]
    assert post.say(*pair.second) == "ruling_signature_void"


@pytest.mark.parametrize("rule", [*QUEUED, allowance])
def test_before_activation_the_queue_only_warns(post, rule):
    pair = rule(post.under("escort", 9).under("equipment", 2).under("weather", 1))
    reason = befall(post, "revoked").explain(is_enforced=False)
    assert reason in [task.reason for task in tasks_of(post, pair)]
    post.do(*pair.second)
    assert pair.is_complete()


@pytest.mark.parametrize("rule", [*QUEUED, *ADOPTIONS, allowance])
def test_before_activation_the_review_warns(post, rule):
    pair = rule(post.under("escort", 9).under("equipment", 2).under("weather", 1))

    def warnings():
        statement = c.fake_statement(*pair.second, post.now_ms // 1000, None)
        return predict(post.state, post.now_ms, post.height, [statement])[0].warnings

    assert warnings() == ()
    withdrawal = befall(post, "revoked")
    assert warnings() == (withdrawal.explain(is_enforced=False),)


@pytest.mark.parametrize("is_enforced", [False, True])
@pytest.mark.parametrize("withdrawal", Withdrawal)
def test_the_console_can_translate_each_explanation(withdrawal, is_enforced):
    for clause in withdrawal.explain(is_enforced=is_enforced).split("; "):
        assert "ledger." + re.sub(r"\W+", "_", clause) in catalogue("console")


@pytest.mark.parametrize("rule", [*QUEUED, *ADOPTIONS, allowance])
def test_a_signature_from_before_activation_is_judged_too(post, rule):
    pair = rule(post.under("escort", 9).under("equipment", 2).under("weather", 1))
    befall(post, "revoked")
    post.under("escort", 10).under("equipment", 3).under("weather", 2).say(*pair.second)
    assert not pair.is_complete()


def test_one_officer_can_contest_the_answer_of_a_withdrawn_one(post):
    pair = second_answer(post)
    befall(post, "revoked")
    kind, officer, mrn, answer = pair.second
    post.do(kind, officer, mrn, answer | {"verdict": "confirmed"})
    assert post.open(mrn) == ["mass"]
    assert pair.is_complete()


def test_withdrawn_witnesses_make_room_for_others(post):
    pair = second_answer(post)
    befall(post, "revoked")
    kind, _, mrn, answer = pair.second
    for officer in ("kz-kgd/second", "kz-kgd/third"):
        post.do(kind, post.enrol(officer, "customs.officer"), mrn, answer)
        post.do("registry.revoke_all", KZ_REGISTRAR, officer, REASON)
    post.do(kind, KZ, mrn, answer)
    assert not pair.is_complete()
    post.do(kind, CN, mrn, answer)
    assert pair.is_complete()


@pytest.mark.parametrize("event", ["revoked", "key replaced"])
def test_two_officers_who_put_one_difference_down_to_the_vehicle(post, event):
    mrn = post.trip(post.declare(), "at_border")
    post.do("offer", GATE, mrn, post.weighed(mrn, 44.3))
    post.answer(FIRST, mrn, "vehicle")
    withdrawal = befall(post, event)
    post.do("accept", FAR, mrn, post.weighed(mrn, 44.3))
    post.answer(CN, mrn, "vehicle")
    assert [each["awaits_second_source"] for each in post.view(mrn)["finding_details"]] == [bool(withdrawal)] * 2


@pytest.mark.parametrize("rule", [ruling, dispute])
@pytest.mark.parametrize(("version", "text"), [(9, "cn-gacc must sign the same"), (10, "that signature is void")])
def test_a_summary_asks_the_other_side_only_while_the_first_signature_counts(post, rule, version, text):
    pair = rule(post.under("escort", version))
    befall(post, "revoked")
    tasks = [asdict(task) | {"mine": False} for task in tasks_of(post, pair)]
    lines = fact_lines({"contract": "escort", "record": post.view(pair.second[2]), "tasks": tasks})
    (line,) = (each for each in lines if each.startswith("  ruling"))
    assert text in line


def test_the_command_says_why_two_signatures_have_not_retracted_a_note(post):
    pair = retraction(post)
    befall(post, "revoked")
    post.do(*pair.second)
    reason, signed, _ = retraction_lines(post.view(pair.second[2]))
    assert f"{FIRST} was not counted, because a key was revoked" in reason
    assert signed.startswith(f"{KZ} has signed")


@pytest.mark.parametrize(
    ("rule", "relying"), [(attestation, ("attest", "kz-kgd")), (adoption_from_the_proposer, ("adopt", "cn-gacc"))]
)
def test_a_withdrawn_signer_concerns_only_the_statement_that_would_rely_on_the_entry(post, rule, relying):
    rule(post)
    befall(post, "revoked")
    _, record = read_record("equipment", post.state.get(f"equipment/{PLATE}"))
    for event, side in itertools.product(("attest", "adopt"), ("kz-kgd", "cn-gacc")):
        withdrawn = dict(withdrawn_signers(WorkingSet(post.state), record, f"equipment.{event}", side))
        assert (FIRST in withdrawn) == ((event, side) == relying)


def test_a_proposed_tare_is_a_task_until_it_is_attested(post):
    pair = attestation(post)
    assert [task.event for task in tasks_of(post, pair)] == ["attest or withdraw"]
    post.do(*pair.second)
    assert not tasks_of(post, pair)


def test_the_signature_of_a_suspended_officer_is_not_called_void():
    assert "that signature waits" in Withdrawal.SUSPENDED.explain(is_enforced=True)


def test_a_signer_without_any_key_left_is_withdrawn_whenever_the_keys_were_revoked(post):
    befall(post, "revoked")
    assert withdrawal_of(WorkingSet(post.state), FIRST, post.now_ms + 1) is Withdrawal.REVOKED


def test_a_finding_that_had_two_sources_stays_settled_when_one_is_withdrawn(post):
    pair = second_answer(post)
    post.do(*pair.second)
    befall(post, "revoked")
    mrn = pair.second[2]
    post.do("read", GATE, mrn, post.weighed(mrn, 45))
    assert pair.is_complete()


def test_an_answer_to_another_finding_does_not_restore_a_withdrawn_source(post):
    pair = second_answer(post)
    mrn = pair.second[2]
    befall(post, "revoked")
    post.say(*pair.second)
    post.do("read", GATE, mrn, post.weighed(mrn, 30))
    post.do("answer", KZ, mrn, {"findings": [2], "verdict": "confirmed", **WHY})
    assert not pair.is_complete()
