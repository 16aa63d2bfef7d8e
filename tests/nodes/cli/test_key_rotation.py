"""`comity participant rotate` leaves no time without a valid key."""

from datetime import UTC, datetime, timedelta

from comity._ledger.algorithms import PrivateKey
from tests.support.commands import assert_refused
from tests.support.harnesses.memory_commands import gateway as gateway

REGISTRAR, TRUCK = "kz-kgd/registrar", "kz/truck/t-900"


def test_an_overlap_does_not_bridge_the_time_after_the_old_key_has_expired(gateway, tmp_path):
    old, now = PrivateKey.generate().public, datetime.now(UTC)
    expiry_ms = int((now + timedelta(days=1)).timestamp() * 1000)
    enrolment = {"key": old.cose_key, "roles": ["truck"], "valid_until_ms": expiry_ms}
    gateway.ledger.must("registry.enrol", REGISTRAR, TRUCK, enrolment)
    (new := tmp_path / "new.pub").write_bytes(PrivateKey.generate().public.cose_key)
    start = (now + timedelta(days=2)).isoformat(timespec="seconds")
    keys = f"--public-key {new} --replaces {old.kid.hex()}"

    result = gateway.run(REGISTRAR, f"participant rotate {TRUCK} {keys} --valid-from {start} --overlap 3d")

    assert_refused(result, "neither key is valid", status=2)
    assert gateway.sent == []
