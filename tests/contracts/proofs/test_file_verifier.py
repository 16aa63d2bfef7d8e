"""The table of verifiable files: each is detected by its content, and damaged ones by their name."""

import gzip
import io
import zipfile
from collections.abc import Callable
from pathlib import Path

import pytest

from comity._contracts.proofs import crossing_pass, disclosure
from comity._contracts.proofs.file_verifier import (
    KINDS,
    CheckList,
    Context,
    FileKind,
    Verification,
    all_not_checked,
    kind_of,
    verify_file,
)
from comity._ledger import cbor
from comity._ledger.state import status_proof
from comity._ledger.tlog import proof, receipt
from comity._ledger.tlog.proof_check import Verdict
from tests.support.ledger import corridor
from tests.support.proofs.proving import started


def zipped(data: bytes) -> bytes:
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        archive.writestr("a.tlog-proof", data)
    return packed.getvalue()


POLICY = corridor.policy_text("kz")
PROOF = proof.format_proof(corridor.PROOF)


def context(statement: bytes | None = corridor.STATEMENT.raw) -> Context:
    return Context(POLICY, corridor.TIME_S, statement)


@pytest.mark.parametrize(
    ("data", "policy", "statement", "message"),
    [
        (Path("a.tlog-proof"), POLICY, None, "data: .*read_bytes"),
        (PROOF, "kz-kgd.trust", None, "context.policy: .*read_bytes.*got str"),
        (PROOF, POLICY, corridor.STATEMENT, "context.statement: .*statement.raw"),
    ],
    ids=["data", "policy", "statement"],
)
def test_an_argument_that_is_not_bytes_is_named(data, policy, statement, message):
    with pytest.raises(TypeError, match=message):
        verify_file(data, "", Context(policy, corridor.TIME_S, statement))


def test_no_two_kinds_share_a_name_or_a_suffix() -> None:
    assert len({kind.name for kind in KINDS}) == len({kind.suffix for kind in KINDS}) == len(KINDS)


def test_the_size_limit_of_each_kind_is_that_of_its_format() -> None:
    limits = {kind.name: kind.max_bytes for kind in KINDS}
    assert limits["tlog-proof"] == proof.MAX_PROOF_BYTES
    assert limits["transparent-statement"] == receipt.MAX_TRANSPARENT_BYTES
    assert limits["receipt"] == receipt.MAX_RECEIPT_BYTES
    assert limits["status-proof"] == status_proof.MAX_STATUS_PROOF_BYTES
    assert limits["pass"] == crossing_pass.MAX_PASS_BYTES
    assert limits["disclosure"] == disclosure.MAX_DISCLOSURE_BYTES


def test_a_file_is_known_by_its_content_whatever_it_is_called() -> None:
    kind = kind_of(PROOF, "holiday.jpg")
    assert kind is not None
    assert kind.name == "tlog-proof"
    assert verify_file(PROOF, "holiday.jpg", context()).holds


@pytest.mark.parametrize("kind", KINDS, ids=lambda kind: kind.name)
def test_an_unrecognised_file_is_diagnosed_by_its_name(kind: FileKind) -> None:
    for data in (b"", b"\x00", b"\xff" * 100, b"{}"):
        found = verify_file(data, f"a{kind.suffix}", context())
        assert not found.holds
        assert found.kind == kind.name


@pytest.mark.parametrize("save", [lambda text: b"\xef\xbb\xbf" + text.encode(), lambda text: text.encode("utf-16")])
def test_a_proof_that_an_editor_has_saved_under_another_name_is_diagnosed(
    save: Callable[[str], bytes],
) -> None:
    found = verify_file(save(PROOF.decode()), "proof.txt", context())
    assert (found.kind, found.holds) == ("tlog-proof", False)
    assert any("an editor or a mail program has changed the file" in check.detail for check in found.checks)


@pytest.mark.parametrize("pack", [gzip.compress, zipped], ids=["gzip", "zip"])
def test_a_compressed_file_gets_advice_to_unpack_it(pack: Callable[[bytes], bytes]) -> None:
    for data in (pack(PROOF), pack(pack(PROOF))):
        found = verify_file(data, "proofs.zip", context())
        assert not found.holds
        assert "unpack it first" in found.checks[0].detail


def test_an_unknown_kind_fails_and_lists_the_supported_kinds() -> None:
    found = verify_file(b"\x89PNG", "holiday.jpg", context())
    assert not found.holds
    assert found.kind == "unknown"
    assert all(kind.suffix in found.checks[0].detail for kind in KINDS)


@pytest.mark.parametrize("kind", KINDS, ids=lambda kind: kind.name)
def test_an_oversized_file_is_not_parsed(kind: FileKind) -> None:
    found = verify_file(bytes(kind.max_bytes + 1), f"a{kind.suffix}", context())
    assert [check.name for check in found.checks] == ["size"]
    assert not found.holds


def test_a_proof_without_its_statement_fails() -> None:
    found = verify_file(PROOF, "a.tlog-proof", context(None))
    assert not found.holds
    assert "name it" in found.checks[0].detail


def test_a_proof_is_also_valid_for_its_statement_with_receipts_attached() -> None:
    transparent = receipt.format_transparent(corridor.STATEMENT.raw, [started().receipt("kz-kgd-1")])
    found = verify_file(PROOF, "a.tlog-proof", context(transparent))
    assert found.holds, found.checks
    assert found.checks == verify_file(PROOF, "a.tlog-proof", context()).checks
    # The content of that header does not matter, because it is not signed.
    items = cbor.decode(corridor.STATEMENT.raw[1:])
    assert isinstance(items, list)
    noted = b"\xd2" + cbor.encode([items[0], {394: [b"of another service"], 4711: "seen"}, *items[2:]])
    assert verify_file(PROOF, "a.tlog-proof", context(noted)).holds


def test_the_proof_of_another_statement_fails_and_names_the_check() -> None:
    found = verify_file(PROOF, "a.tlog-proof", context(corridor.STATEMENT.raw[:-1] + b"\x01"))
    assert [check.name for check in found.checks if check.verdict is not Verdict.HOLDS] == ["inclusion"]


def test_a_verification_without_checks_does_not_pass() -> None:
    assert not Verification("tlog-proof").holds


def test_checks_are_numbered_as_they_are_made() -> None:
    checks = CheckList()
    checks.holds("one", "fine")
    checks.not_reached("two", "a third")
    checks.fails("three", ValueError("why"))
    assert [(each.number, each.name, each.verdict.value, each.detail) for each in checks.made] == [
        (1, "one", "holds", "fine"),
        (2, "two", "not reached", "needs a third"),
        (3, "three", "fails", "why"),
    ]


def test_unchecked_items_of_several_files_are_listed_once() -> None:
    found = [Verification("a", not_checked=("x", "y")), Verification("b", not_checked=("y", "z"))]
    assert all_not_checked(found) == ["x", "y", "z"]
