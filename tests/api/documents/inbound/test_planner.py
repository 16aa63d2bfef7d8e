"""The planner finds the exports of an import, and gives each its steps."""

import pytest

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.inbound.inputs import read_groups, read_input
from comity._api.documents.inbound.planner import FileOptions, ImportPlanner
from tests.support.formats.decmessage import NUMBER, example, receipt
from tests.support.formats.wco import lodged


class Exports:
    """Exports by UCR, each with an import of `NUMBER` in the given state."""

    def __init__(self, **states):
        self._states = states

    def export(self, ucr):
        declared = {"number": NUMBER, "state": self._states[ucr], "figures": None, "receipt": None}
        imports = [declared | {"since": {"time_ms": 0}}]
        return {"ucr": ucr, "version": 1, "numbers": {"KZ": None, "CN": None}, "imports": imports}

    def export_with_number(self, number):
        return None

    def ucrs_naming(self, number):
        return list(self._states) if number == NUMBER else []

    def trucks_of(self, ucr):
        return []


def planned(exports, *files, number="", ucr=""):
    (group,) = read_groups(map(InputFile, files), ReadOptions(), number, without_values=True)
    batches = ImportPlanner(exports).find_and_plan(group, FileOptions(is_supervised=True, ucr=ucr))
    return [(batch.ucr, step.event or step.result) for batch in batches for step in batch.steps]


def test_a_receipt_goes_to_every_export_on_which_its_import_is_in_force():
    exports = Exports(A="declared", B="cancelled", C="declared")
    assert planned(exports, receipt("P")) == [("C", "release_import"), ("A", "release_import")]


def test_a_receipt_goes_only_to_the_export_that_the_user_names():
    assert planned(Exports(A="declared", C="declared"), receipt("P"), ucr="C") == [("C", "release_import")]


def test_the_figures_of_a_shared_import_are_recorded_on_no_export():
    exports = Exports(A="declared", C="declared")
    assert planned(exports, example("cn-import.xml"), number=NUMBER) == [("A", "conflict")]


def test_a_receipt_without_an_export_is_reported_as_unknown():
    assert planned(Exports(), receipt("P")) == [("", "unknown_declaration")]


def test_wco_xml_is_not_taken_for_an_import_declaration():
    with pytest.raises(FormatError, match="WCO XML: expected"):
        read_input(InputFile(lodged()), ReadOptions())
