"""Heavy requests take turns, and neither passes nor customs wait for them."""

import asyncio
import threading

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.routes.records import formats
from comity._api.gateway.work_queues import WorkQueue
from tests.support.formats.r055 import wheat
from tests.support.waiting import PATIENCE_S


def principal(name, role="declarant"):
    return Principal(name, "kz-kgd", frozenset({role}), False, b"")


async def test_a_participant_with_many_requests_gets_no_more_turns_than_one_with_few():
    queue = WorkQueue(1)
    order = []
    # Otherwise the first request could finish before the others have arrived.
    async with queue.slot(None):
        requests = asyncio.gather(*(queue.run(principal(name), order.append, name) for name in "aaaabc"))
        await asyncio.sleep(0)
    await requests
    assert "".join(order) == "abcaaa"


async def test_passes_customs_and_documents_go_on_while_imports_are_stuck(running, monkeypatch):
    import_file, started, release = formats.import_file, threading.Semaphore(0), threading.Event()

    def stuck(file, options):
        if options.home == "stuck":
            started.release()
            release.wait(PATIENCE_S)
        return import_file(file, options)

    def post(who, home):
        headers = running.auth(who) | {"content-type": "application/xml"}
        return running.http.post("/v1/import", params={"home": home}, content=wheat(), headers=headers)

    monkeypatch.setattr(formats, "import_file", stuck)
    imports = [asyncio.create_task(post("kz/declarant/other", "stuck")) for _ in range(2)]
    try:
        assert await asyncio.to_thread(started.acquire, timeout=PATIENCE_S)
        assert (await post("kz-kgd/officer", "kz-kgd")).status_code == 200
        for queue in (running.gateway.work.pass_codes, running.gateway.work.documents):
            assert await queue.run(principal("kz/carrier/sary", "carrier"), str, 1) == "1"
        assert not started.acquire(blocking=False)
        assert not any(each.done() for each in imports)
    finally:
        release.set()
    assert [each.status_code for each in await asyncio.gather(*imports)] == [200, 200]
