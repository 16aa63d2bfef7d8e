"""Hand-edited input files give the same result as clean ones, or an error with the line."""

import json
from pathlib import Path
from typing import Any

import pytest

from comity._ledger import cbor
from comity._ledger.statement import parse_statement
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from tests.support.commands import run_command

UCR = "KZ-AGRO-2026/77"
CONTENT: dict[str, Any] = {
    "consignor": "Астык Агро",
    "consignee": "Tacheng Flour Mill",
    "origin": "KZ",
    "destination": "CN",
    "gross_mass_g": 24_600_000,
    "goods": [{"hs": "100199", "description": "Wheat", "mass_g": 24_500_000}],
    "containers": ["CSQU3054383"],
}
PAYLOAD: dict[str, Any] = {"home": "kz-kgd", "partner": "cn-gacc", "content": CONTENT}
WRITTEN = json.dumps(PAYLOAD, indent=1, ensure_ascii=False)


@pytest.fixture
def key(tmp_path: Path) -> Path:
    assert run_command("keys", "new", tmp_path / "k").exit_code == EXIT_OK
    return tmp_path / "k"


def sign(key: Path, name: str, data: bytes) -> Any:
    (key.parent / name).write_bytes(data)
    return run_command(
        *("sign", "--key", key, "--as", "kz/declarant/astyk", "--kind", "declaration.lodge", "--about", UCR),
        *("--payload", key.parent / name, "--open", "--out", key.parent / "s.cose"),
    )


@pytest.mark.parametrize(
    ("name", "data"),
    [
        ("p.json", WRITTEN.encode("utf-8-sig")),
        ("p.txt", WRITTEN.replace("\n", "\r\n").encode("utf-8-sig")),
        ("P.JSON", WRITTEN.replace("24500000", "24500000.0").encode()),
        ("P.CBOR", cbor.encode(PAYLOAD)),
        ("payload", cbor.encode(PAYLOAD)),
    ],
)
def test_a_payload_is_the_same_with_a_byte_order_mark_and_under_any_file_name(
    key: Path, name: str, data: bytes
) -> None:
    result = sign(key, name, data)
    assert result.exit_code == EXIT_OK, result.output
    assert parse_statement((key.parent / "s.cose").read_bytes()).payload == PAYLOAD


@pytest.mark.parametrize(
    ("old", "new", "says"),
    [
        (
            '"mass_g": 24500000',
            '"mass_g": 24500000,\n    "mass_g": 2450000',
            "p.json: line 15: content.goods[0].mass_g: is given twice, the first time in line 14",
        ),
        ('"CSQU3054383"', '"CSQU 305438 3"', "got ' '; CSQU3054383 would be one"),
        ('"CSQU3054383"', '"CSQU3054384"', "p.json, line 18: content.containers[0]: container: character 11"),
        ("24500000", "2.45E+07", "line 14: content.goods[0].mass_g: expected a whole number, got 2.45E+07"),
        ('"Wheat"', f'"{"Пшеница " * 130}"', "p.json, line 13: content.goods[0].description: expected 1 to"),
    ],
)
def test_a_payload_error_names_its_line_and_nothing_is_signed(key: Path, old: str, new: str, says: str) -> None:
    result = sign(key, "p.json", WRITTEN.replace(old, new).encode())
    assert (result.exit_code, says in result.output) == (EXIT_USAGE, True), result.output
    assert not (key.parent / "s.cose").exists()


def test_the_kind_of_a_key_file_is_detected_from_its_content(key: Path) -> None:
    shown = run_command("keys", "show", key).output
    (key.parent / "K.PUB").write_bytes(Path(f"{key}.pub").read_bytes())
    (key.parent / "piped.pub").write_bytes(key.read_text().replace("\n", "\r\n").encode("utf-8-sig"))
    for name in ("K.PUB", "piped.pub"):
        assert run_command("keys", "show", key.parent / name).output == shown


def test_a_key_that_was_saved_as_utf16_is_refused_with_advice(key: Path) -> None:
    key.write_bytes(key.read_text().encode("utf-16"))
    assert "is not saved as UTF-8" in run_command("keys", "show", key, status=2).output


@pytest.mark.parametrize(
    "listed",
    [b"CSQU3054383\r\nMSKU0000006\r\n", b"\xef\xbb\xbfCSQU3054383\n\n  MSKU0000006", "CSQU3054383\nMSKU0000006\n"],
)
def test_a_list_of_containers_is_the_same_with_any_line_ends(listed: bytes | str) -> None:
    result = run_command("identify", "--kind", "container", "-", input=listed)
    assert result.exit_code == EXIT_OK, result.output
    assert result.output.count("is a container") == 2


@pytest.mark.parametrize(
    ("kind", "typed", "spelled"),
    [
        ("container", "CSQU 305438 3\u00a0", "CSQU3054383"),
        ("container", "csqu\u202f305438\u20113 22G1", "CSQU3054383"),
        ("hs", "1001 99 000 0", "1001990000"),
        ("cn_number", "9405-2026-1-000000017", "940520261000000017"),
        ("vehicle", "kz/123 abc 02", "KZ/123ABC02"),
    ],
)
def test_an_identifier_is_accepted_as_people_write_it(kind: str, typed: str, spelled: str) -> None:
    result = run_command("identify", "--kind", kind, "-", input=typed)
    assert result.exit_code == EXIT_OK, result.output
    assert f", written {spelled}" in result.output
    assert "is no" not in result.output
    assert "would be" not in result.output
    (found,) = json.loads(run_command("identify", "--json", "--kind", kind, typed).output)
    assert (found["readings"][0]["canonical"], found["errors"]) == (spelled, [])


def test_no_line_of_a_long_list_is_left_out(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("comity._nodes.cli.declarations.identify.MAX_PIPED_BYTES", 12)
    result = run_command("identify", "-", input="CSQU3054383\nnone\n")
    assert (result.exit_code, "expected at most 12 bytes" in result.output) == (EXIT_USAGE, True)


def test_cyrillic_letters_in_a_container_number_are_diagnosed() -> None:
    result = run_command("identify", "--kind", "container", "-", input="СSQU3054383\n")
    assert result.exit_code == EXIT_FAILED
    assert "got 'С' (cyrillic capital letter es)" in result.output
    assert "would be a container, ISO 6346, written CSQU3054383" in result.output


FIX = '{"at_ms": %d, "latitude_udeg": 46650000, "longitude_udeg": 82700000}'


@pytest.mark.parametrize(("at", "unit"), [(1_795_312_801, "seconds"), (1_795_312_801_000_000, "microseconds")])
def test_timestamps_in_the_wrong_unit_are_refused(tmp_path: Path, at: int, unit: str) -> None:
    (tmp_path / "fixes.jsonl").write_text(FIX % at)
    result = run_command(
        "telemetry", "new", tmp_path / "fixes.jsonl", "--out", tmp_path / "b", "--payload", tmp_path / "p"
    )
    assert (result.exit_code, f"line 1: at_ms: expected milliseconds since 1970, got {at}" in result.output) == (
        2,
        True,
    )
    assert f"which looks like {unit}" in result.output


def test_empty_lines_among_fixes_are_skipped_and_errors_name_their_line(tmp_path: Path) -> None:
    (tmp_path / "fixes.jsonl").write_bytes(f"{FIX % 1}\r\n\r\n{FIX % 2}\r\n\r\n".encode("utf-8-sig"))
    made = ("--out", tmp_path / "batch", "--payload", tmp_path / "payload")
    result = run_command("telemetry", "new", tmp_path / "fixes.jsonl", *made, "--json")
    assert (result.exit_code, json.loads(result.output)["fixes"]) == (EXIT_OK, 2)
    (tmp_path / "fixes.jsonl").write_text(f'{FIX % 1}\n\n{{"at_ms": 2, "lat": 46.65}}\n')
    result = run_command("telemetry", "new", tmp_path / "fixes.jsonl", *made)
    assert (result.exit_code, "line 3: lat: expected a whole number, got 46.65" in result.output) == (EXIT_USAGE, True)
    (tmp_path / "fixes.jsonl").write_text((FIX % 1).replace("46650000", '"46650000"'))
    result = run_command("telemetry", "new", tmp_path / "fixes.jsonl", *made)
    assert "line 1: latitude_udeg: expected a whole number, got '46650000'" in result.output
    (tmp_path / "fixes.jsonl").write_text('{"at_ms": 2, "lat": 46650000}\n')
    assert (
        "line 1: expected at_ms, latitude_udeg, longitude_udeg"
        in run_command("telemetry", "new", tmp_path / "fixes.jsonl", *made).output
    )
