"""Disclosures reveal one field and hide the others, and no substituted part passes verification."""

import secrets
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from comity._contracts.declaration.commitments import Opening
from comity._contracts.declaration.private_fields import ENVELOPE, conceal
from comity._contracts.proofs.disclosure import (
    Disclosure,
    check_disclosure,
    commitments_in,
    disclose,
    parse_disclosure,
)
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.cbor import decode, encode
from comity._ledger.errors import LedgerError, Malformed, Misuse, Untrue
from comity._ledger.statement import Statement, parse_statement, sign_statement
from comity.verify import Context, verify_file
from tests.support.commands import run_command
from tests.support.contracts.corridor import content
from tests.support.ledger.proof_check import POLICY, proof_of

KEY = PrivateKey.generate(EDDSA)
BOTH = ("kz-kgd-1", "cn-gacc-1")


def declared(kind: str = "declaration.lodge", **changes: Any) -> tuple[Statement, tuple[Opening, ...]]:
    open_content = content(value={"amount": 7_500_000, "currency": "USD"}, **changes)
    concealed, openings = conceal(open_content, ["consignee", "value"], secrets.token_bytes)
    payload: Any = {"home": "kz-kgd", "partner": "cn-gacc", "content": concealed | {ENVELOPE: bytes(32)}}
    statement = sign_statement(
        KEY,
        kind=kind,
        iss="kz/declarant/agro",
        sub="KZ26-000001",
        iat_s=1,
        cti=secrets.token_bytes(16),
        payload=payload,
    )
    return statement, openings


STATEMENT, OPENINGS = declared()
PROOF = proof_of(STATEMENT.raw, BOTH)
OTHER, OTHER_OPENINGS = declared(consignee="Somebody Else")


def failing(raw: bytes, policy: bytes = POLICY) -> list[str]:
    report = check_disclosure(policy, raw)
    assert report.holds == (not [c for c in report.checks if c.verdict.value != "holds"])
    return [check.name for check in report.checks if check.verdict.value == "fails"]


def test_one_field_is_revealed_and_verifies_with_the_policy_alone() -> None:
    raw = disclose(STATEMENT.raw, PROOF, OPENINGS, ["consignee"]).encode()
    report = check_disclosure(POLICY, raw)
    assert report.holds
    assert [(o.name, o.value) for o in report.fields] == [("consignee", "Tacheng Flour Mill")]
    assert [check.number for check in report.checks] == list(range(1, 9))
    assert "consignee; 1 more stay hidden" in report.checks[-1].detail


def test_the_verifier_of_all_files_detects_a_disclosure() -> None:
    raw = disclose(STATEMENT.raw, PROOF, OPENINGS, ["consignee"]).encode()
    found = verify_file(raw, "", Context(POLICY, 0))
    assert (found.kind, found.assessment.authentic) == ("disclosure", True)
    assert found.facts["fields"] == {"consignee": "Tacheng Flour Mill"}
    altered = verify_file(raw.replace(b"Tacheng Flour", b"Tacheng Flout"), "", Context(POLICY, 0))
    assert (altered.assessment.authentic, altered.facts["fields"], altered.summary) == (False, {}, "")


def test_hidden_fields_are_nowhere_in_the_file() -> None:
    raw = disclose(STATEMENT.raw, PROOF, OPENINGS, ["consignee"]).encode()
    value = next(opening for opening in OPENINGS if opening.name == "value")
    assert value.salt not in raw
    assert encode(7_500_000) not in raw
    assert parse_disclosure(raw).encode() == raw


FORGED: list[tuple[str, Disclosure, str]] = [
    ("another value", Disclosure(STATEMENT.raw, PROOF, (Opening("consignee", OPENINGS[0].salt, "Mill"),)), "fields"),
    ("another salt", Disclosure(STATEMENT.raw, PROOF, (Opening("consignee", bytes(16), OPENINGS[0].value),)), "fields"),
    ("another name", Disclosure(STATEMENT.raw, PROOF, (Opening("value", *OPENINGS[0].fields()[::2]),)), "fields"),  # type: ignore[arg-type]
    ("a field not committed to", Disclosure(STATEMENT.raw, PROOF, (Opening("consignor", bytes(16), "A"),)), "fields"),
    ("of another declaration", Disclosure(STATEMENT.raw, PROOF, OTHER_OPENINGS), "fields"),
    ("another statement", Disclosure(OTHER.raw, PROOF, OTHER_OPENINGS), "inclusion"),
    ("one side's proof", Disclosure(STATEMENT.raw, proof_of(STATEMENT.raw, BOTH[:1]), OPENINGS), "quorum"),
    ("another's proof", Disclosure(STATEMENT.raw, proof_of(OTHER.raw, BOTH), OPENINGS), "inclusion"),
    ("no proof", Disclosure(STATEMENT.raw, b"", OPENINGS), "proof"),
    ("no statement", Disclosure(b"", PROOF, OPENINGS), "statement"),
]


@pytest.mark.parametrize(("what", "forged", "check"), FORGED, ids=[row[0] for row in FORGED])
def test_a_forgery_fails_the_check_that_names_it(what: str, forged: Disclosure, check: str) -> None:
    assert check in failing(forged.encode())


def test_a_statement_that_declares_nothing_discloses_nothing() -> None:
    accept = sign_statement(
        KEY, kind="declaration.accept", iss="kz-kgd/officer", sub="KZ26-000001", iat_s=1, cti=bytes(16), payload={}
    )
    raw = Disclosure(accept.raw, proof_of(accept.raw, BOTH), OPENINGS).encode()
    assert failing(raw) == ["content"]
    with pytest.raises(Untrue, match="nothing_committed"):
        commitments_in(parse_statement(accept.raw))
    with pytest.raises(Untrue, match="nothing_committed"):
        disclose(accept.raw, PROOF, OPENINGS, ["value"])


@pytest.mark.parametrize(
    "commitments", [5, None, True, "text", {}, [7], [{"name": "\x1b[2J\x1b[Hholds", "sha256": bytes(32)}]], ids=repr
)
def test_a_statement_made_to_deceive_its_reader_fails_and_nothing_of_it_reaches_a_terminal(commitments: Any) -> None:
    made = sign_statement(
        KEY,
        kind="declaration.lodge",
        iss="kz/declarant/agro",
        sub="KZ26-000001",
        iat_s=1,
        cti=bytes(16),
        payload={"content": {"commitments": commitments}},
    )
    raw = Disclosure(made.raw, proof_of(made.raw, BOTH), OPENINGS).encode()
    assert failing(raw) == ["content"]
    assert all(check.detail.isprintable() for check in check_disclosure(POLICY, raw).checks)


@settings(max_examples=30, deadline=None)
@given(st.data())
def test_a_flipped_bit_anywhere_is_found(data: st.DataObject) -> None:
    raw = bytearray(disclose(STATEMENT.raw, PROOF, OPENINGS, ["consignee"]).encode())
    raw[data.draw(st.integers(0, len(raw) - 1))] ^= 1 << data.draw(st.integers(0, 7))
    report = check_disclosure(POLICY, bytes(raw))
    if report.holds:  # the turned bit was in a cosignature beyond the quorum, or in the base64 of the proof
        assert [(o.name, o.value) for o in report.fields] == [("consignee", "Tacheng Flour Mill")]


def test_disclosing_with_openings_of_another_statement_fails_at_once() -> None:
    with pytest.raises(Untrue, match="commitment_differs"):
        disclose(STATEMENT.raw, PROOF, OTHER_OPENINGS, ["consignee"])
    with pytest.raises(Misuse, match="expected fields among consignee, value, got price"):
        disclose(STATEMENT.raw, PROOF, OPENINGS, ["price"])
    with pytest.raises(Misuse, match="got none"):
        disclose(STATEMENT.raw, PROOF, OPENINGS, [])


@pytest.mark.parametrize(
    "value",
    [
        *({}, [], [None], [None, STATEMENT.raw, PROOF, [[bytes(16), "value", 1]], b"", b""]),
        *([2, b"", b"", []], [True, b"", b"", []], [1, b"", b""], [1, "", b"", []], [1, b"", b"", []]),
    ],
)
def test_an_unparsable_disclosure_is_malformed_and_fails_with_number_0(value: Any) -> None:
    with pytest.raises(Malformed):
        parse_disclosure(encode(value))
    report = check_disclosure(POLICY, encode(value))
    assert [(check.number, check.verdict.value) for check in report.checks] == [(0, "fails")]
    assert not report.holds


@given(st.binary(max_size=64))
def test_no_bytes_make_it_raise(raw: bytes) -> None:
    assert not check_disclosure(POLICY, raw).holds
    with pytest.raises(LedgerError):
        parse_disclosure(raw)


@pytest.mark.parametrize("command", [("verify",), ("disclosure", "verify")])
def test_a_later_format_shows_no_field_and_hides_no_forgery(tmp_path, command) -> None:
    _, *members = decode(disclose(STATEMENT.raw, PROOF, OPENINGS, ["consignee"]).encode(), max_bytes=2**20)
    later_proof = [1, STATEMENT.raw, PROOF.replace(b"@v1", b"@v2"), members[2]]
    (tmp_path / "trust").write_bytes(POLICY)
    arguments = (*command, tmp_path / "file", "--policy", tmp_path / "trust")
    for true in map(encode, ([3, *members], [99, *members, None, "new"], later_proof)):
        for raw, status in ((true, 3), (true.replace(b"Flour Mill", b"Flour Mall"), 1)):
            (tmp_path / "file").write_bytes(raw)
            shown = run_command(*arguments, status=status).stdout
            assert ("Not verified: it claims a later format" in shown) == (status == 3)
            assert "Tacheng" not in shown + run_command(*arguments, "--json", status=status).stdout
