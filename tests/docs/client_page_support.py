"""Extracts the runnable examples from the client manual and starts the movement that they need."""

from __future__ import annotations

import re
import secrets
import time
from pathlib import Path
from typing import Any

from comity.api.client.http import Client
from comity.ledger.algorithms import PrivateKey
from comity.ledger.statement import sign_statement
from comity.nodes.provisioning.rehearsal_network import Network
from tests.contracts import corridor as c

PAGE = Path(__file__).resolve().parents[2] / "docs" / "reference/client.md"
PRACTICE = "Practise without an authority"  # followed in tests/browser/test_practice.py
DOCUMENTED_GATEWAY = "http://127.0.0.1:7006"
TRUCK, CARRIER = "kz/truck/t-001", "kz/carrier/steppe"


def blocks(text: str = "") -> list[tuple[str, str]]:
    """Return the language and text of each runnable block that uses a real authority, in page order."""
    text = text or re.sub(rf"(?ms)^## {PRACTICE}$.*?(?=^## )", "", PAGE.read_text())
    return re.findall(r"```(sh|python)\n(.*?)```", text, re.DOTALL)


def start_movement(url: str, network: Network, enrolled: tuple[str, ...] = (TRUCK, CARRIER)) -> None:
    """Send the other participants' statements until the truck departs. The page itself enrols `enrolled`."""
    keys = {name: PrivateKey.generate() for name in c.CAST if name not in enrolled}
    for authority in network.authorities:
        keys[f"{authority.name}/registrar"] = PrivateKey.from_pem(authority.key("registrar").read_bytes())
    steps: list[tuple[str, str, str, dict[str, Any]]] = [
        ("registry.enrol", c.CAST[name][0], name, {"key": key.public.cose_key, "roles": list(c.CAST[name][1])})
        for name, key in keys.items()
        if name in c.CAST
    ]
    steps += [(f"declaration.{event}", iss, c.UCR, payload) for event, iss, payload in c.DECLARATION_STEPS]
    steps += [(f"escort.{event}", iss, c.MRN, payload) for _, event, iss, payload in c.ESCORT_STEPS[:4]]
    with Client(url) as client:
        for kind, iss, sub, payload in steps:
            now_s, cti = int(time.time()), secrets.token_bytes(16)
            client.submit(
                sign_statement(keys[iss], kind=kind, iss=iss, sub=sub, iat_s=now_s, cti=cti, payload=payload).raw
            )
