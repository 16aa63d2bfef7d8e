"""`comity bridge check` demands the required contract versions for a lane, but not for a fleet."""

import asyncio

import pytest

from comity._api.bridge.checks import check_ledger
from comity._api.bridge.config import LedgerConfig
from comity._api.protocol.required_versions import required_versions
from comity._ledger.cbor import encode
from tests.support.gateway.fake_validator import ORIGIN


@pytest.mark.parametrize(
    ("steps", "escort", "is_refused"), [(("offer",), 11, True), (("offer",), 12, False), ((), 11, False)]
)
async def test_only_a_lane_fails_the_check_on_an_outdated_ledger(running, steps, escort, is_refused):
    versions = required_versions() | {"escort": escort}
    running.ledger.records |= {f"contract/{name}": encode([version]) for name, version in versions.items()}
    config = LedgerConfig(gateway=running.url, authority="kz-kgd", log=ORIGIN)

    gateway, _ = await asyncio.to_thread(check_ledger, config, {}, steps)

    assert bool(gateway.trouble) == is_refused
    assert ("must first activate escort 12," in gateway.trouble) == is_refused
