"""Prepares a declaration for signing: checks its content, and chooses the fields to seal.

Every way of lodging, amending or correcting calls `prepare`, and passes the result to `lodging.seal_prepared`. Readers
of formats only read, and callers have no checks of their own. A new rule belongs here, with a row in
`tests/api/lodging/checks.py`.

## What is checked before signing

Every declaration gets the same checks, whatever its source and whichever of Comity's programs signs it. Only the rule
about sealed parties, below, changes anything in it.

| finding | result |
| --- | --- |
| a missing party, country, gross mass, tariff code or description, or any invalid field | refused |
| a net mass above the gross mass, or quantities that weigh over twice as much | refused |
| an `amount` of money with a decimal point: it counts the smallest unit, so 7,200.50 USD is `720050` | refused |
| a text that has lost letters, such as `?лгі` for `Үлгі` | refused |
| a total that is not the sum of the items, or a quantity times a price that is not the value | warning |
| a gross mass of over a hundred times the net mass, as when tonnes are taken for kilograms | warning |
| a country that is not in ISO 3166-1, or a currency that is not in ISO 4217, such as `RMB` for `CNY` | warning |

A text has lost letters if it has `?` directly before a letter, or `??`, or `�`. In a party's name or address, or a
place, `?` after a letter counts too. No encoding brings them back, so use the workbook, or correct the field.

A spreadsheet's reader also takes `RMB` for `CNY`, and refuses an unknown country or a total that does not add up. A
`DecMessage` is checked against China's tables of countries and currencies.

## A sealed party in a readable field

If a readable field has the name or the number of a sealed party, Comity does the following, and tells you:

| field | result |
| --- | --- |
| a description, a specification, or a reference to a document | sealed too |
| the place of delivery, or the title of an agency's certificate | left out; the sealed original file still has it |
| a producer, an AEO number, or a certificate's number | stays readable, because it is matched with a register |
| any other, such as a reason | refused, unless you publish the parties with `--open` or `leave_open` |

A name of one word may be an ordinary word, as in *Grain LLP*. So it causes a refusal only in a text that has a legal
form, or that gives it a capital after the first word. Otherwise you get a warning.

The check ignores a name's legal form. It misses a name that is translated, shortened or under four letters long. It
knows only the parties of the version being signed, so never name a former party in an amendment's reason.

## What a new version seals

An amendment or a correction must not publish what was sealed. So besides the default fields, it seals every kind of
field that is sealed in the present version or a pending amendment. If a description or a specification is among those,
it seals everything that it can, because one field may repeat another. The exception is an unchanged, readable reference
to a document.

A new version also seals everything if it is read from WCO XML, or if you sign without a gateway and so cannot read the
present version. If you copy a declaration in the console, or make a next leg from its certificate, its sealed
descriptions and documents stay sealed too.

Suppose that version 1 had sealed references to documents, and version 2 has none. The programs look only at version 2,
but the ledger remembers version 1. So seal new references yourself, or they are rejected with `sealed_field_opened`.

A reference to an agency's certificate is always readable. So if a declaration's other references are sealed, only its
declarant can add or change such a readable one.

To choose the sealed fields yourself, use `comity import --open`, `comity envelope seal --hide`, or `leave_open` in
`POST /v1/seal/declaration`. To publish what was sealed before, an amendment also needs
[the field `reveals`](#corrections), which `comity import --open` adds if it can reach a gateway.

`comity sign` and `comity submit` seal nothing. They refuse readable parties or prices, unless you give `--open`.
"""

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from comity._api.documents.formats.consistency import contradictions
from comity._api.documents.formats.countries import unknown_countries, unknown_currencies
from comity._api.documents.formats.draft_problems import DraftProblem, content_problems, term_problems
from comity._api.documents.formats.from_content import figures_from_content
from comity._api.documents.formats.lost_letters import lost_letters
from comity._api.documents.formats.repeated_parties import repeated_parties
from comity._api.messages import Message
from comity._contracts.declaration.private_fields import COMMITMENTS, default_sealed_fields, every_private_field
from comity._contracts.declaration.record import Content
from comity._contracts.declaration.sealed_field_rules import sealed_field_kinds

WCO = "wco"
LODGE = "declaration.lodge"
AMEND = "declaration.request_amendment"
INVALIDATE = "declaration.request_invalidation"
_TEXTS_OF_GOODS = ("goods/description", "goods/specification")
# A declaration's record, as `declaration_view` and a gateway give it.
Record = Mapping[str, Any]


@dataclass(frozen=True, slots=True)
class Source:
    """What a reader knows about a content besides its fields."""

    format: str = ""
    # Returns the name under which the user corrects a field of the payload.
    field_name: Callable[[str], str] = str
    # The positions of items that have only a statistical value, which need not add up to the invoice.
    uninvoiced_items: frozenset[int] = frozenset()
    # The content is taken from another declaration, of which `seals_texts` holds.
    repeats_sealed_texts: bool = False
    # The sender has said that nothing is to be sealed, so other fields may repeat the parties.
    leave_open: bool = False

    @property
    def seals_all(self) -> bool:
        return self.repeats_sealed_texts or self.format == WCO


@dataclass(frozen=True, slots=True)
class Draft:
    """An open statement with a content, whose goods items are all in place."""

    kind: str
    subject: str
    payload: Mapping[str, Any]
    source: Source = Source()


@dataclass(frozen=True, slots=True)
class PreparedDraft:
    """A draft with the findings about it, and the fields to seal. It can be signed if it has no problems."""

    draft: Draft
    sealed_fields: tuple[str, ...] = ()
    # Those of `sealed_fields` that stay sealed even if they only refer to a sealed file.
    kept_sealed: tuple[str, ...] = ()
    warnings: tuple[Message, ...] = ()
    content_problems: tuple[DraftProblem, ...] = ()
    term_problems: tuple[DraftProblem, ...] = ()

    @property
    def problems(self) -> tuple[DraftProblem, ...]:
        return (*self.term_problems, *self.content_problems)


def prepare(draft: Draft, present: Record | None, chosen: Sequence[str] = ()) -> PreparedDraft:
    """Check a draft, and choose what to seal. `present` is the declaration's record, or None if it is not known.

    `chosen` has the sender's own choice of sealed fields, if any.
    """
    content: Any = draft.payload.get("content")
    of_terms = tuple(term_problems(draft.kind, draft.subject, draft.payload))
    of_content = tuple(content_problems(draft.subject, content))
    if not all(each.is_contradiction for each in of_content):
        return PreparedDraft(draft, content_problems=of_content, term_problems=of_terms)
    kept = _kept_sealed(draft, present)
    sealed = chosen or (*kept, *default_sealed_fields(content))
    source = draft.source
    repeats = repeated_parties(draft.payload, () if source.leave_open else sealed, source.field_name)
    sealed, kept = (tuple(dict.fromkeys((*names, *repeats.to_seal))) for names in (sealed, kept))
    of_content += (*lost_letters(content), *repeats.problems)
    warnings = (
        *_contradictions(content, source),
        *unknown_countries(content, source.field_name),
        *unknown_currencies(content, source.field_name),
        *repeats.warnings,
    )
    return PreparedDraft(draft, sealed, kept, warnings, of_content, of_terms)


def _contradictions(content: Mapping[str, Any], source: Source) -> list[Message]:
    figures = figures_from_content(content)
    for position, item in enumerate(figures.items):
        if position in source.uninvoiced_items:
            item.value = None
    return contradictions(figures)


def seals_texts(content: Content) -> bool:
    """Return whether a lodged content seals texts that a copy or a next leg would publish by default."""
    return not sealed_field_kinds(content).isdisjoint((*_TEXTS_OF_GOODS, "documents"))


def _kept_sealed(draft: Draft, present: Record | None) -> tuple[str, ...]:
    """Return the fields to seal whether or not they are prices or personal details."""
    content = draft.payload["content"]
    sealable = every_private_field(content)
    if draft.source.seals_all:
        return tuple(sealable)
    if draft.kind == LODGE or COMMITMENTS in content:
        return ()
    if present is None:
        return tuple(sealable)
    versions = [each["content"] for each in (present, present["amendment"]) if each is not None]
    sealed_kinds = {kind for version in versions for kind in _sealed_kinds(version)}
    # Items and documents may have moved, so their positions say nothing.
    public = [_stated(each) for version in versions for each in version["documents"]]
    documents = enumerate(content.get("documents", ()))
    left_open = {f"documents/{at}" for at, each in documents if _stated(each) in public}
    if sealed_kinds.isdisjoint(_TEXTS_OF_GOODS):
        sealable = [name for name in sealable if _kind_of(name) in sealed_kinds]
    return tuple(name for name in sealable if name not in left_open)


def _stated(document: Record) -> dict[str, Any]:
    """Return a reference to a document in one form, whether it comes from a payload or from a record."""
    stated = {name: value for name, value in document.items() if value is not None}
    return {name: value.hex() if isinstance(value, bytes) else value for name, value in stated.items()}


def _sealed_kinds(content: Record) -> Iterator[str]:
    yield from map(_kind_of, content["commitments"])
    yield from (f"goods/{name}" for name in (content.get("goods_list") or {}).get("sealed", ()))


def _kind_of(name: str) -> str:
    """Return a field's name without its position: `goods/value` for `goods/3/value`."""
    return re.sub(r"/\d+", "", name)
