"""The two services that make the network of `docker/compose.yaml` usable: its set-up, and its registrars."""

import os
import shutil
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress
from hashlib import sha256
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from comity._contracts.kernel.machine import AGENCY
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.official_documents.kinds import BY_AGENCY
from comity._ledger import cbor
from comity._ledger.algorithms import PrivateKey
from comity._ledger.keys.loader import private_key
from comity._ledger.paths import descendants, exists, is_dir, is_file
from comity._nodes.config import ConfigError
from comity._nodes.contexts import Context, ContextFolder
from comity._nodes.demo.authoring.scenario import Scenario
from comity._nodes.demo.contexts import first_of_each_role
from comity._nodes.demo.founding import found_network, pilot_scenario
from comity._nodes.setup.provisioning.node_folders import write_new
from comity._nodes.setup.provisioning.rehearsal_network import Network, document_statements
from comity.client import ClientError, Connection, RejectedStatement, connect

# Only a trial has this file, so the registrars of a real network cannot be made to grant every request by mistake.
_SIDES = "trial.cbor"
_UNFINISHED = "unfinished"
# The ports that compose.yaml publishes.
_PUBLISHED_URLS = {"kz-kgd": "http://127.0.0.1:8080", "cn-gacc": "http://127.0.0.1:8082"}


def create_trial(directory: Path, owner: int) -> None:
    """Create the network unless it exists. Empty folders stay in place, because containers may have them mounted."""
    unfinished = directory / _UNFINISHED
    if exists(unfinished) or not any(is_file(each) for each in descendants(directory)):
        directory.mkdir(parents=True, exist_ok=True)
        unfinished.touch()
        scenario = pilot_scenario()
        with TemporaryDirectory() as draft:
            # compose.yaml publishes the gateways only on loopback, so they need no TLS.
            network = found_network(draft, scenario, host="{name}", plaintext=True, base_port=7000)
            _write_registrars(network, _write_contexts(network, scenario))
            for path in descendants(network.directory):
                target = directory / path.relative_to(network.directory)
                target.mkdir(exist_ok=True) if is_dir(path) else shutil.copy(path, target)
        unfinished.unlink()
    if not exists(directory / "network.toml"):
        raise ConfigError(f"{directory}: has files, but no network: move them away")
    for name in ("validators", "gateways", "registrars"):
        for path in descendants(directory / name):
            with suppress(FileNotFoundError):  # the nodes may be running
                if path.lstat().st_uid != owner:
                    os.lchown(path, owner, owner)


def _write_contexts(network: Network, scenario: Scenario) -> list[tuple[str, str, str, dict[str, Any]]]:
    """Give the tutorial's roles contexts, with their keys beside them. Return the enrolments that they need."""
    folder = ContextFolder(network.directory / "contexts")
    enrolments = []
    for side in network.authorities:
        officer = scenario.participants[f"{side.name}/officer"]
        url = _PUBLISHED_URLS[side.name]
        for role, participant in {"officer": officer, **first_of_each_role(scenario, side.name)}.items():
            key = private_key(side.key(role)) if participant is officer else PrivateKey.generate()
            name = f"{side.country.lower()}-{role}"
            folder.save(Context(name, (url,), participant.id, f"{name}.key", f"{side.name}.trust"))
            write_new(folder.path / f"{name}.key", key.to_pem())
            payload = {"key": key.public.cose_key, **scenario.enrolment_of(participant)}
            enrolments.append((side.name, "registry.enrol", participant.id, payload))
        shutil.copy(side.policy.with_suffix(".trust"), folder.path)
    folder.use("kz-officer")
    return enrolments


def _write_registrars(network: Network, enrolments: list[tuple[str, str, str, dict[str, Any]]]) -> None:
    folder = network.directory / "registrars"
    folder.mkdir()
    sides: Any = {}
    for authority, gateway in zip(network.authorities, network.gateways, strict=True):
        shutil.copy(authority.key("registrar"), folder / f"{authority.name}.key")
        shutil.copy(authority.policy.with_suffix(".trust"), folder)
        first = [list(each[1:]) for each in (*document_statements(network), *enrolments) if each[0] == authority.name]
        sides[authority.name] = [f"http://{gateway.http_address}", first]
    (folder / _SIDES).write_bytes(cbor.encode(sides))


def act_as_registrars(folder: Path, print_line: Callable[[str], None]) -> None:
    """Publish the envelope keys, enrol the gateways and the contexts, and then grant every request, until an error."""
    if not exists(folder / _SIDES):
        raise ConfigError(f"{folder}: is not the folder `registrars` of a trial network, so nobody is enrolled")
    sides: Any = cbor.decode((folder / _SIDES).read_bytes())
    with ExitStack() as stack:
        registrars = {
            name: stack.enter_context(
                connect(
                    url, participant=f"{name}/registrar", key=folder / f"{name}.key", trust=folder / f"{name}.trust"
                )
            )
            for name, (url, _) in sides.items()
        }
        decided: set[bytes] = set()
        while True:
            for name, registrar in registrars.items():
                try:
                    for kind, subject, payload in (*sides[name][1], *_requests(registrar)):
                        if payload["key"] not in decided:
                            print_line(f"{kind} {subject}: {_decide(registrar, kind, subject, payload)}")
                            decided.add(payload["key"])
                except ClientError as error:
                    print_line(f"waiting for the gateway of {name}: {error}")
            time.sleep(1)


def _requests(registrar: Connection) -> Iterator[tuple[str, str, dict[str, Any]]]:
    for asked in registrar.client._enrolment_requests():
        payload = {"key": bytes.fromhex(asked["key"]), "roles": asked["roles"]}
        if AGENCY in asked["roles"]:
            kinds = registrar.client.document_kinds()["kinds"]
            payload["document_kinds"] = [each["name"] for each in kinds if each["issued_by"] == BY_AGENCY]
        yield "registry.enrol", asked["participant"], payload


def _decide(registrar: Connection, kind: str, subject: str, payload: dict[str, Any]) -> str:
    try:
        registrar.submit(kind, subject, payload, idempotency_key=sha256(payload["key"]).hexdigest())
    except (RejectedStatement, PayloadError) as error:
        return str(error)
    return "done"
