"""Converts records and statements to rows.

### Declarations and participants

- `versions.origin` is the country of dispatch. So is `goods.origin`, unless the item states its own origin.
- The tables of a period have all versions, goods and imports of the declarations that were lodged in it.
- In `trade`, `flow` is `bilateral` or `transit`. `declarations` is 0 for a heading that only the importer uses.
  `transit_g` is the part of `declared_g` that is transit. In a `bilateral` row it is 0, unless some trucks of a lot
  went on to a third country. So bilateral trade is the sum of `declared_g - transit_g`. The row's other masses
  include those trucks too, so compare them with `declared_g` itself.
- In `imports`, [`procedure`](docs/reference/declarations.md#the-procedure-of-an-import) says what the state `released`
  has approved.
- In `controls`, an order has no `result`, and a control that could not be done has `not_done`.
- `participants.valid_keys` is not updated when a key expires, because no entry records that. To find who can still sign
  today, also compare `keys_expire_at` with the date. That is when the last active key expires, and is empty if a key
  never expires or none is active.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from comity._api.documents.inbound.comparison import value_totals
from comity._api.tables.schema import Row, time_text
from comity._contracts.declaration.additions import ImportDeclaration
from comity._contracts.declaration.goods_list import LISTED
from comity._contracts.declaration.procedure_marks import procedure_of
from comity._contracts.declaration.record import Declaration
from comity._contracts.event_traits import kinds_with
from comity._contracts.official_documents.record import OfficialDocument
from comity._contracts.queries.figures.shares import check_share
from comity._contracts.queries.figures.trade import (
    BILATERAL,
    NOTHING_ONWARD,
    TRANSIT,
    OnwardLoads,
    amount_in_flow,
    import_items,
    trade_lines,
)
from comity._contracts.registry.record import ACTIVE, Participant
from comity._ledger.statement import Statement

Rows = Iterator[tuple[str, Row]]

_DECLARATION_CONTROLS = kinds_with("control")


class Source(NamedTuple):
    """The entry that proves a row. A deadline and the genesis record have no statement."""

    entry: int
    statement: bytes | None
    time_ms: int

    def columns(self) -> Row:
        statement = None if self.statement is None else self.statement.hex()
        return {"entry": self.entry, "statement": statement, "recorded_at": time_text(self.time_ms)}


def joined(texts: Iterable[str] | None) -> str | None:
    return "; ".join(texts or ()) or None


def time_or_none(time_ms: int | None) -> str | None:
    return time_text(time_ms) if time_ms else None


def _value(fields: Mapping[str, Any]) -> Row:
    value = fields.get("value", {})
    return {"value_minor": value.get("amount"), "currency": value.get("currency")}


def of_declaration(record: Declaration, source: Source) -> Rows:
    consignment, recognition = record.consignment, record.recognition
    yield (
        "declarations",
        {
            "ucr": record.ucr,
            "version": record.version,
            "status": record.status,
            "home": record.home,
            "partner": record.partner,
            "declarant": record.declarant,
            "carrier": record.carrier,
            "number": record.number or None,
            "recognition": recognition.state,
            "partner_number": recognition.number or None,
            "lodged_at": time_text(record.lodged_ms),
            "recognition_at": time_or_none(recognition.since_ms),
            "gross_mass_g": record.content.gross_mass_g,
            "under_way_g": consignment.under_way_g() if consignment else None,
            "exported_g": consignment.gone_g() if consignment else None,
            "exits": record.exits,
            **source.columns(),
        },
    )


def of_trade(record: Declaration, source: Source, onward: OnwardLoads = NOTHING_ONWARD) -> Iterator[Row]:
    """Yield one row for each heading, also if its goods are divided between the flows."""
    is_bilateral = any(line.flow == BILATERAL for line in trade_lines(record, onward))
    for line in trade_lines(record):
        check_share(line.sums)
        group: dict[str, Any] = line._asdict() | {"flow": BILATERAL if is_bilateral else TRANSIT}
        sums = group.pop("sums")._asdict()
        sums["transit_g"] = amount_in_flow(record, onward, TRANSIT, line.sums.declared_g)
        yield {"ucr": record.ucr, **group, **sums, "lodged_at": time_text(record.lodged_ms), **source.columns()}


def of_import(record: Declaration, declared: ImportDeclaration, source: Source) -> Row:
    figures = declared.figures_payload() or {}
    items = import_items(figures)
    return {
        "ucr": record.ucr,
        "number": declared.number,
        "state": declared.state,
        "control": declared.control or None,
        "procedure": procedure_of(declared) if figures else None,
        "items": len(figures.get("goods", ())) or None,
        "net_mass_g": None if items is None else sum(mass_g for _, mass_g in items),
        **import_value(figures),
        **source.columns(),
    }


def import_value(figures: Mapping[str, Any]) -> Row:
    """Return the stated total, or else the sum of the items if they all have a value in one currency."""
    totals = value_totals([figures])
    if totals is None or len(totals) != 1:
        return _value({})
    ((currency, amount),) = totals.items()
    return {"value_minor": amount, "currency": currency}


def of_version(facts: Row, content: Mapping[str, Any], sealed_fields: str) -> Row:
    return {
        **facts,
        **{name: content.get(name) for name in ("origin", "destination", "gross_mass_g", "consignor", "consignee")},
        "items": content[LISTED]["items"] if LISTED in content else len(content["goods"]),
        "containers": joined(content["containers"]),
        **_value(content),
        "sealed_fields": sealed_fields,
    }


def of_goods(facts: Row, content: Mapping[str, Any]) -> Iterator[Row]:
    for number, item in enumerate(content.get("goods", ()), 1):
        yield {
            **facts,
            "item": number,
            "hs": item["hs"],
            "tariff_codes": joined(f"{each['country']} {each['code']}" for each in item.get("tariff_codes", ())),
            "description": item.get("description"),
            "origin": item.get("origin", content["origin"]),
            "net_mass_g": item.get("mass_g"),
            "gross_mass_g": item.get("gross_mass_g"),
            "packages": item.get("packages"),
            "quantities": joined(f"{each['amount']} {each['unit']}" for each in item.get("quantities", ())),
            **_value(item),
            "un_number": item.get("dangerous", {}).get("un"),
        }


def of_statement(statement: Statement, source: Source) -> Row:
    contract, _, event = statement.kind.partition(".")
    signature = {"signer": statement.iss, "kid": statement.kid.hex()}
    return {"contract": contract, "event": event, "subject": statement.sub, **signature, **source.columns()}


def of_decision(statement: Statement, authority: str, state: str, version: int | None, source: Source) -> Row:
    contract, _, event = statement.kind.partition(".")
    payload: Any = statement.payload
    reason = payload.get("reason") or payload.get("reasons")
    return {
        "contract": contract,
        "event": event,
        "subject": statement.sub,
        "authority": authority,
        "signer": statement.iss,
        "state": state,
        "version": version,
        "reason_code": payload.get("reason_code"),
        "reason": reason if isinstance(reason, str) else joined(reason),
        "signed_at": time_text(statement.iat_s * 1000),
        **source.columns(),
    }


def of_control(statement: Statement, authority: str, record: object, source: Source) -> Rows:
    """Yield a row if the statement orders or reports a control. `record` is its subject afterwards."""
    payload: Any = statement.payload
    row: Row
    if isinstance(record, Declaration) and statement.kind in _DECLARATION_CONTROLS:
        # A result does not repeat the kind of the control that it answers.
        kind = record.control if "result" in payload else payload.get("control")
        row = {"ucr": record.ucr, "kind": kind or None, "result": payload.get("result")}
    elif statement.kind == "escort.control":
        row = {"mrn": statement.sub, "kind": payload["control"], "result": payload.get("result", "not_done")}
    elif statement.kind == "document.issue" and (found := payload.get("inspection")):
        row = {"ucr": payload.get("ucr"), "mrn": payload.get("mrn"), "kind": found["method"], "result": found["result"]}
    else:
        return
    note = joined(payload[name] for name in ("not_done", "note") if name in payload)
    row |= {"event": statement.kind, "note": note, "authority": authority, "signer": statement.iss}
    yield "controls", row | source.columns()


def of_document(record: OfficialDocument, source: Source) -> Rows:
    yield (
        "documents",
        {
            "document": record.subject,
            "kind": record.kind,
            "number": record.number,
            "status": record.status(),
            "authority": record.authority,
            "issuer": record.issuer,
            "recognition": record.recognition,
            "holders": joined(record.holders),
            "codes": joined(record.codes),
            "valid_from": record.valid_from,
            "valid_until": record.valid_until,
            "quantity": record.quantity,
            "used": record.used,
            "unit": record.unit or None,
            "replaced_by": record.replaced_by or None,
            "issued_at": time_text(record.issued_ms),
            **source.columns(),
        },
    )


def keys_expire_at(record: Participant) -> str | None:
    """Return when the last active key expires, or None if there is none or one never does."""
    ends_ms = [key.valid_until_ms for key in record.keys if key.state == ACTIVE]
    known_ms = [each for each in ends_ms if each is not None]
    return time_text(max(known_ms)) if known_ms and known_ms == ends_ms else None


def of_participant(record: Participant, source: Source) -> Rows:
    yield (
        "participants",
        {
            "participant": record.id,
            "authority": record.authority,
            "roles": joined(record.roles),
            "description": record.description or None,
            "post": record.post or None,
            "valid_keys": sum(key.usable(source.time_ms) for key in record.keys),
            "keys_expire_at": keys_expire_at(record),
            "enrolled_by": record.enrolled_by,
            "enrolled_at": time_text(record.enrolled_ms),
            **source.columns(),
        },
    )
