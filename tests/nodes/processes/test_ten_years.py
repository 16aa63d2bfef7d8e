"""Ten years of key changes on real processes. A verifier who has only the first day's trust file needs one update."""

import asyncio
import json
import re
import secrets
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import httpx
import pytest

from comity._api.client.http import Client, TokenSigner
from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import sign_statement
from comity._ledger.tlog.membership import parse_step
from comity._ledger.tlog.note import format_vkey
from comity._ledger.tlog.signed_changes import signer_key
from tests.nodes.validator.membership.operators import Operators, promote, remove
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.contracts import tales
from tests.support.harnesses.validator_processes import make_older_network, start_gateway, wait_ready
from tests.support.waiting import PATIENCE_S, wait_until

pytestmark = pytest.mark.processes

KZ, CN = "kz-kgd", "cn-gacc"
OFFICER = "kz-kgd/officer"
# The auditor's install has none of these.
LIGHT = (
    "import sys; sys.modules.update(dict.fromkeys(['grpc', 'fastapi', 'httpx', 'plyvel', 'jwt'])); "
    "from comity._nodes.cli import main; main()"
)


def comity(*arguments: object, status: int = 0) -> str:
    return run_command(*arguments, status=status).output


def light(*arguments: object) -> dict:
    command = [sys.executable, "-c", LIGHT, *map(str, arguments), "--json"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    assert done.returncode == 0, (arguments, done.stdout, done.stderr)
    return json.loads(done.stdout)


class AgeingNetwork:
    """Two authorities with one validator each, a gateway, and a truck on the road."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        contracts = {"registry": 3, "declaration": 2, "escort": 2, "governance": 3}
        self.processes = make_older_network(
            directory / "net", validators_per_authority=1, parameters={"effect_lead_blocks": 1}, contracts=contracts
        )
        self.operators = Operators(self.processes)
        self.network = self.processes.network
        self.validators = {KZ: "kz-kgd-1", CN: "cn-gacc-1"}
        self.gateway = next(each for each in self.network.gateways if each.authority == KZ)
        self.url = f"http://{self.gateway.http_address}"
        self.gateway_process: subprocess.Popen[bytes] | None = None
        self.registrars = {each.name: each.key("registrar") for each in self.network.authorities}
        (directory / "officer.key").write_bytes(tales.key_of(OFFICER).to_pem())
        self.officer = ("--gateway", self.url, "--as", OFFICER, "--key", directory / "officer.key")
        self.kept: list[Path] = []
        self.count = 0

    def home(self, name: str) -> Path:
        return self.processes.validator(name).config.parent

    def start(self, *names: str) -> None:
        for name in names:
            # A short Raft log: newcomers get a snapshot, and so never see where earlier changes took effect.
            config = self.home(name) / "validator.toml"
            if "[tuning]" not in config.read_text():
                config.write_text(config.read_text() + "\n[tuning]\norder_tail_entries = 16\n")
        self.processes.start(*names)

    def ready(self) -> None:
        asyncio.run(wait_ready(self.processes.network, list(self.validators.values())))
        if self.gateway_process is None:
            self.gateway_process = start_gateway(self.gateway.config)
        wait_until(
            lambda: httpx.get(f"{self.url}/readyz", timeout=PATIENCE_S).is_success,
            "the gateway",
            retry_on=httpx.TransportError,
        )

    def stop_gateway(self) -> None:
        if self.gateway_process is not None:
            self.gateway_process.kill()
            self.gateway_process.wait()
            self.gateway_process = None

    def send(self, kind: str, iss: str, sub: str, payload: dict) -> str:
        side = iss.removesuffix("/registrar")
        key = PrivateKey.from_pem(self.registrars[side].read_bytes()) if side != iss else tales.key_of(iss)
        cti = secrets.token_bytes(16)
        statement = sign_statement(key, kind=kind, iss=iss, sub=sub, iat_s=int(time.time()), cti=cti, payload=payload)
        with Client(self.url) as client:
            client.submit(statement.raw, wait="final")
        return statement.id_hex

    def enrol(self) -> str:
        self.count += 1
        name = f"kz/truck/n-{self.count}"
        return self.send(
            "registry.enrol", f"{KZ}/registrar", name, {"key": c.key_of(name).cose_key, "roles": ["truck"]}
        )

    def send_a_truck(self) -> None:
        for name, (registrar, roles) in c.CAST.items():
            self.send("registry.enrol", registrar, name, {"key": c.KEYS[name].cose_key, "roles": list(roles)})
        for event, iss, payload in c.DECLARATION_STEPS:
            self.send(f"declaration.{event}", iss, c.UCR, payload)
        for _, event, iss, payload in c.ESCORT_STEPS[:4]:
            self.send(f"escort.{event}", iss, c.MRN, payload)

    def keep_files(self) -> str:
        """Keep a proof, a pass and a certificate as they are handed out now. Return the id of the proven statement."""
        statement, stem = self.enrol(), self.directory / f"period-{len(self.kept) // 3}"
        files = [stem.with_suffix(suffix) for suffix in (".tlog-proof", ".pass", ".crossing")]
        comity("proof", statement, *self.officer, "--out", files[0])
        comity("pass", "fetch", c.MRN, *self.officer, "--out", files[1])
        with self.client() as client:
            files[2].write_bytes(client.certificate(c.MRN))
        self.kept += files
        return statement

    def client(self) -> Client:
        return Client(self.url, signer=self.signer())

    def signer(self) -> TokenSigner:
        return TokenSigner(tales.key_of(OFFICER), participant=OFFICER, origin=self.network.origin, authority=KZ)

    def decide(self, *options: object) -> None:
        self.count += 1
        proposal = f"{KZ}/{self.count}"
        kz, cn = (
            ("--gateway", self.url, "--as", f"{side}/registrar", "--key", self.registrars[side]) for side in (KZ, CN)
        )
        comity("governance", "propose", proposal, *kz, "--title", "new keys", *options)
        comity("governance", "approve", proposal, *cn)

    def replace_log_keys(self, overlap_s: int) -> None:
        """One proposal for both authorities. No policy file is copied anywhere."""
        options: list[object] = ["--overlap", overlap_s]
        self.processes.stop(*self.validators.values())
        for side, name in self.validators.items():
            home, authority = self.home(name), self.network.directory / "authorities" / side
            if (home / "log-next.key").exists():
                (home / "log-next.key").replace(home / "log.key")
            new = self.directory / f"{side}-{self.count}.key"
            comity("keys", "new", new)
            for place in (home / "log-next.key", authority / "log.key"):
                place.write_bytes(new.read_bytes())
            config = home / "validator.toml"
            both = 'log = "log.key"\nlog_next = "log-next.key"\n'
            config.write_text(re.sub('log = "log.key"\n(log_next.*\n)?', both, config.read_text()))
            options += ["--log-key", f"{side}={new}.pub"]
        self.start(*self.validators.values())
        self.ready()
        self.decide(*options)
        self.enrol()
        time.sleep(overlap_s)

    def replace_registrar_key(self) -> None:
        new = self.directory / "registrar-2.key"
        comity("keys", "new", new)
        old = PrivateKey.from_pem(self.registrars[CN].read_bytes()).public.kid.hex()
        self.decide("--registrar-key", f"{CN}={new}.pub", "--replaces", old)
        self.enrol()
        self.registrars[CN] = new

    def replace_validators(self, number: int, *signers: str) -> None:
        old, self.validators = self.validators, {side: f"{side}-{number}" for side in self.validators}
        added = []
        for side, name in self.validators.items():
            self.operators.make(name, old[side])
            added.append(parse_step((self.home(name) / "member").read_text().strip()))
        self.start(*self.validators.values())
        asyncio.run(self.operators.change(old[KZ], *added, *map(parse_step, signers)))
        self.operators.registrars[CN] = PrivateKey.from_pem(self.registrars[CN].read_bytes())
        asyncio.run(wait_ready(self.processes.network, list(self.validators.values())))
        for side, name in self.validators.items():
            asked = self.validators[KZ]
            asyncio.run(self.operators.change(asked, promote(name), remove(old[side])))
        self.processes.stop(*old.values())
        self.stop_gateway()
        before, after = (self.processes.validator(each[KZ]) for each in (old, self.validators))
        config = self.gateway.config.read_text().replace(f'"{before.name}"', f'"{after.name}"')
        self.gateway.config.write_text(config.replace(str(before.service_address), str(after.service_address)))
        self.ready()


@pytest.fixture
def corridor(tmp_path: Path) -> Iterator[AgeingNetwork]:
    made = AgeingNetwork(tmp_path)
    try:
        made.start(*made.validators.values())
        made.ready()
        yield made
    finally:
        made.stop_gateway()
        made.processes.kill(*made.processes.running)


def test_the_first_days_trust_file_and_one_update_verify_every_period(corridor: AgeingNetwork, tmp_path: Path) -> None:
    first_policy = corridor.network.authorities[0].policy
    first_day, trust = first_policy.with_suffix(".trust"), tmp_path / "court.trust"
    corridor.send_a_truck()
    oldest = corridor.keep_files()

    corridor.replace_log_keys(overlap_s=1)
    corridor.keep_files()
    corridor.replace_validators(2)
    corridor.keep_files()
    comity(
        "trust",
        "update",
        first_day,
        "--from",
        corridor.url,
        "--out",
        tmp_path / "midway.trust",
        "--wait",
        f"{PATIENCE_S:.0f}",
    )
    # Once the documented step, which stopped the validator: a plain policy that names the newcomers, in their folder.
    genesis = ("--genesis", corridor.network.genesis, "--gateway", corridor.url)
    comity(
        "membership",
        "policy",
        *genesis,
        "--policy",
        first_policy,
        "--out",
        corridor.home("kz-kgd-2") / "network.policy",
    )
    corridor.replace_log_keys(overlap_s=0)
    corridor.keep_files()
    corridor.replace_registrar_key()
    corridor.keep_files()
    new_registrar = signer_step(corridor)
    corridor.replace_validators(3, *new_registrar)
    corridor.keep_files()
    corridor.replace_log_keys(overlap_s=0)
    corridor.keep_files()

    # The verifier: one update, in the light install.
    trust.write_bytes(first_day.read_bytes())
    assert "comity trust update" in comity("verify", corridor.kept[-3], "--policy", trust, status=1)
    updated = light("trust", "update", trust, "--from", corridor.url, "--wait", f"{PATIENCE_S:.0f}")
    topics = sorted(each["topic"] for each in updated["decisions"])
    assert topics == [f"log_key/{CN}"] * 3 + [f"log_key/{KZ}"] * 3 + [f"registrar_key/{CN}"]
    offline = light("verify", *corridor.kept, "--require", "authentic", "--policy", trust)
    assert [each["holds"] for each in offline["proofs"]] == [True] * 21
    assert any("retired keys" in line for line in offline["not_checked"])
    online = light("verify", *corridor.kept, "--require", "authentic", "--policy", trust, "--against", corridor.url)
    assert all("the pass" in line for line in online["not_checked"] if "retired keys" in line)

    # The last validators came from snapshots, and still hand out the pins that the first ones made.
    assert all(
        any(e["event"] == "snapshot_adopted" for e in corridor.processes.events(name))
        for name in corridor.validators.values()
    )
    midway = json.loads(comity("trust", "show", tmp_path / "midway.trust", "--json"))
    assert ends(midway).items() <= ends(updated).items()
    assert len(ends(midway)) == 4

    check_plain_policies(corridor, first_policy, oldest)
    check_gateway_and_archive(corridor, first_day, trust)


def signer_step(corridor: AgeingNetwork) -> tuple[str, str]:
    """The steps by which the new registrar key also signs changes of the membership."""
    new = signer_key(f"{CN}/registrar", PrivateKey.from_pem(corridor.registrars[CN].read_bytes()).public.cose_key)
    return f"trust {CN} {format_vkey(new)}", f"distrust {CN} {format_vkey(corridor.operators.register.signers[CN][0])}"


def ends(summary: dict) -> dict[str, int]:
    return {each["subject"]: each["tree_size"] for each in summary["pins"]}


def check_plain_policies(corridor: AgeingNetwork, first_policy: Path, oldest: str) -> None:
    """Both commands lead from the first day's plain policy to today's, which verifies an old proof fetched today."""
    by_governance, by_membership, proof = (
        corridor.directory / name for name in ("g.policy", "m.policy", "old.tlog-proof")
    )
    known = ("--genesis", corridor.network.genesis, "--policy", first_policy)
    registrar = ("--gateway", corridor.url, "--as", f"{KZ}/registrar", "--key", corridor.registrars[KZ])
    comity("governance", "policy", *known, *registrar, "--authority", KZ, "--out", by_governance)
    comity("membership", "policy", *known, "--gateway", corridor.url, "--out", by_membership)
    comity("proof", oldest, *corridor.officer, "--out", proof)
    for policy in (by_governance, by_membership):
        comity("verify", proof, *corridor.kept[-3:], "--require", "authentic", "--policy", policy)


def check_gateway_and_archive(corridor: AgeingNetwork, first_day: Path, trust: Path) -> None:
    """Gateway and export follow the changes by themselves, and an archive updates a trust file as a gateway does."""
    headers = {"Accept": "application/pdf", "Authorization": f"Bearer {corridor.signer().token()}"}
    assert (
        httpx.get(f"{corridor.url}/v1/movements/{c.MRN}/certificate", headers=headers, timeout=PATIENCE_S).content[:4]
        == b"%PDF"
    )
    archive, second = corridor.directory / "archive", corridor.directory / "second.trust"
    comity("export", archive, *corridor.officer, "--policy", first_day)
    light("trust", "update", first_day, "--from", archive, "--out", second)
    assert ends(light("trust", "show", second)) == ends(light("trust", "show", trust))
    comity("audit", archive, "--policy", second, "--jobs", 1)
    comity("crossing", "pdf", corridor.kept[2], "--policy", second, "--out", corridor.directory / "first.pdf")
