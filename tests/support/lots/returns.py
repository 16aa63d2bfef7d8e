"""China's files about a direct return: an import declaration with the trade mode 4500, and its receipts."""

from dataclasses import replace
from functools import cache

from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.inbound.inputs import Group, read_input
from comity._api.documents.inbound.procedure import plan
from tests.support.paths import ROOT

EXAMPLE = ROOT / "docs/examples/cn-import.xml"
RELEASE = (
    "<DEC_RESULT><CUS_CIQ_NO>I1</CUS_CIQ_NO><ENTRY_ID>940520261000000001</ENTRY_ID>"
    "<NOTICE_DATE>2026-11-17T10:00:00</NOTICE_DATE><CHANNEL>P</CHANNEL></DEC_RESULT>"
)


def return_file(ucr=""):
    note = f"<NoteS>UCR:{ucr}</NoteS>" if ucr else ""
    return EXAMPLE.read_bytes().replace(b"0110</TradeMode>", f"4500</TradeMode>{note}".encode())


@cache
def _files():
    files = (return_file(), RELEASE.encode())
    return [read_input(InputFile(each, "return.xml"), ReadOptions(CodeTables()))[0] for each in files]


def return_statements(number, figures):
    """Return the events and payloads that Comity makes of a released return, if it does not know the truck."""
    declaration, receipt = _files()
    group = Group(number, replace(declaration, figures=figures), [receipt])
    return [(step.event, dict(step.payload)) for step in plan(group, None) if step.event]
