"""`comity dismiss` against real validators and a gateway."""

import asyncio
import json
import secrets
import time

import pytest

from comity._api.client.http import Client, TokenSigner
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.statement import sign_statement
from tests.support.commands import assert_refused, run_command
from tests.support.contracts import corridor as c
from tests.support.harnesses.validator_processes import ORIGIN, gateway_of, required_binding, running

REGISTRAR, OFFICER, LOOPING, HONEST = "kz-kgd/registrar", "kz-kgd/officer", "kz/declarant/loop", "kz/declarant/agro"
LODGING = {"home": "kz-kgd", "partner": "cn-gacc", "content": c.content()}
FLOOD = 130  # more than one page and one batch


def dismiss_flood(url, network):
    authority, ledger = network.authorities[0], required_binding(network)
    keys = {
        f"kz-kgd/{role}": PrivateKey.from_pem(authority.key(role).read_bytes()) for role in ("registrar", "officer")
    }
    keys |= {name: PrivateKey.generate(EDDSA) for name in (LOOPING, HONEST)}
    client = Client(
        url, signer=TokenSigner(keys[OFFICER], participant=OFFICER, origin=ORIGIN, authority=authority.name)
    )

    def signed(kind, iss, sub, payload):
        now_s, cti = int(time.time()), secrets.token_bytes(16)
        return sign_statement(
            keys[iss], kind=kind, iss=iss, sub=sub, iat_s=now_s, cti=cti, payload=payload, genesis_sha256=ledger
        ).raw

    def send(*statement):
        client.submit(signed(*statement), wait="final")

    def dismiss(*more, signer="officer"):
        who = ["--as", f"kz-kgd/{signer}", "--key", str(authority.key(signer))]
        return run_command("dismiss", LOOPING, "--gateway", url, *who, "--reason", "flood", *more)

    def statuses():
        return {each["ucr"]: each["status"] for each in client.declarations()}

    with client:
        for name, role in ((OFFICER, "customs.officer"), (LOOPING, "declarant"), (HONEST, "declarant")):
            send("registry.enrol", REGISTRAR, name, {"key": keys[name].public.cose_key, "roles": [role]})
        client.submit_many([signed("declaration.lodge", LOOPING, f"L{n}", LODGING) for n in range(FLOOD)], wait="final")
        send("declaration.lodge", HONEST, "HONEST", LODGING)
        for n in (0, 1):
            send("declaration.register", OFFICER, f"L{n}", {})
            send("declaration.accept", OFFICER, f"L{n}", {"number": f"57608/011125/000000{n + 1}"})
        send("declaration.release", OFFICER, "L0", {"version": 1})
        send("declaration.request_amendment", LOOPING, "L0", {"content": c.content(), "reason": "again"})
        send("declaration.request_invalidation", LOOPING, "L0", {"reason": "again"})
        before = statuses()

        early = dismiss()
        assert_refused(early, "still has an active key", status=2)
        send("registry.suspend_all", REGISTRAR, LOOPING, {"reason": "its program loops"})
        assert dismiss(signer="registrar").exit_code == 2
        assert dismiss("--reason", "").exit_code == 2
        assert len(json.loads(dismiss("--dry-run", "--json").stdout)["decisions"]) == FLOOD + 1
        assert statuses() == before

        done = dismiss()
        assert (done.exit_code, f"{FLOOD - 2} declaration.reject final" in done.output) == (0, True), done.output
        assert statuses() == dict.fromkeys(before, "rejected") | {"L0": "released", "L1": "refused", "HONEST": "lodged"}
        waiting = client.declaration("L0")["record"]["pending"]
        assert [each["event"] for each in waiting if each["by"] == "kz-kgd"] == ["clear"]
        assert dismiss().output == "no open work\n"


@pytest.mark.processes
async def test_one_command_ends_the_open_work_of_a_suspended_declarant_and_of_nobody_else(tmp_path):
    async with running(tmp_path, validators_per_authority=1) as processes, gateway_of(processes, "kz-kgd") as url:
        await asyncio.to_thread(dismiss_flood, url, processes.network)
