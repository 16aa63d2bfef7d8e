"""`comity crossing`, and `comity verify` of what it made: on the light install, offline."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity._ledger.installation import install_command
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.harnesses.signed_chain import POLICY, SignedChain, crossed
from tests.support.ledger import corridor
from tests.support.nodes.light_install import run_light


@pytest.fixture(scope="module")
def book() -> SignedChain:
    return crossed()


@pytest.fixture
def archive(tmp_path: Path, book: SignedChain) -> Path:
    book.export(tmp_path / "archive")
    (tmp_path / "border.policy").write_bytes(POLICY)
    return tmp_path / "archive"


def policy_of(archive: Path) -> tuple[str, Path]:
    return "--policy", archive.with_name("border.policy")


def test_a_certificate_is_made_from_an_archive_and_verifies_on_the_light_install(archive: Path, tmp_path: Path) -> None:
    out = tmp_path / "a.crossing"
    done = run_light("crossing", "make", archive, "--movement", c.MRN, *policy_of(archive), "--out", out)
    assert done.returncode == EXIT_OK, done.stderr
    assert "is discharged; custody has been with cn-gacc" in done.stdout
    assert "In order:  NOT SHOWN." in done.stdout
    assert out.stat().st_mode & 0o077 == 0
    verified = run_light("verify", out, *policy_of(archive), "--require", "authentic", "--verbose")
    assert verified.returncode == EXIT_OK, verified.stdout
    for line in (
        "Authentic: Yes.",
        "In order:  NOT SHOWN.",
        "Current:   Not checked.",
        "5 inclusion",
        "8 story",
        "not checked:",
        "left out",
    ):
        assert line in verified.stdout
    assert "9 record" not in verified.stdout


def test_make_and_verify_print_json(archive: Path, tmp_path: Path) -> None:
    out = tmp_path / "a.crossing"
    made = run_command("crossing", "make", archive, "--movement", c.MRN, *policy_of(archive), "--out", out, "--json")
    shown = json.loads(made.stdout)
    assert (shown["statements"], shown["record"], shown["bytes"]) == (15, False, out.stat().st_size)
    found = json.loads(run_command("verify", out, *policy_of(archive), "--json").stdout)["proofs"][0]
    assert (found["mrn"], found["state"], found["custody"][1]["authority"]) == (c.MRN, "discharged", "cn-gacc")
    assert [seal["state"] for seal in found["seals"]] == ["removed", "removed"]


def test_without_declarations_none_of_their_content_is_in_the_file(archive: Path, tmp_path: Path) -> None:
    out = tmp_path / "a.crossing"
    arguments = ("--movement", c.MRN, *policy_of(archive), "--out", out, "--without-declarations")
    assert run_command("crossing", "make", archive, *arguments).exit_code == EXIT_OK
    assert b"Tacheng" not in out.read_bytes()
    result = run_command("verify", out, *policy_of(archive), "--require", "authentic", "--verbose")
    assert result.exit_code == EXIT_OK
    assert f"declarations {c.UCR}" in result.output


def test_a_tampered_certificate_exits_with_1_and_names_the_check(archive: Path, tmp_path: Path) -> None:
    out = tmp_path / "a.crossing"
    run_command("crossing", "make", archive, "--movement", c.MRN, *policy_of(archive), "--out", out)
    out.chmod(0o600)
    out.write_bytes(out.read_bytes().replace(b"HS00000001", b"HS00000002"))
    result = run_command("verify", out, *policy_of(archive))
    assert result.exit_code == EXIT_FAILED
    assert "5 inclusion  fails" in result.output


def test_an_altered_archive_or_one_of_another_log_gives_no_certificate(archive: Path, tmp_path: Path) -> None:
    arguments = ("--movement", c.MRN, "--out", tmp_path / "a.crossing")
    bundle = next((archive / "tile" / "entries").rglob("[0-9]*.p/*"))
    whole = bundle.read_bytes()
    bundle.write_bytes(whole.replace(b"kz/truck/t-001", b"kz/truck/t-009"))
    altered = run_command("crossing", "make", archive, *policy_of(archive), *arguments)
    assert altered.exit_code == EXIT_FAILED
    assert "archive_differs" in altered.output
    bundle.write_bytes(whole)
    stranger = tmp_path / "stranger.policy"
    stranger.write_bytes(corridor.policy_text("kz").replace(b"group both all", b"group both any"))
    assert run_command("crossing", "make", archive, "--policy", stranger, *arguments).exit_code == EXIT_OK
    assert (
        run_command("verify", tmp_path / "a.crossing", *policy_of(archive), "--require", "authentic").exit_code
        == EXIT_OK
    )


@pytest.mark.parametrize(
    ("source", "mrn", "more", "status"),
    [
        (("archive",), c.make_mrn(7), (), EXIT_FAILED),
        (("archive",), "19GBCKKCQSXV2FGVA9", (), EXIT_USAGE),
        (("nowhere",), c.MRN, (), EXIT_UNAVAILABLE),
        ((), c.MRN, (), EXIT_USAGE),
        (("archive", "--gateway", "http://127.0.0.1:1"), c.MRN, (), EXIT_USAGE),
        (("archive",), c.MRN, ("--as", "kz/truck/t-001"), EXIT_USAGE),
        (("--gateway", "http://127.0.0.1:1"), c.MRN, (), EXIT_UNAVAILABLE),
    ],
    ids=["unknown movement", "no mrn", "no archive", "no source", "two sources", "signer", "no gateway"],
)
def test_an_impossible_certificate_gives_an_error(
    archive: Path, source: tuple[str, ...], mrn: str, more: tuple[str, ...], status: int
) -> None:
    place = archive.parent
    named = [place / each if each in ("archive", "nowhere") else each for each in source]
    result = run_command(
        "crossing", "make", *named, "--movement", mrn, *policy_of(archive), "--out", place / "a.crossing", *more
    )
    assert result.exit_code == status, result.output
    assert not (place / "a.crossing").exists()


def test_a_gateway_is_asked_as_the_named_participant_and_for_the_declarations_too(
    archive: Path, book: SignedChain, monkeypatch: pytest.MonkeyPatch
) -> None:
    asked: list[object] = []

    def certificate(mrn: str, *, declarations: bool, records: bool) -> bytes:
        asked.append((mrn, declarations))
        return book.certificate(mrn)

    @contextmanager
    def client(*caller: object) -> Iterator[object]:
        asked.append(tuple(map(str, caller)))
        yield SimpleNamespace(certificate=certificate)

    monkeypatch.setattr("comity._nodes.cli.proofs.crossing.open_client", client)
    out, url = archive.with_name("b.crossing"), "http://127.0.0.1:1"
    caller = ("--gateway", url, "--as", "kz-kgd/officer", "--key", "officer.key")
    made = run_command("crossing", "make", *caller, "--movement", c.MRN, *policy_of(archive), "--out", out)
    assert made.exit_code == EXIT_OK, made.output
    assert asked == [(url, "kz-kgd/officer", "officer.key"), (c.MRN, True)]
    assert run_command("verify", out, *policy_of(archive), "--require", "authentic").exit_code == EXIT_OK


def test_a_gateway_that_hands_out_the_certificate_of_another_movement_is_refused(
    archive: Path, book: SignedChain, monkeypatch: pytest.MonkeyPatch
) -> None:
    @contextmanager
    def lying(*_: object) -> Iterator[object]:
        yield SimpleNamespace(certificate=lambda *_, **__: book.certificate())

    monkeypatch.setattr("comity._nodes.cli.proofs.crossing.open_client", lying)
    for mrn, status in ((c.MRN, EXIT_OK), (c.make_mrn(7), EXIT_FAILED)):
        out = archive.with_name(f"{mrn}.crossing")
        arguments = ("--gateway", "http://127.0.0.1:1", "--movement", mrn, *policy_of(archive), "--out", out)
        result = run_command("crossing", "make", *arguments)
        assert result.exit_code == status, result.output
        assert out.exists() is (status == EXIT_OK)
    assert "certificate of another movement" in result.output


def test_only_a_valid_certificate_is_printed(archive: Path, tmp_path: Path) -> None:
    out = tmp_path / "a.crossing"
    run_command("crossing", "make", archive, "--movement", c.MRN, *policy_of(archive), "--out", out)
    printed = run_command("crossing", "pdf", out, *policy_of(archive), "--out", tmp_path / "a.pdf")
    assert printed.exit_code == EXIT_OK, printed.output
    assert (tmp_path / "a.pdf").read_bytes().startswith(b"%PDF-")
    both = ("--language", "ru", "--language", "zh")
    assert (
        run_command("crossing", "pdf", out, *policy_of(archive), *both, "--out", tmp_path / "both.pdf").exit_code == 0
    )
    three = run_command(
        "crossing", "pdf", out, *policy_of(archive), *both, "--language", "kk", "--out", tmp_path / "3.pdf"
    )
    assert (three.exit_code, (tmp_path / "3.pdf").exists()) == (2, False)
    out.write_bytes(out.read_bytes().replace(b"HS00000001", b"HS00000002"))
    refused = run_command("crossing", "pdf", out, *policy_of(archive), "--out", tmp_path / "b.pdf")
    assert refused.exit_code == EXIT_FAILED
    assert "5 inclusion" in refused.output
    assert not (tmp_path / "b.pdf").exists()


def test_printing_without_its_extra_says_what_to_install(archive: Path, tmp_path: Path) -> None:
    out = tmp_path / "a.crossing"
    run_command("crossing", "make", archive, "--movement", c.MRN, *policy_of(archive), "--out", out)
    result = run_light("crossing", "pdf", out, *policy_of(archive), "--out", tmp_path / "a.pdf")
    assert result.returncode == EXIT_UNAVAILABLE
    assert install_command("certificate") in result.stderr
