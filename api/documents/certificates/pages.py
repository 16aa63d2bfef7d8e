"""Puts the parts of a printed certificate or journey on pages, with the fonts that their texts need."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from io import BytesIO
from threading import Lock
from typing import Any, Protocol

from reportlab.lib.enums import TA_RIGHT
from reportlab.lib.pagesizes import A4
from reportlab.lib.units import mm
from reportlab.platypus import BaseDocTemplate, Flowable, Frame, NextPageTemplate, PageBreak, PageTemplate

from comity._api.documents.certificates.graphics import FOOT, HEIGHT, MARGIN, WIDTH
from comity._api.documents.certificates.translations import LANGUAGES, WORDS, join_translations
from comity._api.documents.certificates.typography import CHINESE, FAINT, FONT, RULE, make_paragraph, register_fonts
from comity._api.messages.formatting import translate
from comity._ledger.errors import Misuse

# Fonts are registered for the whole process, so another thread could replace one that is in use.
_FONTS_LOCK = Lock()


class Part(Protocol):
    """Starts on a new page. `footer` names its file on each page, in Latin letters."""

    @property
    def footer(self) -> str: ...

    def texts(self) -> Iterable[str]:
        """Return whatever may have Chinese characters. It is called before the fonts exist."""

    def flowables(self) -> list[Flowable]: ...


def chosen_languages(language: str, second: str) -> tuple[str, ...]:
    """Return the one or two languages of a document. Raises Misuse."""
    languages = tuple(dict.fromkeys((language, second or language)))
    for each in languages:
        if each not in LANGUAGES:
            raise Misuse(f"language: expected one of {', '.join(LANGUAGES)}, got {each[:20]}")
    return languages


def catalogue_texts(prefixes: tuple[str, ...], languages: Sequence[str]) -> list[str]:
    places = [LANGUAGES.index(each) for each in languages]
    return [translations[place] for key, translations in WORDS.items() if key.startswith(prefixes) for place in places]


def render(parts: Sequence[Part], languages: Sequence[str], *, title: str, author: str, sha256_hex: str) -> bytes:
    """Return the PDF. No clock is used, so the same parts give the same bytes."""
    out = BytesIO()
    document = BaseDocTemplate(
        out,
        pagesize=A4,
        leftMargin=MARGIN,
        rightMargin=MARGIN,
        topMargin=MARGIN,
        bottomMargin=FOOT,
        title=title,
        author=author,
        subject=f"SHA-256 {sha256_hex}",
        creator="comity",
        invariant=1,
    )
    with _fonts_for(parts):
        flowables: list[Flowable] = []
        for at, part in enumerate(parts):
            frame = Frame(MARGIN, FOOT, WIDTH, HEIGHT, 0, 0, 0, 0)
            document.addPageTemplates([PageTemplate(str(at), [frame], onPage=partial(_foot, part.footer, languages))])
            flowables += [NextPageTemplate(str(at)), PageBreak()] if at else []
            flowables += part.flowables()
        document.build(flowables)
    return out.getvalue()


@contextmanager
def _fonts_for(parts: Sequence[Part]) -> Iterator[None]:
    characters = "".join(text for part in parts for text in part.texts())
    with _FONTS_LOCK:
        token = CHINESE.set(register_fonts(characters))
        try:
            yield
        finally:
            CHINESE.reset(token)


def _foot(footer: str, languages: Sequence[str], canvas: Any, document: Any) -> None:
    canvas.saveState()
    canvas.setStrokeColor(RULE)
    canvas.line(MARGIN, 14 * mm, MARGIN + WIDTH, 14 * mm)
    canvas.setFillColor(FAINT)
    canvas.setFont(FONT, 6.5)
    canvas.drawString(MARGIN, 10.5 * mm, footer)
    for translations, top, align in (
        (partial(translate, key="paper.page", n=document.page), 12.7 * mm, TA_RIGHT),
        (partial(translate, key="paper.alone"), 9.7 * mm, 0),
    ):
        line = make_paragraph(join_translations(languages, translations), 6.5, color=FAINT, align=align)
        line.drawOn(canvas, MARGIN, top - line.wrap(WIDTH, FOOT)[1])
    canvas.restoreState()
