"""Finds the texts that had lost letters before they reached Comity.

A program writes `?` for a letter that its code page lacks, as GBK and Windows-1251 lack most Kazakh ones.
"""

import re
from collections.abc import Iterator, Mapping
from typing import Any

from comity._api.documents.formats.content_texts import texts_of
from comity._api.documents.formats.draft_problems import DraftProblem
from comity._api.messages import Message

# Chinese has no space after a question, and a web address has none before its parameters.
_LOST = re.compile(r"\ufffd|\?\?|\?(?![\w%-]+=)[^\W\d_\u3400-\u9fff]")
# A description may be a book's title, but no firm or place is a question.
_LOST_IN_NAME = re.compile(rf"{_LOST.pattern}|[^\W\d_]\?")
_is_name = re.compile(r".*\.(consign(or|ee)|place|parties\[\d+]\.(?!contact).*|producer\.name)").fullmatch


def loss_in(text: str, *, is_name: bool) -> Message | None:
    is_lost = (_LOST_IN_NAME if is_name else _LOST).search(text)
    return Message("import.lost_letters", text=f"{text:.60}") if is_lost else None


def lost_letters(content: Mapping[str, Any]) -> Iterator[DraftProblem]:
    for path, text in texts_of(content, "content"):
        if loss := loss_in(text, is_name=bool(_is_name(path))):
            yield DraftProblem(loss, path)
