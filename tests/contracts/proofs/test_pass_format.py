"""A pass with one malformed member is refused, and a verifier reads each form for what it says."""

from dataclasses import replace

import pytest

from comity._contracts.proofs.assessment.result import Current
from comity._contracts.proofs.crossing_pass import PASS_START, parse_facts, parse_pass, pass_message
from comity._contracts.proofs.pass_baseline import Baseline
from comity._contracts.proofs.pass_code import decode_pass_code, encode_pass_code
from comity._contracts.proofs.proof_verifiers import check_pass
from comity._contracts.proofs.verifier_types import Context
from comity._ledger import cbor
from comity._ledger.errors import Malformed
from comity._ledger.tlog.proof_check import Verdict
from tests.support.contracts import corridor as c
from tests.support.ledger.corridor import COSIGNERS
from tests.support.proofs.proving import AT_S, POLICY, SIGNERS, forged, signed, started

BASELINE = Baseline("cn-gacc", 1, b"", "", 30_000_000, None, 0, 0, (5,) * 8, (1,), (), (), (), ())
DECLARED = [c.UCR, 1, 1, "released", "recognised", 1]


@pytest.fixture(scope="module")
def facts():
    return started().facts()


def verified(facts, at_s=AT_S, **seen):
    return check_pass(forged(facts).encode(), Context(POLICY, at_s, **seen))


def failing(found):
    return [each.name for each in found.checks if each.verdict is Verdict.FAILS]


def changed(facts, path, value):
    members = inner = cbor.decode(signed(facts).encode()[2:])
    for at in path[:-1]:
        inner = inner[at]
    inner[path[-1]] = value
    return PASS_START[:2] + cbor.encode(members)


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("unknown", 1),
        ("origin", "with a space"),
        ("size", "1"),
        ("size", 0),
        ("state", ""),
        ("state", 1),
        ("root", "x" * 32),
        ("seals", {}),
        ("mrn", 1),
        ("dangerous", []),
        ("dangerous", [1]),
        ("dangerous", [["1203", "3"]]),
        ("dangerous", [["1203", "é", ""]]),
        ("dangerous", [["12O3", "3", ""]]),
        ("declarations", [1]),
        ("declarations", [DECLARED[:5]]),
        ("declarations", [[*DECLARED[:5], True]]),
        ("declarations", [[*DECLARED[:5], -1]]),
        ("baseline", 1),
        ("baseline", BASELINE[:-1]),
        ("baseline", tuple(BASELINE._replace(road_ms=b"1"))),
        ("baseline", tuple(BASELINE._replace(trailer=[]))),
        ("baseline", tuple(BASELINE._replace(trailer=None))),
    ],
)
def test_a_malformed_fact_is_refused(facts, name, value):
    with pytest.raises(Malformed) as refusal:
        parse_facts(cbor.encode(cbor.decode(facts.encode()) | {name: value}))
    assert refusal.value.code == "bad_pass"


ENVELOPES = {
    "a number for the header": ([0], 1),
    "another content type": ([0], cbor.encode({3: "text/plain"})),
    "an unsigned header": ([1], {1: 1}),
    "no payload": ([2], None),
    "a number as the facts": ([2], b"\x01"),
    "a number for the signers": ([3], 1),
    "a number for a signer": ([3, 0], 1),
    "an empty signer": ([3, 0], []),
    "a number for a signer's header": ([3, 0, 0], 1),
    "another algorithm": ([3, 0, 0], cbor.encode({1: -7, 4: bytes(32)})),
    "a text for a key": ([3, 0, 0], cbor.encode({1: -8, 4: "k" * 32})),
    "a signer's unsigned header": ([3, 0, 1], {1: 1}),
    "a text for a signature": ([3, 0, 2], "s" * 64),
}


@pytest.mark.parametrize("name", ENVELOPES)
def test_a_malformed_envelope_is_refused(facts, name):
    assert failing(check_pass(changed(facts, *ENVELOPES[name]), Context(POLICY, AT_S))) == ["format"]


def test_a_lane_reads_nothing_but_the_envelope_of_this_format(facts):
    raw = signed(facts).encode()
    for other in (b"\xd8\x61" + raw[2:], raw[:2] + b"\x01", raw[:2] + b"\x80", raw.replace(b"pass.v1", b"pass.v2")):
        with pytest.raises(Malformed):
            parse_pass(other)


def test_a_code_with_one_character_too_many_is_damaged(facts):
    with pytest.raises(Malformed):
        decode_pass_code(encode_pass_code(signed(facts).encode())[:30].encode() + b"0")


def test_a_signed_fact_that_is_unknown_needs_a_later_release(facts):
    members = cbor.decode(signed(facts).encode()[2:])
    members[2] = cbor.encode(cbor.decode(members[2]) | {"unknown": 1})
    for name, signer in zip(SIGNERS, members[3], strict=True):
        signer[2] = COSIGNERS[name].sign(pass_message(members[2], cbor.decode(signer[0])[4]))
    assessment = check_pass(PASS_START[:2] + cbor.encode(members), Context(POLICY, AT_S)).assessment
    assert (assessment.authentic, assessment.later_format) == (False, True)


@pytest.mark.parametrize(("form", "more"), [(1, {}), (2, {"trusted": ()}), (3, {"trusted": (), "baseline": BASELINE})])
def test_each_form_is_read_back(facts, form, more):
    assert parse_facts(replace(facts, **more).encode()).form == form


@pytest.mark.parametrize(("declared", "trusted", "expected"), [(2, 2, True), (2, 1, False), (0, 0, False)])
def test_a_truck_is_trusted_only_if_it_has_goods_and_all_are_of_trusted_traders(facts, declared, trusted, expected):
    ucrs = (c.UCR, c.make_ucr(2))
    declarations = tuple(replace(facts.declarations[0], ucr=ucr) for ucr in ucrs[:declared])
    found = verified(replace(facts, declarations=declarations, trusted=ucrs[:trusted]))
    assert found.holds
    assert ("TRUSTED" in found.summary) is expected


@pytest.mark.parametrize("vehicle", [None, "fleet/OTHER"])
def test_an_authentic_pass_lets_only_its_own_vehicle_pass(facts, vehicle):
    found = verified(facts, vehicle=vehicle)
    assert found.assessment.authentic
    assert found.tree == started().checkpoint
    assert any(each.value == "may_not_pass" for each in found.assessment.remarks) == bool(vehicle)


def test_an_expired_pass_is_not_current(facts):
    assert verified(facts, facts.until_s + 1).assessment.current is Current.EXPIRED


def test_suspended_goods_may_only_go_back_and_are_not_called_recognised(facts):
    suspended = replace(facts, declarations=(replace(facts.declarations[0], recognition="suspended"),))
    assert failing(verified(suspended)) == ["goods"]
    going_back = verified(replace(suspended, state="sent_back"))
    assert going_back.holds
    assert "recognised" not in going_back.checks[-1].detail


def test_whatever_was_not_compared_is_said_to_be_unchecked(facts):
    seen = {"containers": facts.containers, "seals": facts.seals}
    least = set(verified(facts, **seen).not_checked)
    assert set(verified(facts, containers=facts.containers).not_checked) > least
    assert set(verified(facts, seals=facts.seals).not_checked) > least
    assert set(verified(replace(facts, trusted=(), baseline=BASELINE), **seen).not_checked) > least
