"""Compares our network with CometBFT's key-value store: same transaction size, same machine, alternating runs.

It runs as many validators as we do, of version 0.38 with the default configuration, built from the Go module proxy if
Go is installed.

The two systems do very different work per transaction. For the same work, `Peers` runs our executor as the
application (`cometbft_application`).
"""

import asyncio
import base64
import json
import os
import pickle
import secrets
import shutil
import subprocess
import sys
import time
from datetime import datetime
from pathlib import Path
from typing import Any

import httpx

from comity._nodes.config import Address
from comity._nodes.setup.provisioning.rehearsal_network import Network, free_ports
from tests.benchmarks.machine import percentiles
from tests.support.load.paced import Latencies, Request, run_paced
from tests.support.load.raw_http import Answer, HttpConnection
from tests.support.nodes.slow_link import SlowLink
from tests.support.paths import ROOT
from tests.support.waiting import wait_until

MODULE = "github.com/cometbft/cometbft/cmd/cometbft"
VERSION = "v0.38.17"
HOST = "127.0.0.1"
COMMITTED = "committed"
# More in one request is refused.
BATCH = 10
WARM_UP_S = 3.0
READY_TIMEOUT_S = 60.0
BLOCKS_AT_ONCE = 20
# What a user would set for throughput: no pause between blocks, no second check of pending transactions, no index of
# transactions beside the application's own, and larger requests. Without empty blocks, an idle network costs nothing.
TUNED = {
    "CMT_CONSENSUS_TIMEOUT_COMMIT": "0s",
    "CMT_CONSENSUS_CREATE_EMPTY_BLOCKS": "false",
    "CMT_MEMPOOL_RECHECK": "false",
    "CMT_TX_INDEX_INDEXER": "null",
    "CMT_RPC_MAX_REQUEST_BATCH_SIZE": "1000",
}
POLL_S = 0.02


class NotAvailable(Exception):
    """Go is not installed, or the module cannot be built."""


def build() -> Path:
    """The program, built once. Raises NotAvailable."""
    binary = ROOT / "build" / f"cometbft-{VERSION}" / "cometbft"
    if not binary.exists():
        if shutil.which("go") is None:
            raise NotAvailable("Go is not installed")
        environment = {**os.environ, "GOBIN": str(binary.parent)}
        done = subprocess.run(
            ["go", "install", f"{MODULE}@{VERSION}"], env=environment, capture_output=True, text=True, check=False
        )
        if done.returncode:
            raise NotAvailable(f"{MODULE}@{VERSION} cannot be built: {done.stderr.strip()[-300:]}")
    return binary


class Peers:
    """CometBFT validators. A `line` separates one half from the other.

    They run the bundled key-value store, or with `network` our executor on that network's genesis.
    """

    def __init__(
        self, directory: Path, validators: int, line: SlowLink | None = None, network: Network | None = None
    ) -> None:
        self._line = line
        self._has_executor = network is not None
        self._binary = build()
        self._homes = [directory / f"node{number}" for number in range(validators)]
        self._run("testnet", "--v", str(validators), "--o", str(directory), "--populate-persistent-peers=false")
        (directory / "network.pickle").write_bytes(pickle.dumps(network))
        ports = free_ports(None, HOST)
        self.addresses = [Address(HOST, next(ports)) for _ in self._homes]
        self._peer_ports = [next(ports) for _ in self._homes]
        self._processes: list[subprocess.Popen[bytes]] = []

    def _run(self, *arguments: str) -> str:
        return subprocess.run([self._binary, *arguments], check=True, capture_output=True, text=True).stdout.strip()

    def _start(self) -> None:
        ids = [self._run("show-node-id", "--home", str(home)) for home in self._homes]
        for number, (home, address, port) in enumerate(zip(self._homes, self.addresses, self._peer_ports, strict=True)):
            everybody = ",".join(f"{each}@{self._route(number, other)}" for other, each in enumerate(ids))
            command = [self._binary, "node", "--home", str(home), f"--proxy_app={self._application(home)}"]
            command += [f"--rpc.laddr=tcp://{address}", f"--p2p.laddr=tcp://{HOST}:{port}"]
            command += [f"--p2p.persistent_peers={everybody}"]
            if self._line is not None:
                command += ["--p2p.pex=false"]  # or they would learn addresses that bypass the line
            with (home / "log").open("wb") as log:
                environment = {**os.environ, **(TUNED if self._has_executor else {})}
                self._processes.append(subprocess.Popen(command, stdout=log, stderr=log, env=environment))

    def _application(self, home: Path) -> str:
        if not self._has_executor:
            return "kvstore"
        command = [sys.executable, "-m", "tests.benchmarks.cometbft_application", str(home)]
        self._processes.append(subprocess.Popen(command, cwd=ROOT))
        wait_until((home / "abci").exists, "the application")
        return f"unix://{home / 'abci'}"

    async def send(self, lanes: list[list[bytes]]) -> None:
        """Send each lane's statements, the next one as soon as the last is in a block, and wait for all of them."""
        left = [[base64.b64encode(raw).decode() for raw in reversed(lane)] for lane in lanes]
        pending: dict[str, list[str]] = {}
        height, ready = await self.height(), left
        async with httpx.AsyncClient(trust_env=False, timeout=READY_TIMEOUT_S) as http:
            while ready or pending:
                fresh = {lane.pop(): lane for lane in ready}
                pending |= fresh
                calls = [
                    {"jsonrpc": "2.0", "id": number, "method": "broadcast_tx_async", "params": {"tx": each}}
                    for number, each in enumerate(fresh)
                ]
                # Through one node of each authority, as our load goes through one gateway of each.
                shares = zip(self.addresses[:: len(self.addresses) // 2], (calls[::2], calls[1::2]), strict=True)
                await asyncio.gather(*(http.post(f"http://{to}/", json=share) for to, share in shares if share))
                height += 1
                async with asyncio.timeout(READY_TIMEOUT_S):
                    while await self.height() < height:  # noqa: ASYNC110
                        await asyncio.sleep(POLL_S)
                block = (await http.get(f"http://{self.addresses[0]}/block?height={height}")).json()["result"]["block"]
                ready = [lane for each in block["data"]["txs"] if (lane := pending.pop(each))]

    def _route(self, source: int, target: int) -> Address:
        address = Address(HOST, self._peer_ports[target])
        per_side = len(self.addresses) // 2
        side = source // per_side
        return address if self._line is None or side == target // per_side else self._line.relay(address, side)

    async def __aenter__(self) -> Peers:
        self._start()
        try:
            async with asyncio.timeout(READY_TIMEOUT_S):
                while not await self._grows():  # noqa: ASYNC110
                    await asyncio.sleep(0.2)
        except BaseException:
            await self.__aexit__()
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        for process in self._processes:
            process.kill()
        for process in self._processes:
            process.wait(timeout=20)

    async def _grows(self) -> bool:
        try:
            return (await self.height()) >= 2
        except OSError, asyncio.IncompleteReadError, KeyError:
            return False

    async def height(self) -> int:
        return int((await ask(self.addresses[0], "/status"))["result"]["sync_info"]["latest_block_height"])

    async def committed(self, first: int, last: int) -> list[tuple[float, int]]:
        """When each of these blocks was proposed, and its transactions."""
        found = []
        while first <= last:
            until = min(last, first + BLOCKS_AT_ONCE - 1)
            page = await ask(self.addresses[0], f"/blockchain?minHeight={first}&maxHeight={until}")
            for meta in page["result"]["block_metas"]:
                at = datetime.fromisoformat(meta["header"]["time"][:26].rstrip("Z") + "+00:00")
                found.append((at.timestamp(), int(meta["num_txs"])))
            first = until + 1
        return sorted(found)

    async def transaction_sizes(self, first: int, last: int) -> list[int]:
        sizes = []
        # Long responses are chunked, which `ask` does not understand.
        async with httpx.AsyncClient(trust_env=False, timeout=READY_TIMEOUT_S) as http:
            for height in range(first, last + 1):
                block = (await http.get(f"http://{self.addresses[0]}/block?height={height}")).json()["result"]["block"]
                sizes += [len(base64.b64decode(each)) for each in block["data"]["txs"]]
        return sizes


async def ask(address: Address, target: str) -> dict[str, Any]:
    connection = await HttpConnection.open(address.host, address.port)
    try:
        return dict(json.loads((await connection.request("GET", target)).body))
    finally:
        await connection.close()


def call(method: str, size_bytes: int) -> dict[str, Any]:
    """A transaction that the store takes: a new key, and a random value that fills it up."""
    key = secrets.token_hex(8)
    raw = f"{key}={secrets.token_urlsafe(size_bytes)}"[:size_bytes].encode()
    return {"jsonrpc": "2.0", "id": 1, "method": method, "params": {"tx": base64.b64encode(raw).decode()}}


def _judge(answer: Answer) -> str:
    document = json.loads(answer.body)
    if "error" in document:
        return str(document["error"].get("data"))[:80]
    result = document["result"]
    return COMMITTED if result["check_tx"]["code"] == result["tx_result"]["code"] == 0 else "refused"


async def latency(peers: Peers, size_bytes: int, per_s: int, seconds: int) -> dict[str, Any]:
    """From when a transaction was due until it is committed, at a fixed rate."""
    headers = "Content-Type: application/json\r\n"
    requests = [
        Request(peers.addresses[number % len(peers.addresses)], "POST", "/", json.dumps(body).encode(), headers)
        for number, body in enumerate(call("broadcast_tx_commit", size_bytes) for _ in range(per_s * (seconds + 1)))
    ]
    result = await run_paced(requests, per_s, _judge, COMMITTED, per_s)
    return {"submit_to_committed_ms": percentiles(result.milliseconds), "outcomes": dict(result.outcomes)}


async def commit_paced(address: Address, size_bytes: int, per_s: float, seconds: int) -> Latencies:
    """Send transactions to one validator at a fixed rate, and wait for each to be committed."""
    bodies = [json.dumps(call("broadcast_tx_commit", size_bytes)).encode() for _ in range(int(per_s * seconds))]
    requests = [Request(address, "POST", "/", body, "Content-Type: application/json\r\n") for body in bodies]
    return await run_paced(requests, per_s, _judge, COMMITTED)


async def saturated(peers: Peers, size_bytes: int, seconds: float) -> float:
    """Transactions a second in blocks, while a sender at each node keeps the memory pools full."""
    first = await peers.height()
    ends_s = time.time() + seconds

    async def send(address: Address) -> None:
        connection = await HttpConnection.open(address.host, address.port)
        try:
            while time.time() < ends_s:
                batch = [{**call("broadcast_tx_sync", size_bytes), "id": number} for number in range(BATCH)]
                headers = "Content-Type: application/json\r\n"
                answer = await connection.request("POST", "/", json.dumps(batch).encode(), headers)
                if b"mempool is full" in answer.body:
                    await asyncio.sleep(0.05)
        finally:
            await connection.close()

    await asyncio.gather(*(send(address) for address in peers.addresses))
    blocks = await peers.committed(first, await peers.height())
    within = [block for block in blocks if ends_s - seconds + WARM_UP_S <= block[0] <= ends_s]
    if len(within) < 2:
        raise RuntimeError(f"too few blocks in {seconds} s: {len(within)}")
    # A block has what came since the one before it.
    return sum(count for _, count in within[1:]) / (within[-1][0] - within[0][0])


async def measure(directory: Path, validators: int, size_bytes: int, per_s: int, seconds: int) -> dict[str, Any]:
    """Both figures of a network of its own. Raises NotAvailable."""
    async with Peers(directory, validators) as peers:
        report = await latency(peers, size_bytes, per_s, seconds)
        report["committed_per_s"] = round(await saturated(peers, size_bytes, WARM_UP_S + seconds), 1)
    return report
