"""Stores simulated blocks as the beginning of a new network's ledger, before its validators first start."""

import asyncio
import shutil
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from typing import Final

from comity._consensus.messages import Entry, HardState
from comity._nodes.config import load_validator_config
from comity._nodes.setup.provisioning.rehearsal_network import Network
from comity._nodes.validator.environment import Environment
from comity._nodes.validator.execution.executor import BlockProcessor
from comity._nodes.validator.execution.signature_checks import PublicKeyCache, SignatureChecker
from comity._nodes.validator.finality.cosigning import Cosigner
from comity._nodes.validator.indexes.block_indexes import Indexes, open_all_indexes
from comity._nodes.validator.machine.clock import SystemClock
from comity._nodes.validator.membership.identity import load_identity
from comity._nodes.validator.metrics import Metrics
from comity._nodes.validator.ordering.blocks import encode_block
from comity._nodes.validator.storage.open_stores import open_stores

_TERM: Final = 1


async def store_history(network: Network, blocks: Sequence[tuple[int, list[bytes]]]) -> None:
    """Commit the blocks to every Raft log. All validators would derive the same ledger, so only the first does."""
    first, *others = (load_validator_config(each.config) for each in network.validators)
    payloads = [encode_block(first.name, time_ms, statements) for time_ms, statements in blocks]
    entries = [Entry(_TERM, index, data=payload) for index, payload in enumerate(payloads, 1)]
    for config in (first, *others):
        stores = open_stores(config, load_identity(config), Environment(), open_indexes=open_all_indexes)
        with closing(stores.order), closing(stores.ledger):
            stores.order.write(HardState(_TERM, None, len(entries)), entries, sync=True)
    identity, metrics = load_identity(first), Metrics(first.name)
    stores = open_stores(first, identity, Environment(), open_indexes=open_all_indexes)
    with closing(stores.order), closing(stores.ledger), ThreadPoolExecutor(1) as pool:
        while stores.state_lists.catch_up():
            pass
        execution = BlockProcessor(
            stores.chain,
            stores.ledger,
            SignatureChecker(PublicKeyCache(stores.chain).find, metrics, pool),
            Cosigner(first.name, identity.cosigner_key, identity.log_keys, None),
            Indexes(stores.records, stores.log_index, stores.state_lists, metrics),
            clock=SystemClock(),
            metrics=metrics,
            is_validator=stores.roster.was_member,
            may_cosign=lambda: False,  # each validator signs the newest checkpoint when it starts
            permits=lambda _checkpoint: False,
            clock_doubt=lambda: None,
        )
        for index, payload in enumerate(payloads, 1):
            execution.execute(index, payload, len(payloads) - index)
            await asyncio.sleep(0)  # Ctrl-C takes effect only at a wait
    for config in others:
        shutil.rmtree(config.data / "ledger")
        shutil.copytree(first.data / "ledger", config.data / "ledger")
