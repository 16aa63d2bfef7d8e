"""`comity pass` and `comity verify` at a gate without a network: exit statuses, messages and QR codes."""

import json
from dataclasses import replace
from datetime import UTC, datetime
from io import BytesIO
from pathlib import Path

import pytest
import segno

from comity._contracts.proofs.pass_code import encode_pass_code
from comity._ledger.parsing.codes import RUSSIAN_KEYS
from comity._nodes.cli.proofs.crossing_pass import QR_SCALE
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE
from comity.verify import Context, verify_file
from tests.support.commands import run_command
from tests.support.nodes.light_install import run_light
from tests.support.proofs.proving import AT_S, POLICY, signed, started

FACTS = started().facts()
AT = datetime.fromtimestamp(AT_S, UTC).isoformat()
LATER = datetime.fromtimestamp(FACTS.until_s + 120, UTC).isoformat()
VEHICLE = ("--vehicle", FACTS.vehicle)
CONTAINERS = tuple(word for each in FACTS.containers for word in ("--container", each))
SEALS = tuple(word for each in FACTS.seals for word in ("--seal", each))
SEEN = (*VEHICLE, *CONTAINERS, *SEALS)


@pytest.fixture
def gate(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "a.pass").write_bytes(signed(FACTS).encode())
    (tmp_path / "kz.policy").write_bytes(POLICY)
    monkeypatch.chdir(tmp_path)
    return tmp_path


def test_a_valid_pass_that_matches_the_truck_exits_with_0(gate: Path) -> None:
    result = run_command("pass", "verify", "a.pass", "--policy", "kz.policy", "--at", AT, *SEEN)
    assert result.exit_code == EXIT_OK, result.output
    assert "holds" in result.output
    assert "not checked:" in result.output
    assert "pass: MAY PASS" in result.output


@pytest.mark.parametrize("seen", [(), (*VEHICLE, *CONTAINERS), (*VEHICLE, *SEALS), (*CONTAINERS, *SEALS)])
def test_a_gate_must_say_all_that_it_sees(gate: Path, seen: tuple[str, ...]) -> None:
    result = run_command("pass", "verify", "a.pass", "--policy", "kz.policy", "--at", AT, *seen)
    assert result.exit_code == EXIT_USAGE
    assert "MAY PASS" not in result.output


def test_verify_admits_no_truck_because_it_compares_none(gate: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("time.time", lambda: AT_S)
    result = run_command("verify", "a.pass", "--policy", "kz.policy")
    assert result.exit_code == EXIT_FAILED
    assert "pass: NOT COMPARED WITH A TRUCK" in result.stdout
    assert "comity pass verify" in result.stderr
    run_command("verify", "a.pass", "--policy", "kz.policy", "--require", "authentic", status=EXIT_OK)


@pytest.mark.parametrize(
    ("changes", "may_pass"),
    [
        ({}, True),
        ({"vehicle": None}, None),
        ({"containers": None}, None),
        ({"seals": None}, None),
        ({"seals": ()}, False),
        ({"at_s": FACTS.until_s + 120}, False),
    ],
)
def test_a_program_reads_may_pass_only_for_the_truck_that_it_compared(changes: dict, may_pass: bool | None) -> None:
    seen = Context(POLICY, AT_S, vehicle=FACTS.vehicle, containers=FACTS.containers, seals=FACTS.seals)
    found = verify_file(signed(FACTS).encode(), "", replace(seen, **changes))
    assert found.facts["may_pass"] is may_pass


@pytest.mark.parametrize(
    ("arguments", "says"),
    [
        (("--at", LATER, *SEEN), "pass expired 120 s ago"),
        (("--at", "2020-01-01T00:00:00+05:00", *SEEN), "not valid for another"),
        (("--at", AT, "--vehicle", "KZ/999XXX02", *CONTAINERS, *SEALS), "pass is for other vehicle"),
        (("--at", AT, *VEHICLE, *CONTAINERS, "--no-seals"), "pass is for other seals"),
        (("--at", AT, *VEHICLE, *SEALS, "--no-containers"), "pass is for other containers"),
        (SEEN, "pass "),
    ],
)
def test_an_invalid_pass_exits_with_1_and_gives_the_reason(gate: Path, arguments: tuple[str, ...], says: str) -> None:
    result = run_command("pass", "verify", "a.pass", "--policy", "kz.policy", *arguments)
    assert result.exit_code == EXIT_FAILED
    assert says in result.output


@pytest.mark.parametrize(
    ("arguments", "status", "says"),
    [
        (("verify", "a.pass", "--policy", "kz.policy", "--at", "noon"), EXIT_USAGE, "expected a time"),
        (("verify", "a.pass", "--policy", "kz.policy", "--at", "2026-11-22T14:05:00"), EXIT_USAGE, "with its zone"),
        (("verify", "a.pass", "--policy", "kz.policy", "--seal", "S", "--no-seals"), EXIT_USAGE, "exclude"),
        (("verify", "none.pass", "--policy", "kz.policy"), EXIT_UNAVAILABLE, "No such file"),
        (("show", "kz.policy"), EXIT_FAILED, "tag 98"),
        (("show", "a.pass", "--qr", "a.gif"), EXIT_USAGE, ".svg or .png"),
        (("show", "a.pass", "--qr", "kz.policy"), EXIT_USAGE, ".svg or .png"),
    ],
)
def test_usage_errors_and_missing_files_have_their_own_exit_statuses(
    gate: Path, arguments: tuple[str, ...], status: int, says: str
) -> None:
    result = run_command("pass", *arguments)
    assert result.exit_code == status, result.output
    assert says in result.output


@pytest.mark.parametrize(
    ("option", "typed", "says"),
    [
        ("--vehicle", FACTS.vehicle.replace("B", "Б"), "cyrillic capital letter be"),
        ("--container", FACTS.containers[0][:-1] + "0", "expected check digit"),
        ("--seal", "НS00000001", "HS00000001 would be one"),
    ],
)
def test_a_typing_mistake_is_not_reported_as_a_different_truck(gate: Path, option: str, typed: str, says: str) -> None:
    result = run_command("pass", "verify", "a.pass", "--policy", "kz.policy", "--at", AT, option, typed)
    assert says in result.output
    assert "pass is for other" not in result.output
    assert result.exit_code == EXIT_USAGE


def test_a_container_number_is_accepted_as_it_is_painted(gate: Path) -> None:
    painted = [
        f"{each[:4]} {each[4:10]} {each[10]}" if each in FACTS.containers else each.lower().replace("FLEET", "fleet")
        for each in SEEN
    ]
    result = run_command("pass", "verify", "a.pass", "--policy", "kz.policy", "--at", AT, *painted)
    assert result.exit_code == EXIT_OK, result.output


@pytest.mark.parametrize("command", [("pass", "verify"), ("pass", "show"), ("verify",)])
def test_a_scanner_with_a_russian_keyboard_layout_gives_no_verdict(gate: Path, command: tuple[str, ...]) -> None:
    keys = str.maketrans({latin: russian for russian, latin in RUSSIAN_KEYS.items()})
    (gate / "scanned.txt").write_text(
        encode_pass_code((gate / "a.pass").read_bytes()).translate(keys), encoding="utf-8"
    )
    policy = () if command[-1] == "show" else ("--policy", "kz.policy")
    result = run_command(*command, "scanned.txt", *policy)
    assert "switch the keyboard to English and scan again" in result.output
    assert "MAY NOT PASS" not in result.output
    assert result.exit_code == EXIT_USAGE


def test_show_prints_the_pass_and_marks_it_as_not_verified(gate: Path) -> None:
    result = run_command("pass", "show", "a.pass")
    assert result.exit_code == EXIT_OK
    assert "NOT VERIFIED" in result.output
    assert FACTS.vehicle in result.output
    shown = json.loads(run_command("pass", "show", "a.pass", "--json").stdout)
    assert (shown["mrn"], shown["until_s"], shown["may_pass"]) == (FACTS.mrn, FACTS.until_s, None)


@pytest.mark.parametrize("suffix", ["svg", "png"])
def test_the_qr_code_contains_the_pass_and_nothing_is_overwritten(gate: Path, suffix: str) -> None:
    result = run_command("pass", "show", "a.pass", "--qr", f"a.{suffix}")
    assert result.exit_code == EXIT_OK, result.output
    assert "QR code of version" in result.output
    code = segno.make_qr(encode_pass_code((gate / "a.pass").read_bytes()), mode="alphanumeric", error="l")
    drawn = BytesIO()
    code.save(drawn, kind=suffix, scale=QR_SCALE)
    assert (gate / f"a.{suffix}").read_bytes() == drawn.getvalue()
    assert run_command("pass", "show", "a.pass", "--qr", f"a.{suffix}").exit_code != EXIT_OK
    shown = run_command("pass", "show", "a.pass", "--json", "--qr", f"b.{suffix}")
    assert json.loads(shown.stdout)["file"] == "a.pass"
    assert f"b.{suffix}: QR code of version" in shown.stderr


def test_what_a_scanner_types_is_shown_and_verified_as_the_pass_is(gate: Path) -> None:
    (gate / "scanned.txt").write_text(encode_pass_code((gate / "a.pass").read_bytes()) + "\n")
    assert run_command("pass", "verify", "scanned.txt", "--policy", "kz.policy", "--at", AT, *SEEN).exit_code == EXIT_OK
    assert FACTS.vehicle in run_command("pass", "show", "scanned.txt").output


def test_verify_detects_a_pass_and_works_on_the_light_install(gate: Path) -> None:
    result = run_light("pass", "verify", "a.pass", "--policy", "kz.policy", "--at", AT, *SEEN, "--json")
    assert result.returncode == EXIT_OK, result.stderr
    found = json.loads(result.stdout)["proofs"][0]
    assert (found["kind"], found["holds"], found["vehicle"]) == ("pass", True, FACTS.vehicle)
    expired = run_light("verify", "a.pass", "--policy", "kz.policy")
    assert expired.returncode == EXIT_FAILED
    assert all(text in expired.stdout for text in ("pass: MAY NOT PASS", "Authentic: Yes.", "Current:   NO."))
