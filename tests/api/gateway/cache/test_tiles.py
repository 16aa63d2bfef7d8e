"""The tile cache: bounded, serves narrower tiles from the widest, and drops contradictory tiles."""

from hypothesis import given as having
from hypothesis import strategies as st

from comity._api.gateway.cache.tiles import OVERHEAD_BYTES, TileCache
from comity._ledger.merkle import HASH_BYTES, TILE_WIDTH
from comity._ledger.tlog.tiles import tile_path
from tests.api.gateway.routes.log.log_http_support import grow
from tests.support.harnesses.served_gateway import ServedGateway


def tile(width: int, first: int = 0) -> bytes:
    return b"".join(number.to_bytes(HASH_BYTES, "big") for number in range(first, first + width))


def test_a_narrower_tile_is_served_from_a_wider_one_but_not_the_reverse() -> None:
    tiles = TileCache()
    tiles.keep(0, 3, 100, tile(100))
    assert tiles.get(0, 3, 7) == tile(7)
    assert tiles.get(0, 3, 100) == tile(100)
    assert tiles.get(0, 3, 101) is None
    assert tiles.get(0, 3, TILE_WIDTH) is None
    assert tiles.get(1, 3, 7) is None
    assert tiles.get(0, 4, 7) is None


def test_a_tile_of_the_wrong_length_is_not_cached() -> None:
    tiles = TileCache()
    for wrong in (b"", tile(99), tile(101), tile(100)[:-1]):
        tiles.keep(0, 0, 100, wrong)
    assert (len(tiles), tiles.size_bytes) == (0, 0)


def test_two_contradictory_tiles_are_both_dropped() -> None:
    for first, second in ((5, 9), (9, 5), (7, 7)):
        tiles = TileCache()
        tiles.keep(0, 0, first, tile(first))
        tiles.keep(0, 0, second, tile(second, first=1))
        assert tiles.get(0, 0, 1) is None
        assert (len(tiles), tiles.size_bytes) == (0, 0)


def test_the_cache_is_bounded_and_evicts_the_least_recently_used() -> None:
    each = 10 * HASH_BYTES + OVERHEAD_BYTES
    tiles = TileCache(max_bytes=3 * each)
    for index in range(3):
        tiles.keep(0, index, 10, tile(10, index))
    assert tiles.get(0, 0, 10) is not None
    tiles.keep(0, 3, 10, tile(10, 3))
    assert [tiles.get(0, index, 1) is not None for index in range(4)] == [True, False, True, True]
    assert tiles.size_bytes == 3 * each
    tiles.keep(0, 3, 256, tile(256, 3))  # the wider tile alone exceeds the limit
    assert (len(tiles), tiles.size_bytes) == (0, 0)


@having(st.lists(st.tuples(st.booleans(), st.integers(0, 3), st.integers(1, 40)), max_size=60))
def test_any_sequence_of_requests_gives_the_tiles_of_the_log(
    steps: list[tuple[bool, int, int]],
) -> None:
    tiles = TileCache(max_bytes=2_000)
    for keep, index, width in steps:
        right = tile(width, first=1000 * index)
        if keep:
            tiles.keep(0, index, width, right)
        else:
            assert tiles.get(0, index, width) in (None, right)
        assert tiles.size_bytes == sum(len(each) + OVERHEAD_BYTES for each in tiles._tiles.values()) <= 2_000


async def test_a_tile_is_fetched_once_until_a_wider_one_is_requested(running: ServedGateway) -> None:
    asked: list[str] = []

    def give(path: str) -> bytes:
        asked.append(path)
        width = int(path.rsplit("/", 1)[1]) if ".p/" in path else TILE_WIDTH
        return tile(width)

    running.ledger.tile = give
    await grow(running, 130)
    for width in (5, 5, 3, 9, 5, TILE_WIDTH, 9, 200):
        response = await running.http.get(f"/log/{tile_path(0, 0, width)}")
        assert (response.status_code, response.content) == (200, tile(width))
    assert asked == ["tile/0/000.p/5", "tile/0/000.p/9", "tile/0/000"]
    for _ in range(2):
        await running.http.get("/log/tile/entries/000.p/5", headers=running.auth("kz/auditor"))
    assert asked[3:] == ["tile/entries/000.p/5"] * 2


async def test_a_cached_tile_is_not_served_beyond_the_final_size(running: ServedGateway) -> None:
    running.ledger.tile = lambda path: tile(TILE_WIDTH)
    await grow(running, 2)
    running.gateway.given_tiles.keep(0, 0, TILE_WIDTH, tile(TILE_WIDTH))
    assert (await running.http.get("/log/tile/0/000.p/5")).content == tile(5)
    for beyond in ("0/000.p/6", "0/000"):
        assert (await running.http.get(f"/log/tile/{beyond}")).status_code == 404
