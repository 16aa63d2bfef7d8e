"""What counts as a block. Validators that differed in this would fork."""

import pytest

from comity._ledger import cbor
from comity._ledger.errors import Malformed
from comity._nodes.validator.ordering import blocks

GOOD = {"p": "kz-kgd-1", "s": [b"statement"], "t": 1_800_000_000_000}


@pytest.mark.parametrize(
    "damage",
    [
        {"x": 1},
        {"p": b"name"},
        {"t": True},
        {"t": -1},
        {"s": {}},
        {"s": ["text"]},
        {"s": [b""] * (blocks.MAX_BLOCK_STATEMENTS + 1)},
    ],
)
def test_each_field_of_a_block_has_its_type_and_limit(damage):
    with pytest.raises(Malformed, match="block must"):
        blocks.decode_block(cbor.encode(GOOD | damage))


def test_a_block_is_a_map():
    with pytest.raises(Malformed, match="must be a map"):
        blocks.decode_block(cbor.encode([]))


def test_a_long_name_is_read_without_decoding_the_block():
    assert blocks.block_proposer(cbor.encode(GOOD | {"p": "n" * 30})) == b"n" * 30


def test_an_oversized_payload_has_neither_time_nor_proposer(monkeypatch):
    monkeypatch.setattr(blocks, "MAX_BLOCK_BYTES", 10)
    assert blocks.block_time_ms(cbor.encode(GOOD)) == 0
    assert blocks.block_proposer(cbor.encode(GOOD)) is None
