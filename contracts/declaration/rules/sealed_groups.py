"""Keeps sealed fields sealed, whoever writes a new version.

## Corrections

A price can be written in several fields, so fields are sealed in groups:

| group | fields, of the content and of its items |
| --- | --- |
| `prices` | `value`, `valuation` |
| `parties` | `consignor`, `consignee`, `parties` |
| `vehicles`, `national_fields`, `documents`, `description`, `specification` | the field of that name |

Once any version has sealed a field, even one that was only requested, no later version may show a new value in that
field's group. A version that does is rejected with `sealed_field_opened`. For the same reason, a new goods list must
seal the same fields as the old one. Customs cannot leave sealed prices or parties out of a correction either.

The ledger cannot see inside a goods list. If only a total price is sealed, your program must itself keep readable
prices out of a new list's items.

Once an import has sealed its values, no later record under its number may show values openly, on this export or
another. That holds even after an amendment, a cancellation or a correction of the number.

Only the declarant can publish a group, by naming it in the field `reveals` of `request_amendment`. The values are
public at once, even if customs refuses the amendment.

To correct only readable fields, copy the earlier statement's commitments and `envelope_sha256`. To correct a sealed
field, edit the output of `comity envelope open --json`, and seal all private fields again with `comity envelope seal`.

A correction discards a pending amendment, and says so in a note. The declarant can request the amendment again.
"""

from comity._contracts.declaration.citations import is_citation
from comity._contracts.declaration.field_forms import SEALED_GROUPS
from comity._contracts.declaration.record import Content, Declaration, content_of, load_declaration
from comity._contracts.declaration.rules.imports import find_import, misnumbered
from comity._contracts.declaration.rules.shared_numbers import holders_of
from comity._contracts.declaration.sealed_field_rules import open_fields, sealed_field_kinds
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome


def _sealed_key(ucr: str) -> str:
    """Return the key of the kinds of field that stay sealed, although the record may cease to show it."""
    return f"sealed/{ucr}"


def _sealed_import_key(ctx: Context, number: str) -> str:
    """Return the key of the row that exists once the record may cease to show that an import has sealed values."""
    return f"{_sealed_key(ctx.record.ucr)} {number}"  # no UCR has a space


def _has_sealed_values(record: Declaration, number: str) -> bool:
    declared = find_import(record, number)
    return declared is not None and "commitments" in (declared.figures_payload() or ())


def _has_ever_sealed_values(ctx: Context, number: str) -> bool:
    return _has_sealed_values(ctx.record, number) or ctx.working.row(_sealed_import_key(ctx, number)) is not None


def _contents(record: Declaration) -> list[Content]:
    return [record.content] if record.amendment is None else [record.content, record.amendment]


def _is_by_declarant(ctx: Context) -> bool:
    return ctx.statement.kind == "declaration.request_amendment" and "declarant" not in ctx.payload


def _protected_kinds(ctx: Context) -> set[str]:
    """Return the kinds of field that have been sealed, and that the statement is not entitled to reveal."""
    kinds = set(map(str, ctx.working.row(_sealed_key(ctx.record.ucr)) or ()))
    kinds.update(*map(sealed_field_kinds, _contents(ctx.record)))
    revealed = ctx.payload.get("reveals", ()) if _is_by_declarant(ctx) else ()
    return kinds.difference(*(SEALED_GROUPS[group] for group in revealed))


def _newly_open_kinds(ctx: Context, new: Content, protected: set[str]) -> set[str]:
    """Return the kinds of field in which new content may show a value that the record does not."""
    record: Declaration = ctx.record
    payload = new.payload()
    shown = open_fields(new)
    if _is_by_declarant(ctx):
        documents = payload.get("documents", ())
        shown["documents"] = [each for each in documents if "certificate" not in each and not is_citation(each)]
    for known in map(open_fields, _contents(record)):
        shown = {kind: [each for each in values if each not in known[kind]] for kind, values in shown.items()}
    opened = {kind for kind, values in shown.items() if values}
    if new.listed is not None and new.listed != record.content.listed:
        # Contracts cannot see inside a goods list.
        in_list = {kind for kind in protected if kind.startswith("goods/") or kind in payload["goods_list"]}
        opened |= in_list - sealed_field_kinds(new)
    return opened


@refuses(Outcome.SEALED_FIELD_OPENED)
def sealed_groups_stay_sealed(ctx: Context) -> Outcome | None:
    """The content shows nothing new of a sealed group, such as prices or parties, unless its declarant `reveals` it.
    Customs does not drop those two.
    """
    if "content" not in ctx.payload or not (protected := _protected_kinds(ctx)):
        return None
    new = content_of(ctx.payload["content"])
    opened = _newly_open_kinds(ctx, new, protected)
    for group, kinds in SEALED_GROUPS.items():
        if protected.intersection(kinds) and (shown := opened.intersection(kinds)):
            ctx.detail = f"content: expected {min(shown)} as a commitment, because the group `{group}` is sealed"
            return Outcome.SEALED_FIELD_OPENED
    for group in () if _is_by_declarant(ctx) else ("prices", "parties"):
        kinds = SEALED_GROUPS[group]
        if sealed_field_kinds(ctx.record.content).intersection(kinds) and sealed_field_kinds(new).isdisjoint(kinds):
            ctx.detail = f"content.commitments: expected the sealed group `{group}`, got none of its fields"
            return Outcome.SEALED_FIELD_OPENED
    return None


def _states_open_value(ctx: Context) -> bool:
    figures = ctx.payload.get("figures", {"goods": ()})
    return any("value" in holder for holder in (figures, *figures["goods"]))


@refuses(Outcome.SEALED_FIELD_OPENED)
def sealed_prices_stay_sealed(ctx: Context) -> Outcome | None:
    """The figures have no open value if the export has sealed a price, or if this import has sealed its values."""
    if not _states_open_value(ctx):
        return None
    if _protected_kinds(ctx).intersection(SEALED_GROUPS["prices"]):
        ctx.detail = "figures: expected values as commitments, because the export declaration has sealed its own"
    elif _has_ever_sealed_values(ctx, ctx.payload["number"]):
        ctx.detail = (
            "figures: expected values as commitments, because earlier figures of this import have sealed theirs"
        )
    else:
        return None
    return Outcome.SEALED_FIELD_OPENED


def _sealed_number_key(ctx: Context) -> str:
    return f"sealed_number/{ctx.issuer.country.lower()}/{ctx.payload['number']}"


@refuses(Outcome.SEALED_FIELD_OPENED)
def shared_values_stay_sealed(ctx: Context) -> Outcome | None:
    """The figures have no open value if this import has sealed its values on another export."""
    if not _states_open_value(ctx):
        return None
    number = ctx.payload["number"]
    exports = [load_declaration(ctx.working, ucr) for ucr in holders_of(ctx, number)]
    is_sealed = any(_has_sealed_values(export, number) for export in filter(None, exports))
    if not is_sealed and not ctx.working.has(_sealed_number_key(ctx)):
        return None
    ctx.detail = "figures: expected values as commitments, because this import has sealed its own on another export"
    return Outcome.SEALED_FIELD_OPENED


def remember_sealed_number(ctx: Context, after: Declaration) -> Declaration:
    """Store for all exports that an import has dropped sealed values, because the index may cease to lead here."""
    number = ctx.payload["number"]
    if _has_sealed_values(ctx.record, number) and not _has_sealed_values(after, number):
        ctx.working.put(_sealed_number_key(ctx), ("value",))
    return after


def remember_sealed_kinds(ctx: Context, after: Declaration) -> Declaration:
    """Store what new content drops, and what only an amendment seals, so that a later version cannot publish it."""
    if "content" not in ctx.payload:
        return after
    in_newest = sealed_field_kinds(_contents(after)[-1])
    always_visible = in_newest & sealed_field_kinds(after.content)
    kinds = sorted((_protected_kinds(ctx) | in_newest) - always_visible)
    if kinds != list(ctx.working.row(_sealed_key(after.ucr)) or ()):
        ctx.working.put(_sealed_key(after.ucr), tuple(kinds) or None)
    return after


def remember_sealed_import(ctx: Context, after: Declaration) -> Declaration:
    """Store that an import has dropped sealed values, so that later figures cannot publish them."""
    number = ctx.payload["number"]
    if _has_sealed_values(ctx.record, number) and not _has_sealed_values(after, number):
        ctx.working.put(_sealed_import_key(ctx, number), ("value",))
    return after


def remember_renumbered_import(ctx: Context, after: Declaration) -> Declaration:
    """Keep an import's values sealed under its corrected number, and under the wrong one, which a system may resend."""
    if misnumbered(ctx) is not None and _has_ever_sealed_values(ctx, ctx.payload["wrong"]):
        for name in ("wrong", "number"):
            ctx.working.put(_sealed_import_key(ctx, ctx.payload[name]), ("value",))
    return after
