"""A network that one mistyped number has stopped under release 0.10.0 resumes after the upgrade, with nothing lost."""

import asyncio
import contextlib
import secrets
import time

import pytest

from comity._api.client.http import AsyncClient, RejectedStatement, TokenSigner
from comity._api.client.sender.verdicts import classify
from comity._ledger.errors import UsageWarning
from comity._ledger.statement import sign_statement
from comity._nodes.validator.lifecycle import EXIT_DURABLE_STATE
from tests.support.contracts import corridor as c
from tests.support.contracts import mistyped_lot as lot
from tests.support.contracts import tales
from tests.support.harnesses.memory_post import CN, CN_SYSTEM
from tests.support.harnesses.signed_chain import registrar_of
from tests.support.harnesses.validator_processes import (
    ORIGIN,
    Signer,
    ValidatorClient,
    ValidatorProcesses,
    accepted,
    all_final,
    gateway_of,
    until,
    wait_ready,
)
from tests.support.plugins import contained_errors
from tests.support.releases.networks import network_made_by, recent_program
from tests.support.waiting import PATIENCE_S

pytestmark = pytest.mark.processes

NAMES = ("kz-kgd-1", "cn-gacc-1")


class OldNetwork:
    def __init__(self, processes):
        self.processes = processes
        self.network = processes.network
        self.acknowledged = []

    def sign(self, kind, signer, subject, payload):
        is_registrar = signer.endswith("/registrar")
        key = Signer(self.network, signer.partition("/")[0]).key if is_registrar else tales.key_of(signer)
        fields = {"kind": kind, "iss": signer, "sub": subject, "payload": payload}
        return sign_statement(key, **fields, iat_s=int(time.time()), cti=secrets.token_bytes(16))

    async def send(self, *steps):
        async with ValidatorClient(self.network, NAMES[0]) as client:
            for step in steps:
                self.acknowledged.append(await accepted(client, self.sign(*step)))

    async def upgrade(self):
        self.processes.stop()
        self.processes.start()
        await wait_ready(self.network, NAMES)

    async def assert_nothing_is_lost(self):
        for name in NAMES:
            await all_final(self.network, name, self.acknowledged)

    async def conditions(self, name):
        async with ValidatorClient(self.network, name) as client:
            return {each.code for each in (await client.status()).conditions}


@pytest.fixture
async def old(tmp_path):
    program = recent_program("0.10.0", tmp_path / "program")
    network = await asyncio.to_thread(network_made_by, program, tmp_path / "net", validators_per_authority=1)
    old = OldNetwork(ValidatorProcesses(network))
    with contained_errors.expected():
        old.processes.start(program=program)
        try:
            await wait_ready(network, NAMES)
            for name, (_, roles) in c.CAST.items():
                payload = {"key": c.KEYS[name].cose_key, "roles": list(roles)}
                await old.send(("registry.enrol", registrar_of(name), name, payload))
            yield old
        finally:
            old.processes.kill(*old.processes.running)


async def test_validators_that_halted_on_a_trucks_acceptance_reject_it_and_go_on(old):
    await old.send(*lot.released(lot.SERIAL_NUMBER), *lot.TO_THE_FAR_GATE)
    acceptance = old.sign(*lot.ACCEPT)
    async with ValidatorClient(old.network, NAMES[1]) as client:
        await client.submit([acceptance.raw])
    for name in NAMES:
        await until(lambda name=name: any(each["event"] == "halted" for each in old.processes.events(name)), "a halt")

    await old.upgrade()
    for name in NAMES:
        assert "execution_failed" in await old.conditions(name)
    async with gateway_of(old.processes, "cn-gacc") as url, AsyncClient(url) as sender:
        with pytest.raises(RejectedStatement) as rejected:
            await sender.trying_once().submit(acceptance.raw)
    assert rejected.value.outcome == "execution_failed"
    assert classify(rejected.value) == "refused"
    await old.send(*lot.CORRECTION, lot.ACCEPT, *lot.TO_THE_END)
    await old.assert_nothing_is_lost()


async def test_validators_that_exited_on_an_import_set_it_aside_and_go_on(old):
    await old.send(*lot.released("30000"))
    mistyped = old.sign(*lot.declare_import(lot.SERIAL_NUMBER))
    async with ValidatorClient(old.network, NAMES[1]) as client:
        with contextlib.suppress(Exception):  # it may exit before it answers
            await client.submit([mistyped.raw])
    for process in old.processes.running.values():
        assert await asyncio.to_thread(process.wait, PATIENCE_S) == EXIT_DURABLE_STATE

    await old.upgrade()
    async with ValidatorClient(old.network, NAMES[1]) as client:
        (repeated,) = await client.submit([mistyped.raw])
        (new,) = await client.submit([old.sign(*lot.declare_import(lot.SERIAL_NUMBER)).raw])
    assert (repeated.accepted.duplicate, new.rejected.name) == (True, "payload_field_out_of_limits")
    old.acknowledged.append(mistyped.id)

    async def is_set_aside():
        return "records_set_aside" in await old.conditions(NAMES[1])

    await until(is_set_aside, "the alert")
    signer = TokenSigner(tales.key_of(CN), participant=CN, origin=ORIGIN)
    async with gateway_of(old.processes, "cn-gacc") as url, AsyncClient(url, signer=signer) as officer:
        with pytest.warns(UsageWarning, match=f"declaration/{lot.UCR}"):
            await officer._query("/v1/statistics/mirror")

    amendment = {"number": lot.IMPORT, "figures": lot.figures("30000")}
    await old.send(("declaration.amend_import", CN_SYSTEM, lot.UCR, amendment))

    async def is_counted():
        return not await is_set_aside()

    await until(is_counted, "the end of the alert")
    await old.assert_nothing_is_lost()
