"""Every check of a declaration: a mistake that it finds, and what each way of lodging must then say."""

from dataclasses import dataclass, field

from comity._contracts.declaration.newest import MAX_DOCUMENTS
from tests.support.formats.lodged_files import FORMATS, JSON

REFUSED = False
SIGNED = True


@dataclass(frozen=True)
class Check:
    """`codes` are its messages. `otherwise` has the formats that refuse the mistake earlier, or cannot state it."""

    codes: str
    mistake: dict
    is_signed: bool
    text: str
    otherwise: dict = field(default_factory=dict)

    def expected(self, form):
        return self.otherwise.get(form, (self.is_signed, self.text))


def _cannot_state(*forms):
    return dict.fromkeys(forms)


def _only_in_json(codes, edit, is_signed, text):
    return Check(codes, {"edit": edit}, is_signed, text, _cannot_state(*(FORMATS.keys() - {JSON})))


def _with_item(**fields):
    return lambda content: content | {"goods": [content["goods"][0] | fields]}


# No earlier ledger would have accepted these, so no certificate has them.
_NO_CERTIFICATE = _cannot_state("comity-crossing")
_NO_QUANTITY = _cannot_state("eaeu-r055", "eaeu-r048", "wco", "tabular")
CHECKS = {
    "no description": Check(
        "missing description",
        {"description": ""},
        REFUSED,
        "description",
        # A row without a name is not taken for an item.
        _NO_CERTIFICATE | {"tabular": (REFUSED, "")},
    ),
    "net above gross": Check(
        "gross_below_net",
        {"net_kg": 30_000, "quantity_kg": 30_000},
        REFUSED,
        "expected at least the net mass",
        _NO_CERTIFICATE,
    ),
    "wrong total": Check(
        "total_differs total_value",
        {"total": "997654.32"},
        SIGNED,
        "but the items add up to",
        # A total row also shows whether the sheet was understood, so it must be right.
        _cannot_state("cn-decmessage") | {"tabular": (REFUSED, "")},
    ),
    "wrong price": Check("price_differs", {"unit_price": "5"}, SIGNED, "quantity times price", _NO_QUANTITY),
    "wrong quantity": Check("mass_differs", {"quantity_kg": 2_000}, SIGNED, "differs from the net mass", _NO_QUANTITY),
    "impossible quantity": Check(
        "",
        {"quantity_kg": 20_000_000},
        REFUSED,
        "expected a mass within the gross mass",
        _NO_QUANTITY | _NO_CERTIFICATE,
    ),
    "tonnes for kilograms": Check("gross_far_above_net", {"net_kg": 20, "quantity_kg": 20}, SIGNED, "check the units"),
    "unknown country": Check(
        "unknown_country",
        {"destination": "XQ"},
        SIGNED,
        "is not a country code",
        _cannot_state("cn-decmessage", "tabular"),
    ),
    "unknown currency": Check(
        "unknown_currency",
        {"currency": "RMB"},
        SIGNED,
        "is not a currency code",
        # A sheet is for people, who mean the yuan. China has a list of the currencies that it takes.
        {"tabular": (SIGNED, None), "cn-decmessage": (REFUSED, "expected a code from the table")},
    ),
    "party in an open field": Check(
        "repeat_sealed",
        {"description": "Wheat for CANARYBUYER MILL"},
        SIGNED,
        "is sealed too",
        {"wco": (SIGNED, None)},  # its descriptions are sealed
    ),
    "party as the place": _only_in_json(
        "repeat_left_out",
        lambda content: content | {"delivery_terms": {"code": "DAP", "place": "Canarybuyer Mill warehouse"}},
        SIGNED,
        "is left out",
    ),
    "party as the producer": _only_in_json(
        "repeats_party",
        lambda content: _with_item(producer={"name": "Ulgi Farm"})(content) | {"consignor": "Ulgi Farm LLP"},
        SIGNED,
        "repeats a sealed party",
    ),
    "party in a certificate's kind": _only_in_json(
        "repeat_refused",
        lambda content: content | {"documents": [{"kind": "Canarybuyer Mill", "number": "1", "certificate": "origin"}]},
        REFUSED,
        "reword it",
    ),
    "lost letters": Check("lost_letters", {"description": "Bidai ?ny"}, REFUSED, "has lost letters"),
    "decimal amount": _only_in_json(
        "minor_units", _with_item(value={"amount": 987654.00, "currency": "USD"}), REFUSED, "smallest unit"
    ),
    "other currency": _only_in_json(
        "total_currency", _with_item(value={"amount": 5, "currency": "CNY"}), SIGNED, "but the items are in"
    ),
    "no items": _only_in_json("no_items", lambda content: content | {"goods": []}, REFUSED, "at least one"),
    "incomplete value": _only_in_json("missing_field", _with_item(value={"amount": 98765432}), REFUSED, "currency"),
    "too many documents": _only_in_json(
        "too_many_documents",
        lambda content: content | {"documents": content["documents"] * (MAX_DOCUMENTS + 1)},
        REFUSED,
        "documents, got",
    ),
}
# Messages that name a field, count further findings, or are about something else than one content's fields.
OTHER_CODES = {
    *("consignor_name", "consignee_name", "dispatch_country", "destination_country", "gross_mass", "tariff_code"),
    *("total_net", "total_gross", "total_packages", "total_customs_value", "more_contradictions", "more_repeats"),
    *("authority", "same_authority", "not_map", "split_goods"),
}
