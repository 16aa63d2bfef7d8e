"""`comity find --out`: the certificates of all movements found, in one folder."""

import json
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from pathlib import Path
from typing import Any

import pytest

from comity._nodes.cli.archives import lookup
from tests.support.commands import run_command

FOUND = [
    {"contract": contract, "subject": subject, "key": f"{contract}/{subject}", "state": "discharged"}
    | {"began_ms": 1_000, "since_ms": 2_000, "first_entry": 1, "last_entry": 2, "identifiers": {}}
    | {"found_by": {"kind": "vehicle", "identifier": "KZ/123ABC02"}}
    for contract, subject in (("escort", "26KZ1"), ("declaration", "KZ26-1"), ("escort", "26KZ2"))
]


@pytest.fixture(autouse=True)
def no_truck_is_held(monkeypatch):
    monkeypatch.setattr("comity._nodes.cli.archives.lookup.hold_warnings", lambda *_: [])


class Gateway:
    def find(self, identifier: str, **_: Any) -> Iterator[dict[str, Any]]:
        return iter(FOUND)

    def certificate(self, mrn: str) -> bytes:
        return f"certificate of {mrn}".encode()


def test_the_certificates_of_all_crossings_of_a_truck_are_put_into_a_folder(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    @contextmanager
    def client(*_: object) -> Iterator[Gateway]:
        yield Gateway()

    monkeypatch.setattr(lookup, "open_client", client)
    asked = [
        "find",
        "KZ/123ABC02",
        "--gateway",
        "http://127.0.0.1:1",
        "--as",
        "kz/auditor",
        "--out",
        str(tmp_path / "a"),
    ]
    done = run_command(*asked)
    assert done.exit_code == 0, done.output
    written = {path.name: path.read_text() for path in (tmp_path / "a").iterdir()}
    assert written == {f"{mrn}.crossing": f"certificate of {mrn}" for mrn in ("26KZ1", "26KZ2")}
    # Certificates show who was where, and when.
    assert {path.stat().st_mode & 0o777 for path in (tmp_path / "a").iterdir()} == {0o600}


@pytest.mark.parametrize(("declarant", "keys"), [("kz/firm", "KZ26-1 26KZ1 26KZ2"), ("kz/other", "KZ26-1 26KZ2")])
def test_movements_follow_a_declaration_only_for_its_declarant_and_come_once(
    monkeypatch: pytest.MonkeyPatch, declarant: str, keys: str
) -> None:
    class Firm(Gateway):
        def find(self, identifier: str, **_: Any) -> Iterator[dict[str, Any]]:
            by = {"found_by": {"kind": "participant", "identifier": identifier}}
            return iter(FOUND if identifier == "KZ26-1" else [each | by for each in FOUND[1:]])

        def declaration(self, ucr: str) -> dict[str, Any]:
            return {"record": {"ucr": ucr, "declarant": declarant}}

    monkeypatch.setattr(lookup, "open_client", lambda *_: nullcontext(Firm()))
    done = run_command("find", "kz/firm", "--gateway", "http://127.0.0.1:1", "--as", "kz/auditor", "--json")
    assert [each["subject"] for each in json.loads(done.stdout)["found"]] == keys.split()


def test_a_movement_under_way_is_found_however_long_it_has_been_in_its_state(monkeypatch: pytest.MonkeyPatch) -> None:
    under_way = {**FOUND[0], "key": "escort/26KZ9", "state": "started"}

    class Two(Gateway):
        def find(self, identifier: str, **_: Any) -> Iterator[dict[str, Any]]:
            return iter([FOUND[0], under_way])

    @contextmanager
    def client(*_: object) -> Iterator[Gateway]:
        yield Two()

    monkeypatch.setattr(lookup, "open_client", client)
    asked = ["find", "KZ/123ABC02", "--gateway", "http://127.0.0.1:1", "--as", "kz/auditor", "--from", "2020-01-01"]
    done = run_command(*asked)
    assert done.exit_code == 0, done.output
    assert "escort/26KZ9: started" in done.output
    assert "26KZ1" not in done.output, "it had ended before"
