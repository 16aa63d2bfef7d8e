"""Keeps the name and the number of a sealed party out of the texts that stay readable."""

import re
import unicodedata
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from comity._api.documents.formats.content_texts import texts_of
from comity._api.documents.formats.draft_problems import DraftProblem
from comity._api.messages import Message
from comity._contracts.declaration.private_fields import PARTIES, every_private_field
from comity._ledger.parsing.codes import LOOK_ALIKES

_SHOWN_FIELDS = 10
_IDENTIFYING = ("name", "other_name", "business_number", "customs_number")
# The ledger needs these to be readable, and the declarant cannot choose them.
_PARTICIPANTS = ("home", "partner", "carrier", "declarant")
# No rule reads these, and officers find them in the sealed original file.
_is_dispensable = re.compile(r"content\.(delivery_terms\.place|documents\[\d+]\.name)").fullmatch
# Registers and agencies' certificates are matched with these.
_must_be_readable = re.compile(r".*\.(producer\.\w+|(trusted_traders|documents)\[\d+]\.number)").fullmatch
# A name is often repeated without its legal form. The list is model-written.
_LEGAL_FORM = re.compile(
    r"(товарищество|общество) с ограниченной ответственностью|акционерное общество|limited liability"
    r"|жауапкершілігі шектеулі серіктестігі|акционерлік қоғамы|(股份)?有限(责任)?公司"
    r"|\b(co|ltd|limited|inc|llc|llp|jsc|gmbh|corp|company|partnership|too|тоо|ооо|[зоп]?ао|ип|кх|жшс|ақ|осоо)\b",
    re.IGNORECASE,
)
# In Russian and Kazakh, the firm's own name stands in quotation marks, after words such as "branch of".
_QUOTED = re.compile('[«"“]([^«"“»”]+)[»"”]')
# A full stop after one or two letters marks an initial or an abbreviation, unless they are a unit of quantity.
_SENTENCE_END = re.compile(r"(?:(?<=\w{3})|\d\s?(?:кг|kg|т|t|шт))[.!?]\s")
# In small letters, this is the English word, and not the Kazakh legal form.
_ENGLISH_TOO = re.compile(r"\btoo\b")
# Chinese has no spaces, so each of its characters counts as a word. A number may follow letters, as in BIN1704.
_WORD = re.compile(r"[\u3400-\u9fff]|\d+|[^\W\d_\u3400-\u9fff]+")
# A shorter name would be found in codes and in ordinary words.
_SHORTEST_NAME = 4


@dataclass(slots=True)
class Repeats:
    """What to do about the readable fields that name a sealed party."""

    to_seal: list[str] = field(default_factory=list)
    warnings: list[Message] = field(default_factory=list)
    problems: list[DraftProblem] = field(default_factory=list)


def repeated_parties(
    payload: Mapping[str, Any], sealed_fields: Collection[str], field_name: Callable[[str], str]
) -> Repeats:
    """Decide for each readable field of a valid payload that names a party among `sealed_fields`."""
    content, sealed = payload["content"], set(sealed_fields)
    names = _party_names(content, sealed)
    sealable = {_path(name): name for name in every_private_field(content)}
    found = Repeats()
    # A document's reference becomes readable if its file is attached, unless it is kept sealed.
    hidden = {_path(name) for name in sealed if not name.startswith("documents/")}
    for path, text in texts_of(payload, "", {*_PARTICIPANTS, *hidden}) if names else ():
        if not (repeated := _names_in(text, names)):
            continue
        shown, party = field_name(path), names[repeated[0]]
        if name := sealable.get(path) or sealable.get(path.rpartition(".")[0]):
            found.to_seal.append(name)
            if name not in sealed:
                found.warnings.append(Message("import.repeat_sealed", field=shown, party=party))
        elif _is_dispensable(path):
            found.warnings.append(Message("import.repeat_left_out", field=shown, party=party))
        elif _must_be_readable(path) or all(_may_be_common_word(each, text) for each in repeated):
            found.warnings.append(Message("import.repeats_party", field=shown, party=party))
        else:
            found.problems.append(DraftProblem(Message("import.repeat_refused", party=party), path))
    if len(found.warnings) > _SHOWN_FIELDS:
        found.warnings[_SHOWN_FIELDS:] = [Message("import.more_repeats", n=len(found.warnings) - _SHOWN_FIELDS)]
    return found


def without_repeats(content: Mapping[str, Any], sealed_fields: Collection[str]) -> dict[str, Any]:
    """Return an open content without the place of delivery and the readable titles that name a sealed party."""
    names = _party_names(content, sealed_fields)

    def without(holder: Mapping[str, Any], key: str) -> dict[str, Any]:
        return {name: value for name, value in holder.items() if name != key or not _names_in(value, names)}

    reduced = dict(content)
    if "delivery_terms" in content:
        reduced["delivery_terms"] = without(content["delivery_terms"], "place")
    if "documents" in content:
        reduced["documents"] = [
            each if f"documents/{position}" in sealed_fields else without(each, "name")
            for position, each in enumerate(content["documents"])
        ]
    return reduced


def _path(sealed_name: str) -> str:
    return "content." + re.sub(r"/(\d+)", r"[\1]", sealed_name).replace("/", ".")


def _party_names(content: Mapping[str, Any], sealed: Collection[str]) -> dict[str, str]:
    """Return the names and numbers of the sealed parties, by their comparable words."""
    names = {_words(part): each for each in _party_texts(content, sealed) for part in (*_QUOTED.findall(each), each)}
    return {words: name for words, name in names.items() if len(words.replace(" ", "")) >= _SHORTEST_NAME}


def _names_in(text: str, names: Iterable[str]) -> list[str]:
    words = _words(text)
    return [name for name in names if name in words]


def _may_be_common_word(name: str, text: str) -> bool:
    """Return whether a name is one word, which the text does not use as it would a firm's name.

    A legal form, quotation marks or a capital amid a sentence show that. A town of that name is then refused too,
    because a text can be reworded, but never withdrawn.
    """
    is_marked = _LEGAL_FORM.search(_ENGLISH_TOO.sub("", text)) or name in map(_words, _QUOTED.findall(text))
    if len(name.split()) > 1 or name.strip().isdigit() or is_marked:
        return False
    later_words = (word for sentence in _SENTENCE_END.split(text) for word in sentence.split()[1:])
    return not any(word[0].isupper() and _words(word) == name for word in later_words)


def _party_texts(content: Mapping[str, Any], sealed: Collection[str]) -> Iterator[str]:
    yield from (content[role] for role in PARTIES if role in sealed and role in content)
    for party in content.get("parties", ()) if "parties" in sealed else ():
        yield from (party[name] for name in _IDENTIFYING if name in party)


def _words(text: str) -> str:
    """Return the words of a text without legal forms, each between spaces, so that only whole words match."""
    words = _WORD.findall(_LEGAL_FORM.sub(" ", unicodedata.normalize("NFKC", text)).upper())
    return f" {' '.join(words)} ".translate(LOOK_ALIKES)  # last, because one letter looks like a digit
