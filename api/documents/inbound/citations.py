"""Finds the export of an import declaration that has no UCR, by the other country's customs number in it.

### A broker's own file

A broker's R.055 has no UCR. If the file was made from a connector's draft, that draft's id identifies the export.
Otherwise the file must cite exactly one of China's export numbers among its documents.

A number can be mistyped, so the file must also have a plate or a container of that export. A connector knows a truck's
plate once the truck has loaded. Of an export's trucks that have already arrived, it knows only the latest 64.

A later file for the same import is found by the import's own number (`CustomsDeclarationIdDetails`), and must cite no
other export. That number alone is not enough if the file's procedure could refuse the goods or has changed, or if the
file cites an unknown export. The file must then also cite the right export, or have one of its plates or containers.

If no export is found, nothing is signed. The connector waits if the cited export is not on the ledger yet, or still has
goods to load. Otherwise an officer can check the file, and record it with `comity inbound record FILE --ucr UCR`.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from comity._api.documents.formats.model import Declaration
from comity._api.documents.formats.report import Report
from comity._contracts.declaration.export_trucks import is_far_beyond
from comity._contracts.declaration.procedure_marks import POSSIBLY_REFUSING, UNKNOWN, procedure_in
from comity._contracts.kernel.identifiers import CnNumber, IdentifierError
from comity._contracts.kernel.released_tables import parse_national_number_1
from comity._contracts.kernel.typed_plates import typed_vehicle, without_chinese
from comity._ledger.parsing.codes import normalise_code

_View = Mapping[str, Any]

CITED_COUNTRY = "CN"
_CHINESE_NUMBER = re.compile(r"(?<![0-9])[0-9]{18}(?![0-9])")
_DOCUMENT_NUMBER = re.compile(r"/(?:Presented|Preceding)DocDetails(?:\[[0-9]+\])?/DocId$")
_PLATE = "/TransportMeansRegId"
# Some systems put a tractor and its trailer into one element.
_BETWEEN_PLATES = re.compile("[/,;]")
_WHO_CAN_ACT = "The broker can correct the file, or an officer can record it with `comity inbound record --ucr`"


@dataclass(frozen=True, slots=True)
class Citation:
    """The export numbers that a file cites, and its plates and containers in the form in which they are compared."""

    numbers: tuple[str, ...] = ()
    equipment: frozenset[str] = frozenset()


class CitationError(Exception):
    """A file's citation does not lead to one export. With `may_fit_later`, it may once the ledger has more."""

    def __init__(self, reason: str, ucr: str = "", *, may_fit_later: bool = False) -> None:
        super().__init__(f"{reason}. {_WHO_CAN_ACT}")
        self.ucr = ucr
        self.may_fit_later = may_fit_later


def citation_in(declaration: Declaration, report: Report) -> Citation:
    """`report` has the file's values, among them preceding documents and inland vehicles, which the model lacks."""
    texts = ("".join(value.text.split()) for value in report.values if _DOCUMENT_NUMBER.search(value.path))
    numbers = {number for text in texts for number in _CHINESE_NUMBER.findall(text) if _is_export_number(number)}
    plates = (value.text for value in report.values if _PLATE in value.path and "@" not in value.path)
    containers = (*declaration.containers, *(each for item in declaration.items for each in item.containers))
    equipment = (*(part for text in plates for part in _BETWEEN_PLATES.split(text)), *containers)
    return Citation(tuple(sorted(numbers)), frozenset(filter(_has_digit, map(_comparable, equipment))))


def cited_export(
    citation: Citation, export_of: Callable[[str], _View | None], trucks_of: Callable[[str], Iterable[_View]]
) -> str:
    """Return the UCR of the cited export, given its view by number and its trucks' by UCR. Raise CitationError."""
    if len(citation.numbers) > 1:
        raise CitationError(
            f"it cites several exports ({', '.join(citation.numbers):.200}), and does not say which items are whose"
        )
    (number,) = citation.numbers
    if not citation.equipment:
        raise CitationError(f"it cites the export {number}, but has no plate or container to confirm that number")
    export = export_of(number)
    if export is None:
        raise CitationError(f"it cites the export {number}, which the ledger does not have", may_fit_later=True)
    if _shares_equipment(citation, export, trucks_of):
        return str(export["ucr"])
    reason = f"it cites the export {number}, but none of its plates and containers is one of that export"
    if _has_goods_to_load(export):
        raise CitationError(f"{reason} so far", export["ucr"], may_fit_later=True)
    raise CitationError(reason, export["ucr"])


def check_citation(citation: Citation, export: _View, export_of: Callable[[str], _View | None]) -> None:
    """Raise CitationError if a file that something else links to this export cites another one instead."""
    if _cites(citation, export):
        return
    for number in citation.numbers:
        if export_of(number) is not None:
            raise CitationError(f"it cites the export {number}, but its own number or id is that of {export['ucr']}")


def check_own_number(
    citation: Citation, number: str, procedure: str, export: _View, trucks_of: Callable[[str], Iterable[_View]]
) -> None:
    """Raise CitationError if a doubtful file is linked only by its own number, which can be mistyped."""
    recorded = [each["figures"] for each in export["imports"] if each["number"] == number and each["figures"]]
    if procedure == UNKNOWN:
        doubt = f"its procedure is missing or unknown, and its own number or id is that of {export['ucr']}"
    elif procedure in POSSIBLY_REFUSING:
        doubt = f"its procedure may refuse the goods of {export['ucr']}"
    elif any(procedure_in(figures) != procedure for figures in recorded):
        doubt = f"it has another procedure than the import that is recorded for {export['ucr']}"
    elif citation.numbers and export["numbers"].get(CITED_COUNTRY):
        doubt = f"its own number or id is that of {export['ucr']}"
    else:
        return
    if not _cites(citation, export) and not _shares_equipment(citation, export, trucks_of):
        raise CitationError(f"{doubt}, but it neither cites that export nor has one of its plates or containers")


def _cites(citation: Citation, export: _View) -> bool:
    return not set(citation.numbers).isdisjoint(export["numbers"].values())


def _shares_equipment(citation: Citation, export: _View, trucks_of: Callable[[str], Iterable[_View]]) -> bool:
    return any(_is_among(_comparable(each), citation.equipment) for each in _equipment_of(export, trucks_of))


def _is_export_number(text: str) -> bool:
    with suppress(IdentifierError):
        number = parse_national_number_1(CITED_COUNTRY, text)
        return isinstance(number, CnNumber) and not number.is_import
    return False


def _comparable(text: str) -> str:
    """Reduce a plate or a container's number to its letters and digits."""
    with suppress(IdentifierError):
        text = typed_vehicle(text, CITED_COUNTRY).partition("/")[2]
    return "".join(filter(str.isalnum, normalise_code(text)))


def _is_among(recorded: str, cited: frozenset[str]) -> bool:
    """A Kazakh system may leave out the province of a Chinese plate."""
    return recorded in cited or without_chinese(recorded) in cited


def _has_digit(text: str) -> bool:
    return any(map(str.isdigit, text))


def _equipment_of(export: _View, trucks_of: Callable[[str], Iterable[_View]]) -> Iterator[str]:
    yield from export["content"]["containers"]
    for movement in trucks_of(export["ucr"]):
        yield from filter(None, (movement["vehicle"], movement["trailer"], *movement["containers"]))


def _has_goods_to_load(export: _View) -> bool:
    gross_mass_g = export["content"]["gross_mass_g"]
    consignment = export.get("consignment")
    return not consignment or is_far_beyond(gross_mass_g, gross_mass_g - consignment["to_come_g"])
