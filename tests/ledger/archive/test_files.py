"""A partial tile that a mirror has deleted is read from the longer one that replaced it."""

import pytest

from comity._ledger.archive.export import archive_paths, export_archive
from comity._ledger.archive.files import FILE_MISSING, read_file, read_tile, read_tile_file
from comity._ledger.merkle import TILE_WIDTH
from comity._ledger.tlog.tiles import ENTRIES, tile_path
from tests.support.harnesses.toy_chain import ToyChain


def extend(world, archive, to_size):
    while world.chain.size < to_size:
        world.grow(1)
    export_archive(world.chain, archive, world.policy(), world.note())
    return world.chain.size


@pytest.mark.parametrize("new_size", [50, TILE_WIDTH + 1], ids=["longer", "full"])
def test_replaced_tiles_are_read_as_they_were(tmp_path, new_size):
    world = ToyChain()
    before = {path: (tmp_path / path).read_bytes() for path in archive_paths(extend(world, tmp_path, 10))}

    extend(world, tmp_path, new_size)

    assert not any((tmp_path / path).exists() for path in before)
    assert {path: read_tile_file(str(tmp_path), path) for path in before} == before


def test_a_tile_is_found_although_its_replacement_is_replaced_too(tmp_path):
    world = ToyChain()
    path = tile_path(0, 0, extend(world, tmp_path, 10))
    before, sizes = (tmp_path / path).read_bytes(), [50, 100]

    def read(name, max_bytes):
        if name.startswith("tile") and sizes:
            extend(world, tmp_path, sizes.pop(0))
        return read_file(str(tmp_path), name, max_bytes)

    assert read_tile(read, path) == before
    assert sizes == []


def test_a_lost_tile_is_missing(tmp_path):
    path = tile_path(0, 0, extend(ToyChain(), tmp_path, 10))
    (tmp_path / path).unlink()

    assert read_tile_file(str(tmp_path), path) == FILE_MISSING


@pytest.mark.parametrize("damaged", ["checkpoint", "bundle"])
def test_a_damaged_replacement_is_not_used(tmp_path, damaged):
    size = extend(ToyChain(), tmp_path, 10)
    (tmp_path / ("checkpoint" if damaged == "checkpoint" else tile_path(ENTRIES, 0, size))).write_bytes(b"damaged")

    assert read_tile_file(str(tmp_path), tile_path(ENTRIES, 0, size - 1)) == FILE_MISSING
