"""Changes of an authority's registrar key, log key and CA, approved by both sides."""

from typing import Any

import pytest

from comity._contracts.governance.rules.proposals import MAX_OPEN_PROPOSALS
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import load_authority
from comity._ledger.algorithms import EDDSA, PublicKey
from tests.support.contracts import corridor as c
from tests.support.contracts.governing import (
    CN,
    DEPUTY_KEYS,
    KZ,
    KZ_DEPUTY,
    Governed,
    parameter,
)
from tests.support.ledger.loose_keys import spelled_loosely

P = "kz-kgd/1"
Q = "cn-gacc/1"
LAPSE = parameter("offer_lapse_s", 3_600)


@pytest.fixture
def ledger() -> Governed:
    return Governed.begin()


def new_registrar_key(seed: str, overlap_s: int = 0) -> dict[str, Any]:
    present = c.KEYS[KZ].kid
    return {
        "registrar_key": {
            "authority": "kz-kgd",
            "from": present,
            "key": c.key_of(seed).cose_key,
            "overlap_s": overlap_s,
        }
    }


def test_a_lost_registrar_key_is_replaced_by_a_deputy_and_the_other_side(ledger: Governed) -> None:
    assert ledger.propose(P, new_registrar_key("fresh"), who=KZ_DEPUTY) is Outcome.ACCEPTED
    assert ledger.answer("approve", P) is Outcome.ACCEPTED
    height = ledger.proposal(P).effect_height
    ledger.until(height)
    ledger.empty_block()
    assert ledger.propose("kz-kgd/2", LAPSE) is Outcome.KEY_EXPIRED
    payload = {"title": "after", "changes": [LAPSE]}
    assert ledger.by(KZ, "propose", "kz-kgd/2", payload, key=c.key_of("fresh")) is Outcome.ACCEPTED


def test_a_withdrawn_registrar_key_stays_reserved(ledger: Governed) -> None:
    ledger.agree(P, new_registrar_key("fresh"))
    for who in (CN, KZ):
        assert ledger.answer("withdraw", P, who) is Outcome.ACCEPTED
    assert ledger.propose("kz-kgd/2", new_registrar_key("fresh")) is Outcome.GOVERNED_KEY_TAKEN
    assert ledger.propose("kz-kgd/2", new_registrar_key("fresher")) is Outcome.ACCEPTED


def test_a_stolen_registrar_key_cannot_block_a_replacement_signed_in_advance(ledger: Governed) -> None:
    """The thief fills the side's open proposals, and would withdraw or reject whatever it sees on the log."""
    for number in range(MAX_OPEN_PROPOSALS):
        assert ledger.propose(f"kz-kgd/n{number}", LAPSE) is Outcome.ACCEPTED
    assert ledger.propose(P, new_registrar_key("fresh"), who=KZ_DEPUTY) is Outcome.OPEN_PROPOSAL_LIMIT_REACHED
    payload: dict[str, Any] = {"title": "stolen", "changes": [new_registrar_key("fresh")]}
    proposal = c.fake_statement("governance.propose", CN, Q, payload, ledger.now_ms // 1000, None)
    approval = c.fake_statement(
        "governance.approve", KZ_DEPUTY, Q, {"proposal": proposal.id}, ledger.now_ms // 1000, DEPUTY_KEYS[KZ_DEPUTY]
    )
    execution = ledger.execution()
    for statement in (proposal, approval):
        assert execution.execute(statement, lambda *_: None) is Outcome.ACCEPTED
    ledger.state.write(execution.changes)
    ledger.height += 1
    assert ledger.answer("reject", Q, KZ) is Outcome.PROPOSAL_TRANSITION_NOT_ALLOWED
    assert ledger.answer("withdraw", Q, KZ) is Outcome.ACCEPTED  # for its own side, which is not all
    ledger.until(ledger.proposal(Q).effect_height)
    assert ledger.propose("kz-kgd/3", LAPSE) is Outcome.KEY_EXPIRED


def test_the_old_registrar_key_is_valid_only_for_the_overlap(ledger: Governed) -> None:
    ledger.agree(P, new_registrar_key("fresh", overlap_s=3_600))
    ledger.until(ledger.proposal(P).effect_height)
    ledger.empty_block()
    assert ledger.propose("kz-kgd/2", LAPSE) is Outcome.ACCEPTED
    ledger.now_ms += 3_600_000
    assert ledger.propose("kz-kgd/3", LAPSE) is Outcome.KEY_EXPIRED


def test_a_new_registrar_key_is_reserved_at_approval(ledger: Governed) -> None:
    ledger.agree(P, new_registrar_key("fresh"))
    enrolment = {"key": c.key_of("fresh").cose_key, "roles": ["truck"]}
    assert ledger.send("registry.enrol", CN, "cn/truck/t-9", enrolment) is Outcome.KEY_ALREADY_ENROLLED


@pytest.mark.parametrize(
    ("change", "outcome"),
    [
        ({"authority": "ru-fts", "from": bytes(32), "key": b"x"}, Outcome.GOVERNED_AUTHORITY_UNKNOWN),
        ({"authority": "kz-kgd", "from": bytes(32), "key": b"x"}, Outcome.CHANGE_SUPERSEDED),
        ({"authority": "kz-kgd", "from": c.KEYS[KZ].kid, "key": b"x"}, Outcome.GOVERNED_KEY_MALFORMED),
        ({"authority": "kz-kgd", "from": c.KEYS[KZ].kid, "key": c.KEYS[CN].cose_key}, Outcome.GOVERNED_KEY_TAKEN),
    ],
)
def test_an_invalid_registrar_key_cannot_be_proposed(
    ledger: Governed, change: dict[str, Any], outcome: Outcome
) -> None:
    assert ledger.propose(P, {"registrar_key": change}) is outcome


def test_log_key_and_ca_are_replaced_with_an_overlap_that_is_on_the_ledger(ledger: Governed) -> None:
    old = load_authority(WorkingSet(ledger.state), "cn-gacc")
    assert old is not None
    log_key = {"authority": "cn-gacc", "from": old.log_key, "to": c.raw_ed25519("new log"), "overlap_s": 60}
    ca = {"authority": "cn-gacc", "from": old.ca_sha256, "to": bytes(32), "overlap_s": 120}
    ledger.agree(P, {"log_key": log_key}, {"ca": ca})
    ledger.until(ledger.proposal(P).effect_height)
    now_ms = ledger.now_ms
    ledger.empty_block()
    new = load_authority(WorkingSet(ledger.state), "cn-gacc")
    assert new is not None
    assert (new.log_key, new.ca_sha256) == (c.raw_ed25519("new log"), bytes(32))
    overlap = WorkingSet(ledger.state).row("governed/overlap/log_key/cn-gacc")
    assert overlap == (old.log_key.hex(), now_ms + 60_000)


def test_an_authority_cannot_take_the_log_key_or_ca_of_the_other(ledger: Governed) -> None:
    kz, cn = (load_authority(WorkingSet(ledger.state), name) for name in ("kz-kgd", "cn-gacc"))
    assert kz is not None
    assert cn is not None
    log_key = {"authority": "cn-gacc", "from": cn.log_key, "to": kz.log_key}
    assert ledger.propose(P, {"log_key": log_key}) is Outcome.GOVERNED_KEY_TAKEN
    ca = {"authority": "cn-gacc", "from": cn.ca_sha256, "to": kz.ca_sha256}
    assert ledger.propose(P, {"ca": ca}) is Outcome.GOVERNED_KEY_TAKEN
    assert ledger.propose(P, {"ca": ca | {"from": bytes(32)}}) is Outcome.GOVERNED_KEY_TAKEN


def loose_registrar_key() -> dict[str, Any]:
    fields = new_registrar_key("fresh")["registrar_key"]
    return {"registrar_key": fields | {"key": spelled_loosely(c.key_of("fresh"))}}


def test_since_version_3_a_registrar_key_must_be_canonical_and_older_decisions_stay(ledger: Governed) -> None:
    ledger.agree("kz-kgd/older", loose_registrar_key())
    ledger.under("governance", 3)
    assert ledger.propose(P, new_registrar_key("fresh")) is Outcome.CHANGE_PENDING
    ledger.until(ledger.proposal("kz-kgd/older").effect_height)
    ledger.empty_block()
    kid = PublicKey.from_cose_key(spelled_loosely(c.key_of("fresh"))).kid
    assert ledger.participant(KZ).key(kid) is not None
    fields = {"authority": "cn-gacc", "from": c.KEYS[CN].kid}
    for key, outcome in (
        (spelled_loosely(c.key_of("other")), Outcome.GOVERNED_KEY_MALFORMED),
        (c.key_of("fresh").cose_key, Outcome.GOVERNED_KEY_TAKEN),
        (c.key_of("other").cose_key, Outcome.ACCEPTED),
    ):
        assert ledger.propose("cn-gacc/1", {"registrar_key": fields | {"key": key}}, who=CN) is outcome


def _keys_of_both(ledger: Governed, kind: str) -> tuple[dict[str, Any], dict[str, Any]]:
    """Changes that give the same new key, or CA, to both authorities."""
    made = []
    for name, registrar in (("kz-kgd", KZ), ("cn-gacc", CN)):
        present = load_authority(WorkingSet(ledger.state), name)
        assert present is not None
        fields: dict[str, Any] = {
            "registrar_key": {"from": c.KEYS[registrar].kid, "key": c.key_of("shared").cose_key},
            "log_key": {"from": present.log_key, "to": c.raw_ed25519("shared log")},
            "ca": {"from": present.ca_sha256, "to": bytes(32)},
        }[kind]
        made.append({kind: {"authority": name, **fields}})
    return made[0], made[1]


@pytest.mark.parametrize("kind", ["registrar_key", "log_key", "ca"])
def test_two_authorities_never_get_the_same_key_at_once_or_one_after_the_other(ledger: Governed, kind: str) -> None:
    kz, cn = _keys_of_both(ledger, kind)
    assert ledger.propose(P, kz, cn) is Outcome.GOVERNED_KEY_TAKEN
    ledger.agree(Q.replace("cn-gacc", "kz-kgd"), kz)
    assert ledger.propose("kz-kgd/later", cn) is Outcome.GOVERNED_KEY_TAKEN


def test_since_version_3_a_log_key_is_never_also_a_registrar_key(ledger: Governed) -> None:
    present = load_authority(WorkingSet(ledger.state), "cn-gacc")
    assert present is not None

    def log_key(to: bytes) -> dict[str, Any]:
        return {"log_key": {"authority": "cn-gacc", "from": present.log_key, "to": to}}

    fresh = c.key_of("fresh")
    own = new_registrar_key("fresh")
    own["registrar_key"]["key"] = PublicKey.from_material(EDDSA, present.log_key).cose_key
    assert ledger.propose("kz-kgd/older", log_key(c.KEYS[CN].material)) is Outcome.ACCEPTED
    ledger.under("governance", 3)
    for changes in (
        [log_key(c.KEYS[CN].material)],  # one that a registrar has
        [own],  # one that signs checkpoints
        [log_key(fresh.material), new_registrar_key("fresh")],
    ):
        assert ledger.propose(P, *changes) is Outcome.GOVERNED_KEY_TAKEN
    ledger.agree("kz-kgd/log", log_key(fresh.material))
    assert ledger.propose(P, new_registrar_key("fresh")) is Outcome.GOVERNED_KEY_TAKEN
    assert ledger.propose(P, new_registrar_key("fresher")) is Outcome.ACCEPTED
