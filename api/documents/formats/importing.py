"""Imports a file in any supported format: returns a payload to sign, and a report of every value.

A result is `ready` if the contract accepts its payload. The payload is still open: `preparing` chooses what to seal,
and `lodging` seals it. Nothing here signs, sends or keeps anything.

## Import

`comity import --report` lists each value of a file as *mapped*, *derived* (used, but not copied), *not carried* with
the reason, or a *fault*. A very long report is cut: it keeps faults and values that were not carried first, and
`omitted` counts what is left out.

- Prices, parties and vehicles are [encrypted (sealed)](docs/reference/sealed-data.md), unless you give `--open`. The
  original file and the files of `--document` and `--attach` become sealed attachments.
- Every declaration gets [the same checks](docs/reference/sealed-data.md#what-is-checked-before-signing). If two of its
  figures contradict each other by more than rounding, you get a warning with both.
- The ledger counts whole grams and the smallest unit of a currency. Finer values are rounded, and the report says so.
- A country code that is not in ISO 3166-1 gets a warning, except `EU` and `XK`. The code is kept, because national
  lists have codes of their own, but in a spreadsheet it is refused. If an optional field of a Chinese file has a code
  with no international equivalent, it is kept as a national field for China, and the report says so.
- `--goods LIST` fills the gaps of a declaration from a spreadsheet. You get a warning if their figures differ. If the
  spreadsheet has other items than the declaration, its items replace the declaration's, also with a warning.

`POST /v1/import` returns the same report and an unsealed payload. The gateway seals, signs and keeps nothing.
"""

import hashlib
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from typing import Any

from comity._api.documents.formats import registry
from comity._api.documents.formats.combining import combine
from comity._api.documents.formats.control_totals import ControlTotal, control_totals, stated_totals
from comity._api.documents.formats.crossing.cited import cited_goods
from comity._api.documents.formats.crossing.differences import warn_of_differences, warn_of_other_home
from comity._api.documents.formats.draft_problems import term_problems
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.interface import Format, InputFile, ReadOptions
from comity._api.documents.formats.matching import only_unit
from comity._api.documents.formats.model import Declaration, Document
from comity._api.documents.formats.overrides import apply_overrides, override_payload
from comity._api.documents.formats.preparing import AMEND, LODGE, Draft, PreparedDraft, Source, prepare
from comity._api.documents.formats.questions import Question
from comity._api.documents.formats.report import Problem, Report, Request, Value, ValueDisposition
from comity._api.documents.formats.to_content import ContentBuilder, filled
from comity._api.documents.formats.ucr import derived_ucrs, invoice_ucrs, keyed_ucrs
from comity._api.messages import Message, message_json, message_of, plain
from comity._api.protocol.payload_json import as_json
from comity._contracts.declaration.goods_list import fold_if_large
from comity._contracts.kernel.identifiers import IdentifierError, parse_ucr
from comity._contracts.kernel.identify import require_canonical

MAX_REPORTED_VALUES = 100_000
MAX_REPORTED_FINDINGS = 1_000  # of each: problems, warnings and notes
_REPLACED = "replaced by a value that was given with the import"
_RANKS = {ValueDisposition.FAULT: 0, ValueDisposition.NOT_CARRIED: 1}


@dataclass(frozen=True, slots=True)
class ImportOptions:
    """What a file cannot say, and what the user gives in place of what it says."""

    format: str = ""  # detected if empty
    home: str = ""
    partner: str = ""
    carrier: str = ""
    ucr: str = ""
    overrides: Mapping[str, str] = field(default_factory=dict)  # by field of the model
    fields: Mapping[str, Any] = field(default_factory=dict)  # laid over the payload by `override_payload`
    documents: Mapping[str, bytes] = field(default_factory=dict)  # SHA-256 of files, by NUMBER or KIND/NUMBER
    with_others: bool = False  # some of `documents` may belong to other files of the same run
    goods: Sequence[InputFile] = ()  # goods lists that complete the file
    amendment_reason: str = ""  # makes it a request for an amendment
    read: ReadOptions = field(default_factory=ReadOptions)
    # Of the network, if it is known: each authority's country.
    authorities: Mapping[str, str] = field(default_factory=dict)
    goods_sheet: str = ""  # the sheet to read from `goods`, in place of `read.sheet`
    # Keys a derived UCR. Without it, whoever reads the UCR can test guesses of what it is derived from.
    ucr_secret: bytes = field(default=b"", repr=False)
    cites: Sequence[bytes] = ()  # crossing certificates of the previous leg, for a file that is not one itself
    finds_amended: bool = False  # the caller will look for the declaration to amend, so `ucr` may be empty
    leave_open: bool = False  # the sender publishes the parties and prices


@dataclass(frozen=True, slots=True)
class ImportResult:
    format: str
    kind: str
    subject: str
    payload: dict[str, Any]
    sealed_by_default: tuple[str, ...]
    warnings: tuple[str, ...]
    problems: tuple[Problem, ...]
    notes: tuple[str, ...]
    counts: Mapping[str, int]
    values: Sequence[Value]
    number: str = ""  # the customs number that the file has
    earlier_subjects: tuple[str, ...] = ()  # under which an earlier file of this declaration would have been lodged
    used_documents: frozenset[str] = frozenset()
    escort: Mapping[str, Any] = field(default_factory=dict)
    totals: tuple[ControlTotal, ...] = ()
    # Of spreadsheets: the doubts, the tables as they were read, and for each file the answers that are worth saving.
    questions: tuple[Question, ...] = ()
    sheets: tuple[Mapping[str, Any], ...] = ()
    mappings_to_save: tuple[Mapping[str, Any], ...] = ()
    file_sha256: bytes = b""
    source: Source = field(default_factory=Source)

    @property
    def ready(self) -> bool:
        return not self.problems

    @property
    def draft(self) -> Draft:
        """What `prepare` takes, if the payload has a content."""
        return Draft(self.kind, self.subject, self.payload, self.source)

    def as_dict(self, max_values: int = MAX_REPORTED_VALUES) -> dict[str, Any]:
        """Return the report. `omitted` counts what does not fit; values with a fault are the last to be left out."""
        values, limit = _most_important(self.values, max_values), MAX_REPORTED_FINDINGS
        findings = {"problems": self.problems, "warnings": self.warnings, "notes": self.notes}
        omitted = {name: len(each) - limit for name, each in findings.items() if len(each) > limit}
        warnings = list(self.warnings[:limit])
        if omitted:
            warnings.append(Message("import.more_findings", n=sum(omitted.values())))
        if len(values) < len(self.values):
            omitted["elements"] = len(self.values) - len(values)
        return plain(
            {
                "ready": self.ready,
                "format": self.format,
                "warnings": warnings,
                "warning_messages": [message_json(warning) for warning in warnings],
                "kind": self.kind,
                "subject": self.subject or None,
                "payload": as_json(self.payload),
                "commercial": list(self.sealed_by_default),
                "seal_all": self.source.seals_all,
                "uninvoiced_items": sorted(self.source.uninvoiced_items),
                "escort": dict(self.escort),
                "problems": [problem.as_dict() for problem in self.problems[:limit]],
                "notes": list(self.notes[:limit]),
                "questions": [question.as_dict() for question in self.questions[:limit]],
                "totals": [asdict(total) for total in self.totals],
                "sheets": list(self.sheets),
                "layouts": [_layout(each) for each in self.mappings_to_save],
                "fates": dict(self.counts),
                "elements": [value.as_dict() for value in values],
                "omitted": omitted,
            }
        )


def _layout(mapping: Mapping[str, Any]) -> dict[str, Any]:
    from comity._api.documents.formats.tabular.mapping import answers_of
    from comity._api.documents.formats.tabular.saved import layout_id

    return {"id": layout_id(mapping), "answers": answers_of(mapping)}


def _most_important(values: Sequence[Value], limit: int) -> Sequence[Value]:
    """Return at most `limit` values, in the order of the file: faults first, then what was not carried."""
    if len(values) <= limit:
        return values
    ranks = [_RANKS.get(value.fate, len(_RANKS)) for value in values]
    return [values[at] for at in sorted(sorted(range(len(values)), key=ranks.__getitem__)[:limit])]


def format_names() -> list[str]:
    return list(registry.formats())


def import_file(file: InputFile, options: ImportOptions) -> ImportResult:
    """Import one file. Raises FormatError if it cannot be read; anything else that is wrong is among the problems."""
    report = Report()
    cited = [cited_goods(raw, options.read.previous, report) for raw in options.cites]
    found, declaration, own_documents = _read_files(file, options, report)
    used = _add_document_hashes(declaration, options, report)
    declaration.documents += [each.document for each in cited]
    # Release 0.4.0 read no header, and derived its UCRs from the rest.
    headless = replace(declaration, documents=[*own_documents, *(each.document for each in cited)])
    for name in {"vehicles", "containers"} - options.overrides.keys() if found.goods_only else ():
        setattr(headless, name, [])
    subject, *earlier = _subjects(declaration, headless, found.goods_only, options, report)
    builder = ContentBuilder(report, options.read.tables)
    request = _request(found, options, report)
    payload = _sides(declaration, options) if request.kind == LODGE else filled(reason=request.reason)
    if request.kind in (LODGE, AMEND):
        payload["content"] = builder.build(declaration)
    # A message's content has never named its source. If it did now, a file that is sent again would count as changed.
    if report.request is None:
        date = declaration.date and declaration.date.isoformat()
        payload["content"]["original"] = filled(format=found.name, number=declaration.number, date=date)
    _lay_over(payload, options.fields, builder, report)
    uninvoiced = frozenset(report.uninvoiced_items)
    source = Source(found.name, builder.field_namer(), uninvoiced, report.cites_sealed_texts, options.leave_open)
    prepared = _check(Draft(request.kind, subject, payload, source), builder, report)
    _check_transit_direction(declaration, options.authorities.get(payload.get("partner", ""), ""), report)
    if report.arrivals and not report.problems and "content" in payload:
        country = (
            options.authorities.get(payload.get("home", "")) or declaration.country or declaration.dispatch_country
        )
        warn_of_differences(subject, country, payload["content"], report)
        if "home" in payload and payload["home"] not in options.authorities:
            warn_of_other_home(payload["home"], report)
    elif options.read.previous.must_verify and not report.arrivals:
        report.warn(Message("import.nothing_cited"))
    return ImportResult(
        format=found.name,
        kind=request.kind,
        subject=subject,
        payload=payload,
        sealed_by_default=() if report.problems else prepared.sealed_fields,
        warnings=tuple(report.warnings),
        problems=tuple(report.problems),
        notes=tuple(report.notes),
        counts=report.counts(),
        values=report.values,
        number=declaration.number,
        earlier_subjects=tuple(earlier),
        used_documents=used,
        escort=report.escort,
        totals=control_totals(payload.get("content"), report.stated_totals),
        questions=tuple(report.questions),
        sheets=tuple(report.sheets),
        mappings_to_save=tuple(report.mappings_to_save),
        file_sha256=hashlib.sha256(file.data).digest(),
        source=source,
    )


def _request(found: Format, options: ImportOptions, report: Report) -> Request:
    """Return what to ask for: an amendment if the user says so, else what the file says, else a lodging."""
    stated = report.request or Request(LODGE)
    if not options.amendment_reason or not stated.kind:
        return stated
    if stated.kind not in (LODGE, AMEND):
        raise FormatError("bad_option", Message("import.invalidation_as_amendment"), found=found.title)
    report.discard(["reason"], _REPLACED)
    return Request(AMEND, options.amendment_reason)


def _check(draft: Draft, builder: ContentBuilder, report: Report) -> PreparedDraft:
    """Report what the checks of every draft find, at the values that it came from."""
    reported = {"sub", *(each.field for each in report.problems if each.field)}  # `_subjects` has checked the subject
    if draft.kind in (LODGE, AMEND):
        prepared = prepare(draft, None)
        builder.report_problems(draft.payload["content"], prepared.content_problems)
    else:
        of_terms = term_problems(draft.kind, draft.subject, draft.payload) if draft.kind else ()
        prepared = PreparedDraft(draft, term_problems=tuple(of_terms))
    for problem in prepared.term_problems:
        if problem.field not in reported:
            report.problem(problem.message, problem.field)
    for warning in prepared.warnings:
        report.warn(warning)
    if not report.problems and draft.kind in (LODGE, AMEND):
        goods = fold_if_large(draft.subject, draft.payload["content"], bytes)[1]
        if goods is not None:
            report.note(f"the {len(goods.items)} items do not fit a statement, and travel beside it in a goods list")
    return prepared


def _read_files(file: InputFile, options: ImportOptions, report: Report) -> tuple[Format, Declaration, list[Document]]:
    """Read a file with its goods lists and the given fields. Also return the documents that no sheet has added."""
    from comity._api.documents.formats.tabular.confirmation import ask_to_confirm
    from comity._api.documents.formats.tabular.supplier import for_second_list, supplier_fields, with_supplier
    from comity._api.documents.formats.tabular.tariff_codes import supply_codes

    reading = with_supplier(options.read, options.overrides.get("consignor.name", ""))
    reading = replace(reading, countries=_lodging_countries(options, report), has_other_files=bool(options.goods))
    reading = replace(reading, given_fields=tuple(options.overrides))
    found, declaration = registry.read(file, reading, report, options.format)
    own_documents = [] if found.goods_only else list(declaration.documents)
    if not found.goods_only:
        report.stated_totals = stated_totals(declaration)
    for number, goods in enumerate(options.goods, 1 + found.goods_only):
        supplier = next((each.get("supplier", "") for each in report.mappings_to_save), declaration.consignor.name)
        own = replace(reading, sheet=options.goods_sheet or reading.sheet, file_number=number)
        # A packing list need not repeat the invoice's unit. If it counts something else, the quantities will differ.
        if found.goods_only and (unit := only_unit(each for item in declaration.items for each in item.quantities)):
            own = replace(own, columns={"unit": unit, **own.columns})
        _add_goods(declaration, report, goods, for_second_list(own, supplier))
    if options.goods:
        ask_to_confirm(report)
        supply_codes(declaration.items, options.read.columns.get("codes", {}), report)
    if unused := [key for key, used in report.answers_used.items() if not used]:
        report.warn(Message("sheet.unused_answers", answers=f"{'; '.join(unused):.600}"))
    given = supplier_fields(declaration, options.read.columns, options.overrides, report) if found.goods_only else {}
    apply_overrides(declaration, given | dict(options.overrides), report)
    return found, declaration, own_documents


def _lodging_countries(options: ImportOptions, report: Report) -> Sequence[str]:
    """Return the countries in which the declaration can be lodged, by the best source other than its file."""
    if country := options.overrides.get("country", "").strip():
        return [country]
    if options.home in options.authorities:
        return [options.authorities[options.home]]
    arrived = [each.leg.to_country for each in report.arrivals]
    return options.read.countries or arrived or list(options.authorities.values())


def _add_goods(declaration: Declaration, report: Report, file: InputFile, options: ReadOptions) -> None:
    name, list_report = file.name or "the goods list", Report()
    try:
        found, listed = registry.read(file, options, list_report)
        if not found.goods_only:
            raise FormatError("unsupported_format", Message("import.not_goods_list"), found=found.title)
    except FormatError as error:
        error.found = Message("text.located", place=name, text=error.found) if error.found else name
        raise
    combine(declaration, report, listed, list_report, name)


def _add_document_hashes(declaration: Declaration, options: ImportOptions, report: Report) -> frozenset[str]:
    """Give each document the hash of its file, and return the names of the files that were used."""
    used: dict[str, dict[str, None]] = {}
    for document in declaration.documents:
        names = [f"{kind}/{document.number}" for kind in (document.national_code, document.kind) if kind]
        name = next((each for each in (*names, document.number) if each in options.documents), None)
        if name is not None:
            document.sha256 = options.documents[name]
            used.setdefault(name, {})[names[0] if names else name] = None
    for name, documents in used.items():
        if len(documents) > 1:
            report.problem(Message("import.ambiguous_document", name=name, documents=list(documents)), "documents")
    declared = ", ".join(dict.fromkeys(document.number for document in declaration.documents))[:400]
    for name in sorted(options.documents.keys() - used.keys()) if not options.with_others else ():
        report.problem(
            Message("import.undeclared_document", name=name, declared=declared or Message("text.none")), "documents"
        )
    return frozenset(used)


def _subjects(
    declaration: Declaration, headless: Declaration, is_sheet: bool, options: ImportOptions, report: Report
) -> tuple[str, ...]:
    given = options.ucr or declaration.ucr
    if not given and report.request is not None:
        return ("",)  # the reader has reported why
    if not given:
        if options.amendment_reason and not (declaration.number or options.finds_amended):
            report.problem(Message("import.no_ucr_to_amend"), "subject")
        basis = "customs number" if declaration.number else "parties, transport, documents and goods"
        by_invoice = invoice_ucrs(declaration) if is_sheet and not declaration.number else ()
        report.note(f"the UCR is derived from the {'consignor and invoice' if by_invoice else basis}")
        unkeyed = by_invoice or derived_ucrs(declaration)
        if options.ucr_secret:
            return keyed_ucrs(unkeyed, headless, options.ucr_secret)
        report.note("do not lodge under this UCR, which can be guessed: an import with a key derives a private one")
        return unkeyed
    report.discard(["subject"], _REPLACED)  # a reader that returns a UCR has no problem with it
    if declaration.ucr not in ("", given):
        report.note("ucr: given with the import")
        report.discard(["ucr"], _REPLACED)
    try:
        return (require_canonical(parse_ucr, given),)
    except IdentifierError as error:
        report.problem(message_of(error), "subject")
        return ("",)


def _check_transit_direction(declaration: Declaration, partner_country: str, report: Report) -> None:
    """Refuse the transit of goods that arrive from the partner. Once lodged, they would count as going towards it."""
    comes_from_partner = bool(partner_country) and declaration.dispatch_country == partner_country
    if declaration.direction == "transit" and comes_from_partner and declaration.destination_country != partner_country:
        report.problem(Message("import.arriving_transit"), "dispatch_country")


def _sides(declaration: Declaration, options: ImportOptions) -> dict[str, Any]:
    """Return the authorities and the carrier. On a known network, the declaring country tells which side is home."""
    country = declaration.country or declaration.dispatch_country
    homes = [name for name, each in options.authorities.items() if each == country]
    home = options.home or (homes[0] if len(homes) == 1 else "")
    others = [name for name in options.authorities if name != home]
    partner = options.partner or (others[0] if home and len(others) == 1 else "")
    return filled(home=home, partner=partner, carrier=options.carrier)


def _lay_over(payload: dict[str, Any], fields: Mapping[str, Any], builder: ContentBuilder, report: Report) -> None:
    names: list[str] = []
    if not isinstance(fields.get("content", {}), dict):
        raise FormatError("bad_option", Message("import.not_map"), where="--fields: content")
    try:
        override_payload(payload, fields, "", names)
    except LookupError as error:
        report.problem(message_of(error.args[0]))
    for name in names:
        report.note(f"{name}: given with the import")
    replaced = [builder.model_name(name) for name in names]
    report.discard(replaced, _REPLACED)
