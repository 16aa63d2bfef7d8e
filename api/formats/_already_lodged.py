"""Decides whether an imported file is a declaration that is on the ledger already.

The candidates are the declarations under the file's derived UCRs, and those with its fingerprints. The fingerprints
find what was lodged with another secret: under an earlier key, or in the console. The command line, the gateway and
the connector fetch candidates in their own ways, and all decide here.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from comity.api.formats.importing import ImportResult
from comity.api.formats.lodging import differences
from comity.api.formats.ucr import _is_of_another_secret
from comity.contracts.declaration.private_fields import COMMITMENTS
from comity.contracts.queries._fingerprints import fingerprint

# The fields from which a UCR is derived, as `differences` names them.
_is_identifying = re.compile(
    r"consignor|consignee|vehicles|documents|goods|goods/\d+/(hs|description|net_mass_g|gross_mass_g|quantities)"
).fullmatch


@dataclass(frozen=True, slots=True)
class Candidate:
    """A lodged declaration. Its content has the sealed fields and listed goods that the caller could get."""

    ucr: str
    content: Mapping[str, Any]
    number: str = ""  # under which customs accepted it
    is_own: bool = True  # false if somebody else lodged it
    is_amended: bool = False
    # The hashes of the readable files, by those of their sealed attachments, for the files that could be opened.
    opened_files: Mapping[bytes, bytes] = field(default_factory=dict)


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
    if not result.earlier_subjects or not result.ready:
        return ()
    content = result.payload["content"]
    outlines = (fingerprint(content, by_number=False, with_documents=each) for each in (True, False))
    return tuple(dict.fromkeys((fingerprint(content), *outlines)))


def candidate_subjects(result: ImportResult, find: Callable[[str], Iterable[str]]) -> Iterator[str]:
    """Yield the derived UCRs, and then those that `find` returns for the fingerprints."""
    yield from derived_subjects(result)
    for each in fingerprints(result):
        yield from find(each)


def is_doubtful_match(result: ImportResult, candidate: Candidate) -> bool:
    """Return whether only the open fields tie the file to a candidate, whose sealed parties may be others."""
    numbers = (candidate.number, candidate.content.get("original", {}).get("number"))
    is_identified = candidate.ucr in derived_subjects(result) or (bool(result.number) and result.number in numbers)
    return not is_identified and COMMITMENTS in candidate.content


def is_same_declaration(result: ImportResult, candidate: Candidate, secret: bytes) -> bool:
    """Return whether the file is a version of the candidate. `secret` is the one that its UCR was derived with."""
    if candidate.ucr == result.subject:
        return True
    if not candidate.is_own:  # anybody can lodge under a UCR of release 0.3.0, or with the same fingerprint
        return False
    number = candidate.number or candidate.content.get("original", {}).get("number")
    if result.number and number:  # two customs numbers are two declarations, however alike
        return result.number in (number, candidate.content.get("original", {}).get("number"))
    if candidate.ucr in result.earlier_subjects:
        return True
    if not _is_of_another_secret(candidate.ucr, secret):  # then the same consignment would have had the same UCR
        return False
    if candidate.is_amended:
        return True
    ours, lodged = result.payload["content"], candidate.content
    unseen = {} if "goods" in lodged else {name: ours.get(name, []) for name in ("goods", "documents")}
    return not any(map(_is_identifying, differences(ours, {**lodged, **unseen})))
