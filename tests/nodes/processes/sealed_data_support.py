"""A sample declaration and command helpers for tests of sealed data."""

from pathlib import Path
from typing import Any

from tests.support.commands import run_command

CONTENT: dict[str, Any] = {
    "consignor": "Agro Export LLP",
    "consignee": "Tacheng Flour Mill",
    "origin": "KZ",
    "destination": "CN",
    "gross_mass_g": 33_500_000,
    "goods": [{"hs": "100199", "description": "wheat", "mass_g": 33_000_000}],
    "containers": [],
    "documents": [{"kind": "invoice", "number": "INV-7", "sha256": {"hex": "00" * 32}}],
    "value": {"amount": 7_500_000, "currency": "USD"},
}


def must(*arguments: str) -> str:
    result = run_command(*arguments)
    assert result.exit_code == 0, (arguments, result.output, result.exception)
    return result.output


def enrol(folder: Path, authority: str, participant: str, key: str, role: str, gateway: str) -> None:
    registrar = ["--as", f"{authority}/registrar", "--key", str(folder / f"authorities/{authority}/registrar.key")]
    must("keys", "new", key)
    must(
        "enrol",
        "--gateway",
        gateway,
        *registrar,
        "--participant",
        participant,
        "--public-key",
        f"{key}.pub",
        "--role",
        role,
    )
