"""Version 3 of the registry: renamed companies, successors, canonical keys and plausible validity periods."""

import pytest

from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.succession import MAX_SUCCESSIONS, acts_for, successor_key
from comity._ledger.algorithms import PublicKey
from comity._ledger.cbor import encode
from tests.support.contracts import corridor as c
from tests.support.ledger.loose_keys import spelled_loosely

COMPANY, HEIR = "kz/declarant/agro", "kz/declarant/other"
REGISTRAR = "kz-kgd/registrar"


def ledger() -> c.MemoryLedger:
    return c.MemoryLedger.of_corridor().under("registry", 3)


def test_a_company_with_another_name_keeps_its_id_and_its_keys() -> None:
    found = ledger()
    before = found.participant(COMPANY)
    found.must("registry.describe", REGISTRAR, COMPANY, {"description": "Astyk Group LLP", "reason": "renamed"})
    after = found.participant(COMPANY)
    assert (after.description, after.keys, after.roles) == ("Astyk Group LLP", before.keys, before.roles)


@pytest.mark.parametrize("who", ["kz/nobody", "kz/carrier/steppe", "cn/declarant/mill", COMPANY])
def test_a_successor_is_another_declarant_of_the_same_authority(who: str) -> None:
    succeed = {"successor": who, "reason": "merger"}
    assert ledger().send("registry.succeed", REGISTRAR, COMPANY, succeed) is Outcome.SUCCESSOR_UNKNOWN


def test_succession_is_transitive_and_a_cycle_terminates() -> None:
    found = ledger()
    for number in range(MAX_SUCCESSIONS + 2):
        found.state.records[successor_key(f"kz/{number}")] = encode([f"kz/{number + 1}"])
    working = WorkingSet(found.state)
    assert acts_for(working, "kz/0", "kz/0")
    assert acts_for(working, f"kz/{MAX_SUCCESSIONS}", "kz/0")
    assert not acts_for(working, f"kz/{MAX_SUCCESSIONS + 1}", "kz/0")
    found.state.records[successor_key("kz/1")] = encode(["kz/0"])
    assert not acts_for(WorkingSet(found.state), "kz/5", "kz/0")


NEW = "kz/truck/t-900"


def test_a_revoked_key_cannot_be_enrolled_in_another_encoding() -> None:
    found = ledger()
    key = c.key_of("one")
    found.must("registry.enrol", REGISTRAR, NEW, {"key": key.cose_key, "roles": ["truck"]})
    found.must("registry.revoke", REGISTRAR, NEW, {"kid": key.kid, "reason": "lost"})
    again = {"key": spelled_loosely(key), "roles": ["truck"]}
    assert found.send("registry.enrol", REGISTRAR, "kz/truck/t-901", again) is Outcome.KEY_MALFORMED
    assert found.send("registry.rotate", REGISTRAR, NEW, {"key": again["key"]}) is Outcome.KEY_MALFORMED


def test_a_non_canonical_key_from_an_earlier_version_stays_and_cannot_be_enrolled_again() -> None:
    found = c.MemoryLedger.of_corridor().under("registry", 2)
    key = c.key_of("one")
    loose = PublicKey.from_cose_key(spelled_loosely(key))
    found.must("registry.enrol", REGISTRAR, NEW, {"key": loose.cose_key, "roles": ["truck"]})
    found.under("registry", 3).must("registry.revoke", REGISTRAR, NEW, {"kid": loose.kid, "reason": "lost"})
    again = {"key": key.cose_key, "roles": ["truck"]}
    assert found.send("registry.enrol", REGISTRAR, "kz/truck/t-901", again) is Outcome.KEY_ALREADY_ENROLLED
    assert found.send("registry.rotate", REGISTRAR, NEW, {"key": key.cose_key}) is Outcome.KEY_ALREADY_ENROLLED
    # What version 2 decided about such a key, it decides again.
    assert found.under("registry", 2).send("registry.enrol", REGISTRAR, "kz/truck/t-901", again) is Outcome.ACCEPTED


def test_earlier_versions_do_not_have_these_events() -> None:
    found = c.MemoryLedger.of_corridor().under("registry", 2)
    assert found.send("registry.succeed", REGISTRAR, COMPANY, {"reason": "x"}) is Outcome.KIND_UNKNOWN


DAY_MS = 86_400_000


@pytest.mark.parametrize(
    ("window", "fact"),
    [
        ({"valid_from_ms": 366 * DAY_MS}, "accepted"),
        ({"valid_from_ms": 367 * DAY_MS}, "key_validity_too_far"),
        ({"valid_until_ms": 20 * 366 * DAY_MS}, "accepted"),
        ({"valid_until_ms": 180 * 365 * DAY_MS}, "key_validity_too_far"),  # 2206 for 2026
        ({"valid_from_ms": 300 * DAY_MS, "valid_until_ms": (300 + 20 * 366) * DAY_MS}, "accepted"),
        ({"valid_from_ms": -400 * DAY_MS}, "accepted"),  # as a certificate says when it was made
        ({"valid_until_ms": -1}, "key_validity_empty"),
    ],
)
@pytest.mark.parametrize("event", ["enrol", "rotate"])
def test_a_validity_period_must_be_plausible(event: str, window: dict[str, int], fact: str) -> None:
    found = ledger()
    times = {name: found.now_ms + from_now_ms for name, from_now_ms in window.items()}
    key = {"key": c.key_of("one").cose_key, **({"roles": ["truck"]} if event == "enrol" else {})}
    outcome = found.send(f"registry.{event}", REGISTRAR, NEW if event == "enrol" else COMPANY, {**key, **times})
    assert outcome.fact == fact


def test_a_start_time_in_seconds_is_rejected() -> None:
    """The key would be valid immediately, although the registrar meant next week."""
    found = ledger()
    next_week = {"valid_from_ms": found.now_ms // 1000 + 7 * 86_400}
    enrol = {"key": c.key_of("one").cose_key, "roles": ["truck"], **next_week}
    assert found.send("registry.enrol", REGISTRAR, NEW, enrol).fact == "key_validity_too_far"
