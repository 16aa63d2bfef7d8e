"""Envelope keys: each authority publishes its own and nobody else's; what was sealed before stays openable."""

from typing import Any

from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.envelope_keys import (
    MAX_KEPT_KEYS,
    EnvelopeKeys,
    decode_envelope_keys,
    envelope_keys_view,
    load_envelope_keys,
)
from tests.support.contracts import corridor as c

REGISTRAR = "kz-kgd/registrar"
KIND = "registry.publish_envelope_key"


def key(number: int) -> bytes:
    return number.to_bytes(32, "big")


def publish(number: int, authority: str = "kz-kgd") -> dict[str, Any]:
    return {"authority": authority, "key": key(number)}


def keys_of(ledger: c.MemoryLedger, authority: str = "kz-kgd") -> EnvelopeKeys | None:
    return load_envelope_keys(WorkingSet(ledger.state), authority)


def test_no_record_exists_before_the_first_key() -> None:
    ledger = c.MemoryLedger.of_corridor()
    assert keys_of(ledger) is None
    assert not any(name.startswith("envelope_keys/") for name in ledger.state.records)


def test_the_newest_key_is_current_and_the_previous_one_is_kept_with_its_end_time() -> None:
    ledger = c.MemoryLedger.of_corridor()
    ledger.must(KIND, REGISTRAR, REGISTRAR, publish(1))
    first_ms = ledger.now_ms - 1000
    ledger.must(KIND, REGISTRAR, REGISTRAR, publish(2))
    record = keys_of(ledger)
    assert record is not None
    assert record.current is not None
    assert record.current.public == key(2)
    assert [(k.public, k.since_ms, k.until_ms) for k in record.keys] == [
        (key(1), first_ms, first_ms + 1000),
        (key(2), first_ms + 1000, None),
    ]
    assert decode_envelope_keys(record.encode()) == record
    shown = envelope_keys_view(record)
    assert [k["public"] for k in shown["keys"]] == [key(1).hex(), key(2).hex()]
    assert keys_of(ledger, "cn-gacc") is None


def test_the_registrars_own_record_is_not_touched() -> None:
    ledger = c.MemoryLedger.of_corridor()
    before = ledger.state.get(f"registry/{REGISTRAR}")
    ledger.must(KIND, REGISTRAR, REGISTRAR, publish(1))
    assert ledger.state.get(f"registry/{REGISTRAR}") == before


def test_nobody_publishes_for_the_other_side() -> None:
    ledger = c.MemoryLedger.of_corridor()
    other = "cn-gacc/registrar"
    assert ledger.send(KIND, other, REGISTRAR, publish(1)) is Outcome.SIDE_NOT_ALLOWED
    assert ledger.send(KIND, other, other, publish(1)) is Outcome.ENVELOPE_KEY_NOT_OF_AUTHORITY
    assert ledger.send(KIND, other, other, publish(1, "mn-gacc")) is Outcome.ENVELOPE_KEY_NOT_OF_AUTHORITY
    assert ledger.send(KIND, "kz-kgd/officer", REGISTRAR, publish(1)) is Outcome.ROLE_NOT_ALLOWED


def test_the_subject_must_be_the_authoritys_registrar() -> None:
    ledger = c.MemoryLedger.of_corridor()
    refusal = ledger.send(KIND, REGISTRAR, "kz-kgd/officer", publish(1))
    assert refusal is Outcome.ENVELOPE_KEY_NOT_OF_AUTHORITY


def test_a_replaced_key_cannot_be_published_again() -> None:
    ledger = c.MemoryLedger.of_corridor()
    ledger.must(KIND, REGISTRAR, REGISTRAR, publish(1))
    assert ledger.send(KIND, REGISTRAR, REGISTRAR, publish(1)) is Outcome.ENVELOPE_KEY_ALREADY_PUBLISHED
    ledger.must(KIND, REGISTRAR, REGISTRAR, publish(2))
    assert ledger.send(KIND, REGISTRAR, REGISTRAR, publish(1)) is Outcome.ENVELOPE_KEY_ALREADY_PUBLISHED


def test_the_record_is_bounded() -> None:
    ledger = c.MemoryLedger.of_corridor()
    for number in range(1, MAX_KEPT_KEYS + 4):
        ledger.must(KIND, REGISTRAR, REGISTRAR, publish(number))
    record = keys_of(ledger)
    assert record is not None
    assert [k.public for k in record.keys] == [key(n) for n in range(4, MAX_KEPT_KEYS + 4)]
    assert [k.until_ms is None for k in record.keys] == [False] * (MAX_KEPT_KEYS - 1) + [True]


def test_a_key_of_another_length_is_refused() -> None:
    ledger = c.MemoryLedger.of_corridor()
    payload = {"authority": "kz-kgd", "key": bytes(31)}
    assert ledger.send(KIND, REGISTRAR, REGISTRAR, payload) is Outcome.PAYLOAD_FIELD_OUT_OF_LIMITS
