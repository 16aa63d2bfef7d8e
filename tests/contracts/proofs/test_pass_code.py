"""A pass as the text of a QR code, which every reader can deliver."""

import random
from dataclasses import replace

import pytest

from comity._contracts.proofs.crossing_pass import PassDeclaration, parse_pass
from comity._contracts.proofs.file_verifier import Context, kind_of, verify_file
from comity._contracts.proofs.pass_code import (
    CODE_START,
    MAX_CODE_CHARS,
    WrongKeyboardLayout,
    decode_pass_code,
    encode_pass_code,
)
from comity._ledger.errors import Malformed
from comity._ledger.parsing.codes import RUSSIAN_KEYS
from tests.support.contracts import corridor as c
from tests.support.proofs.proving import AT_S, POLICY, signed, started

FACTS = started().facts()
PASS = signed(FACTS).encode()
CODE = encode_pass_code(PASS).encode()


@pytest.mark.parametrize(("data", "text"), [(b"AB", "BB8"), (b"Hello!!", "%69 VD92EX0"), (b"base-45", "UJCLQE7W581")])
def test_the_text_is_that_of_the_examples_of_rfc_9285(data: bytes, text: str) -> None:
    assert encode_pass_code(data) == text


def test_a_text_only_reader_delivers_the_complete_pass() -> None:
    """Phone readers return nothing for bytes that are not UTF-8, and a raw pass never is."""
    with pytest.raises(UnicodeDecodeError):
        PASS.decode()
    assert CODE.isascii()
    assert CODE.startswith(CODE_START)
    saved = [CODE.decode().encode("utf-8-sig")]
    saved += [empty_line + CODE for empty_line in (b"\n", b"\r\n", b" \n", b"\t\n")]
    for typed in (
        CODE,
        CODE + b"\n",
        CODE + b"\r\n",
        CODE.lower(),
        *saved,
        CODE[:76] + b"\r\n" + CODE[76:] + b"\n  \n",
    ):
        assert decode_pass_code(typed) == PASS
        assert kind_of(typed) is kind_of(PASS)
        assert verify_file(typed, "", Context(POLICY, AT_S)).holds


def test_every_length_round_trips() -> None:
    draw = random.Random(45)
    for length in range(2, 40):
        data = PASS[:2] + draw.randbytes(length - 2)
        assert decode_pass_code(encode_pass_code(data).encode()) == data


def test_the_text_of_a_full_pass_fits_one_code() -> None:
    declarations = tuple(
        PassDeclaration(f"UCR-{number:031d}", 1, 1, "released", "recognised", 1) for number in range(12)
    )
    containers = tuple(map(c.make_container, range(10)))
    full = replace(FACTS, declarations=declarations, containers=containers, seals=tuple(map(str, range(32))))
    assert len(encode_pass_code(signed(full).encode())) <= MAX_CODE_CHARS


@pytest.mark.parametrize(
    "damaged", [CODE[:-1] + b"!", CODE[: len(CODE) // 3 * 3 - 2], CODE[:3] + b":::" + CODE[6:], CODE[:60] * 99]
)
def test_a_damaged_text_is_refused_and_does_not_raise_when_it_is_verified(damaged: bytes) -> None:
    with pytest.raises(Malformed, match="damaged"):
        decode_pass_code(damaged)
    found = verify_file(damaged, "", Context(POLICY, AT_S))
    assert (found.kind, found.holds) == ("pass", False)


def test_a_russian_keyboard_is_distinguished_from_a_damaged_pass() -> None:
    russian = CODE.decode().translate(str.maketrans({to: key for key, to in RUSSIAN_KEYS.items()}))
    for typed in (russian, russian.lower()):
        assert kind_of(typed.encode()) is kind_of(PASS)
        with pytest.raises(WrongKeyboardLayout, match="switch the keyboard to English and scan again"):
            decode_pass_code(typed.encode())


def test_other_data_is_returned_unchanged() -> None:
    assert decode_pass_code(PASS) == PASS
    assert parse_pass(decode_pass_code(PASS)).facts == FACTS
    assert decode_pass_code(b"") == b""


def test_a_binary_file_is_not_decoded_as_text(monkeypatch):
    monkeypatch.setattr("comity._contracts.proofs.pass_code.decode_text", pytest.fail)
    assert decode_pass_code(b"\xd8\x62") == b"\xd8\x62"
