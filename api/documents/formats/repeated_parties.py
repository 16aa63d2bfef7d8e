"""Finds the name or the number of a sealed party in the texts that stay readable."""

import re
import unicodedata
from collections.abc import Callable, Collection, Iterator, Mapping
from typing import Any

from comity._api.messages import Message
from comity._contracts.declaration.private_fields import PARTIES
from comity._ledger.parsing.codes import LOOK_ALIKES

_SHOWN_FIELDS = 10
_IDENTIFYING = ("name", "other_name", "business_number", "customs_number")
# The ledger needs these to be readable, and the declarant cannot choose them.
_PARTICIPANTS = ("home", "partner", "carrier", "declarant")
# A name is often repeated without its legal form. The list is model-written.
_LEGAL_FORM = re.compile(
    r"\b(co|ltd|limited|inc|llc|llp|jsc|gmbh|corp|company|too|тоо|ооо|[зоп]?ао|ип|кх|жшс|ақ|осоо)\b"
    r"|(股份)?有限(责任)?公司",
    re.IGNORECASE,
)
# Chinese has no spaces, so each of its characters counts as a word. A number may follow letters, as in BIN1704.
_WORD = re.compile(r"[\u3400-\u9fff]|\d+|[^\W\d_\u3400-\u9fff]+")
# A shorter name would be found in codes and in ordinary words.
_SHORTEST_NAME = 4


def repeated_parties(
    payload: Mapping[str, Any], sealed_fields: Collection[str], field_name: Callable[[str], str]
) -> list[Message]:
    """Return a warning for each readable field of a valid payload that names a party among `sealed_fields`."""
    sealed = set(sealed_fields)
    names = {_words(_LEGAL_FORM.sub(" ", each)): each for each in _party_texts(payload["content"], sealed)}
    names = {words: name for words, name in names.items() if len(words.replace(" ", "")) >= _SHORTEST_NAME}
    hidden = {*_PARTICIPANTS, *("content." + re.sub(r"/(\d+)", r"[\1]", each).replace("/", ".") for each in sealed)}
    found: list[Message] = []
    for path, text in _texts(payload, "", hidden) if names else ():
        words = _words(text)
        repeated = next((name for own_words, name in names.items() if own_words in words), None)
        if repeated is not None:
            found.append(Message("import.repeats_party", field=field_name(path), party=repeated))
    if len(found) > _SHOWN_FIELDS:
        found[_SHOWN_FIELDS:] = [Message("import.more_repeats", n=len(found) - _SHOWN_FIELDS)]
    return found


def _party_texts(content: Mapping[str, Any], sealed: Collection[str]) -> Iterator[str]:
    yield from (content[role] for role in PARTIES if role in sealed)
    for party in content["parties"] if "parties" in sealed else ():
        yield from (party[name] for name in _IDENTIFYING if name in party)


def _texts(value: object, path: str, hidden: Collection[str]) -> Iterator[tuple[str, str]]:
    if path in hidden:
        return
    if isinstance(value, str):
        yield path, value
    elif isinstance(value, Mapping):
        for name, member in value.items():
            yield from _texts(member, f"{path}.{name}".lstrip("."), hidden)
    elif isinstance(value, list | tuple):
        for position, element in enumerate(value):
            yield from _texts(element, f"{path}[{position}]", hidden)


def _words(text: str) -> str:
    """Return the words of a text in a comparable form, each between spaces, so that only whole words match."""
    comparable = unicodedata.normalize("NFKC", text).upper().translate(LOOK_ALIKES)
    return f" {' '.join(_WORD.findall(comparable))} "
