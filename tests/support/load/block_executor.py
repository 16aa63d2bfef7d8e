"""A validator's execution and storage, without Raft or a network."""

import time
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psutil

from comity._contracts.execute import genesis_state
from comity._ledger.chain.chain import Chain
from comity._ledger.tlog.entry import Genesis
from comity._nodes.config import load_validator_config
from comity._nodes.setup.provisioning.rehearsal_network import Network
from comity._nodes.validator.execution.executor import Accepted, BlockProcessor
from comity._nodes.validator.execution.signature_checks import PublicKeyCache, SignatureChecker
from comity._nodes.validator.execution.signature_process import SignatureCheckProcess
from comity._nodes.validator.finality.cosigning import Cosigner
from comity._nodes.validator.indexes.block_indexes import Indexes
from comity._nodes.validator.indexes.log_index import LogIndex
from comity._nodes.validator.indexes.record_index import RecordIndex
from comity._nodes.validator.indexes.state_lists import StateLists
from comity._nodes.validator.machine.clock import SystemClock
from comity._nodes.validator.membership.identity import load_identity
from comity._nodes.validator.metrics import Metrics
from comity._nodes.validator.ordering.blocks import decode_block
from comity._nodes.validator.storage.checksummed_stores import open_checksummed

# How many blocks the signatures are checked ahead: what a validator that catches up has been sent, and not executed.
AHEAD_BLOCKS = 8


class BlockExecutor:
    """A validator's execution components, without consensus."""

    def __init__(
        self,
        network: Network,
        directory: Path,
        processes: int = 0,
        *,
        lists: bool = True,
        number: int = 0,
        beside: Mapping[str, bytes] | None = None,
    ) -> None:
        """`number`: which validator it is. `beside`: records that the state begins with."""
        validator = network.validators[number]
        identity = load_identity(load_validator_config(validator.config))
        genesis = Genesis.decode(network.genesis.read_bytes())
        self.store = open_checksummed(directory)
        self.chain = Chain.open(self.store)
        state = {**genesis_state(genesis), **(beside or {})}
        records, log_index = RecordIndex(self.store), LogIndex(self.store, self.chain)
        if not self.chain.initialised:
            self.store.write({**records.additions(state), **log_index.beginning()})
            self.chain.initialise(genesis, state)
            log_index.begun()
        state_lists = StateLists(self.store, self.chain, records) if lists else None
        while state_lists is not None and state_lists.catch_up():
            pass
        self.lists = state_lists
        self.log_index = log_index
        metrics = Metrics(validator.name)
        self._processes = [SignatureCheckProcess() for _ in range(processes)]
        pool = ThreadPoolExecutor(processes or 1)
        self.checks = SignatureChecker(PublicKeyCache(self.chain).find, metrics, pool, self._processes)
        self.execution = BlockProcessor(
            self.chain,
            self.store,
            self.checks,
            Cosigner(validator.name, identity.cosigner_key, identity.log_keys, None),
            Indexes(records, log_index, state_lists, metrics),
            clock=SystemClock(),
            metrics=metrics,
            is_validator=lambda name, index: True,
            may_cosign=lambda: False,  # whoever catches up does not, but for the newest
            permits=lambda checkpoint: True,
            clock_doubt=lambda: None,
        )

    def execute(self, blocks: list[bytes]) -> dict[str, float]:
        """Execute blocks that follow; seconds by the clock, of this thread and of the process."""
        first = self.execution.applied + 1
        clock_s, thread_s, process_s = time.perf_counter(), time.thread_time(), time.process_time()
        others_s = self._others_s()
        for number, payload in enumerate(blocks):
            for ahead in blocks[number : number + AHEAD_BLOCKS] if number % AHEAD_BLOCKS == 0 else ():
                self.checks.expect(decode_block(ahead).statements)
            done = self.execution.execute(first + number, payload, len(blocks) - number)
            for raw, result in done.results:
                if not isinstance(result, Accepted):
                    raise ValueError(f"{self.checks.statement(raw).kind}: {result}")
            self.checks.forget(raw for raw, _ in done.results)
        return {
            "clock_s": time.perf_counter() - clock_s,
            "thread_s": time.thread_time() - thread_s,
            "process_s": time.process_time() - process_s,
            "others_s": self._others_s() - others_s,
        }

    def _others_s(self) -> float:
        """What the processes that check have used of the processor."""
        used = [psutil.Process(each.pid).cpu_times() for each in self._processes if each.pid is not None]
        return float(sum(each.user + each.system for each in used))

    def close(self) -> None:
        self.checks.close()
        self.store.close()
