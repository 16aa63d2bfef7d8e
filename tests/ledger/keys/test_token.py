"""Keys in a hardware token: valid signatures, a token that is removed and reinserted, and wrong PINs."""

import ctypes
import threading
import time
from concurrent.futures import Future
from dataclasses import replace
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

from comity._ledger.algorithms import EDDSA, ES256, es256
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.keys import token
from comity._ledger.keys.loader import format_key_file, parse_key_file, private_key
from comity._ledger.keys.token import KeyUnavailable, PinRefused, describe_token, make_token_key
from comity._ledger.keys.token_uri import parse_token_uri
from tests.support.tokens import MODULE, PIN, SoftToken, forget_tokens, soft_token
from tests.support.waiting import PATIENCE_S

__all__ = ["soft_token"]


def test_a_key_is_made_in_the_token_and_signs_as_one_in_a_file(soft_token: SoftToken) -> None:
    made = make_token_key(parse_token_uri(soft_token.uri("log")), EDDSA)
    key = private_key(soft_token.uri("log"))
    assert key.public == made.public
    Ed25519PublicKey.from_public_bytes(key.public.material).verify(key.sign(b"tree"), b"tree")
    assert key.sign(b"tree") == key.sign(b"tree")
    with pytest.raises(Misuse, match="cannot be exported"):
        key.to_pem()


def test_a_p256_key_gives_canonical_signatures(soft_token: SoftToken) -> None:
    key = make_token_key(parse_token_uri(soft_token.uri("device")), ES256)
    # Half of the hardware's signatures have a high s.
    for number in range(16):
        message = number.to_bytes(2, "big")
        es256.check_signature_spelling(key.sign(message))
        key.public.verify(message, key.sign(message))


def make_smart_card_key() -> None:
    """As PIV's signature slot has it: two labels, one id, and the PIN for every signature."""
    import pkcs11
    from pkcs11 import Attribute

    with pkcs11.lib(str(MODULE)).get_token(token_label="kz").open(rw=True, user_pin=PIN) as session:
        curve = {Attribute.EC_PARAMS: token._CURVES[ES256]}
        session.create_domain_parameters(pkcs11.KeyType.EC, curve, local=True).generate_keypair(
            id=b"\2",
            store=True,
            public_template={Attribute.LABEL: "SIGN pubkey"},
            private_template={Attribute.LABEL: "SIGN", Attribute.ALWAYS_AUTHENTICATE: True},
        )


def test_a_smart_card_gets_its_pin_for_every_signature_and_a_wrong_one_once(soft_token: SoftToken) -> None:
    make_smart_card_key()
    key = private_key(soft_token.uri("SIGN"))
    for message in (b"one", b"two"):
        key.public.verify(message, key.sign(message))
    soft_token.pin_file.write_text("wrong pin\n")
    with pytest.raises(PinRefused, match="refused the PIN"):
        key.sign(b"three")
    with pytest.raises(PinRefused, match="not tried again"):
        key.sign(b"three")
    soft_token.pin_file.write_text(f"{PIN}\n")
    key.public.verify(b"four", key.sign(b"four"))


def test_an_empty_attribute_matches_only_a_token_that_has_it_empty(soft_token: SoftToken) -> None:
    with pytest.raises(KeyUnavailable, match="not present"):
        describe_token(parse_token_uri("pkcs11:token=kz;serial="))


def test_an_existing_key_is_never_overwritten(soft_token: SoftToken) -> None:
    uri = parse_token_uri(soft_token.uri("log"))
    before = make_token_key(uri, EDDSA).public
    with pytest.raises(Malformed, match="this key already exists"):
        make_token_key(uri, ES256)
    assert private_key(soft_token.uri("log")).public == before


def test_a_key_is_made_by_a_process_that_has_read_another_before(soft_token: SoftToken) -> None:
    make_token_key(parse_token_uri(soft_token.uri("log")), EDDSA)
    forget_tokens()
    log = private_key(soft_token.uri("log"))
    cosigner = make_token_key(parse_token_uri(soft_token.uri("cosigner")), EDDSA)
    for key in (log, cosigner):
        key.public.verify(b"1", key.sign(b"1"))


def end_login() -> None:
    """Call C_Logout, and leave the session open. python-pkcs11 can only do both together."""
    (session,) = token._library(str(MODULE))._sessions.values()
    assert ctypes.CDLL(str(MODULE)).C_Logout(ctypes.c_ulong(session.handle)) == 0


def test_a_key_is_loaded_and_signs_after_the_token_has_ended_the_login(soft_token: SoftToken) -> None:
    made = make_token_key(parse_token_uri(soft_token.uri("log")), EDDSA)
    end_login()
    key = private_key(soft_token.uri("log"))
    end_login()
    made.public.verify(b"tree", key.sign(b"tree"))


def test_an_absent_token_is_reported_and_signs_again_when_it_is_back(soft_token: SoftToken) -> None:
    key = make_token_key(parse_token_uri(soft_token.uri("log")), EDDSA)
    other = make_token_key(parse_token_uri(soft_token.uri("cosigner")), EDDSA)
    soft_token.take_away()
    for _ in range(2):
        with pytest.raises(KeyUnavailable):
            key.sign(b"1")
    soft_token.put_back()
    key.public.verify(b"2", key.sign(b"2"))
    # This signer did not notice the token's absence, and its handles are invalid.
    other.public.verify(b"3", other.sign(b"3"))


def test_a_wrong_pin_is_tried_once(soft_token: SoftToken) -> None:
    make_token_key(parse_token_uri(soft_token.uri("log")), EDDSA)
    forget_tokens()
    soft_token.pin_file.write_text("0000")
    with pytest.raises(PinRefused, match="refused the PIN"):
        private_key(soft_token.uri("log"))
    with pytest.raises(PinRefused, match="not tried again"):
        private_key(soft_token.uri("log"))
    soft_token.pin_file.write_text(PIN)
    assert private_key(soft_token.uri("log")).sign(b"1")


def test_a_signature_is_verified_before_it_is_returned(soft_token: SoftToken, monkeypatch: pytest.MonkeyPatch) -> None:
    key = make_token_key(parse_token_uri(soft_token.uri("log")), EDDSA)
    monkeypatch.setattr(token.TokenSigner, "_sign", lambda *_: bytes(64))
    with pytest.raises(KeyUnavailable, match="does not verify"):
        key.sign(b"1")


def test_an_unresponsive_token_blocks_nobody_for_long(soft_token: SoftToken, monkeypatch: pytest.MonkeyPatch) -> None:
    key = make_token_key(parse_token_uri(soft_token.uri("log")), EDDSA)
    monkeypatch.setattr(token, "ANSWER_S", 0.05)
    with monkeypatch.context() as slow:
        slow.setattr(token.TokenSigner, "_sign", lambda *_: time.sleep(0.3))
        with pytest.raises(KeyUnavailable, match="has not responded"):
            key.sign(b"1")
    with pytest.raises(KeyUnavailable, match="has not responded"):
        key.sign(b"2")  # the thread is still busy with the first call
    monkeypatch.setattr(token, "ANSWER_S", 5.0)
    assert key.sign(b"3")


def test_a_key_or_a_token_that_is_not_there_is_named(soft_token: SoftToken) -> None:
    with pytest.raises(Malformed, match="no such private key"):
        private_key(soft_token.uri("log"))
    with pytest.raises(KeyUnavailable, match="the token is not present; found kz"):
        private_key("pkcs11:token=cn;object=log")
    with pytest.raises(Malformed, match="names a token and no key"):
        private_key(soft_token.uri())
    with pytest.raises(Malformed, match="library not found"):
        private_key("pkcs11:object=log?module-path=/usr/lib/none.so")


def test_a_token_reports_its_capabilities_without_a_pin(soft_token: SoftToken) -> None:
    said = describe_token(parse_token_uri("pkcs11:token=kz"))
    assert (said.label, said.signs, said.makes) == ("kz", (EDDSA, ES256), (EDDSA, ES256))


def test_a_token_reports_only_the_mechanisms_that_it_has(soft_token: SoftToken) -> None:
    with Path(soft_token.environment["SOFTHSM2_CONF"]).open("a") as settings:
        settings.write("slots.mechanisms = CKM_ECDSA\n")
    said = describe_token(parse_token_uri("pkcs11:token=kz"))
    assert said.signs == (ES256,)
    assert said.makes == ()


def test_a_uri_must_select_one_token_and_can_do_so_by_its_slot(soft_token: SoftToken) -> None:
    soft_token.add("cn")
    with pytest.raises(Malformed, match="matches 2 tokens"):
        describe_token(parse_token_uri("pkcs11:"))
    slot_id = describe_token(parse_token_uri("pkcs11:token=cn")).slot_id
    assert describe_token(parse_token_uri(f"pkcs11:slot-id={slot_id}")).label == "cn"


def make_with_another_tool(*keys: tuple[str, bytes]) -> None:
    """Generate a P-256 key for each label and id."""
    import pkcs11

    with pkcs11.lib(str(MODULE)).get_token(token_label="kz").open(rw=True, user_pin=PIN) as session:
        attributes = {pkcs11.Attribute.EC_PARAMS: token._CURVES[ES256]}
        curve = session.create_domain_parameters(pkcs11.KeyType.EC, attributes, local=True)
        for label, key_id in keys:
            curve.generate_keypair(label=label, id=key_id, store=True)


def test_a_uri_must_select_one_key_and_can_do_so_by_its_id(soft_token: SoftToken) -> None:
    make_with_another_tool(("log", b"\1"), ("log", b"\2"))
    uri = parse_token_uri(soft_token.uri("log"))
    with pytest.raises(Malformed, match="matches 2 keys"):
        private_key(uri)
    assert private_key(replace(uri, id=b"\1")).public != private_key(replace(uri, id=b"\2")).public


def test_a_key_without_an_id_does_not_block_a_new_key(soft_token: SoftToken) -> None:
    make_with_another_tool(("old", b""))
    assert make_token_key(parse_token_uri(soft_token.uri("new")), EDDSA).public.alg == EDDSA


def test_a_new_key_needs_a_name() -> None:
    with pytest.raises(Malformed, match="the name of the new key"):
        make_token_key(parse_token_uri("pkcs11:id=%01"), EDDSA)


def test_a_failed_generation_is_not_repeated(monkeypatch: pytest.MonkeyPatch) -> None:
    """The token may have stored the key before it failed."""
    pkcs11 = pytest.importorskip("pkcs11")
    session = Mock(side_effect=pkcs11.DeviceError)
    monkeypatch.setattr(token._Library, "session", session)
    monkeypatch.setattr(token._Library, "begin", Mock())
    with pytest.raises(KeyUnavailable, match="DeviceError"):
        make_token_key(parse_token_uri("pkcs11:object=log?module-path=/none.so"), EDDSA)
    assert session.call_count == 1


def test_a_key_is_made_after_other_code_has_finalised_the_library(soft_token: SoftToken) -> None:
    import pkcs11

    uri = parse_token_uri(soft_token.uri("log"))
    describe_token(uri)
    pkcs11.lib(str(MODULE)).finalize()
    assert make_token_key(uri, EDDSA).public.alg == EDDSA


def test_a_session_is_reused_because_a_card_has_few(soft_token: SoftToken) -> None:
    uri = parse_token_uri(soft_token.uri())
    for write in (False, True):
        first, second = (token._call(uri, partial(token._Library.session, uri=uri, write=write)) for _ in range(2))
        assert second is first


def test_a_missing_key_is_blamed_on_the_pin_only_if_there_is_none(soft_token: SoftToken) -> None:
    with pytest.raises(Malformed, match="hidden without a PIN"):
        private_key("pkcs11:token=kz;object=log")
    forget_tokens()
    with pytest.raises(Malformed, match=r"no such private key$"):
        private_key(soft_token.uri("log"))


def test_a_call_without_a_pin_is_never_taken_for_a_second_attempt(soft_token: SoftToken) -> None:
    import pkcs11

    uri = parse_token_uri("pkcs11:token=kz")

    def refuse(library) -> None:
        with library.pin(uri):
            raise pkcs11.PinIncorrect

    for _ in range(2):
        with pytest.raises(PinRefused, match="refused the PIN"):
            token._call(uri, refuse)


def test_a_bare_point_that_begins_like_an_octet_string_is_kept_whole(
    soft_token: SoftToken, monkeypatch: pytest.MonkeyPatch
) -> None:
    import pkcs11

    point = bytes.fromhex("0420c5c8c480a60735c683a162a157629a7056bf582e46592995341726c725ae")
    monkeypatch.setattr(token._Library, "public_key", lambda *_: {pkcs11.Attribute.EC_POINT: point})
    assert make_token_key(parse_token_uri(soft_token.uri("log")), EDDSA).public.material == point


def test_the_key_file_of_a_hardware_key_has_its_uri(soft_token: SoftToken) -> None:
    uri = parse_token_uri(soft_token.uri("log"))
    key = make_token_key(uri, EDDSA)
    content = format_key_file(key)
    assert parse_token_uri(content.decode().strip()) == uri
    assert parse_key_file(content).public == key.public


def test_a_call_that_timed_out_in_the_queue_is_never_made(monkeypatch: pytest.MonkeyPatch) -> None:
    library = token._Library("none.so")
    released = threading.Event()
    made = []
    monkeypatch.setattr(token, "time", SimpleNamespace(monotonic=lambda: 0))
    monkeypatch.setattr(token, "ANSWER_S", 0.001)
    library._calls.put((Future(), released.wait))
    with pytest.raises(KeyUnavailable, match="has not responded"):
        library.call(lambda: made.append("abandoned"))
    released.set()
    monkeypatch.setattr(token, "ANSWER_S", PATIENCE_S)
    library.call(lambda: made.append("next"))
    assert made == ["next"]


def test_a_timeout_inside_a_call_is_not_blamed_on_the_token() -> None:
    with pytest.raises(TimeoutError, match="its own"):
        token._Library("none.so").call(Mock(side_effect=TimeoutError("its own")))
