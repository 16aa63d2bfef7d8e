"""Binding on real processes, with the commands that registrars use."""

import asyncio
import json
from dataclasses import replace

import httpx
import pytest

from comity._api.client.http import Client
from comity._api.protocol.tokens import sign_token
from comity._ledger.algorithms import PrivateKey
from comity._ledger.binding import genesis_sha256_of
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.trust import TrustFile
from tests.support.commands import run_command
from tests.support.harnesses.validator_processes import ORIGIN, gateway_of, running
from tests.support.nodes.two_ledgers import KINDS, REGISTRAR, signed
from tests.support.waiting import PATIENCE_S


def run(*words, exits=0):
    return run_command(*words, status=exits)


def replay(url, network, folder):
    kz, cn = (("--as", f"{each.name}/registrar", "--key", each.key("registrar")) for each in network.authorities)
    at = ("--gateway", url)
    key = PrivateKey.from_pem(kz[-1].read_bytes())
    genesis = Genesis.decode(network.genesis.read_bytes())
    rehearsal = folder / "rehearsal.cbor"
    rehearsal.write_bytes(replace(genesis, time_ms=genesis.time_ms - 1).encode())
    other = genesis_sha256_of(rehearsal.read_bytes())

    def answers(ledger):
        with Client(url) as client:
            return {each.code for each in client.submit_many([signed(key, ledger, kind).raw for kind in KINDS])}

    def read(token):
        return httpx.get(
            f"{url}/v1/participants/{REGISTRAR}", headers={"authorization": f"Bearer {token}"}, timeout=PATIENCE_S
        )

    def token(ledger, now_s):
        return sign_token(key, issuer=REGISTRAR, origin=ORIGIN, now_s=now_s, genesis_sha256=ledger)

    def enrol_offline(name, *ledger):
        payload, out = folder / f"{name}.json", folder / f"{name}.cose"
        public = PrivateKey.generate().public.cose_key
        payload.write_text(json.dumps({"key": {"hex": public.hex()}, "roles": ["truck"]}))
        said = run(
            "sign",
            *kz,
            "--kind",
            "registry.enrol",
            "--about",
            f"kz/{name}",
            "--payload",
            payload,
            "--out",
            out,
            *ledger,
        )
        assert ("bound to no ledger" in said.stderr) == (not ledger)
        return out

    assert answers(other) == {"bound_to_other_ledger"}
    started_s = signed(key, None, "a.b").iat_s
    assert read(token(other, started_s)).json()["type"].endswith("token-wrong-audience")
    assert read(token(None, started_s)).status_code == 200
    old = enrol_offline("old")
    run("submit", old, *at)

    run("governance", "require-binding", "kz-kgd/1", "customs", *at, *kz)
    run("governance", "approve", "kz-kgd/1", *at, *cn)
    run("keys", "new", folder / "truck.key")
    run("enrol", *at, *kz, "--participant", "kz/t-1", "--public-key", folder / "truck.key.pub", "--role", "truck")
    assert "nothing to change" in run("governance", "require-binding", "kz-kgd/2", "customs", *at, *kz, exits=1).stderr

    assert answers(None) == {"ledger_binding_required"}
    # The gateway caches accepted tokens, so this one must differ from the first.
    assert read(token(None, started_s - 1)).json()["type"].endswith("token-binding-required")
    assert read(run("token", *at, *kz).stdout.strip()).status_code == 200
    assert "duplicate" in run("submit", old, *at).stdout
    assert "--ledger" in run("submit", enrol_offline("unbound"), *at, exits=1).stdout
    assert "another ledger" in run("submit", enrol_offline("test", "--ledger", rehearsal), *at, exits=1).stdout
    run("submit", enrol_offline("live", "--ledger", network.genesis), *at)
    run("hold", "kz/t-1", "--reason", "order 12", *at, *kz)
    (folder / "rehearsal.trust").write_bytes(TrustFile(Genesis.decode(rehearsal.read_bytes()), "kz-kgd").encode())
    by_trust = run("export", folder / "archive", *at, *kz, "--policy", folder / "rehearsal.trust", exits=1)
    assert "serves another ledger" in by_trust.stderr
    refused = run("token", *at, *kz, "--ledger", other.hex(), exits=1)
    assert ("serves another ledger" in refused.stderr, refused.stdout) == (True, "")


@pytest.mark.processes
async def test_nothing_of_a_rehearsal_with_the_same_keys_is_valid_on_the_live_network(tmp_path):
    async with (
        running(
            tmp_path / "border", older=True, validators_per_authority=1, parameters={"effect_lead_blocks": 1}
        ) as processes,
        gateway_of(processes, "kz-kgd") as url,
    ):
        await asyncio.to_thread(replay, url, processes.network, tmp_path)
