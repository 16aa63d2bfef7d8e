"""The stores of a running validator."""

import asyncio
from pathlib import Path
from typing import Any

import pytest

from comity._nodes.config import load_validator_config
from comity._nodes.exit_status import EXIT_UNAVAILABLE
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from comity._nodes.validator.lifecycle import Validator
from comity._nodes.validator.membership.identity import load_identity
from tests.support.harnesses.validator_processes import AUTHORITIES, ORIGIN
from tests.support.waiting import PATIENCE_S


@pytest.mark.parametrize("store", ["ledger", "order"])
async def test_a_failed_write_stops_the_validator_even_if_the_writer_ignored_it(tmp_path: Path, store: str) -> None:
    """Found by a fresh seed: a newcomer that nobody had admitted yet stayed up, and could never join."""
    network = init_network(tmp_path / "net", origin=ORIGIN, authorities=AUTHORITIES, validators_per_authority=1)
    config = load_validator_config(network.validators[0].config)
    validator = Validator(config, load_identity(config))
    await validator.start()
    stores = validator.stores
    on_disk: Any = stores.ledger if store == "ledger" else stores.order._store
    while hasattr(on_disk, "_inner"):
        on_disk = on_disk._inner
    on_disk._failed = "a write failed"
    async with asyncio.timeout(PATIENCE_S):
        assert await validator.run() == EXIT_UNAVAILABLE
    await validator.stop()
