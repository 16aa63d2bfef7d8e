"""What the connector tells a national system about an export file that it cannot lodge."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from comity._api.connect.inputs.exports import BadMessageError, ExportPlanner
from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.interface import InputFile


def test_a_refusal_lists_the_place_and_english_text_of_each_problem_without_its_code():
    records = SimpleNamespace(authority="kz-kgd", contract_version=lambda name: 3)
    planner = ExportPlanner(records, None, None, SimpleNamespace(authorities=()), CodeTables(), None, b"secret")
    file = InputFile(b"Description,HS code,Origin\nTea,090210,Atlantis\n")
    with pytest.raises(BadMessageError) as refused:
        next(planner.intents(SimpleNamespace(carrier="", sheet_fields={}, mappings=None), file, b""))
    assert str(refused.value).startswith(
        "items[0].origin: C2: 2: expected a country, got …: write its two-letter code of ISO 3166-1, "
        "or add it to [countries] in the mapping; "
    )
