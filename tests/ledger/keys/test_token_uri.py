"""PKCS #11 URIs: RFC 7512 is parsed, unsupported attributes are refused, and no PIN is ever printed."""

from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._ledger.errors import Malformed
from comity._ledger.keys.loader import parse_key_location
from comity._ledger.keys.token_uri import MAX_PIN_BYTES, MODULE_VARIABLE, PIN_VARIABLE, TokenUri, parse_token_uri


def test_examples_of_rfc_7512_are_read() -> None:
    # Section 3; those that name a library by its description are not for us.
    uri = parse_token_uri(
        "pkcs11:token=The%20Software%20PKCS%2311%20Softtoken;manufacturer=Snake%20Oil,%20Inc.;model=1.0;"
        "object=my-certificate;type=private;id=%69%95%3E%5C%F4%BD%EC%91;serial=?pin-source=file:/etc/token_pin"
    )
    assert uri.empty == {"serial"}
    assert parse_token_uri(str(uri)) == uri
    assert uri.token == "The Software PKCS#11 Softtoken"
    assert uri.manufacturer == "Snake Oil, Inc."
    assert uri.id == bytes.fromhex("69953e5cf4bdec91")
    assert uri.pin_source == "file:/etc/token_pin"
    assert parse_token_uri("pkcs11:object=my-key?pin-value=the%26pin").pin() == "the&pin"


@given(
    st.builds(
        TokenUri,
        *[st.text(st.characters(codec="utf-8"), max_size=8)] * 5,
        st.binary(max_size=4),
        st.none() | st.integers(0, 1 << 60),
        st.just("") | st.text(st.characters(codec="utf-8"), max_size=8).map("/".__add__),
    )
)
def test_a_uri_is_written_as_it_is_read(uri: TokenUri) -> None:
    assert parse_token_uri(str(uri)) == uri


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ("pkcs11:token=a;token=b", "twice"),
        ("pkcs11:token", "expected text"),
        ("pkcs11:object=", "expected text"),
        ("pkcs11:token=a b", "percent-encoded"),
        ("pkcs11:token=%zz", "percent-encoded"),
        ("pkcs11:token=%ff", "UTF-8"),
        ("pkcs11:library-version=1", "got library-version"),
        ("pkcs11:object=a;type=cert", "private"),
        ("pkcs11:slot-id=x", "number"),
        ("pkcs11:slot-id=" + "9" * 20, "number"),
        ("token=a", "begin with pkcs11:"),
        ("pkcs11:pin-value=1", r"before `\?`, got pin-value"),
        ("pkcs11:?token=a", r"after `\?`, got token"),
        ("pkcs11:object=a?pin-value=half&Of_a_PIN=1", "got something else"),
        ("pkcs11:object=a?module-name=softhsm2", "got module-name"),
        ("pkcs11:object=a?pin-source=|/usr/bin/pin", "no program"),
        ("pkcs11:object=a?pin-source=pin", "absolute path"),
        ("pkcs11:object=a?pin-source=file://other/pin", "absolute path"),
        ("pkcs11:object=a?pin-source=/pin&pin-value=1", "not both"),
        ("pkcs11:" + "a" * 5000, "too long"),
    ],
)
def test_unsupported_attributes_are_refused(text: str, why: str) -> None:
    with pytest.raises(Malformed, match=why):
        parse_token_uri(text)


def test_no_pin_is_printed() -> None:
    uri = parse_token_uri("pkcs11:object=a?pin-value=s3cret")
    assert "s3cret" not in f"{uri} {uri!r}"
    for wrong in ("pkcs11:object=a?pin-value=s3cret&s3cret", "pkcs11:object=a?pin-value=s3cret s3cret"):
        with pytest.raises(Malformed) as raised:
            parse_token_uri(wrong)
        assert "s3cret" not in str(raised.value)


def test_the_pin_comes_from_the_file_or_else_the_environment(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(PIN_VARIABLE, "from-environment")
    file = tmp_path / "pin"
    # As Notepad saves it.
    file.write_bytes("пин\r\n".encode("utf-8-sig"))
    for source in (f"file:{file}", f"file://{file}", str(file)):
        assert parse_token_uri(f"pkcs11:object=a?pin-source={source}").pin() == "пин"
    assert parse_token_uri("pkcs11:object=a").pin() == "from-environment"
    monkeypatch.delenv(PIN_VARIABLE)
    assert parse_token_uri("pkcs11:object=a").pin() is None
    file.write_text("1\n2\n")
    with pytest.raises(Malformed, match="one line"):
        parse_token_uri(f"pkcs11:object=a?pin-source={file}").pin()


@pytest.mark.parametrize("content", ["\n", "1" * (MAX_PIN_BYTES + 1)], ids=["empty", "too long"])
def test_a_pin_that_cannot_be_right_costs_no_attempt(tmp_path: Path, content: str) -> None:
    (tmp_path / "pin").write_text(content)
    with pytest.raises(Malformed, match="one line with the PIN"):
        TokenUri(pin_source=str(tmp_path / "pin")).pin()


def test_a_missing_module_error_says_where_to_name_one(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv(MODULE_VARIABLE, raising=False)
    with pytest.raises(Malformed, match=MODULE_VARIABLE):
        parse_token_uri("pkcs11:object=a").module()


def test_anything_else_is_a_file_path(tmp_path: Path) -> None:
    assert parse_key_location("log.key") == Path("log.key")
    assert parse_key_location("log.key", tmp_path) == tmp_path / "log.key"
    assert parse_key_location("/x/log.key", tmp_path) == Path("/x/log.key")
    assert isinstance(parse_key_location("pkcs11:object=a", tmp_path), TokenUri)
