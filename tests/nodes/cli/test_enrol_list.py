"""`comity enrol --list` lets no role of customs pass unnoticed among trucks."""

from contextlib import nullcontext
from types import SimpleNamespace

import click
import pytest

from comity._contracts.corridors.in_force import pilot_corridor
from comity._ledger.algorithms import PrivateKey
from comity._nodes.cli import enrol_list as _enrol_list
from comity._nodes.cli import enrol_terminal
from tests.support.commands import run_command


@pytest.mark.parametrize(
    ("is_interactive", "answer", "states"),
    [(True, "n", ["enrolled", "failed"]), (True, "y", ["enrolled"] * 2), (False, "", ["enrolled", "failed"])],
)
def test_a_registrar_among_trucks_is_enrolled_only_if_a_person_confirms_it(
    tmp_path, monkeypatch, is_interactive, answer, states
):
    truck, hidden = (PrivateKey.generate().public for _ in range(2))
    sheet = tmp_path / "trucks.csv"
    sheet.write_text(f"id,key,role\nkz/a,{truck.cose_key.hex()},\nkz/b,{hidden.cose_key.hex()},customs.registrar")
    client = SimpleNamespace(participant=lambda _: {"record": {"authority": "kz-kgd", "country": "KZ"}})
    monkeypatch.setattr(_enrol_list, "open_client", lambda *_: nullcontext(client))
    monkeypatch.setattr(_enrol_list, "corridor_in_force", lambda _: pilot_corridor())
    monkeypatch.setattr(_enrol_list, "private_key", lambda _: None)
    monkeypatch.setattr(_enrol_list, "_compare", lambda *_: {"state": "new"})
    monkeypatch.setattr(_enrol_list, "sign_and_send", lambda *arguments: [{"index": 1} for _ in arguments[-1]])
    monkeypatch.setattr(enrol_terminal, "is_interactive", lambda: is_interactive)
    results = []
    command = click.Command(
        "enrol", callback=lambda: results.extend(_enrol_list.enrol_list("", "", "", sheet, "", (), {}))
    )
    warnings = run_command(command=command, input=answer).stderr
    assert [each["state"] for each in results] == states
    assert (warnings.count("WARNING"), "row 3 would enrol kz/b as customs.registrar" in warnings) == (1, True)
    assert f"{int.from_bytes(hidden.kid[:10]):025}" in warnings.replace(" ", "")
