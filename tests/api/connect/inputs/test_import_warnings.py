"""A connector logs what the command would say about an import's file, because nobody else sees that file."""

import pytest

from tests.api.connect.inputs.office_support import open_office
from tests.support.formats.decmessage import NUMBER, example, receipt
from tests.support.harnesses.memory_post import CN_SYSTEM
from tests.support.lots.lot import Lot


@pytest.mark.parametrize(("header_kg", "warnings"), [(33000, 0), (23000, 1)])
def test_a_header_that_contradicts_its_items_is_logged_once(tmp_path, monkeypatch, caplog, header_kg, warnings):
    lot = Lot(1)
    lot.post.do("declaration.declare_import", CN_SYSTEM, lot.ucr, {"number": NUMBER})
    declaration = example("cn-import.xml").replace(b"<NetWt>33000", b"<NetWt>%d" % header_kg)
    with open_office(tmp_path, monkeypatch, CN_SYSTEM, world=lot.post) as office:
        for file in (declaration, example("cn-receipts/1-saved.xml"), receipt("P")):
            office.send(file)
        assert (office.waiting, office.dead) == ({}, {})
    assert caplog.text.count("the net mass in kg is …, but the items add up to …") == warnings
