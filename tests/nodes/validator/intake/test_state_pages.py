"""The pages of a state export are of one block, whatever is appended meanwhile, and their views are bounded."""

from concurrent.futures import ThreadPoolExecutor
from hashlib import sha256

from comity._ledger.state.statestream import records_in
from comity._nodes.validator.intake import state_pages
from comity._nodes.validator.intake.state_pages import MAX_IDLE_S, StatePages
from tests.support.harnesses.toy_chain import ToyChain


async def test_an_export_keeps_its_block_until_it_is_idle(clock, monkeypatch):
    monkeypatch.setattr(state_pages, "PAGE_BYTES", 200)
    world = ToyChain()
    world.grow(10)
    expected, found = [(key.encode(), value) for key, value in world.chain.state.items()], []
    with ThreadPoolExecutor(1) as reading:
        pages = StatePages(world.chain, reading)
        size, chunk = await pages.page(0, b"")
        assert size == world.chain.size
        while chunk:
            found += records_in(chunk)
            world.grow(1)
            clock.advance(MAX_IDLE_S / 2)
            await clock.rest()
            _, chunk = await pages.page(size, sha256(found[-1][0]).digest())
        assert found == expected
        second, _ = await pages.page(0, b"")
        world.grow(1)
        assert size < second == (await pages.page(0, b""))[0], "a third export shares the newest view"
        clock.advance(2 * MAX_IDLE_S)
        await clock.rest()
        assert await pages.page(size, b"") is None
        assert (await pages.page(0, b""))[0] == world.chain.size
