"""Model-written Chinese declarations and receipts, and third parties' samples where the shared data is present."""

from comity._api.documents.formats import registry
from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.formats.report import Report
from tests.support.paths import ROOT
from tests.support.plugins.policy import REFERENCE_DATA

EXAMPLES = ROOT / "docs/examples"
SHARED = REFERENCE_DATA / "national"
NUMBER = "940520261000000017"


def example(name, *changes):
    """An example file with pieces of its text replaced, each at its first place."""
    text = (EXAMPLES / name).read_text(encoding="utf-8")
    for old, new in changes:
        if old not in text:
            raise ValueError(f"not in {name}: {old}")
        text = text.replace(old, new, 1)
    return text.encode()


def read(data, options=None):
    report = Report()
    return registry.read(InputFile(data), options or ReadOptions(), report)[1], report


def receipt(code, time="10:00:00", number=NUMBER, reference="I20260000000000017"):
    return (
        f"<DEC_RESULT><CUS_CIQ_NO>{reference}</CUS_CIQ_NO><ENTRY_ID>{number}</ENTRY_ID>"
        f"<NOTICE_DATE>2026-11-03T{time}</NOTICE_DATE><CHANNEL>{code}</CHANNEL><NOTE>备注</NOTE></DEC_RESULT>"
    ).encode()
