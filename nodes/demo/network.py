"""The running network of a demo: its processes, the clients of its gateways, and their health."""

import asyncio
import contextlib
import time
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any, Final

import httpx

from comity._api.runtime.http_clients import local_client
from comity._ledger.algorithms import PrivateKey
from comity._ledger.tlog.checkpoint import parse_checkpoint
from comity._ledger.tlog.note import parse_note
from comity._nodes.config import Address
from comity._nodes.demo.dashboard import AuthorityStatusRow, Dashboard
from comity._nodes.demo.gateway_links import SENT_AT_ONCE_MAX
from comity._nodes.demo.processes import NodeProcess, NodeProcesses, Port, comity_command
from comity._nodes.demo.steps import CheckFailed
from comity._nodes.setup.provisioning.rehearsal_network import Network
from comity.client import AsyncClient, ClientError, Retry, TokenSigner

READY_TIMEOUT_S: Final = 60.0
READY_POLL_S: Final = 0.1
REQUEST_TIMEOUT_S: Final = 5.0
MONITOR_EVERY_S: Final = 0.5


class RunningNetwork:
    """Validators and gateways on loopback. Use it as an async context manager; leaving it stops every process."""

    def __init__(self, network: Network, logs: Path, board: Dashboard, refresh: Callable[[], None]) -> None:
        self.network = network
        self._board = board
        self._refresh = refresh
        self._addresses: dict[str, Address] = {}
        nodes = []
        for validator in network.validators:
            self._addresses[validator.name] = validator.http_address
            command = comity_command("validator", "run", "--config", str(validator.config))
            ports = _ports(validator.peer_address, validator.service_address, validator.http_address)
            nodes.append(NodeProcess(validator.name, command, logs / f"{validator.name}.log", ports))
        for gateway in network.gateways:
            self._addresses[gateway.name] = gateway.http_address
            command = comity_command("gateway", "run", "--config", str(gateway.config))
            ports = _ports(gateway.http_address, gateway.grpc_address)
            nodes.append(NodeProcess(gateway.name, command, logs / f"{gateway.name}.log", ports))
        self.processes = NodeProcesses(nodes)
        self._http = local_client("http://127.0.0.1", timeout=REQUEST_TIMEOUT_S)
        # Devices retry by themselves, from their outboxes.
        self.submitters = {
            authority.name: AsyncClient(
                self.url(authority.name), retry=Retry(attempts=1), connections_max=SENT_AT_ONCE_MAX + 4
            )
            for authority in network.authorities
        }
        self.readers: dict[str, AsyncClient] = {}
        for authority in network.authorities:
            board.authorities[authority.name] = AuthorityStatusRow(
                authority.name, len(self.validators_of(authority.name))
            )

    async def __aenter__(self) -> RunningNetwork:
        return self

    async def __aexit__(self, *exception: object) -> None:
        with self.processes:  # also if we are cancelled while the clients close
            for client in (*self.submitters.values(), *self.readers.values()):
                await client.close()
            await self._http.aclose()

    def url(self, authority: str) -> str:
        """Return the URL of an authority's first gateway."""
        gateway = next(item for item in self.network.gateways if item.authority == authority)
        return f"http://{gateway.http_address}"

    def grpc_address(self, authority: str) -> str:
        return str(next(item.grpc_address for item in self.network.gateways if item.authority == authority))

    def validators_of(self, authority: str) -> list[str]:
        return [item.name for item in self.network.validators if item.authority == authority]

    def sign_readers(self, officers: Mapping[str, PrivateKey]) -> None:
        """Create an authenticated client for each authority's officer. `officers` maps authorities to keys."""
        for authority, key in officers.items():
            signer = TokenSigner(
                key, participant=f"{authority}/officer", origin=self.network.origin, authority=authority
            )
            self.readers[authority] = AsyncClient(self.url(authority), signer=signer)

    async def _ready(self, name: str) -> bool:
        try:
            reply = await self._http.get(f"http://{self._addresses[name]}/readyz")
        except httpx.HTTPError:
            return False
        return reply.status_code == 200

    async def until_ready(self, names: Iterable[str], timeout_s: float = READY_TIMEOUT_S) -> None:
        """Wait until the named nodes are ready. Raises CheckFailed if one exits or the wait times out."""
        waiting = list(names)
        deadline_s = time.monotonic() + timeout_s
        while waiting:
            self.processes.check_running(waiting)
            late = time.monotonic() > deadline_s
            # Asking every node each time would take the processor from the nodes while they start.
            if late or await self._ready(waiting[-1]):
                answers = await asyncio.gather(*(self._ready(name) for name in waiting))
                waiting = [name for name, ready in zip(waiting, answers, strict=True) if not ready]
            self._refresh()
            if waiting and late:
                tails = "\n".join(f"{name}: {self.processes[name].log_tail()}" for name in waiting)
                raise CheckFailed(f"not ready after {timeout_s:.0f} s: {', '.join(waiting)}\n{tails}")
            if waiting:
                await asyncio.sleep(READY_POLL_S)

    async def final_size(self, authority: str) -> int:
        """Return the size of the newest checkpoint at the authority's gateway."""
        note = await self.submitters[authority].checkpoint()
        return parse_checkpoint(parse_note(note).text).size

    async def status(self, authority: str) -> dict[str, Any]:
        return await self.submitters[authority].status()

    async def watch(self) -> None:
        """Update the nodes' health on the dashboard until cancelled."""
        while True:
            for authority in self.network.authorities:
                with contextlib.suppress(ClientError):
                    self._show(await self.status(authority.name))
            self._refresh()
            await asyncio.sleep(MONITOR_EVERY_S)

    def _show(self, status: Mapping[str, Any]) -> None:
        if not status["authorities"]:
            return  # a gateway without validators knows nothing of the others
        board = self._board
        board.size = max(board.size, int(status["size"]))
        board.final_size = max(board.final_size, int(status["final_size"]))
        board.final_lag_ms = int(status["final_lag_ms"])
        board.state = "" if status["ready"] else str(status["state"])
        for authority in status["authorities"]:
            line = board.authorities[authority["name"]]
            line.reachable = len(authority["validators_reachable"])
            line.last_cosigned_size = int(authority["last_cosigned_size"])
            line.remark = "" if authority["reachable"] else "away: nothing becomes final"


def _ports(*addresses: Address) -> tuple[Port, ...]:
    return tuple(Port(address.host, address.port) for address in addresses)
