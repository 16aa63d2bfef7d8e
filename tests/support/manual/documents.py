"""Computes the anchors of a Markdown page's headings, as GitHub does, and counts its words."""

import re
from functools import cache
from pathlib import Path


@cache
def anchors(page: Path) -> set[str]:
    """Return the anchors that GitHub generates for a page's headings."""
    found: set[str] = set()
    text = re.sub(r"(?ms)^```.*?^```", "", page.read_text())
    for heading in re.findall(r"(?m)^#+ (.*)$", text):
        plain = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading).lower()
        slug, number = re.sub(r"[^\w\- ]", "", plain).strip().replace(" ", "-"), 0
        while (anchor := f"{slug}-{number}" if number else slug) in found:
            number += 1
        found.add(anchor)
    return found


def count_words(page: Path) -> int:
    """Count what a reader reads, without code blocks, comments, the targets of links and the rules of tables."""
    prose = re.sub(r"(?ms)^ *```.*?^ *```|<!--.*?-->|(?<=\])\([^)]*\)", "", page.read_text())
    return sum(bool(re.search(r"\w", word)) for word in prose.split())
