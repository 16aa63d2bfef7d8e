"""Which changes of keys the authorities can agree on, and what validators then read from the state."""

from dataclasses import replace
from hashlib import sha256

import pytest

from comity._contracts.governance.authority_keys import read_authority_keys
from comity._contracts.governance.key_decisions import read_key_decisions
from comity._contracts.governance.record import APPROVED, last_change_key, proposal_key
from comity._contracts.governance.replaced_keys import replacement_in, waiting_replacement
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import UnreadableRecord, WorkingSet
from comity._contracts.registry.record import MAX_KEYS, REVOKED, participant_key
from comity._ledger.algorithms import EDDSA, ES256, PrivateKey
from comity._ledger.cbor import encode
from tests.support.contracts import corridor as c
from tests.support.contracts.governing import KZ, Governed, parameter

P, Q = "kz-kgd/1", "kz-kgd/2"
AUTHORITIES = ("kz-kgd", "cn-gacc")
OTHER_CHANGE = parameter("offer_lapse_s", 3_600)
SPARE = c.key_of("spare")
KZ_CA = sha256(b"kz-kgd").digest()
NO_CURVE_POINT = bytes([2]) + bytes(31)
HOUR_MS = 3_600_000


@pytest.fixture
def ledger():
    return Governed.begin().under("governance", 3)


def log_key(seed, replaces="kz-kgd log", authority="kz-kgd", **fields):
    change = {"authority": authority, "from": c.raw_ed25519(replaces), "to": c.raw_ed25519(seed)}
    return {"log_key": change | fields}


def ca(to):
    return {"ca": {"authority": "kz-kgd", "from": KZ_CA, "to": to}}


def registrar_key(**fields):
    return {"registrar_key": {"authority": "kz-kgd", "from": SPARE.kid, "key": c.key_of("new").cose_key} | fields}


def give_spare_keys(ledger, *states):
    """Store further keys of the main registrar. The first is `SPARE`."""
    registrar = ledger.participant(KZ)
    keys = [SPARE, *(c.key_of(f"spare {number}") for number in range(1, len(states)))]
    added = [replace(registrar.keys[0], kid=k.kid, cose_key=k.cose_key, **s) for k, s in zip(keys, states, strict=True)]
    ledger.state.records[participant_key(KZ)] = registrar.amended(keys=(*registrar.keys, *added)).encode()


def bring_into_force(ledger, name, *changes):
    ledger.agree(name, *changes)
    ledger.height = ledger.proposal(name).effect_height
    assert ledger.empty_block() == 1


@pytest.mark.parametrize("state", [{"state": REVOKED}, {"valid_until_ms": c.OPEN_MS}])
def test_a_registrars_key_that_has_ended_cannot_be_replaced(ledger, state):
    give_spare_keys(ledger, state)
    assert ledger.propose(P, registrar_key()) is Outcome.CHANGE_SUPERSEDED


@pytest.mark.parametrize(
    ("change", "outcome"),
    [
        (registrar_key(authority="uz-dbq"), Outcome.GOVERNED_AUTHORITY_UNKNOWN),
        (registrar_key(**{"from": bytes(32)}), Outcome.CHANGE_SUPERSEDED),
        (registrar_key(key=b"no key"), Outcome.GOVERNED_KEY_MALFORMED),
        (registrar_key(key=c.KEYS["kz-kgd/officer"].cose_key), Outcome.GOVERNED_KEY_TAKEN),
        (registrar_key(key=c.key_of("cn-gacc log").cose_key), Outcome.GOVERNED_KEY_TAKEN),
        (log_key("new", authority="uz-dbq"), Outcome.GOVERNED_AUTHORITY_UNKNOWN),
        (log_key("new", replaces="another"), Outcome.CHANGE_SUPERSEDED),
        (log_key("kz-kgd log"), Outcome.CHANGE_WITHOUT_EFFECT),
        (log_key("cn-gacc log"), Outcome.GOVERNED_KEY_TAKEN),
        (log_key("kz-kgd/officer"), Outcome.GOVERNED_KEY_TAKEN),
        (log_key("new", to=NO_CURVE_POINT), Outcome.GOVERNED_KEY_MALFORMED),
        (ca(NO_CURVE_POINT), Outcome.ACCEPTED),
        (ca(sha256(b"cn-gacc").digest()), Outcome.GOVERNED_KEY_TAKEN),
    ],
)
def test_a_new_key_is_valid_unused_and_replaces_the_present_one(ledger, change, outcome):
    give_spare_keys(ledger, {})
    assert ledger.propose(P, change) is outcome


def test_a_registrars_key_of_an_algorithm_that_was_added_after_the_version_is_rejected(ledger, monkeypatch):
    monkeypatch.setattr("comity._contracts.governance.changes.KEY_ALGORITHMS_1", (EDDSA,))
    give_spare_keys(ledger, {})
    change = registrar_key(key=PrivateKey.generate(ES256).public.cose_key)
    assert ledger.propose(P, change) is Outcome.GOVERNED_KEY_MALFORMED


def test_a_key_that_waits_for_its_height_is_taken(ledger):
    give_spare_keys(ledger, {})
    ledger.agree(P, OTHER_CHANGE, log_key("new"), height=100)
    assert ledger.propose(Q, log_key("new", "cn-gacc log", "cn-gacc")) is Outcome.GOVERNED_KEY_TAKEN
    assert ledger.propose(Q, registrar_key()) is Outcome.GOVERNED_KEY_TAKEN


@pytest.mark.parametrize("overlap_s", [60, 7200])
def test_only_the_replaced_key_ends_and_never_later_than_it_would_have(ledger, overlap_s):
    end_ms = ledger.now_ms + HOUR_MS
    give_spare_keys(ledger, {"valid_until_ms": end_ms})
    bring_into_force(ledger, P, registrar_key(overlap_s=overlap_s))
    expected_ms = min(end_ms, ledger.now_ms + overlap_s * 1000)
    assert [key.valid_until_ms for key in ledger.participant(KZ).keys] == [None, expected_ms, None]


@pytest.mark.parametrize("ended", [{"state": REVOKED}, {"valid_until_ms": c.OPEN_MS}])
def test_a_registrar_at_the_limit_loses_one_ended_key_and_no_other(ledger, ended):
    give_spare_keys(ledger, *[{}] * (MAX_KEYS - 3), ended, ended)
    *valid, _, last = (key.kid for key in ledger.participant(KZ).keys)
    bring_into_force(ledger, P, registrar_key(overlap_s=60))
    assert [key.kid for key in ledger.participant(KZ).keys] == [*valid, last, c.key_of("new").kid]


def test_a_replacement_without_overlap_is_known_from_its_approval_on(ledger):
    give_spare_keys(ledger, {})
    ledger.propose(P, OTHER_CHANGE, registrar_key())
    assert replacement_in(ledger.proposal(P), "kz-kgd") is None
    assert waiting_replacement(WorkingSet(ledger.state), "kz-kgd") is None
    ledger.answer("approve", P)
    waiting = waiting_replacement(WorkingSet(ledger.state), "kz-kgd")
    assert (waiting.kid, waiting.proposal, waiting.height) == (SPARE.kid, P, ledger.proposal(P).effect_height)
    assert replacement_in(ledger.proposal(P), "cn-gacc") is None


def test_a_key_that_is_replaced_with_an_overlap_is_not_distrusted(ledger):
    give_spare_keys(ledger, {})
    ledger.agree(P, registrar_key(overlap_s=60))
    assert waiting_replacement(WorkingSet(ledger.state), "kz-kgd") is None


def test_pending_keys_are_picked_from_a_proposal_with_several_changes(ledger):
    ledger.agree(P, OTHER_CHANGE, log_key("new"), ca(bytes(32)))
    keys = read_authority_keys(ledger.state, AUTHORITIES)
    assert [each.value for each in keys.log_keys_waiting] == [c.raw_ed25519("new")]
    assert [each.value for each in keys.cas_waiting] == [bytes(32)]


def test_every_decision_on_a_key_is_read_oldest_first(ledger):
    assert read_key_decisions(ledger.state, AUTHORITIES) == []
    give_spare_keys(ledger, {})
    bring_into_force(ledger, P, OTHER_CHANGE, log_key("second"))
    bring_into_force(
        ledger, Q, parameter("offer_lapse_s", 7_200, replaces=3_600), log_key("third", "second"), registrar_key()
    )
    assert [(each.proposal, each.value) for each in read_key_decisions(ledger.state, AUTHORITIES)] == [
        (P, c.raw_ed25519("second")),
        (Q, c.raw_ed25519("third")),
        (Q, c.key_of("new").cose_key),
    ]
    periods = read_authority_keys(ledger.state, AUTHORITIES).log_keys["kz-kgd"]
    assert [each.value for each in periods] == [c.raw_ed25519(seed) for seed in ("kz-kgd log", "second", "third")]


@pytest.mark.parametrize("read", [read_authority_keys, read_key_decisions])
@pytest.mark.parametrize("named", ["kz-kgd/absent", Q])
def test_a_key_that_the_state_attributes_to_the_wrong_proposal_is_unreadable(ledger, read, named):
    bring_into_force(ledger, P, log_key("second"))
    bring_into_force(ledger, Q, OTHER_CHANGE)
    ledger.state.records[last_change_key("log_key/kz-kgd")] = encode([named])
    with pytest.raises(UnreadableRecord, match=named):
        read(ledger.state, AUTHORITIES)


def test_a_key_is_unreadable_if_its_proposal_set_another(ledger):
    bring_into_force(ledger, P, log_key("second"))
    bring_into_force(ledger, Q, log_key("third", "second"))
    ledger.state.records[last_change_key("log_key/kz-kgd")] = encode([P])
    with pytest.raises(UnreadableRecord, match="did not set it"):
        read_authority_keys(ledger.state, AUTHORITIES)


def test_a_key_is_unreadable_if_its_proposal_is_not_in_force(ledger):
    bring_into_force(ledger, P, log_key("second"))
    ledger.state.records[proposal_key(P)] = replace(ledger.proposal(P), state=APPROVED).encode()
    with pytest.raises(UnreadableRecord, match="did not set it"):
        read_authority_keys(ledger.state, AUTHORITIES)
