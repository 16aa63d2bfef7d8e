"""How `comity governance propose` converts its options into changes."""

from types import SimpleNamespace

import pytest

from comity._nodes.registrar.proposed_changes import _legal_basis_changes


@pytest.mark.parametrize(
    ("asked", "change"),
    [
        ("Smart Customs ;\uff14;2026-01-01", {"article": "4", "from": "2025-07-01", "to": "2026-01-01"}),
        ("Smart Customs;\uff15;", {"article": "\uff15", "from": "2024-01-01"}),  # as an earlier version accepted it
        ("Smart\u00a0Customs;6;2026-01-01", {"article": "6", "to": "2026-01-01"}),
    ],
)
def test_a_legal_basis_is_proposed_in_canonical_form(asked: str, change: dict[str, str]) -> None:
    register = [
        {"agreement": "Smart Customs", "article": "4", "effective": "2025-07-01"},
        {"agreement": "Smart Customs", "article": "\uff15", "effective": "2024-01-01"},
    ]
    client = SimpleNamespace(governance=lambda: {"legal_basis": register})
    assert _legal_basis_changes(client, (asked,)) == [{"legal_basis": {"agreement": "Smart Customs", **change}}]
