"""Decides whether an imported file is a consignment that is on the ledger already.

The candidates are the declarations under the file's derived UCRs, and those with its fingerprints. The fingerprints
find what was lodged with another secret or by an earlier release. The command line, the gateway and the connector
fetch candidates in their own ways, and all decide with `Search`.

## Importing twice lodges once

Comity recognises a consignment by the identifiers that its sender gave it. Equal goods prove nothing. A file is
compared with each lodged declaration, and the first rule that fits applies:

- If both have a customs number, they are the same exactly if those numbers are equal. The same applies to a `--ucr`
  that you give, and to the id of a connector's message.
- If their invoices, waybills, vehicles or containers differ, the file is a new declaration. It is also new if the
  earlier declaration was rejected.
- If they share an invoice or a waybill, or are the same file, nothing is sent. If some fields or files of `--document`
  have changed, the command fails and names them; submit the changes with `--amend REASON`.
- If the load is equal, and the identifiers are missing or sealed, the command cannot tell. It fails with
  `possibly_already_lodged`. If it is the same consignment, give the earlier `--ucr`, with `--amend` to correct it. If
  it is another truckload, give a new `--ucr`.

Spreadsheets are treated with more caution:

- If the seller and the invoice number are the same, but the truck differs, the command fails with
  `possibly_already_lodged`.
- Comity may have taken the wrong cell of a spreadsheet for the invoice number, so that two invoices look like one.
  Unless somebody has confirmed that cell, the command therefore compares your sheet with the lodged one. It fails in
  the same way if they have different numbers above their tables, and warns if it cannot open the lodged sheet. The
  console never opens that sheet, so it says only that the consignment may be lodged.

The lodged declaration's prices and parties are sealed, so the command must open them to compare them with your file. It
uses the file `.openings` that the first import saved in `--out`, or asks a gateway that has the envelope key. If it
cannot, the report says that they were not compared. A spreadsheet that names a truck then fails with
`possibly_already_lodged`.
"""

import datetime
import enum
import hashlib
import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from comity._api.documents.formats import model, registry
from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.errors import CsvEncodingError, FormatError
from comity._api.documents.formats.importing import ImportOptions, ImportResult, import_file
from comity._api.documents.formats.interface import CSV_ENCODINGS, InputFile, ReadOptions
from comity._api.documents.formats.lodging import differences
from comity._api.documents.formats.names import number_key, plain_key
from comity._api.documents.formats.ucr import is_of_another_secret, successor
from comity._contracts.declaration.private_fields import COMMITMENTS
from comity._contracts.declaration.record import INVALIDATED, REFUSED, REJECTED
from comity._contracts.queries.fingerprints import fingerprint, invoice_fingerprints

# The kinds of document that belong to one consignment, unlike a contract or a licence.
CONSIGNMENT_DOCUMENTS = (model.INVOICE, model.WAYBILL, model.ROAD_WAYBILL, "road waybill", "rail waybill")
_TRANSPORT = ("vehicles", "containers")
# What a sheet's header adds to a content, as `differences` names it.
_is_from_header = re.compile(r"vehicles|containers|delivery_terms|goods/\d+/origin").fullmatch
_DAY_MS = 86_400_000

Content = Mapping[str, Any]


class Likeness(enum.Enum):
    SAME = enum.auto()
    OTHER = enum.auto()
    UNKNOWN = enum.auto()


@dataclass(frozen=True, slots=True)
class Candidate:
    """A lodged declaration. Its content has the sealed fields and listed goods that the caller could get."""

    ucr: str
    content: Content
    number: str = ""  # under which customs accepted it
    is_own: bool = True  # false if somebody else lodged it
    is_amended: bool = False
    # The hashes of the readable files, by those of their sealed attachments, for the files that could be opened.
    opened_files: Mapping[bytes, bytes] = field(default_factory=dict)
    status: str = ""
    lodged_ms: int = 0  # zero if it is not known
    is_named: bool = False  # the sender's own id of the file leads to it
    original: Callable[[], bytes] = bytes  # opens the file that it was imported from; empty if that is not possible


@dataclass(frozen=True, slots=True)
class FileComparison:
    """The numbers of the documents whose files differ from the lodged ones, and of those that cannot be compared."""

    different: list[str]
    unchecked: list[str]

    @property
    def fields(self) -> list[str]:
        return [f"the file of document {number}" for number in self.different]


def lodged_files(ours: Mapping[str, Any], lodged: Mapping[str, Any]) -> Iterator[tuple[Mapping[str, Any], list[Any]]]:
    """Yield each of our documents that has a file, with the hashes (or None) of its lodged counterparts."""
    for document in ours.get("documents", ()):
        if "sha256" in document:
            name = document["kind"], document["number"]
            same = (each for each in lodged.get("documents", ()) if (each["kind"], each["number"]) == name)
            yield document, [each.get("sha256") for each in same]


def compare_files(ours: Mapping[str, Any], lodged: Candidate) -> FileComparison:
    """Compare the files of documents. A sealed file has a new hash each time, so it must have been opened."""
    found = FileComparison([], [])
    closed = set(lodged.content.get("attachments", ())) - lodged.opened_files.keys()
    for document, hashes in lodged_files(ours, lodged.content):
        if document["sha256"] not in (lodged.opened_files.get(each, each) for each in hashes):
            is_known = hashes and closed.isdisjoint(hashes)
            (found.different if is_known else found.unchecked).append(document["number"])
    return found


def derived_subjects(result: ImportResult) -> tuple[str, ...]:
    return (result.subject, *result.earlier_subjects)


def fingerprints(result: ImportResult) -> tuple[str, ...]:
    """Return those under which this file, or its draft, may have been lodged. There are none if a UCR was given."""
    # The console completes a sheet after its import.
    if not result.earlier_subjects or not (result.ready or (result.sheets and not result.questions)):
        return ()
    content = result.payload["content"]
    outlines = [fingerprint(content, by_number=False, with_documents=each) for each in (True, False)]
    if result.sheets:  # release 0.4.0 read no header
        headless = content | {"documents": []}
        outlines += (fingerprint(headless), fingerprint(headless | {"containers": []}))
    return tuple(dict.fromkeys((fingerprint(content), *invoice_fingerprints(content), *outlines)))


class Search:
    """Looks for a file's consignment: fetch each of `subjects`, and give those that exist to `consider`.

    Afterwards, `match` is its declaration. If there is none, `doubt` is one that may be, and `subject` is the UCR to
    lodge it under. `secret` is the one that the file's UCR was derived with.
    """

    def __init__(self, result: ImportResult, secret: bytes) -> None:
        self._result, self._secret = result, secret
        self.derived = list(dict.fromkeys(derived_subjects(result)))
        self.subject = result.subject
        self.match: Candidate | None = None
        self.doubt: Candidate | None = None

    def subjects(self, find: Callable[[str], Iterable[str]]) -> Iterator[str]:
        """Yield the derived UCRs, and then those that `find` returns for the fingerprints, until one matches."""
        seen: set[str] = set()
        found = (ucr for each in fingerprints(self._result) for ucr in find(each))
        while self.match is None:
            ucr = next((each for source in (self.derived, found) for each in source if each not in seen), None)
            if ucr is None:
                return
            seen.add(ucr)
            yield ucr

    def consider(self, candidate: Candidate, found_under: str = "") -> None:
        is_derived = (found_under or candidate.ucr) in self.derived
        verdict = compare(self._result, candidate, self._secret, is_derived=is_derived)
        if verdict is Likeness.SAME:
            self.match = candidate
        elif verdict is Likeness.UNKNOWN:
            self.doubt = self.doubt or candidate
        elif candidate.ucr == self.subject:
            self.subject = successor(self.subject, self._secret)
            self.derived.insert(0, self.subject)


def compare(result: ImportResult, candidate: Candidate, secret: bytes, *, is_derived: bool) -> Likeness:
    """Apply the rule. `is_derived` says that the candidate's UCR is one that this file would get."""
    if not result.earlier_subjects:
        return Likeness.SAME if candidate.ucr == result.subject else Likeness.OTHER
    # Anybody can lodge under a UCR of release 0.3.0, or with the same fingerprint.
    if candidate.status == REJECTED or not (candidate.is_own or candidate.ucr == result.subject):
        return Likeness.OTHER
    numbers = {candidate.number, candidate.content.get("original", {}).get("number")} - {"", None}
    if result.number and numbers:
        return Likeness.SAME if result.number in numbers else Likeness.OTHER
    if candidate.is_named:
        return Likeness.SAME
    # With one secret, a national file's UCR changes only with its identifiers or goods, sealed ones included.
    if not (is_derived or result.sheets or is_of_another_secret(candidate.ucr, secret)):
        return Likeness.OTHER
    verdict = _by_identifiers(result, candidate, is_derived=is_derived)
    # Sealed parties and vehicles may be others.
    is_hidden = not is_derived and COMMITMENTS in candidate.content
    return Likeness.UNKNOWN if verdict is Likeness.SAME and (is_hidden or _is_guess(result, candidate)) else verdict


def is_unverified(result: ImportResult, match: Candidate) -> bool:
    """Whether a match rests on an unconfirmed invoice number, and the lodged file cannot be opened to check it."""
    return bool(result.earlier_subjects) and _is_unconfirmed(result) and not match.original()


def _is_unconfirmed(result: ImportResult) -> bool:
    return bool(result.sheets) and not result.sheets[0]["confirmed"]


def _is_guess(result: ImportResult, candidate: Candidate) -> bool:
    """Whether only an unconfirmed invoice number makes two different sheets with an equal load one consignment."""
    if not _is_unconfirmed(result) or changes(result, candidate.content):
        return False
    original = candidate.original()
    if not original or hashlib.sha256(original).digest() == result.file_sha256:
        return False
    ours, readings = list(map(_numbers_in_text, result.sheets)), _readings_of(original)
    return all(each.sheets and _numbers_in_text(each.sheets[0]) not in ours for each in readings)


def _readings_of(original: bytes) -> list[ImportResult]:
    """Read a lodged file, only to compare it. The ledger does not keep a CSV file's encoding, so each is possible."""
    readings = []
    for encoding in CSV_ENCODINGS:
        options = ImportOptions(read=ReadOptions(columns={"encoding": encoding}))
        try:
            readings.append(import_file(InputFile(original), options))
        except CsvEncodingError:
            continue
        except FormatError:
            pass
        if encoding == "utf-8":
            break
    return readings


def _numbers_in_text(sheet: Mapping[str, Any]) -> list[str]:
    """Return the numbers above a table. The true invoice number is among them, and saving again keeps them."""
    above = (row for row in sheet["rows"] if row["number"] < int(sheet["layout"]["heading_row"]))
    return sorted(number for row in above for number in re.findall(r"[1-9]\d*", " ".join(row["cells"])))


def _by_identifiers(result: ImportResult, candidate: Candidate, *, is_derived: bool) -> Likeness:
    ours, lodged = result.payload["content"], candidate.content
    our_ids, their_ids = _identifiers(ours), _identifiers(lodged)
    has_documents = bool(our_ids.keys() - set(_TRANSPORT))
    is_headless = _is_headless(result, lodged)
    # A sheet's UCR is that of its invoice. The truck may have been replaced, or the invoice may be split over several.
    sealed = {each["name"] for each in lodged.get(COMMITMENTS, ())}
    comparable = our_ids.keys() & (their_ids.keys() | sealed) & set(_TRANSPORT)
    may_be_other_truck = any(our_ids[kind] != their_ids.get(kind) for kind in comparable)
    if result.sheets and is_derived and model.INVOICE in our_ids and not is_headless and may_be_other_truck:
        return Likeness.OTHER if candidate.status in (REFUSED, INVALIDATED) else Likeness.UNKNOWN
    if is_derived and has_documents and (candidate.is_amended or not (is_headless or their_ids.keys() & our_ids)):
        return Likeness.SAME  # the UCR vouches for identifiers that are sealed, or were amended since
    original = candidate.original() if is_headless or not has_documents else b""
    is_same_file = bool(original) and hashlib.sha256(original).digest() == result.file_sha256
    if original and is_headless:
        their_ids = _identifiers_in(original) | their_ids
    shared = our_ids.keys() & their_ids.keys()
    differing = {kind for kind in shared if our_ids[kind].isdisjoint(their_ids[kind])}
    may_be_reloaded = result.sheets and model.INVOICE in shared and not _differ(ours, lodged, "consignor")
    if differing - set(_TRANSPORT if may_be_reloaded else ()):
        return Likeness.UNKNOWN if candidate.is_amended and not is_headless else Likeness.OTHER
    if is_same_file and not differing:
        return Likeness.SAME
    if shared - set(_TRANSPORT):
        return _by_details(ours, lodged, is_alike=all(our_ids[kind] == their_ids[kind] for kind in shared))
    dates = _invoice_dates(ours).values()
    if is_headless and candidate.lodged_ms and any(_ms(each) > candidate.lodged_ms + _DAY_MS for each in dates):
        return Likeness.OTHER  # this invoice did not exist yet
    has_other_buyer = not has_documents and _differ(ours, lodged, "consignee")
    has_other_goods = "goods" in lodged and bool(_codes(ours)) and _codes(ours).isdisjoint(_codes(lodged))
    return Likeness.OTHER if not is_derived and (has_other_buyer or has_other_goods) else Likeness.UNKNOWN


def _by_details(ours: Content, lodged: Content, *, is_alike: bool) -> Likeness:
    """Two lodgings share a document's number. It may also be a number that was used again, or another supplier's."""
    their_dates = _invoice_dates(lodged)
    dates = [(date, their_dates[number]) for number, date in _invoice_dates(ours).items() if number in their_dates]
    if any(our[:4] != their[:4] for our, their in dates):
        return Likeness.OTHER
    is_alike = is_alike and all(our == their for our, their in dates) and not _differ(ours, lodged, "consignor")
    return Likeness.SAME if is_alike else Likeness.UNKNOWN


def _identifiers(content: Content) -> dict[str, set[str]]:
    found = defaultdict(set)
    for document in content.get("documents", ()):
        if (kind := _kind_of(document)) in CONSIGNMENT_DOCUMENTS:
            found[kind].add(number_key(document["number"]))
    found["vehicles"] = {plain_key(each["id"]) for each in content.get("vehicles", ())}
    found["containers"] = set(content.get("containers", ()))
    return {kind: numbers for kind, numbers in found.items() if numbers}


def _kind_of(document: Content) -> str:
    """A document may be lodged under its national code."""
    formats = (each for each in registry.formats().values() if document.get("code_list") in each.countries)
    tables = (CodeTables().get(each.document_table) for each in formats if each.document_table)
    return next((table.to_standard(document["kind"]) for table in tables), document["kind"])


def _identifiers_in(original: bytes) -> dict[str, set[str]]:
    found: dict[str, set[str]] = defaultdict(set)
    for reading in _readings_of(original):
        for kind, numbers in _identifiers(reading.payload.get("content", {})).items():
            found[kind] |= numbers
    return dict(found)


def _is_headless(result: ImportResult, lodged: Content) -> bool:
    """Whether a sheet is compared with a lodging that has no invoice, as release 0.4.0 made them."""
    is_sealed = any(each["name"].startswith("documents/") for each in lodged.get(COMMITMENTS, ()))
    return bool(result.sheets) and not is_sealed and model.INVOICE not in _identifiers(lodged)


def _invoice_dates(content: Content) -> dict[str, str]:
    invoices = (each for each in content.get("documents", ()) if each["kind"] == model.INVOICE and "date" in each)
    return {number_key(each["number"]): each["date"] for each in invoices}


def _ms(date: str) -> int:
    return (datetime.date.fromisoformat(date) - datetime.date(1970, 1, 1)).days * _DAY_MS


def _differ(ours: Content, lodged: Content, party: str) -> bool:
    return party in ours and party in lodged and plain_key(ours[party]) != plain_key(lodged[party])


def _codes(content: Content) -> set[str]:
    return {item["hs"][:6] for item in content["goods"] if "hs" in item}


def reason_for_doubt(result: ImportResult, doubt: Candidate) -> str:
    ours, theirs = (_identifiers(each).get(model.INVOICE, set()) for each in (result.payload["content"], doubt.content))
    if ours.isdisjoint(theirs) and not (result.sheets and ours and doubt.ucr == result.subject):
        return "no invoice, waybill or customs number that can be read here confirms it"
    here, there = _details(result.payload["content"]), _details(doubt.content)
    pairs = [f"{name} {there[name]} there, {text} here" for name, text in here.items() if there.get(name, text) != text]
    shown = "; ".join(pairs) or "its seller or transport cannot be read here"
    return f"with the same invoice number it may also be another part of that invoice ({shown:.400})"


def _details(content: Content) -> dict[str, str]:
    details = {
        "vehicle": "/".join(each["id"] for each in content.get("vehicles", ())),
        "container": "/".join(content.get("containers", ())),
        "date": "/".join(_invoice_dates(content).values()),
        "seller": content.get("consignor", ""),
    }
    return {name: text for name, text in details.items() if text}


def _with_aeo_numbers_of(lodged: Content, ours: Content) -> Content:
    """Return a `DecMessage`'s content with its foreign party's code as it was lodged, if that is the same text.

    Releases up to 0.10.0 took more codes for AEO numbers, some with a wrong country. The same file is no amendment.
    """
    fields, before = ours.get("national_fields", []), lodged.get("trusted_traders", [])
    codes = {each["text"] for each in fields if each["name"].startswith("CN:Overseas")}
    traders = {(each["role"], each["number"]) for each in ours.get("trusted_traders", ())}
    moved = {(each["role"], each["number"]) for each in before if each["number"] in codes}
    is_same = traders | moved == {(each["role"], each["number"]) for each in before}
    if not before or not is_same or ours.get("original", {}).get("format") != "cn-decmessage":
        return ours
    remaining = [each for each in fields if each["text"] not in {number for _, number in moved}]
    others = {name: value for name, value in ours.items() if name != "national_fields"}
    return others | {"trusted_traders": before} | ({"national_fields": remaining} if remaining else {})


def changes(result: ImportResult, lodged: Content) -> list[str]:
    """Return the fields in which a file differs from its declaration. A header that was not read then is no change."""
    ours = _with_aeo_numbers_of(lodged, result.payload["content"])
    if not _is_headless(result, lodged):
        return differences(ours, lodged)
    others = [each for each in ours.get("documents", ()) if each["kind"] != model.INVOICE]
    found = differences({**ours, "documents": others}, lodged)

    def was_stated(name: str) -> bool:
        _, *place = name.split("/")
        return bool(lodged["goods"][int(place[0])].get(place[1]) if place else lodged.get(name))

    return [name for name in found if not _is_from_header(name) or was_stated(name)]
