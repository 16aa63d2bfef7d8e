"""Real validator processes on loopback, and a client that speaks to them as a gateway does.

`gateway_of` starts a gateway beside them.

    async def test_a_statement_becomes_final_on_the_other_side(tmp_path):
        async with running(tmp_path, validators_per_authority=1) as processes:
            network = processes.network
            client = ValidatorClient(network, "kz-kgd-1")

            statement_id = await accepted(client, Signer(network).enrol())
            await client.close()

            assert await all_final(network, "cn-gacc-1", [statement_id])
"""

import contextlib
import json
import os
import secrets
import signal
import subprocess
import sys
import time
from collections.abc import AsyncIterator, Iterable, Sequence
from functools import partial
from pathlib import Path
from typing import Any

import grpc
import httpx

from comity._api.proto import validator_pb2, validator_pb2_grpc
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.binding import genesis_sha256_of
from comity._ledger.statement import Statement, sign_statement
from comity._ledger.tlog.entry import Genesis
from comity._nodes.setup.provisioning.rehearsal_network import Network, NetworkValidator, init_network
from tests.support import waiting
from tests.support.nodes.older_founding import rewrite_as_older
from tests.support.nodes.second_gateway import with_second_gateway
from tests.support.paths import ROOT
from tests.support.plugins import contained_errors
from tests.support.releases.unpacking import RELEASE_PYTHON
from tests.support.waiting import PATIENCE_S

AUTHORITIES = [("kz-kgd", "KZ"), ("cn-gacc", "CN")]
ORIGIN = "comity.example/bakhty-baketu"
_RUN = """
import gc, sys
gc.disable()  # as the command line does, collect nothing among the imports
{imports}
gc.freeze()
gc.enable()
sys.exit(run_validator(load_validator_config(sys.argv[1])))
"""
IMPORTS = """
from comity._nodes.config import load_validator_config
from comity._nodes.validator.run import run_validator
"""
_FIRST_IMPORTS = """
from nodes.config import load_validator_config
try:
    from nodes.running import run_validator
except ImportError:  # the builds before 0.1.0 lack that module
    from nodes.validator import run_validator
"""


def has_first_names(program: Path | None) -> bool:
    """Return whether these sources answer to the module names of release 0.1.0, as all do up to 0.13.0."""
    if program is None:
        return False
    return (program / "comity/compat/__init__.py").exists() or not (program / "comity/_nodes").exists()


def comity_in(program: Path | None) -> tuple[str, ...]:
    """Return the command `comity` of another checkout, or of this one. Run it with `sources_in(program)`."""
    return sys.executable, "-m", "nodes.cli" if has_first_names(program) else "comity._nodes.cli"


def sources_in(program: Path | None) -> dict[str, Any]:
    """Return the subprocess arguments that run another checkout, with the `sitecustomize.py` that it may have."""
    if program is None:
        return {}
    options = {"cwd": program, "env": os.environ | {"PYTHONPATH": str(program)}}
    if RELEASE_PYTHON and program != ROOT:
        # Python would otherwise look for its libraries beside the first word of the command.
        options["env"]["PYTHONEXECUTABLE"] = options["executable"] = RELEASE_PYTHON
    return options


class ValidatorProcesses:
    """The validators of a network, each a process of its own."""

    def __init__(self, network: Network) -> None:
        self.network = network
        self.running: dict[str, subprocess.Popen[bytes]] = {}

    def validator(self, name: str) -> NetworkValidator:
        return next(each for each in self.network.validators if each.name == name)

    def log(self, name: str) -> Path:
        return self.validator(name).config.parent / "log.jsonl"

    def start(self, *names: str, program: Path | None = None, prelude: str = "") -> None:
        """`program`: the sources to run, if not those of this tree; the process imports nothing else of ours.

        `prelude` is Python code that runs first.
        """
        script = prelude + _RUN.format(imports=_FIRST_IMPORTS if has_first_names(program) else IMPORTS)
        for name in names or [each.name for each in self.network.validators]:
            with self.log(name).open("ab") as log:
                self.running[name] = subprocess.Popen(
                    [sys.executable, "-c", script, str(self.validator(name).config)],
                    stderr=log,
                    stdout=log,
                    **sources_in(program),
                )

    def kill(self, *names: str) -> None:
        """As a power cut would."""
        for name in names:
            process = self.running.pop(name)
            process.send_signal(signal.SIGKILL)
            process.wait()
        self._check_logs(names)

    def stop(self, *names: str) -> dict[str, int]:
        """Ask them to stop. Returns their exit statuses."""
        chosen = {name: self.running.pop(name) for name in names or list(self.running)}
        for process in chosen.values():
            process.terminate()
        codes = {}
        for name, process in chosen.items():
            try:
                codes[name] = process.wait(timeout=PATIENCE_S)
            except subprocess.TimeoutExpired:
                process.kill()
                codes[name] = process.wait()
        self._check_logs(chosen)
        return codes

    def _check_logs(self, names: Iterable[str]) -> None:
        """Fail if a validator has contained an error. That waits until the last has ended, so that none is left."""
        if names and not self.running and not contained_errors.is_expected():
            logs = [self.log(each.name) for each in self.network.validators]
            assert [line for log in logs if log.exists() for line in contained_errors.logged_in(log)] == []

    def events(self, name: str) -> list[dict[str, Any]]:
        lines = self.log(name).read_text(errors="replace").splitlines()
        found = []
        for line in lines:
            with contextlib.suppress(ValueError):
                found.append(json.loads(line))
        return found


def make_network(directory: Path, *, second_gateway_of: str = "", **options: Any) -> ValidatorProcesses:
    """Found a network with three validators a side. A test that starts them and stops none should ask for one."""
    network = init_network(directory, origin=ORIGIN, authorities=AUTHORITIES, **options)
    return ValidatorProcesses(with_second_gateway(network, second_gateway_of) if second_gateway_of else network)


def make_older_network(directory: Path, **options: Any) -> ValidatorProcesses:
    """Found a network as releases up to 0.13.0 did by default: two validators a side, of which one must cosign."""
    processes = make_network(directory, **{"validators_per_authority": 2} | options)
    rewrite_as_older(processes.network)
    return processes


class ValidatorClient:
    """A client for one validator, acting as its authority's gateway."""

    def __init__(self, network: Network, name: str, *, as_gateway: str | None = None) -> None:
        self.validator = next(each for each in network.validators if each.name == name)
        gateway = next(each for each in network.gateways if each.authority == self.validator.authority)
        if as_gateway is not None:
            gateway = next(each for each in network.gateways if each.name == as_gateway)
        directory = gateway.config.parent
        own = network.directory / "authorities" / self.validator.authority / "ca.pem"
        credentials = grpc.ssl_channel_credentials(
            own.read_bytes(),
            (directory / "certificate.key").read_bytes(),
            (directory / "certificate.pem").read_bytes(),
        )
        options: list[tuple[str, Any]] = [
            ("grpc.ssl_target_name_override", name),
            ("grpc.use_local_subchannel_pool", 1),
            ("grpc.max_receive_message_length", 32 * 1024 * 1024),
            ("grpc.initial_reconnect_backoff_ms", 50),
            ("grpc.min_reconnect_backoff_ms", 200),
            ("grpc.max_reconnect_backoff_ms", 300),
        ]
        self.channel = grpc.aio.secure_channel(str(self.validator.service_address), credentials, options=options)
        self.stub: Any = validator_pb2_grpc.ValidatorStub(self.channel)

    async def submit(self, raws: Sequence[bytes]) -> list[Any]:
        """Hand in statements, and return what became of each, in order."""
        call = self.stub.Submit()
        request = validator_pb2.SubmitRequest()
        for tag, raw in enumerate(raws):
            request.items.append(validator_pb2.SubmitRequest.Item(tag=tag, statement=raw))
        await call.write(request)
        await call.done_writing()
        results: list[Any] = [None] * len(raws)
        async for reply in call:
            for result in reply.results:
                results[result.tag] = result
        return results

    async def status(self) -> Any:
        return await self.stub.GetStatus(validator_pb2.StatusQuery(), timeout=PATIENCE_S)

    async def statement(self, id_: bytes) -> Any:
        return await self.stub.GetStatement(validator_pb2.StatementQuery(id=id_), timeout=PATIENCE_S)

    async def wait_ready(self, timeout_s: float) -> None:
        """Wait until the validator is ready. If it never is, the error quotes its state and the end of its log."""
        state, log = "none", self.validator.config.with_name("log.jsonl")

        async def is_ready() -> bool:
            nonlocal state
            status = await self.status()
            state = status.state
            return bool(status.ready)

        def describe() -> str:
            tail = log.read_text(errors="replace")[-2000:] if log.exists() else ""
            return f"{self.validator.name} to be ready (last state: {state}; end of its log: {tail})"

        await until(is_ready, describe, timeout_s=timeout_s)

    async def close(self) -> None:
        await self.channel.close()

    async def __aenter__(self) -> ValidatorClient:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


# Polling that tolerates a validator that is starting or stopped.
until = partial(waiting.until, retry_on=grpc.aio.AioRpcError)


async def wait_ready(network: Network, names: Iterable[str], *, timeout_s: float = PATIENCE_S) -> None:
    for name in names:
        async with ValidatorClient(network, name) as client:
            await client.wait_ready(timeout_s)


async def wait_indexed(network: Network, names: Iterable[str], *, timeout_s: float = PATIENCE_S) -> None:
    """Until each has the index of its log, which it makes beside its work where a ledger came without one."""
    for name in names:
        async with ValidatorClient(network, name) as client:

            async def indexed(client: ValidatorClient = client) -> bool:
                query = validator_pb2.FindQuery(kind="participant", identifier="kz/truck/nobody")
                return bool((await client.stub.Find(query, timeout=PATIENCE_S)).complete)

            await until(indexed, timeout_s=timeout_s, what=f"{name} having indexed its log")


async def accepted(client: ValidatorClient, statement: Statement) -> bytes:
    """Submit a statement until it is on the log; its id."""

    async def taken() -> bool:
        (result,) = await client.submit([statement.raw])
        assert not result.HasField("rejected"), result
        return bool(result.HasField("accepted"))

    await until(taken, what=f"{statement.kind} accepted")
    return statement.id


async def all_final(network: Network, name: str, ids: Sequence[bytes], *, timeout_s: float = PATIENCE_S) -> list[Any]:
    """Wait until the validator calls every statement final; return what it says of them."""
    async with ValidatorClient(network, name) as client:

        async def final() -> Any:
            found = [await client.statement(id_) for id_ in ids]
            return found if all(each.final for each in found) else None

        result: list[Any] = await until(final, timeout_s=timeout_s, what=f"{len(ids)} statements final at {name}")
        return result


def required_binding(network: Network) -> bytes | None:
    """Return the hash that statements must name, or None: the first releases refuse a statement that names one."""
    raw = network.genesis.read_bytes()
    return genesis_sha256_of(raw) if "bound_roles" in Genesis.decode(raw).parameters else None


class Signer:
    """An authority's registrar. It signs truck enrolments, each of which the contracts accept once."""

    def __init__(self, network: Network, authority: str = "kz-kgd") -> None:
        self.genesis_sha256 = required_binding(network)
        entry = next(each for each in network.authorities if each.name == authority)
        self.key = PrivateKey.from_pem(entry.key("registrar").read_bytes())
        self.issuer = f"{authority}/registrar"
        self.country = entry.country.lower()

    def enrol(self, name: str | None = None) -> Statement:
        truck = PrivateKey.generate(EDDSA)
        return sign_statement(
            self.key,
            kind="registry.enrol",
            iss=self.issuer,
            sub=f"{self.country}/truck/{name or secrets.token_hex(6)}",
            iat_s=int(time.time()),
            cti=secrets.token_bytes(16),
            payload={"key": truck.public.cose_key, "roles": ["truck"]},
            genesis_sha256=self.genesis_sha256,
        )


@contextlib.asynccontextmanager
async def running(directory: Path, *, older: bool = False, **options: Any) -> AsyncIterator[ValidatorProcesses]:
    """A network, up and ready; killed at the end. With `older`, it is that of `make_older_network`."""
    processes = (make_older_network if older else make_network)(directory, **options)
    processes.start()
    try:
        # A neutral party has no gateway, and nobody else may ask its witness.
        asked = {gateway.authority for gateway in processes.network.gateways}
        await wait_ready(
            processes.network, [each.name for each in processes.network.validators if each.authority in asked]
        )
        yield processes
    finally:
        for name in list(processes.running):
            processes.kill(name)


def start_gateway(config: Path) -> subprocess.Popen[bytes]:
    command = [sys.executable, "-m", "comity._nodes.cli", "gateway", "run", "--config", str(config)]
    with config.with_name("log.jsonl").open("ab") as log:
        return subprocess.Popen(command, stdout=log, stderr=log)


class OperatedNetwork:
    """A network of two authorities on real processes, as its operators and registrars see it."""

    def __init__(self, processes: ValidatorProcesses) -> None:
        self.processes = processes
        self.network = processes.network
        self.signer = Signer(self.network)

    def config(self, validator: str) -> Path:
        return self.processes.validator(validator).config

    def home(self, validator: str) -> Path:
        return self.config(validator).parent

    def registrar_key(self, authority: str) -> Path:
        return next(each for each in self.network.authorities if each.name == authority).key("registrar")

    def as_registrar(self, authority: str) -> tuple[str | Path, ...]:
        """Return the options that make a command sign as the authority's registrar."""
        return "--as", f"{authority}/registrar", "--key", self.registrar_key(authority)


@contextlib.asynccontextmanager
async def gateway_of(processes: ValidatorProcesses, authority: str, position: int = 0) -> AsyncIterator[str]:
    """The URL of an authority's gateway, a process of its own; stopped at the end."""
    gateway = [each for each in processes.network.gateways if each.authority == authority][position]
    process = start_gateway(gateway.config)
    url = f"http://{gateway.http_address}"
    try:
        async with httpx.AsyncClient(base_url=url, timeout=PATIENCE_S) as http:

            async def ready() -> bool:
                try:
                    return (await http.get("/readyz")).status_code == 200
                except httpx.TransportError:
                    return False

            await until(ready, what=f"{gateway.name} ready")
        yield url
    finally:
        process.terminate()
        try:
            process.wait(PATIENCE_S)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
