"""Completes one draft from a profile, and records where each value came from.

## The importer's profile

Most of what a draft lacks is the same each time. A *profile* is a TOML file with those values.
`comity export --profile`, the console and the connector complete drafts from it, and give the source of each value.

In each section of a profile, the keys in lower case are conditions, which say to which consignments it applies. The
other keys are elements of the national form, with the values to fill in.

| section | applies to the same | has |
| --- | --- | --- |
| `[importer]` | consignee, by `number` or else by `name` | own names and numbers, agent or signatory, procedure |
| `[[route]]` | `exit_office` and `transport` | offices, ports, where the goods are kept |
| `[[supplier]]` | `supplier` (the consignor) and `trade_country` | its name and address, the kind of transaction |
| `[[terms]]` | `supplier` and `incoterm` | China's code of the terms, or R.055's place of delivery |
| `[[document]]` | `kind`, and `number` or `transport` | R.055: the contract's date, the waybill's code |
| `[[product]]` | `supplier`, `code`, `description`, `specification` | national code, name, elements, units |

- The conditions are in the exporter's wording. Case, spacing and quotation marks do not matter. A condition may be a
  list of spellings. Delete a condition to accept any value.
- If no section applies, or several do, nothing is filled and a note says why. Another importer's consignment gets
  nothing.
- A profile overrides no value from the ledger, with two exceptions: it replaces names and descriptions that are not in
  the form's script, and extends the first digits of a tariff code.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from comity._api.documents.formats.model import Declaration, Document, Item
from comity._api.documents.formats.profiles.profile import (
    DOCUMENT,
    HS_DIGITS,
    PRODUCT,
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
from comity._api.messages import Message


@dataclass(frozen=True, slots=True)
class FilledField:
    """A value of a draft that the ledger does not have."""

    element: str
    value: str
    source: Message


class ProfileValues:
    """What the profile has for one part of a draft, by the path of the slot."""

    def __init__(self, completion: Completion | None = None) -> None:
        self._completion = completion
        self.entries: dict[str, tuple[str, Message]] = {}  # the text and its source

    def get(self, path: str) -> str:
        return self.entries[path][0] if path in self.entries else ""

    def fill(self, path: str, element: str, stated: str, *, provisional: bool = False) -> str:
        """Return the text to write in an element, for which the ledger has `stated`."""
        text = self.get(path)
        if self._completion is None or not text or text == stated:
            return stated
        if stated and not provisional:
            if comparable(text) != comparable(stated):
                self._completion.note(Message("profile.ledger_stays", element=element, stated=stated, text=text))
            return stated
        return self.record(element, text, self.entries[path][1])

    def record(self, element: str, text: str, source: Message) -> str:
        """Record and return a value that the writer has derived."""
        if self._completion is not None:
            self._completion.filled.append(FilledField(element, text, source))
        return text


class Completion:
    """`whole`, `item` and `document` give the values for those parts, which are empty if no profile applies."""

    def __init__(self, export: Declaration, form: ProfileForm, profiles: Sequence[Profile]) -> None:
        self.filled: list[FilledField] = []
        self.notes: dict[Message, None] = {}
        self._export = export
        self._form = form
        self._facts = consignment_facts(export)
        self._profile = self._choose(profiles)
        self._sections: dict[tuple[str, str], list[Section]] = defaultdict(list)
        self._documents: dict[tuple[str, str], ProfileValues] = {}
        self.whole = ProfileValues()
        if self._profile is None:
            return
        for section in self._profile.sections:
            for group in section.groups:
                self._sections[group].append(section)
        chosen = (self._only(scope, self._facts) for scope in (ROUTE, SUPPLIER, TERMS))
        self.whole = self._values([self._profile.importer, *filter(None, chosen)])

    def note(self, message: Message) -> None:
        self.notes[message] = None

    def item(self, item: Item, position: int) -> ProfileValues:
        if self._profile is None:
            return ProfileValues()
        section = self._only(PRODUCT, self._facts | item_facts(self._export, item), position)
        if section is None:
            return ProfileValues()
        # The other values of a product belong to its code, so none is used if the ledger has another.
        code = section.values.get(self._form.tariff_code, "")
        stated = next(filter(None, map(item.tariff_codes.get, self._form.countries)), item.hs6)
        if code and not code.startswith(stated):
            self.note(Message("profile.other_code", item=position, stated=stated, code=code, line=section.line))
            return ProfileValues()
        return self._values([section])

    def document(self, document: Document) -> ProfileValues:
        key = document.kind, document.number
        if key not in self._documents:  # R.055 repeats a document under every item
            section = self._only(DOCUMENT, self._facts | document_facts(document))
            self._documents[key] = self._values([section] if section else [])
        return self._documents[key]

    def _choose(self, profiles: Sequence[Profile]) -> Profile | None:
        export = self._export
        matching = [each for each in profiles if each.is_for(export)]
        if not profiles:
            return None
        if not is_counterpart(export, self._form):
            self.note(Message("profile.not_import"))
        elif not export.consignee.name and not matching:
            self.note(Message("profile.sealed"))
        elif not matching:
            consignee = " ".join(filter(None, (export.consignee.name, export.consignee.business_number)))
            self.note(Message("profile.other_importer", consignee=consignee))
        elif len(matching) > 1:
            self.note(Message("profile.several", names=tuple(each.name for each in matching)))
        else:
            return matching[0]
        return None

    def _only(self, scope: str, facts: Facts, item: int = 0) -> Section | None:
        candidates = self._sections[scope, facts.get("code", "")[:HS_DIGITS]]
        compared = {name: comparable(fact) for name, fact in facts.items()}
        differences = [(each, each.unmet(compared)) for each in candidates]
        found = [each for each, unmet in differences if not unmet]
        if len(found) == 1:
            return found[0]
        what = Message("profile.item", item=item) if item else f"[[{scope}]]"
        if found:
            self.note(Message("profile.ambiguous", what=what, lines=tuple(each.line for each in found[:10])))
        elif candidates and scope != DOCUMENT:
            nearest, unmet = min(differences, key=lambda each: len(each[1]))
            stated = tuple(f'{name} = "{facts[name]}"' for name in unmet)
            self.note(Message("profile.unmet", what=what, line=nearest.line, facts=stated))
        elif item:
            self.note(Message("profile.new_product", item=item, code=facts["code"]))
        return None

    def _values(self, sections: Iterable[Section]) -> ProfileValues:
        values = ProfileValues(self)
        for section in sections:
            profile, line = self._profile and self._profile.name, section.line
            source = (
                Message("profile.source_file", profile=profile, line=line, source=section.source)
                if section.source
                else Message("profile.source", profile=profile, line=line)
            )
            values.entries |= {self._form.slots[name].path: (text, source) for name, text in section.values.items()}
        return values


def is_counterpart(export: Declaration, form: ProfileForm) -> bool:
    """Whether the draft of this declaration is the import that answers another country's export."""
    return export.country not in form.countries and export.destination_country in form.countries
