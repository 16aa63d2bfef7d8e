"""Gateway components that a program builds from a whole `Gateway`, as in release 0.2.0, still do their work."""

from __future__ import annotations

import asyncio
import hashlib
import importlib
import time
from contextlib import closing

import pytest
from comity.api.attachments.erasure import sign_request
from comity.api.attachments.holds import sign_hold
from comity.api.attachments.kinds import TELEMETRY
from comity.api.gateway.config import AttachmentLimits
from comity.api.problems import Problem

from tests.support.gateway.attachments_http import BATCH, TRUCK
from tests.support.gateway.erasures_http import MRN, OFFICER
from tests.support.gateway.fake_validator import signed_statement
from tests.support.gateway.people import movement, put_movement
from tests.support.harnesses.served_gateway import ledger, running, validators

__all__ = ["ledger", "running", "validators"]  # fixtures


def released(target):
    module, _, name = target.partition(":")
    return getattr(importlib.import_module(f"comity.api.gateway.{module}"), name)


async def caller(running, participant):
    return await running.gateway.access.authenticate(running.auth(participant)["authorization"])


def request_fields():
    return {"iss": OFFICER, "subject": MRN, "authority": "kz-kgd", "now_s": int(time.time())}


async def test_the_attachment_service_stores_files_in_the_directory_that_it_is_given(running, tmp_path):
    sha256, officer = hashlib.sha256(BATCH).digest(), await caller(running, OFFICER)
    with closing(released("files.attaching:Attaching")(running.gateway, AttachmentLimits(tmp_path / "own"))) as service:
        assert await service.put(await caller(running, TRUCK), sha256, TELEMETRY, BATCH)
        assert (await service.get(officer, sha256, None))[1] == BATCH
        assert running.gateway.attaching.store.entry(sha256) is None
        await service.delete(officer, sha256)
        assert service.store.is_deleted(sha256)


async def test_a_legal_hold_is_stored_where_the_gateway_reads_it(running):
    put_movement(running.ledger, movement(MRN))
    hold = sign_hold(running.people[OFFICER], reason="order 12", **request_fields())
    with closing(released("files.holding:Holding")(gateway=running.gateway)) as holds:
        assert (await holds.take(await caller(running, OFFICER), hold.raw))["new"]
    with pytest.raises(Problem, match="order 12"):
        await running.gateway.holding.check_not_held(MRN)


async def test_an_erasure_request_is_stored_and_read_back(running):
    officer, request = await caller(running, OFFICER), sign_request(running.people[OFFICER], **request_fields())
    with closing(released("files.erasing:Erasing")(running.gateway)) as erasures:
        await erasures.take(officer, request.raw)
    with closing(released("files.signed_requests:SignedRequests")(running.gateway, "erasures")) as requests:
        found, _ = await requests.page(officer, MRN, 0, 10)
    assert [each.signed for each in found] == [request.raw]


async def test_the_rejection_filter_submits_through_the_gateways_validators(running):
    statement, answer = signed_statement(running.people[TRUCK]), asyncio.get_running_loop().create_future()
    released("refusals:Refusals")(running.gateway).submit(statement.id, statement.raw, answer.set_result)
    assert (await answer).index == (await running.gateway.pool.statement(statement.id)).index
