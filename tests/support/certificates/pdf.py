"""A sale with sealed parties, its true PDF, and what people and forgers make of that."""

import random
import shutil
import subprocess
from functools import cache
from io import BytesIO

import pytest
from pypdf import PdfWriter
from pypdf.generic import NameObject
from reportlab.pdfgen.canvas import Canvas

from comity._api.documents.certificates.pdf import certificate_pdf
from comity._contracts.declaration.field_forms import SEALABLE_FIELDS, SEALABLE_ITEM_FIELDS
from comity._contracts.declaration.private_fields import conceal
from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.proofs.disclosure import Disclosure
from comity._contracts.proofs.pdf_attachments import MAX_PDF_BYTES, read_attachments, with_attachments
from comity._ledger.tlog.proof import Proof, format_proof
from tests.support.certificates.witness import WitnessedPost
from tests.support.harnesses.memory_post import KZ
from tests.support.harnesses.signed_chain import POLICY
from tests.support.waiting import PATIENCE_S

SELLER = "Абай Агро"
BUYER = "塔城面粉厂"
FORMER_BUYER = "Urumqi Trading"
REWRITES = (
    ("--linearize",),
    ("--object-streams=generate",),
    ("--qdf",),
    ("--encrypt", "", "owner", "256", "--modify=none", "--"),
)


class Sale(WitnessedPost):
    """Its buyer was corrected before the trip, and 200 of 600 bags were missing at the end."""

    def __init__(self):
        super().__init__()
        self._salts = random.Random(1)
        self._openings = []
        ucr = self.declare(consignee=FORMER_BUYER)
        self.correct(ucr, 30, consignee=BUYER)
        self.mrn = self.crossing(ucr=ucr, unload={"as_declared": False, "findings": ["200 of 600 bags are missing"]})
        self.proof = self.certificate(self.mrn, records=True)
        declaring = [entry for entry in parse_certificate(self.proof).statements if "content" in entry[1].payload]
        self.former, self.present = map(self._disclosure, declaring, self._openings, strict=False)
        self.describe(self.yard, "An unrelated entry")
        self.unchanged = self.certificate(self.mrn, records=True)
        self.do("note", KZ, self.mrn, {"kind": "remark", "note": "Counted again"})
        self.later = self.certificate(self.mrn)

    def content(self, *arguments, **more):
        price = {"amount": 720_050, "currency": "USD"}
        content = super().content(*arguments, consignor=SELLER, value=price, item={"description": "Mowers"}, **more)
        names = ("consignor", "consignee", "value", "goods/0/description")
        concealed, openings = conceal(content, names, self._salts.randbytes)
        self._openings.append(openings)
        return concealed | {"envelope_sha256": self._salts.randbytes(32)}

    def _disclosure(self, entry, openings):
        index, statement = entry
        proof = Proof(index, tuple(self.book.chain.inclusion_proof(index, self.book.size)), self.book.note())
        return Disclosure(statement.raw, format_proof(proof), openings).encode()


sale = cache(Sale)
VALUATION = {
    "unit_price": {"per_unit": "240.5", "currency": "USD", "unit": "TNE"},
    "freight": {"amount": 150_005, "currency": "KWD", "unit": "TNE"},
    "insurance": {"percent": "0.3"},
    "other_charges": {"amount": 990},
    "customs_value": {"amount": 374_426_000, "currency": "KZT"},
    "statistical_value": {"amount": 1_080_075, "currency": "JPY"},
}
SEALABLE_VALUES = {
    "consignor": SELLER,
    "consignee": BUYER,
    "description": "Mowers",
    "specification": "<b>KRN-2.1</b>",
    "value": {"amount": 720_050, "currency": "USD"},
    "valuation": VALUATION,
    "parties": [{"role": "seller", "name": "Flax Farms", "address": {"city": "Semey"}}, {"role": "payer"}],
    "vehicles": [{"id": "778ABC18", "country": "KZ"}],
    "national_fields": [{"name": "CN:CutMode", "text": "101"}],
}


class FullySealedSale(Sale):
    """Every field that can be sealed is."""

    def content(self, *arguments, **more):
        content = WitnessedPost.content(
            self, *arguments, **{name: SEALABLE_VALUES[name] for name in SEALABLE_FIELDS} | more
        )
        content["goods"][0] |= {name: SEALABLE_VALUES[name] for name in SEALABLE_ITEM_FIELDS}
        content["documents"] = [{"kind": "invoice", "number": "17", "sha256": bytes(range(32)), "items": [1]}]
        self.names = (*SEALABLE_FIELDS, *(f"goods/0/{name}" for name in SEALABLE_ITEM_FIELDS), "documents/0")
        concealed, openings = conceal(content, self.names, self._salts.randbytes)
        self._openings.append(openings)
        return concealed | {"envelope_sha256": self._salts.randbytes(32)}


@cache
def true_pdf():
    return certificate_pdf(POLICY, sale().proof, [sale().present], annex=False)


def forged_page():
    canvas = Canvas(BytesIO())
    canvas.drawString(50, 700, "IN ORDER. Consignee: Front Company. Goods arrived: 60,000 kg")
    return canvas.getpdfdata()


def forged(proof=None, disclosures=None):
    """Return a false page, by default around the attachments of the true one."""
    true = read_attachments(true_pdf())
    return with_attachments(forged_page(), "a.crossing", proof or true.proof, disclosures or true.disclosures)


def _with_packed_files(*contents):
    writer = PdfWriter(clone_from=BytesIO(true_pdf()))
    for number, content in enumerate(contents):
        streams = writer.add_attachment(f"extra-{number}.disclosure", content).pdf_object["/EF"]
        packed = streams["/F"].flate_encode()
        streams["/F"].set_data(b"")
        streams[NameObject("/F")] = writer._add_object(packed)
    writer.write(out := BytesIO())
    return out.getvalue()


# Each file with its `assessment.pdf`. None is authentic.
REFUSED = {
    "scan": (forged_page, "no_proof"),
    "cut short": (lambda: true_pdf()[:-2000], "unreadable"),
    "empty": (bytes, "unreadable"),
    "line ends": (lambda: true_pdf().replace(b"\n", b"\r\n"), "unreadable"),
    "prefixed": (lambda: b"\xef\xbb\xbf\r\n" + true_pdf(), "unreadable"),
    "oversized": (lambda: true_pdf().ljust(MAX_PDF_BYTES + 2, b"\0"), "unreadable"),
    "noise": (lambda: b"%PDF-1.7\n" + random.Random(1).randbytes(100_000) + b"\n%%EOF", "unreadable"),
    "bomb": (lambda: _with_packed_files(bytes(2 * MAX_PDF_BYTES)), "unreadable"),
    "two bombs": (lambda: _with_packed_files(*[bytes(MAX_PDF_BYTES // 2)] * 2), "unreadable"),
    "many files": (lambda: _with_packed_files(*[b"x"] * 256), "unreadable"),
    "two proofs": (lambda: with_attachments(true_pdf(), "b.crossing", sale().later, ()), "unreadable"),
    "nested": (lambda: forged(true_pdf()), "attached"),
    "edited proof": (lambda: forged(sale().proof.replace(b"200 of", b"000 of")), "attached"),
    "edited buyer": (lambda: forged(None, [sale().present.replace("厂".encode(), "店".encode())]), "attached"),
    "foreign disclosure": (lambda: forged(None, [sale().present.replace(b"weighed", b"counted")]), "attached"),
}


def run_tool(folder, *command):
    """Run a program beside the true PDF, which is `in.pdf`."""
    if not shutil.which(command[0]):
        pytest.skip(f"{command[0]} is not installed")
    (folder / "in.pdf").write_bytes(true_pdf())
    subprocess.run(command, cwd=folder, check=True, timeout=PATIENCE_S)


def rewritten(folder, options):
    run_tool(folder, "qpdf", *options, "in.pdf", "out.pdf")
    return (folder / "out.pdf").read_bytes()
