"""Puts a disclosed field into words. `api/verify/field_text.js` does the same, and tests compare the two.

No contract has checked the shape of a sealed value, so whatever is not recognised is shown as it is.
"""

import json
from typing import Any

from comity._api.documents.certificates.translations import money
from comity._api.messages.formatting import labelled, translate, word

# These say what the other members are about.
FIRST_MEMBERS = ("role", "kind", "id", "name", "number", "per_unit")
# The members whose values are terms of the contract.
TERM_MEMBERS = ("role", "certificate")


def field_text(name: str, value: Any, language: str) -> str:
    """Return a field's label and value. The ledger counts items from 0, and people from 1."""
    label = ""
    for part in name.split("/"):
        if part.isdecimal():
            label += f" {int(part) + 1}"
        else:
            label += (", " if label else "") + word(language, "field", part)
    return labelled(language, label, value_text(value, language))


def value_text(value: Any, language: str = "en") -> str:
    """Format a value, which may be as the ledger has it or as JSON does."""
    if isinstance(value, dict):
        return _members_text({str(name): member for name, member in value.items()}, language)
    if isinstance(value, list | tuple):
        return "; ".join(value_text(member, language) for member in value)
    if isinstance(value, bytes):
        return value.hex()
    return value if isinstance(value, str) else json.dumps(value)


def _members_text(members: dict[str, Any], language: str) -> str:
    if members.keys() == {"hex"}:
        return value_text(members["hex"], language)
    parts = []
    if type(members.get("amount")) is int and members["amount"] >= 0:
        amount = members.pop("amount")
        if isinstance(members.get("currency"), str):
            parts.append(money({"amount": amount, "currency": members.pop("currency")}, language))
        else:
            parts.append(translate(language, "paper.minor_units", amount=amount))
    first = [name for name in FIRST_MEMBERS if name in members]
    for name in dict.fromkeys((*first, *sorted(members))):
        member = members[name]
        label = word(language, "field", name)
        text = value_text(member, language)
        if name in TERM_MEMBERS:
            text = word(language, "value", text)
        is_group = isinstance(member, dict) and member.keys() not in ({"hex"}, {"amount", "currency"})
        parts.append(f"{label} ({text})" if is_group else labelled(language, label, text))
    return ", ".join(parts)
