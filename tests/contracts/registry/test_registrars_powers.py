"""What a registrar may and may not do to keys, to its own registrar and to the other authority."""

import pytest

from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import UnreadableRecord, WorkingSet
from comity._contracts.registry.record import MAX_KEYS, decode_participant
from comity._contracts.registry.struck_bases import is_struck, set_struck
from comity._contracts.registry.succession import successor_in_row
from comity._contracts.registry.terminal_steps import Standing, standing_of
from comity._ledger.algorithms import EDDSA, ES256, PrivateKey
from comity._ledger.cbor import encode
from tests.support.contracts import corridor as c
from tests.support.contracts.governing import CN, DEPUTY_KEYS, KZ, KZ_DEPUTY, Governed

TRUCK = "kz/truck/t-001"
HOUR_MS = 3_600_000


@pytest.fixture(params=[2, 5])
def ledger(request):
    return c.MemoryLedger.of_corridor().under("registry", request.param)


def rotate(ledger, participant, seed, **fields):
    return ledger.send("registry.rotate", KZ, participant, {"key": c.key_of(seed).cose_key, **fields})


def test_a_key_is_usable_from_its_start_until_just_before_its_end(ledger):
    start_ms = ledger.now_ms + HOUR_MS
    end_ms = start_ms + HOUR_MS
    assert rotate(ledger, TRUCK, "later", valid_from_ms=start_ms, valid_until_ms=end_ms) is Outcome.ACCEPTED
    key = ledger.participant(TRUCK).keys[-1]
    assert [key.usable(each) for each in (start_ms - 1, start_ms, end_ms - 1, end_ms)] == [False, True, True, False]


@pytest.mark.parametrize("overlap_s", [60, 7200])
def test_a_replacement_shortens_the_life_of_a_key_but_never_extends_it(ledger, overlap_s):
    end_ms = ledger.now_ms + HOUR_MS
    rotate(ledger, TRUCK, "second", valid_until_ms=end_ms)
    expected_ms = min(end_ms, ledger.now_ms + overlap_s * 1000)
    assert rotate(ledger, TRUCK, "third", replaces=c.key_of("second").kid, overlap_s=overlap_s) is Outcome.ACCEPTED
    assert [key.valid_until_ms for key in ledger.participant(TRUCK).keys] == [None, expected_ms, None]


@pytest.mark.parametrize("ending", ["revoked", "expired"])
def test_a_key_that_has_ended_makes_room_for_a_new_one(ledger, ending):
    ended = c.key_of("ended").kid
    rotate(ledger, TRUCK, "ended", valid_until_ms=ledger.now_ms + HOUR_MS)
    for number in range(MAX_KEYS - 2):
        rotate(ledger, TRUCK, f"key {number}")
    assert rotate(ledger, TRUCK, "new") is Outcome.KEY_LIMIT_REACHED
    if ending == "revoked":
        ledger.must("registry.revoke", KZ, TRUCK, {"kid": ended, "reason": "lost"})
    else:
        ledger.pass_time(3600)
    kept = [key.kid for key in ledger.participant(TRUCK).keys if key.kid != ended]
    assert rotate(ledger, TRUCK, "new") is Outcome.ACCEPTED
    assert [key.kid for key in ledger.participant(TRUCK).keys] == [*kept, c.key_of("new").kid]


def test_a_key_of_an_algorithm_that_was_added_after_the_version_cannot_be_enrolled(ledger, monkeypatch):
    for module in ("history.v2", "rules.keys"):
        monkeypatch.setattr(f"comity._contracts.registry.{module}.KEY_ALGORITHMS_1", (EDDSA,))
    key = PrivateKey.generate(ES256).public
    assert ledger.send("registry.rotate", KZ, TRUCK, {"key": key.cose_key}) is Outcome.KEY_MALFORMED


def test_only_the_replacement_of_the_main_registrars_key_must_never_expire(ledger):
    expiring = {"valid_until_ms": ledger.now_ms + HOUR_MS}
    assert rotate(ledger, KZ, "a", replaces=c.KEYS[KZ].kid, **expiring) is Outcome.LAST_REGISTRAR_KEY
    assert rotate(ledger, KZ, "b", **expiring) is Outcome.ACCEPTED
    assert rotate(ledger, TRUCK, "c", replaces=c.KEYS[TRUCK].kid, **expiring) is Outcome.ACCEPTED


def test_the_main_registrar_is_never_without_a_key_between_two(ledger):
    later = {"replaces": c.KEYS[KZ].kid, "valid_from_ms": ledger.now_ms + HOUR_MS}
    assert rotate(ledger, KZ, "a", overlap_s=60, **later) is Outcome.LAST_REGISTRAR_KEY
    assert rotate(ledger, KZ, "a", overlap_s=3600, **later) is Outcome.ACCEPTED


def test_only_a_lasting_usable_key_lets_the_main_registrar_revoke_its_other_one(ledger):
    revocation = {"kid": c.KEYS[KZ].kid, "reason": "retired"}
    rotate(ledger, KZ, "expiring", valid_until_ms=ledger.now_ms + HOUR_MS)
    rotate(ledger, KZ, "not yet valid", valid_from_ms=ledger.now_ms + HOUR_MS)
    assert ledger.send("registry.revoke", KZ, KZ, revocation) is Outcome.LAST_REGISTRAR_KEY
    rotate(ledger, KZ, "lasting")
    assert ledger.send("registry.revoke", KZ, KZ, revocation) is Outcome.ACCEPTED


@pytest.mark.parametrize("version", [2, 5])
def test_under_governance_a_registrar_adds_keys_for_all_but_the_main_registrar(version):
    ledger = Governed.begin().under("registry", version)
    assert rotate(ledger, KZ, "a") is Outcome.REGISTRAR_KEY_IS_GOVERNED
    assert rotate(ledger, KZ_DEPUTY, "a") is Outcome.ACCEPTED


@pytest.mark.parametrize(("subject", "authority"), [(KZ, "cn-gacc"), (KZ, "uz-dbq"), (KZ_DEPUTY, "kz-kgd")])
def test_an_envelope_key_is_published_only_on_the_signers_own_main_registrar(subject, authority):
    ledger = Governed.begin().under("registry", 2)
    payload = {"authority": authority, "key": bytes([9]) + bytes(31)}
    outcome = ledger.send("registry.publish_envelope_key", KZ_DEPUTY, subject, payload, key=DEPUTY_KEYS[KZ_DEPUTY])
    assert outcome is Outcome.ENVELOPE_KEY_NOT_OF_AUTHORITY


def test_an_article_is_void_until_each_authority_that_struck_it_restores_it():
    working = WorkingSet(c.DictState({}))
    found = []
    for authority, struck in (("kz-kgd", True), ("cn-gacc", True), ("kz-kgd", False), ("cn-gacc", False)):
        set_struck(working, "Pilot", "4", authority, struck)
        found.append(is_struck(working, "Pilot", "4"))
        assert not is_struck(working, "Pilot", "5")
    assert found == [True, True, True, False]


@pytest.mark.parametrize(
    ("roles", "steps", "standing"),
    [
        (["terminal"], ["load"], Standing.YARD),
        (["terminal"], ["load", "control"], Standing.CUSTOMS),
        (["terminal"], [], Standing.UNRESTRICTED),
        (["terminal", "customs.officer"], ["load"], Standing.CUSTOMS),
        (["customs.system"], [], Standing.CUSTOMS),
    ],
)
def test_roles_and_steps_decide_whose_reading_prevails(roles, steps, standing):
    ledger = c.MemoryLedger.of_corridor().under("registry", 5)
    enrolment = {"key": c.key_of("scale").cose_key, "roles": roles} | ({"steps": steps} if steps else {})
    ledger.must("registry.enrol", CN, "cn/scale", enrolment)
    assert standing_of(WorkingSet(ledger.state), "cn/scale") is standing


@pytest.mark.parametrize("kinds", [(), ("permit",)])
@pytest.mark.parametrize("steps", [(), ("load", "seal")])
def test_kinds_of_document_and_steps_are_read_back_apart(kinds, steps):
    record = c.MemoryLedger.of_corridor().participant(TRUCK).amended(document_kinds=kinds, steps=steps)
    assert decode_participant(record.encode()) == record


@pytest.mark.parametrize("row", ["a", [], ["kz/a", "kz/b"], [1]])
def test_a_damaged_row_names_no_successor(row):
    with pytest.raises(UnreadableRecord, match="expected a row with an id"):
        successor_in_row(encode(row))
