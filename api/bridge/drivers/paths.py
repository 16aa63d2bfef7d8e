"""Finds values in the tree of a JSON or XML message. `mapping` describes the syntax of a path."""

import json
import re
from typing import Any, NamedTuple

from comity._api.bridge.report import Unreadable

_match_step = re.compile(r"([^.\[\]*/$]+)(?:\[([^=\[\]]+)=([^=\[\]'\"]*)\])?(?:\.(?=.)|\Z)").match


class FieldPath(NamedTuple):
    text: str
    # Each step has a name, and optionally a key and the value that it must have.
    steps: tuple[tuple[str, str | None, str | None], ...]

    @classmethod
    def parse(cls, text: str) -> FieldPath:
        """Raises ValueError."""
        steps, at = [], 0
        while at < len(text):
            if (step := _match_step(text, at)) is None:
                raise ValueError(f"expected a path such as result.0.plate or items[type=plate].text, got {text!r}")
            steps.append((step[1], step[2], step[3]))
            at = step.end()
        return cls(text, tuple(steps))

    def matches(self, tree: Any) -> list[Any]:
        """Return what stands at this path. A list is one match, so an empty list differs from a wrong path."""
        found = [tree]
        for name, key, wanted in self.steps:
            found = [child for node in found for child in _children(node, name)]
            if key is not None:
                test = FieldPath(key, tuple((each, None, None) for each in key.split(".")))
                found = [[each for each in entries(node) if wanted in test.texts(each)] for node in found]
        return found

    def nodes(self, tree: Any) -> list[Any]:
        return [each for match in self.matches(tree) for each in entries(match)]

    def texts(self, tree: Any) -> list[str]:
        """Return the values as texts, without null and empty ones. Raises Unreadable."""
        return [text for each in self.nodes(tree) if (text := self._text_of(each))]

    def _text_of(self, node: Any) -> str:
        value = node.get("#text", node) if isinstance(node, dict) else node
        if isinstance(value, dict | list):
            raise Unreadable(f"{self.text or 'an entry'} has further fields: expected the path of a single value")
        return "" if value is None else value.strip() if isinstance(value, str) else json.dumps(value)


def entries(node: Any) -> list[Any]:
    return node if isinstance(node, list) else [node]


def _children(node: Any, name: str) -> list[Any]:
    if node == []:
        return [[]]
    if isinstance(node, list) and name.isascii() and name.isdigit():
        return node[int(name) : int(name) + 1]
    return [each[name] for each in entries(node) if isinstance(each, dict) and name in each]
