"""A format declares its receipts and number forms, so that a new country needs no change elsewhere."""

import json
from dataclasses import replace

from comity._api.documents.formats import registry
from comity._api.documents.formats.interface import InputFile, ReadOptions, ReceiptForm
from comity._api.documents.formats.receipts import NationalReceipt
from comity._api.documents.inbound.inputs import group_inputs, read_input
from comity._api.gateway.routes.records.formats import _format_entries
from tests.support.commands import run_command


def test_the_receipts_of_a_new_format_are_read_and_it_is_listed(monkeypatch):
    def read(file, tables):
        return [NationalReceipt("R", "release", "released", number=file.data.split()[1].decode())]

    form = ReceiptForm(lambda file: file.data.startswith(b"RELEASED "), read, lambda file: frozenset())
    new = replace(registry.formats()["eaeu-r055"], name="uz", countries=("UZ",), numbers=(), receipts=form)
    formats = {**registry.formats(), "uz": new}
    monkeypatch.setattr(registry, "formats", lambda: formats)
    (group,) = group_inputs(read_input(InputFile(b"RELEASED 27001/28.12.2026/0000123"), ReadOptions()))
    assert (group.number, group.decides) == ("27001/28.12.2026/0000123", True)
    assert [(each["countries"], each["receipts"]) for each in _format_entries()][-1] == (["UZ"], True)


def test_each_example_number_is_identified_as_its_countrys():
    forms = registry.number_forms()
    found = json.loads(run_command("identify", "--json", *(each.example for each in forms)).stdout)
    assert [each["readings"][0]["kind"] for each in found] == ["cn_number", "kz_number", "ru_number"]
