"""The three kinds of entry are distinguishable, canonical, and refuse invalid values."""

import pickle
import re
from dataclasses import replace
from hashlib import sha256
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._ledger import cbor
from comity._ledger.algorithms import ES256, PrivateKey
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.tlog.entry import (
    MAX_PARAMETER_CHARS,
    MAX_PARAMETERS,
    BlockRecord,
    Genesis,
    GenesisAuthority,
    GenesisValidator,
    GenesisWitness,
    LaterBlockRecord,
    parse_entry,
)
from comity._ledger.tlog.membership import MembershipRegister
from comity._ledger.tlog.tiles import MAX_ENTRY_BYTES
from tests.support.ledger.corridor import AUTHORITIES, COSIGNERS, LOG_KEYS, ORIGIN, STATEMENT, seed
from tests.support.ledger.loose_keys import spelled_loosely

BLOCK = BlockRecord(
    height=1,
    time_ms=1_795_305_600_000,
    first=1,
    count=3,
    previous=bytes(range(32)),
    state_root=bytes(range(32, 64)),
    proposer="kz-kgd-1",
)


def authority(country: str, name: str) -> GenesisAuthority:
    validators = tuple(GenesisValidator(each, COSIGNERS[each].public_key) for each in AUTHORITIES[country])
    return GenesisAuthority(
        name=name,
        country=country.upper(),
        log_key=LOG_KEYS[country].public_key,
        ca_sha256=seed(f"{country} certificate"),
        registrar_id=f"{name}/registrar",
        registrar_key=PrivateKey.generate(ES256).public.cose_key,
        validators=validators,
    )


GENESIS = Genesis(
    origin=ORIGIN,
    time_ms=1_795_305_000_000,
    authorities=(authority("kz", "kz-kgd"), authority("cn", "cn-gacc")),
    parameters={"escort.mass_tolerance_g": 50_000, "legal_basis": "agreement of 2025"},
    contracts={"registry": 1, "declaration": 1, "escort": 1},
)


WITNESSED = replace(GENESIS, witnesses=(GenesisWitness("harbour-1", "harbour-trust", b"a certificate"),))


def test_a_genesis_record_without_a_witness_keeps_its_original_encoding() -> None:
    assert b"witnesses" not in GENESIS.encode()
    assert parse_entry(WITNESSED.encode()) == WITNESSED
    with pytest.raises(Malformed):
        Genesis.decode(cbor.encode({**cbor.decode(GENESIS.encode()), "witnesses": []}))  # type: ignore[dict-item]


def test_each_kind_round_trips() -> None:
    for entry, raw in ((BLOCK, BLOCK.encode()), (GENESIS, GENESIS.encode()), (STATEMENT, STATEMENT.raw)):
        assert parse_entry(raw) == entry
        assert type(parse_entry(raw)) is type(entry)


def test_a_largest_genesis_record_fits_a_bundle_and_a_larger_one_is_misuse() -> None:
    parameters: dict[str, int | str] = {f"p{number}": "x" * 900 for number in range(60)}
    assert len(replace(GENESIS, parameters=parameters).encode()) <= MAX_ENTRY_BYTES
    with pytest.raises(Misuse):
        replace(GENESIS, parameters={f"p{number}": "x" * 900 for number in range(80)}).encode()


@pytest.mark.parametrize(
    "change",
    [
        {"height": 0},
        {"height": True},
        {"time_ms": -1},
        {"time_ms": 253_402_300_800_000},
        {"first": 0},
        {"count": -1},
        {"count": 65_537},
        {"previous": bytes(31)},
        {"state_root": bytes(33)},
        {"state_root": "x" * 32},
        {"proposer": ""},
        {"proposer": "KZ"},
        {"proposer": "a" * 65},
    ],
    ids=repr,
)
def test_an_invalid_block_record_is_a_usage_error_to_write_and_malformed_to_read(change: dict[str, Any]) -> None:
    with pytest.raises(Misuse):
        replace(BLOCK, **change).encode()
    members: Any = cbor.decode(BLOCK.encode())
    with pytest.raises(Malformed, match="bad_block_record"):
        parse_entry(cbor.encode({**members, **change}))


KZ = GENESIS.authorities[0]
CN = GENESIS.authorities[1]


@pytest.mark.parametrize(
    ("what", "genesis"),
    [
        ("no authority", replace(GENESIS, authorities=())),
        ("an origin with a space", replace(GENESIS, origin="a b")),
        ("an empty origin", replace(GENESIS, origin="")),
        ("a negative time", replace(GENESIS, time_ms=-1)),
        ("a country in small letters", replace(GENESIS, authorities=(replace(KZ, country="kz"), CN))),
        ("one country twice", replace(GENESIS, authorities=(KZ, replace(CN, country="KZ")))),
        ("one name twice", replace(GENESIS, authorities=(KZ, replace(CN, name="kz-kgd")))),
        ("one log key twice", replace(GENESIS, authorities=(KZ, replace(CN, log_key=KZ.log_key)))),
        ("one registrar key twice", replace(GENESIS, authorities=(KZ, replace(CN, registrar_key=KZ.registrar_key)))),
        ("one ca twice", replace(GENESIS, authorities=(KZ, replace(CN, ca_sha256=KZ.ca_sha256)))),
        ("one validator on both sides", replace(GENESIS, authorities=(KZ, replace(CN, validators=KZ.validators)))),
        ("no validator", replace(GENESIS, authorities=(KZ, replace(CN, validators=())))),
        ("a log key of small order", replace(GENESIS, authorities=(KZ, replace(CN, log_key=b"\x01" + bytes(31))))),
        ("a registrar that is no participant", replace(GENESIS, authorities=(KZ, replace(CN, registrar_id="X")))),
        ("a parameter that is a list", replace(GENESIS, parameters={"a": []})),  # type: ignore[dict-item]
        ("a parameter that is true", replace(GENESIS, parameters={"a": True})),
        ("a parameter without a name", replace(GENESIS, parameters={"": 1})),
        ("a witness that is a validator", replace(GENESIS, witnesses=(GenesisWitness("kz-kgd-1", "trust", b"c"),))),
        ("a witness of an authority", replace(GENESIS, witnesses=(GenesisWitness("w-1", "kz-kgd", b"c"),))),
        ("two witnesses of one party", replace(WITNESSED, witnesses=WITNESSED.witnesses * 2)),
        ("a witness without a CA", replace(GENESIS, witnesses=(GenesisWitness("w-1", "trust", b""),))),
        ("a contract of version 0", replace(GENESIS, contracts={"registry": 0})),
    ],
)
def test_a_genesis_record_cannot_have(what: str, genesis: Genesis) -> None:
    with pytest.raises(Misuse):
        genesis.encode()


CERTIFICATE = b"the CA of an authority"
REGISTRAR = PrivateKey.generate().public


@pytest.mark.parametrize(
    ("said", "genesis"),
    [
        (
            "ca certificate of witness w-1 is that of kz-kgd: expected the neutral party's own CA",
            replace(
                GENESIS,
                authorities=(replace(KZ, ca_sha256=sha256(CERTIFICATE).digest()), CN),
                witnesses=(GenesisWitness("w-1", "trust", CERTIFICATE),),
            ),
        ),
        (
            "registrar key of kz-kgd is its log key, too: expected a separate key",
            replace(
                GENESIS, authorities=(replace(KZ, log_key=REGISTRAR.material, registrar_key=REGISTRAR.cose_key), CN)
            ),
        ),
        (
            "registrar key of cn-gacc is a cosigner key, too",
            replace(
                GENESIS,
                authorities=(
                    replace(KZ, validators=(GenesisValidator("kz-kgd-1", REGISTRAR.material),)),
                    replace(CN, registrar_key=REGISTRAR.cose_key),
                ),
            ),
        ),
        (
            "cose key is not in its canonical form",
            replace(GENESIS, authorities=(replace(KZ, registrar_key=spelled_loosely(REGISTRAR)), CN)),
        ),
    ],
    ids=["ca of an authority", "log key", "cosigner key", "second spelling"],
)
def test_genesis_records_of_earlier_releases_still_load_but_are_refused_as_new_ones(
    said: str, genesis: Genesis, monkeypatch: pytest.MonkeyPatch
) -> None:
    with pytest.raises(Misuse, match=re.escape(said)):
        genesis.encode()
    with monkeypatch.context() as earlier:
        earlier.setattr("comity._ledger.tlog.entry.check_new_genesis", lambda _: None)
        raw = genesis.encode()
    stored = parse_entry(raw)
    assert stored == genesis
    assert isinstance(stored, Genesis)
    assert pickle.loads(pickle.dumps(stored)).encode() == stored.encode() == raw
    assert MembershipRegister.of_genesis(stored).network == sha256(raw).digest()
    # A modified copy counts as a new record.
    with pytest.raises(Misuse, match=re.escape(said)):
        replace(stored, time_ms=1).encode()


def test_a_registrar_key_of_no_known_algorithm_is_refused() -> None:
    with pytest.raises(Misuse, match="unknown_algorithm"):
        replace(GENESIS, authorities=(KZ, replace(CN, registrar_key=b"\xa0"))).encode()


@pytest.mark.parametrize(
    ("raw", "code"),
    [
        (b"", "malformed_cbor"),
        (b"\x00", "unknown_entry"),
        (b"\xa0", "unknown_entry"),
        (b"\x80", "unknown_entry"),
        (b"\xa1\x64type\x00", "unknown_entry"),
        (cbor.encode({"type": "comity.block.v2"}), "unknown_entry"),
        (cbor.encode({"type": "comity.block.v1"}), "bad_block_record"),
        (cbor.encode({"type": "comity.genesis.v1"}), "bad_genesis"),
        (b"\xd2\x84", "malformed_cbor"),
        (b"\xbf\xff", "non_canonical_cbor"),
        (BLOCK.encode() + b"\0", "malformed_cbor"),
        (bytes(MAX_ENTRY_BYTES + 1), "too_large"),
    ],
)
def test_bytes_that_are_not_an_entry_are_malformed(raw: bytes, code: str) -> None:
    with pytest.raises(Malformed) as caught:
        parse_entry(raw)
    assert caught.value.code == code


@pytest.mark.parametrize("entry", [BLOCK, GENESIS], ids=["block", "genesis"])
def test_a_flipped_bit_makes_another_record_or_none(entry: BlockRecord | Genesis) -> None:
    raw = entry.encode()
    for position in range(0, len(raw) * 8, 3):
        data = bytearray(raw)
        data[position // 8] ^= 1 << position % 8
        try:
            changed = parse_entry(bytes(data))
        except Malformed:
            continue
        assert changed != entry
        assert isinstance(changed, BlockRecord | Genesis)
        assert changed.encode() == bytes(data)


def numbers(least, most):
    edges = [edge + step for edge in (24, 2**8, 2**16, 2**32, 2**40, 2**47) for step in (-1, 0)]
    return st.sampled_from([each for each in (least, *edges, most) if each <= most]) | st.integers(least, most)


@given(
    st.builds(
        BlockRecord,
        height=numbers(1, 2**33),
        time_ms=numbers(0, 253_402_300_799_999),
        first=numbers(1, 2**33),
        count=numbers(0, 65_536),
        previous=st.binary(min_size=32, max_size=32),
        state_root=st.binary(min_size=32, max_size=32),
        proposer=st.from_regex(r"[a-z0-9][a-z0-9._-]{0,63}", fullmatch=True),
    )
)
def test_the_fast_path_parses_a_block_record_like_the_general_parser(record):
    raw = record.encode()
    usual = max(record.height, record.first) < 2**32 and record.count < 2**16 and 2**40 <= record.time_ms < 2**47
    assert BlockRecord._parse(raw) == BlockRecord.decode(raw) == parse_entry(raw) == record
    assert BlockRecord._parse_fast(raw) == (record if usual else None)


@pytest.mark.parametrize(
    ("count", "first", "height", "proposer"), [(0, 24, 1, "j"), (256, 65_536, 23, "v" * 24), (24, 256, 2**24, "v" * 64)]
)
def test_no_altered_byte_makes_the_fast_path_disagree_with_the_general_parser(count, first, height, proposer):
    raw = replace(BLOCK, time_ms=2**40, count=count, first=first, height=height, proposer=proposer).encode()
    changes = [b"", *(bytes((value,)) for value in range(256))]
    altered = {raw[:at] + new + raw[at + gone :] for at in range(len(raw) + 1) for new in changes for gone in (0, 1)}
    taken = {each: found for each in altered if (found := BlockRecord._parse_fast(each)) is not None}
    assert len(taken) > 64 * 255
    assert all(BlockRecord._parse(each) == found for each, found in taken.items())


WRONG_GENESIS_MEMBERS = {
    "another type": {"type": "comity.genesis.v2"},
    "a number as origin": {"origin": 1},
    "a number as authorities": {"authorities": 1},
    "a number as an authority": {"authorities": [1]},
    "an array of parameters": {"parameters": []},
    "a numbered parameter": {"parameters": {1: 1}},
    "a long parameter": {"parameters": {"a": "x" * (MAX_PARAMETER_CHARS + 1)}},
    "too many parameters": {"parameters": {f"p{number}": 1 for number in range(MAX_PARAMETERS + 1)}},
    "witnesses with one CA": {"witnesses": [{"ca_certificate": b"CA", "name": name, "party": name} for name in "ab"]},
}


@pytest.mark.parametrize("case", WRONG_GENESIS_MEMBERS)
def test_a_genesis_record_with_one_wrong_member_is_refused(case):
    with pytest.raises(Malformed) as raised:
        Genesis.decode(cbor.encode(cbor.decode(GENESIS.encode()) | WRONG_GENESIS_MEMBERS[case]))
    assert raised.value.code == "bad_genesis"


def test_a_proposer_that_is_shorter_than_its_stated_length_is_refused():
    raw = replace(BLOCK, proposer="x" * 25).encode()
    with pytest.raises(Malformed):
        BlockRecord.decode(raw.replace(b"x" * 25, b"x" * 24))


@pytest.mark.parametrize(
    ("kind", "expected"), [("comity.block.v2", LaterBlockRecord), ("comity.other.v2", Malformed), (2, Malformed)]
)
def test_only_a_later_block_record_is_distinguished_from_other_unknown_entries(kind, expected):
    with pytest.raises(Malformed) as raised:
        parse_entry(cbor.encode({"type": kind}))
    assert (raised.type, raised.value.code) == (expected, "unknown_entry")
