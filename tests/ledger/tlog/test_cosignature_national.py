"""SM2 and GOST R 34.10-2012 cosign checkpoints: keys as notes write them, a policy that demands them, attacks."""

from dataclasses import replace
from hashlib import sha256

import pytest

from comity._ledger.algorithms import gost3410, sm2
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.tlog.cosignature import (
    SubtreeCosigner,
    cosignature_timestamp_s,
    subtree_message,
    verify_cosignature,
)
from comity._ledger.tlog.note import (
    GOST_V1,
    IDENTIFIED,
    SM2_V1,
    Note,
    VerifierKey,
    encode_base64,
    format_note,
    format_vkey,
    parse_note,
    parse_vkey,
)
from comity._ledger.tlog.policy import parse_policy, verify_checkpoint
from tests.support.ledger import corridor
from tests.support.ledger.cosignature_national import GOST_KEY, NATIONAL, SM2_KEY

CASES = pytest.mark.parametrize(
    ("key", "identifier", "name"),
    [(SM2_KEY, SM2_V1, "cn-gacc-1"), (GOST_KEY, GOST_V1, "kz-kgd-1")],
    ids=["SM2", "GOST"],
)
CHECKPOINT, TIME_S = corridor.CHECKPOINT, corridor.TIME_S
BODY = parse_note(corridor.cosigned(CHECKPOINT, "kz-kgd-1")).text


@CASES
def test_the_key_id_covers_the_identifier_as_signed_note_recommends(
    key: SubtreeCosigner, identifier: bytes, name: str
) -> None:
    verifier = key.verifier(name)
    data = b"\xff" + verifier.public_key
    assert data.startswith(b"\xff" + identifier)
    assert verifier.key_id == sha256(name.encode() + b"\n" + data).digest()[:4]
    assert format_vkey(verifier) == f"{name}+{verifier.key_id.hex()}+{encode_base64(data)}"
    assert parse_vkey(format_vkey(verifier)) == verifier


@CASES
def test_what_is_signed_is_the_message_of_ml_dsa(key: SubtreeCosigner, identifier: bytes, name: str) -> None:
    line = key.cosign(name, CHECKPOINT, TIME_S)
    scheme = sm2 if identifier == SM2_V1 else gost3410
    raw = key.verifier(name).public_key.removeprefix(identifier)
    scheme.verify(raw, subtree_message(name, TIME_S, CHECKPOINT), line.signature[8:])
    assert cosignature_timestamp_s(line) == verify_cosignature(key.verifier(name), BODY, line) == TIME_S


@CASES
def test_a_line_holds_for_its_tree_time_name_and_key_alone(key: SubtreeCosigner, identifier: bytes, name: str) -> None:
    line, verifier = key.cosign(name, CHECKPOINT, TIME_S), key.verifier(name)
    later = replace(line, signature=(TIME_S + 1).to_bytes(8, "big") + line.signature[8:])
    for other in (later, replace(line, signature=line.signature[:-1] + bytes((line.signature[-1] ^ 1,)))):
        with pytest.raises(Untrue):
            verify_cosignature(verifier, BODY, other)
    with pytest.raises(Untrue):
        verify_cosignature(verifier, BODY.replace("\n", "x\n", 1), line)
    with pytest.raises(Untrue):
        verify_cosignature(key.verifier("another"), BODY, line)
    with pytest.raises(Malformed, match="wrong length"):
        verify_cosignature(verifier, BODY, replace(line, signature=line.signature + b"\0"))


@pytest.mark.parametrize(
    "data", [b"", b"comity.cosignature.sm2.v2" + bytes(64), SM2_V1, SM2_V1 + bytes(64), GOST_V1[:-1]]
)
def test_an_algorithm_that_is_not_known_or_a_bad_key_is_no_vkey(data: bytes) -> None:
    with pytest.raises(Malformed, match="contains an invalid key"):
        parse_vkey(format_vkey(VerifierKey("a", IDENTIFIED, data)))


def cosigned(*keys: tuple[SubtreeCosigner, str]) -> bytes:
    note = parse_note(corridor.cosigned(CHECKPOINT, "kz-kgd-1", "cn-gacc-1"))
    return format_note(
        Note(note.text, (*note.signatures, *(key.cosign(name, CHECKPOINT, TIME_S) for key, name in keys)))
    )


def test_a_policy_may_demand_the_signatures_that_the_law_of_each_side_asks_for() -> None:
    gost, chinese = (GOST_KEY, "kz-kgd-1"), (SM2_KEY, "cn-gacc-1")
    whole = cosigned(gost, chinese)
    assert verify_checkpoint(whole, parse_policy(NATIONAL)) == CHECKPOINT
    assert verify_checkpoint(whole, parse_policy(corridor.policy_text("kz"))) == CHECKPOINT
    for fewer in ((), (gost,), (chinese,)):
        with pytest.raises(Untrue, match="quorum_not_met"):
            verify_checkpoint(cosigned(*fewer), parse_policy(NATIONAL))


def test_no_log_signs_with_them() -> None:
    vkey = format_vkey(SM2_KEY.verifier(CHECKPOINT.origin))
    with pytest.raises(Malformed, match="wrong type"):
        parse_policy(f"log {vkey}\nquorum none\n".encode())
