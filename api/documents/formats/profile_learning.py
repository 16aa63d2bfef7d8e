"""Makes a profile from an import declaration and the export that it answered.

The import has the values, and the export has the exporter's wording, by which the next consignment is recognised.

### Making a profile

`comity profile` makes a profile from an import declaration that was filed, and from the export of the same goods.
`--extend` adds the products of another consignment. It keeps your values, but not your comments.

To learn a product's values, the command must match its item in the export with that in the import. If several items
have the same tariff code, it pairs those whose masses and values agree within 2%. Pair the rest with `--pair`.

A profile never has quantities, values, lot marks or texts that count packages. Check any code in it that depends on a
quota, and any element that changes with each lot.

With a profile from a complete declaration, a repeated consignment of one item still needs these fields:

- In China, the importer adds the date of arrival, the container's type and the signature.
- In Kazakhstan, the importer adds the customs value of the item and of the whole, the statistical value, the duties and
  the waybill's date. Each further item or document needs its own values too. An item from China also needs its gross
  mass and packages, which `DecMessage` does not state.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal
from functools import partial
from typing import Any

from comity._api.documents.formats import model, registry
from comity._api.documents.formats.already_lodged import CONSIGNMENT_DOCUMENTS
from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.formats.model import Declaration, Item
from comity._api.documents.formats.profile_file import parse_profile, profile_text
from comity._api.documents.formats.profiles.completion import is_counterpart
from comity._api.documents.formats.profiles.profile import (
    CONDITIONS,
    DOCUMENT,
    IMPORTER,
    PRODUCT,
    REQUIRED_CONDITIONS,
    ROUTE,
    SUPPLIER,
    TERMS,
    Facts,
    Profile,
    ProfileForm,
    Section,
    comparable,
    consignment_facts,
    document_facts,
    item_facts,
)
from comity._api.documents.formats.report import Report
from comity._api.messages import Message

_NUMBER = re.compile(r"(?:[0-9]{1,3}(?: [0-9]{3})+(?![0-9])|[0-9]+)(?:[.,][0-9]+)?")
# Smaller numbers in a description are grades and sizes as often as counts.
_LEAST_FIGURE = 10
_SHOWN_SOURCES = 5
# A number of packages in a text, such as `in 5 boxes` or `паллет: 2`. The words are model-written.
_PACKAGES = r"box|carton|ctn|pallet|bags?\b|package|drum|короб|ящик|пал+ет|поддон|мешк|мешок|мест|упаков"
_COUNT = re.compile(
    rf"(?i)(?<![\d.,])(\d+)(?:-?\w{{0,2}} (?:\w+ )??(?:{_PACKAGES})| ?个?[箱件袋托桶])|(?:{_PACKAGES})\w*: ?(\d+)"
)
_MARKS = "MarkNo"
# An importer may correct a mass or a value slightly.
_TOLERANCE = Decimal("0.02")


@dataclass(frozen=True, slots=True)
class LearnedProfile:
    text: str
    format: str
    products: int
    notes: tuple[Message, ...]  # what was left out, and why


def learn_profile(
    file: InputFile,
    export: Declaration,
    tables: CodeTables,
    earlier: Profile | None = None,
    pairs: Sequence[tuple[int, int]] = (),
) -> LearnedProfile:
    """Return a new profile, or `earlier` with what this consignment adds. Raises FormatError.

    `pairs` has numbers of the export's items, each with that of the item which declares it in the file.
    """
    report = Report()
    found, filed = registry.read(file, ReadOptions(tables), report)
    for problem in report.problems:
        raise FormatError("malformed", problem.message, found=file.name, where=problem.path)
    if found.profile is None or filed.direction != "import" or not is_counterpart(export, found.profile):
        raise FormatError("bad_option", Message("profile.not_answer", ucr=export.ucr), found=file.name)
    if not export.consignee.name or not export.consignor.name:
        raise FormatError("bad_option", Message("profile.sealed"), found=export.ucr)
    if not _answers(filed, export):
        raise FormatError("bad_option", Message("profile.not_answer", ucr=export.ucr), found=file.name)
    for side, items in enumerate((export.items, filed.items)):
        if not all(1 <= pair[side] <= len(items) for pair in pairs) or len(dict(pairs)) < len(pairs):
            raise FormatError("bad_option", Message("profile.bad_pair", ours=len(export.items), filed=len(filed.items)))
    stated = {ours - 1: its - 1 for ours, its in pairs}
    learner = _Learner(found.profile, export, filed, filed.number or file.name, stated)
    importer, *sections = learner.sections(file.data)
    profile = Profile(file.name, found.name, importer, tuple(sections))
    if earlier is not None:
        if (
            earlier.format != found.name
            or not (earlier.is_for(export) or earlier.is_for(filed))
            or _other_number(earlier, filed)
        ):
            raise FormatError("bad_option", Message("profile.not_same_importer"), found=earlier.name)
        profile = _merged(earlier, profile)
    text = profile_text(profile)
    parse_profile(text.encode(), Message("profile.new"))  # never hand out a file that would be refused
    products = sum(each.scope == PRODUCT for each in profile.sections)
    return LearnedProfile(text, found.name, products, tuple(learner.notes))


def _other_number(profile: Profile, filed: Declaration) -> bool:
    number = filed.consignee.business_number
    return bool(number) and any(profile.importer.conditions.get("number", ())) and not profile.is_for(filed)


def _answers(filed: Declaration, export: Declaration) -> bool:
    """Whether both are about one consignment. A wrong pair would give its values to another importer or product."""
    ours, theirs = filed.consignee, export.consignee
    has_numbers = bool(ours.business_number and theirs.business_number)
    if has_numbers and comparable(ours.business_number) != comparable(theirs.business_number):
        return False
    if filed.ucr:
        return filed.ucr == export.ucr
    names = [{comparable(name) for name in (party.name, party.other_name) if name} for party in (ours, theirs)]
    same_importer = has_numbers or bool(names[0] & names[1])
    same_document = bool(_document_numbers(filed) & _document_numbers(export))
    same_load = any(_masses(export)) and _masses(filed) == _masses(export)
    # None is enough alone: a name may be translated, a document's number may be "1", and loads repeat.
    return same_importer + same_document + same_load >= 2


def _document_numbers(declaration: Declaration) -> set[str]:
    """Return the numbers of the documents that belong to one consignment, unlike a contract or a licence."""
    return {each.number for each in declaration.documents if each.kind in CONSIGNMENT_DOCUMENTS}


def _masses(declaration: Declaration) -> list[Decimal]:
    return sorted(item.net_mass_kg or Decimal(0) for item in declaration.items)


class _Learner:
    def __init__(
        self, form: ProfileForm, export: Declaration, filed: Declaration, source: str, pairs: Mapping[int, int]
    ) -> None:
        self._stated_pairs = pairs
        self._form = form
        self._export = export
        self._filed = filed
        self._source = source
        self._facts = consignment_facts(export)
        self.notes: list[Message] = []

    def sections(self, data: bytes) -> list[Section]:
        """Return the importer's section, and then the others."""
        export, filed = self._export, self._filed
        values = self._form.extract(data, filed)
        names = (export.consignee.name, export.consignee.other_name, filed.consignee.name)
        number = filed.consignee.business_number or export.consignee.business_number
        importer = replace(
            self._section(IMPORTER, {}, values.whole),
            conditions={"name": tuple(dict.fromkeys(filter(None, names))), "number": (number,)},
        )
        sections = [self._section(scope, self._facts, values.whole) for scope in (ROUTE, SUPPLIER)]
        # A place of delivery belongs to its term, which the importer may have corrected.
        if export.incoterm and (self._form.translates_terms or filed.incoterm == export.incoterm):
            sections.append(self._section(TERMS, self._facts, values.whole))
        sections += [*self._documents(), *self._products(values.items)]
        return [importer, *(each for each in sections if each.values and _is_complete(each))]

    def _section(self, scope: str, facts: Facts, texts: Mapping[str, str]) -> Section:
        values = {}
        for name, slot in self._form.slots.items():
            text = texts.get(name, "") if slot.scope == scope else ""
            if text and slot.digits and not re.fullmatch(f"[0-9]{{{slot.digits}}}", text):
                self.notes.append(Message("profile.code_left_out", name=name, count=slot.digits, got=f"{text:.40}"))
            elif name == _MARKS and (figure := _NUMBER.search(text)):
                self.notes.append(Message("profile.mark_left_out", name=name, figure=figure[0]))
            elif text:
                values[name] = text
        return Section(
            scope, {name: (facts[name],) for name in CONDITIONS[scope] if name in facts}, values, self._source
        )

    def _documents(self) -> Iterator[Section]:
        """Yield the date of the contract, which outlasts a consignment, and the code of the waybill."""
        theirs = self._export.documents
        for ours, its in _pairs(theirs, self._filed.documents, lambda a, b: bool(a.number) and a.number == b.number):
            document, filed = theirs[ours], self._filed.documents[its]
            if document.kind == model.CONTRACT and filed.date:
                facts = {"supplier": self._facts["supplier"], **document_facts(document)}
                yield self._section(DOCUMENT, facts, {"DocCreationDate": filed.date.isoformat()})
            elif document.kind == model.WAYBILL and sum(each.kind == model.WAYBILL for each in theirs) == 1:
                facts = {"transport": self._facts["transport"], "kind": document.kind}
                yield self._section(DOCUMENT, facts, {"DocKindCode": filed.national_code})

    def _products(self, filed_values: Sequence[Mapping[str, str]]) -> Iterator[Section]:
        items = self._export.items
        paired = _item_pairs(items, self._filed.items) | dict(self._stated_pairs)
        alike: dict[Hashable, list[tuple[int, Section]]] = defaultdict(list)
        for index, item in enumerate(items):
            texts = self._lasting(filed_values[paired[index]], paired[index]) if index in paired else {}
            section = self._section(PRODUCT, self._facts | item_facts(self._export, item), texts)
            alike[_identity(section)].append((index, section))
        for group in alike.values():
            first = group[0][1]
            if first.values and _is_complete(first) and all(each.values == first.values for _, each in group):
                yield first
            else:
                self.notes += (Message("profile.unpaired", item=index + 1) for index, _ in group)

    def _lasting(self, texts: Mapping[str, str], index: int) -> dict[str, str]:
        """Leave out a text that repeats a count or mass of this consignment: it would be wrong for the next one."""
        item = self._filed.items[index]
        amounts = (each.amount for each in item.quantities)
        stated = (item.packages, self._filed.packages, item.net_mass_kg, item.gross_mass_kg, *amounts)
        figures = {Decimal(each) for each in stated if each is not None and each >= _LEAST_FIGURE}
        lasting = {}
        for name, text in texts.items():
            is_words = any(map(str.isalpha, text))
            numbers = {Decimal(each.replace(" ", "").replace(",", ".")) for each in _NUMBER.findall(text)}
            own = numbers & figures or {Decimal(before or after) for before, after in _COUNT.findall(text)}
            if is_words and own:
                figure = model.plain(min(own))
                self.notes.append(Message("profile.figure_left_out", item=index + 1, name=name, figure=figure))
            else:
                lasting[name] = text
        return lasting


def _item_pairs(ours: Sequence[Item], filed: Sequence[Item]) -> dict[int, int]:
    """Pair the only items of a code, and otherwise those whose figures agree. Order is no evidence."""
    codes = [Counter(item.hs6 for item in items) for items in (ours, filed)]

    def are_alike(tolerance: Decimal, a: Item, b: Item) -> bool:
        if not a.hs6 or a.hs6 != b.hs6:
            return False
        if codes[0][a.hs6] == codes[1][a.hs6] == 1:
            return True
        figures = [(a.net_mass_kg, b.net_mass_kg)]
        if a.value and b.value and a.value.currency == b.value.currency:
            figures.append((a.value.amount, b.value.amount))
        agree = [abs(x - y) <= x * tolerance for x, y in figures if x and y]
        # A part of one product may weigh as much as another, so one figure counts only if every item is declared.
        return all(agree) and len(agree) >= (1 if codes[0][a.hs6] == codes[1][a.hs6] else 2)

    close, exact = (dict(_pairs(ours, filed, partial(are_alike, each))) for each in (_TOLERANCE, Decimal(0)))
    return close | exact


def _pairs(left: Sequence[Any], right: Sequence[Any], are_alike: Callable[[Any, Any], bool]) -> list[tuple[int, int]]:
    """Return the positions of two entries that are alike, if neither is like any other."""
    found = [(a, b) for a, ours in enumerate(left) for b, its in enumerate(right) if are_alike(ours, its)]
    lefts, rights = Counter(a for a, _ in found), Counter(b for _, b in found)
    return [(a, b) for a, b in found if lefts[a] == rights[b] == 1]


def _is_complete(section: Section) -> bool:
    return all(all(section.conditions[name]) for name in REQUIRED_CONDITIONS.get(section.scope, ()))


def _identity(section: Section) -> Hashable:
    return section.scope, frozenset(section.accepted.items())


def _merged(earlier: Profile, new: Profile) -> Profile:
    """A new section updates those that applied to its consignment, so that the next one does not match both."""
    conditions = {
        name: tuple(dict.fromkeys(filter(None, (*earlier.importer.conditions.get(name, ()), *spellings)))) or ("",)
        for name, spellings in new.importer.conditions.items()
    }
    importer = replace(_updated(earlier.importer, new.importer), conditions=conditions)
    sections = list(earlier.sections)
    groups: dict[Hashable, list[tuple[int, Section]]] = defaultdict(list)
    for at, old in enumerate(sections):
        for group in old.groups:
            groups[group].append((at, old))
    for section in new.sections:
        facts = {name: comparable(each[0]) for name, each in section.conditions.items()}
        applied = [
            at
            for at, old in (each for group in section.groups for each in groups[group])
            if not old.unmet(facts)
            # A section that was broadened by hand also serves other goods. Both stay, and a draft then asks.
            if _identity(old) == _identity(section) or not _contradicts(old, section)
        ]
        for at in applied:
            sections[at] = _updated(sections[at], section)
        sections += [] if applied else [section]
    return replace(new, importer=importer, sections=tuple(sections))


def _contradicts(old: Section, new: Section) -> bool:
    return any(old.values.get(name, text) != text for name, text in new.values.items())


def _updated(old: Section, new: Section) -> Section:
    """Keep what was added by hand. If a product is now declared differently, that may no longer hold."""
    has_changed = old.scope == PRODUCT and _contradicts(old, new)
    kept = {} if has_changed else {name: text for name, text in old.values.items() if name not in new.values}
    sources = dict.fromkeys(filter(None, (new.source, *(old.source.split("; ") if kept else ()))))
    return replace(old, values={**new.values, **kept}, source="; ".join(list(sources)[:_SHOWN_SOURCES]))
