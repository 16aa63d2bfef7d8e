"""What a format provides (`Format`), what it is given, and what an export returns (`DeclarationDraft`)."""

import datetime
import uuid
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.model import Declaration
from comity._api.documents.formats.previous_leg import PreviousLeg
from comity._api.documents.formats.profiles.completion import FilledField
from comity._api.documents.formats.profiles.profile import Profile, ProfileForm
from comity._api.documents.formats.receipts import NationalReceipt
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.xml import outline
from comity._api.messages import Message, message_json, plain
from comity._contracts.declaration.procedure_marks import OTHER, RELEASE
from comity._contracts.kernel.identify import IdentifierKind

MAX_FILE_BYTES = 16 * 1024 * 1024
# What a user may state as the encoding of a CSV file. KZ-1048 is Windows-1251 with the Kazakh letters.
CSV_ENCODINGS = ("utf-8", "kz1048", "windows-1251", "gb18030", "windows-1252", "utf-16")


@dataclass(frozen=True)
class InputFile:
    """A file to import. Its name is for messages only: formats are detected by content."""

    data: bytes
    name: str = ""

    @cached_property
    def xml_outline(self) -> tuple[tuple[str, str], ...]:
        """Namespace and name of the outermost elements, root first. Empty if the file is not XML."""
        return outline(self.data)

    def has_element(self, name: str, namespace_prefix: str = "") -> bool:
        """Whether this element is the root, or lies just inside a wrapper."""
        return any(each == name and namespace.startswith(namespace_prefix) for namespace, each in self.xml_outline)


@dataclass(frozen=True, slots=True)
class ReadOptions:
    tables: CodeTables = field(default_factory=CodeTables)
    columns: Mapping[str, Any] = field(default_factory=dict)  # a saved column mapping, for spreadsheets
    sheet: str = ""  # the sheet to read, if a workbook has several
    saved: Sequence[Mapping[str, Any]] = ()  # mappings, of which the one that has the sheet's headings applies
    previous: PreviousLeg = field(default_factory=PreviousLeg)  # for crossing certificates
    # Where the declaration can be lodged, as far as the user or the network says. For files that name no country.
    countries: Sequence[str] = ()
    has_other_files: bool = False  # that are about the same consignment, and are read with the same mapping
    file_number: int = 1  # among the spreadsheets of the consignment, for keys such as `file2.items`
    given_fields: Sequence[str] = ()  # that the user gives in place of what the file says


@dataclass(frozen=True, slots=True)
class WriteOptions:
    tables: CodeTables = field(default_factory=CodeTables)
    version: str = ""  # one of `Format.versions`; empty for the first
    created: datetime.datetime | None = None  # for formats that record when a file was made
    reference: uuid.UUID | None = None  # the id of the message, which answers repeat
    profiles: tuple[Profile, ...] = ()  # of importers: that of the consignee completes the draft


def short_reference(reference: uuid.UUID) -> str:
    """Return a message's id for formats that have only 18 characters for it."""
    return f"C{reference.hex[-17:].upper()}"


@dataclass(frozen=True, slots=True)
class MissingField:
    """Something that the importer must still supply: the element of the national format, and what goes there."""

    element: str
    what: Message


@dataclass(frozen=True, slots=True)
class DeclarationDraft:
    """A national declaration to complete. Its values are the ledger's or follow from them, except those in `filled`."""

    content: bytes
    missing: tuple[MissingField, ...] = ()
    notes: tuple[Message, ...] = ()  # values that the format has no place or code for, and conversions to check
    media_type: str = "application/xml"
    filled: tuple[FilledField, ...] = ()  # from the importer's profile

    def as_dict(self) -> dict[str, Any]:
        return plain(
            {
                "media_type": self.media_type,
                "draft": self.content.decode(),
                "missing": [
                    {"element": each.element, "what": each.what} | message_json(each.what) for each in self.missing
                ],
                "filled": [
                    {"element": each.element, "value": each.value, "source": each.source} | message_json(each.source)
                    for each in self.filled
                ],
                "notes": list(self.notes),
                "note_messages": [message_json(note) for note in self.notes],
            }
        )


@dataclass(frozen=True, slots=True)
class NumberForm:
    """The form of a country's declaration numbers, for hints and for correcting what people type."""

    country: str
    kind: IdentifierKind
    example: str


@dataclass(frozen=True, slots=True)
class ReceiptForm:
    """The receipts of one format. `detect` never raises; `read` raises FormatError."""

    detect: Callable[[InputFile], bool]
    read: Callable[[InputFile, CodeTables], Sequence[NationalReceipt]]
    # The references by which receipts name a declaration's file before it has a customs number.
    references: Callable[[InputFile], frozenset[str]]


@dataclass(frozen=True, slots=True)
class NationalProcedure:
    """What a declaration does with goods from abroad. `kind` is one of `contracts.declaration.import_procedures`.

    A re-export is read as a refusal, which it is only if it goes to the exporter's country.
    """

    kind: str = RELEASE
    code: str = ""
    is_re_export: bool = False
    destination_country: str = ""

    def kind_for(self, exporting_country: str) -> str:
        goes_elsewhere = self.is_re_export and self.destination_country not in ("", exporting_country)
        return OTHER if goes_elsewhere and exporting_country else self.kind


@dataclass(frozen=True, slots=True)
class Format:
    """One file format.

    `detect` is quick and never raises. `read` returns what the file has, however incomplete, and accounts for every
    value in the report; it raises FormatError only if the file cannot be read at all. `write` makes this country's
    draft: the same direction if `Declaration.country` is its own, otherwise the counterpart (an export becomes an
    import). It never invents a value.
    """

    name: str  # for --format: `eaeu-r055`
    title: str  # for people: `EAEU goods declaration R.055`
    detect: Callable[[InputFile], bool]
    read: Callable[[InputFile, ReadOptions, Report], Declaration]
    write: Callable[[Declaration, WriteOptions], DeclarationDraft] | None = None
    versions: tuple[str, ...] = ()  # that `write` can produce, the default first
    goods_only: bool = False  # its files list goods, and need a declaration or options for the rest
    country: str = ""  # whose document codes `document_table` translates
    document_table: str = ""  # the code table from national document codes to `Document.kind`
    profile: ProfileForm | None = None  # what an importer's profile may fill
    short_name: str = ""  # for buttons and tabs: `R.055`
    countries: tuple[str, ...] = ()  # whose national systems take its drafts
    numbers: tuple[NumberForm, ...] = ()  # for the console's example, `comity identify` and `comity declaration`
    receipts: ReceiptForm | None = None  # the national system's answers, for `comity inbound` and the connector
    return_procedures: tuple[str, ...] = ()  # of import declarations that send the goods back instead of admitting them
    read_procedure: Callable[[Declaration, Report, CodeTables], NationalProcedure] | None = None
