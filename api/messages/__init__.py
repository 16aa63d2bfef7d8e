"""The message catalogue: every text that is translated, for Python and for the web pages.

Each JSON file in this folder maps a code to its texts, in the order of `LANGUAGES`. Parameters fill the
`{placeholders}`, and never take a case ending. The translations are model-written.
"""

import json
from collections.abc import Mapping, Sequence
from functools import cache
from importlib.resources import files
from typing import Any, cast

LANGUAGES = ("en", "ru", "kk", "zh")


@cache
def catalogue(*subjects: str) -> dict[str, list[str]]:
    """Return the texts by code: those of the named files (`verify` for `verify.json`), or of all."""
    folder = files(__name__)
    names = [f"{each}.json" for each in subjects] or sorted(each.name for each in folder.iterdir())
    contents = (json.loads((folder / name).read_bytes()) for name in names if name.endswith(".json"))
    return {code: texts for content in contents for code, texts in content.items()}


def javascript_module(*subjects: str) -> bytes:
    """Return some subjects as a script, because the verification page's security policy forbids loading JSON."""
    texts = catalogue(*subjects)
    lines = ",\n".join(f"  {json.dumps(code)}: {json.dumps(texts[code], ensure_ascii=False)}" for code in texts)
    return f"// Generated from api/messages. Do not edit.\nexport const WORDS = {{\n{lines}\n}};\n".encode()


def render(language: str, code: str, params: Mapping[str, object]) -> str:
    """Return a text in a language. A parameter may be a `Message`, a tuple (joined by commas) or a list (by "and")."""
    values = {name: _rendered(language, value) for name, value in params.items()}
    return catalogue()[code][LANGUAGES.index(language)].format_map(values)


def _rendered(language: str, value: object) -> str:
    if isinstance(value, Message):
        return render(language, value.code, value.params)
    if isinstance(value, list | tuple):
        return render(language, _separator(value), {}).join(_rendered(language, each) for each in value)
    return str(value)


def _separator(items: Sequence[object]) -> str:
    return "text.and" if isinstance(items, list) else "text.comma"


class Message(str):
    """An English text that keeps its code and parameters, so that a reader can be shown another language.

    String operations return a plain `str`. To build on a message, pass it as a parameter of another.
    """

    code: str
    params: dict[str, object]

    def __new__(cls, code: str, /, **params: object) -> Message:
        message = super().__new__(cls, render("en", code, params))
        message.code, message.params = code, params
        return message

    def __reduce__(self) -> tuple[Any, ...]:
        return _restore, (self.code, self.params)


def _restore(code: str, params: dict[str, object]) -> Message:
    return Message(code, **params)


def plain[Data](data: Data) -> Data:
    """Copy lists and maps with each message as a `str`. Serialisers such as YAML's refuse a subclass."""
    if isinstance(data, dict):
        return cast(Data, {key: plain(value) for key, value in data.items()})
    if isinstance(data, list):
        return cast(Data, [plain(each) for each in data])
    return cast(Data, str(data)) if isinstance(data, Message) else data


def message_json(text: str) -> dict[str, Any]:
    """Return the `code` and `params` of a message. Programs may give the importer plain text, which has neither."""
    message = text if isinstance(text, Message) else Message("text.plain", text=text)
    return {"code": message.code, "params": {name: _json(value) for name, value in message.params.items()}}


def _json(value: object) -> Any:
    if isinstance(value, Message):
        return message_json(value)
    if isinstance(value, list | tuple):
        return {"separator": _separator(value), "items": [_json(each) for each in value]}
    return str(value)


def located(place: str, message: Message) -> Message:
    """Put a place, such as a cell or a file name, before a message. An empty place adds nothing."""
    return Message("text.located", place=place, text=message) if place else message


def message_of(cause: Exception | str) -> Message:
    """Return the message of an error about a value. The English of a contract or a library becomes a parameter."""
    text = cause.args[0] if isinstance(cause, Exception) and cause.args else cause
    return text if isinstance(text, Message) else Message("text.invalid_value", detail=str(cause))
