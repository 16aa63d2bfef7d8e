"""Prints a crossing certificate as a PDF, from the verified file alone: one page of boxes, and an annex of evidence.

Guarantees: a certificate is printed only if it is valid under the reader's policy (`Untrue` otherwise). The same file,
policy and disclosures give the same bytes; no clock is used. All external text is escaped, and a character without a
glyph is printed as its code point, so nothing is omitted or reordered. All fonts are embedded: Open Sans for Latin and
Cyrillic (including Kazakh), Noto Sans SC for Chinese.

Needs reportlab, segno and fontTools, and the two fonts as packages (the extra `certificate`).

### Print it

The first page has the verdict, and every kind of remark that is not resolved. Long lists and names are cut with a mark,
and stand in full in the annex. A carrier or terminal has the name under which it was enrolled, or else its id.

If you disclose sealed fields in a PDF, its attachment has only those that are printed. So a PDF without the annex
reveals no sealed price. If a disclosed name comes from a version of the declaration that is not in force, the page says
so. To disclose a field after an officer's correction, the certificate needs that statement, which has the officer's
reason. A gateway adds it when it prints the names. Otherwise, fetch the certificate with `--with-records`.

To check a paper copy, give the browser's verifier its QR code, and a certificate file of that movement that is at least
as new. The verifier lists any statements since the paper was printed. The QR code has one line each for
`comity.crossing.v1`, the MRN, the proof's SHA-256, and the checkpoint's origin, size and root.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from hashlib import sha256
from typing import Any

from reportlab.lib.enums import TA_RIGHT
from reportlab.lib.units import mm
from reportlab.platypus import (
    Flowable,
    KeepTogether,
    PageBreak,
    Paragraph,
    Spacer,
    Table,
)

from comity._api.documents.certificates.answers import BAD, answer_texts
from comity._api.documents.certificates.boxes import Form
from comity._api.documents.certificates.check_summary import check_findings, not_checked, signers
from comity._api.documents.certificates.field_text import field_text, value_text
from comity._api.documents.certificates.first_page import FirstPage
from comity._api.documents.certificates.graphics import (
    AUTHORITY_COLORS,
    GAP,
    WIDTH,
    CustodyBar,
)
from comity._api.documents.certificates.pages import catalogue_texts, chosen_languages, render
from comity._api.documents.certificates.tables import (
    BREAK_BEFORE_HEADING,
    CELL_PADDING,
    UnsplitRowTable,
    pairs_table,
    title_paragraph,
)
from comity._api.documents.certificates.timeline_sections import is_delayed, timeline_sections
from comity._api.documents.certificates.translations import (
    WORDS,
    event_details,
    event_title,
    incident,
    join_translations,
    legal_basis,
    local,
    offset,
    place,
    state_words,
    utc,
)
from comity._api.documents.certificates.typography import (
    FAINT,
    INK,
    RULE,
    make_paragraph,
)
from comity._api.messages.formatting import labelled, mass, translate, word
from comity._contracts.corridors.in_force import corridor_of
from comity._contracts.declaration.citations import Citation
from comity._contracts.declaration.list_summary import listed_codes
from comity._contracts.escort.alarms import alarm_source
from comity._contracts.escort.incidents import INCIDENTS, SAME
from comity._contracts.kernel.corridor import Corridor, countries_mismatch
from comity._contracts.proofs.assessment.certificate import assess_certificate
from comity._contracts.proofs.certificate import Certificate
from comity._contracts.proofs.certificate_check import CertificateReport, check_certificate
from comity._contracts.proofs.certificate_facts import cited_legs
from comity._contracts.proofs.crossing_history import CrossingHistory, DeclarationHistory, HistoryEvent, SealHistory
from comity._contracts.proofs.disclosed_fields import (
    DisclosedField,
    disclosed_fields,
    disclosures_by_certificate,
    reduced_disclosures,
)
from comity._contracts.proofs.disclosure import Disclosure
from comity._contracts.proofs.pdf_attachments import with_attachments
from comity._contracts.proofs.recorded_history import RecordedHistory
from comity._ledger.errors import Untrue
from comity._ledger.tlog.note import encode_base64
from comity._ledger.tlog.policy import Policy, parse_policy
from comity._ledger.tlog.proof_check import Verdict

# The title in the other languages of both sides.
TITLES = tuple(WORDS["paper.certificate"][1:])
# Key prefixes of the document's own texts, whose characters the Chinese font subset must include.
_OWN_WORDS = (
    *("box.", "paper.", "event.", "incident", "field.", "value.", "unit.", "role.", "receiver", "seal", "post."),
    *("movement", "declaration", "recognition.state.", "check.", "timeline.", "finding.", "verdict.", "reason."),
)


_POSTS = ("exit_post", "entry_post")
_SHOWN_FIELDS = {"consignor", "consignee"}


def qr_code_text(certificate: Certificate, raw: bytes, report: CertificateReport) -> str:
    """Return the text of the QR code: the certificate file's hash and its checkpoint."""
    checkpoint = report.checkpoint
    if checkpoint is None:
        raise Untrue("certificate_does_not_hold", "it has no checkpoint")
    root = encode_base64(checkpoint.root)
    lines = ("comity.crossing.v1", certificate.mrn, sha256(raw).hexdigest(), checkpoint.origin, checkpoint.size, root)
    return "".join(f"{line}\n" for line in lines)


def certificate_pdf(
    policy: bytes,
    raw: bytes,
    disclosures: Sequence[bytes] = (),
    language: str = "en",
    second: str = "",
    corridor: Corridor | None = None,
    *,
    is_own_corridor: bool = False,
    annex: bool = True,
) -> bytes:
    """Return the certificate as a PDF in one of `LANGUAGES`, or bilingual if a `second` language is given.

    `corridor` names the posts and zones; by default it is that of the genesis record. It must have the movement's
    countries and posts, unless `is_own_corridor` says that it was read from the same ledger, which may have closed a
    post since. Without `annex`, it is one page. Raises Untrue with the first check that fails.
    """
    languages = chosen_languages(language, second)
    document = verified_document(policy, raw, disclosures, languages, corridor, annex=annex)
    if corridor is not None and not is_own_corridor:
        document.check_corridor()
    title, author = f"Crossing certificate {document.mrn}", ", ".join(document.ordered_authorities())
    pdf = render([document], languages, title=title, author=author, sha256_hex=sha256(raw).hexdigest())
    return with_attachments(pdf, f"{document.mrn}.crossing", raw, document.printed_disclosures())


def verified_document(
    policy: bytes,
    raw: bytes,
    disclosures: Sequence[bytes],
    languages: Sequence[str],
    corridor: Corridor | None = None,
    followed: Mapping[Citation, int] | None = None,
    *,
    annex: bool = True,
) -> _Document:
    """`followed` has the citations that were checked, each with the position of its leg in the journey."""
    report = check_certificate(policy, raw)
    for check in report.checks:
        if check.verdict is not Verdict.HOLDS:
            raise Untrue("certificate_does_not_hold", f"{check.number} {check.name}: {check.detail}")
    if report.certificate is None or report.history is None:
        raise Untrue("certificate_does_not_hold", "the certificate has no movement history")
    (shown,) = disclosures_by_certificate([report.certificate], disclosures)
    corridor = corridor or corridor_of(report.certificate.genesis.parameters)
    return _Document(
        report.certificate,
        raw,
        report,
        report.history,
        shown,
        languages,
        parse_policy(policy),
        corridor,
        followed or {},
        annex,
    )


def _texts(value: Any) -> Iterator[str]:
    """Yield every string in a payload."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, list | tuple):
        for each in value:
            yield from _texts(each)
    elif isinstance(value, dict):
        for each in value.values():
            yield from _texts(each)


class _Document:
    """Lays out one certificate as a PDF."""

    def __init__(
        self,
        certificate: Certificate,
        raw: bytes,
        report: CertificateReport,
        history: CrossingHistory,
        disclosures: Sequence[Disclosure],
        languages: Sequence[str],
        policy: Policy,
        corridor: Corridor,
        followed: Mapping[Citation, int],
        has_annex: bool,
    ) -> None:
        self._has_annex = has_annex
        self._followed = followed
        self._corridor = corridor
        self._languages = languages
        self._policy = policy
        self._certificate = certificate
        self._raw = raw
        self._report = report
        self._history = history
        self._assessment = assess_certificate(report)
        self._disclosures = disclosures
        self._authorities = {each.name: each.country for each in certificate.genesis.authorities}
        self._colors = {
            name: AUTHORITY_COLORS[n % len(AUTHORITY_COLORS)] for n, name in enumerate(self.ordered_authorities())
        }
        self._digest = sha256(raw).hexdigest()
        self.mrn = history.mrn
        self.footer = f"{history.mrn}   SHA-256 {self._digest}"
        self._form = Form(certificate, history, self._assessment, corridor, disclosed_fields(report, disclosures))
        code_text = qr_code_text(certificate, raw, report)
        self._first_page = FirstPage(self._form, languages, code_text, has_annex=has_annex)
        if len(printed := self._printed_fields()) < len(self._form.disclosed):
            # A field that is left out of the attachments must not be printed in part.
            self._form = replace(self._form, disclosed=printed)
            self._first_page = FirstPage(self._form, languages, code_text, has_annex=has_annex)

    def _printed_fields(self) -> list[DisclosedField]:
        return [field for field in self._form.disclosed if self._has_annex or self._first_page.shows(field)]

    def printed_disclosures(self) -> list[bytes]:
        """Return the disclosures to attach, once the pages are laid out."""
        return reduced_disclosures(self._disclosures, self._printed_fields())

    def _in_all_languages(self, text_in: Callable[[str], str]) -> str:
        return join_translations(self._languages, text_in)

    def _t(self, key: str, **values: object) -> str:
        """Translate `key` into the document's languages, with values that need no translation."""
        return self._in_all_languages(lambda language: translate(language, key, **values))

    def _lines(self, text_in: Callable[[str], str], size: float, **style: Any) -> list[Paragraph]:
        """Return one paragraph for each language."""
        return [make_paragraph(each, size, **style) for each in dict.fromkeys(map(text_in, self._languages))]

    def _mass(self, mass_g: int) -> str:
        return self._in_all_languages(lambda language: mass(mass_g, language))

    def ordered_authorities(self) -> list[str]:
        return sorted(self._authorities, key=lambda name: (name != self._history.departure, name))

    def check_corridor(self) -> None:
        """Raise Untrue unless the corridor can be that of this movement."""
        posts = (self._history.plan[name].partition("@")[0] for name in _POSTS)
        missing = [f"the corridor has no post {code}" for code in posts if self._corridor.post(code) is None]
        why = countries_mismatch(self._corridor, self._authorities.values()) or next(iter(missing), None)
        if why:
            raise Untrue("corridor_of_another", f"{why}: give the corridor file of this crossing, or none")

    def _corridor_warning(self) -> list[Paragraph]:
        """Warn of local times and names from outside the file, which proves only the corridor of the founding."""
        founding = corridor_of(self._certificate.genesis.parameters)
        countries = sorted(set(self._authorities.values()))

        def printed(corridor: Corridor) -> list[str]:
            names = (corridor.post_name(self._history.plan[name], each) for name in _POSTS for each in self._languages)
            return [*(offset(each, corridor) for each in countries), *names]

        if printed(self._corridor) == printed(founding):
            return []
        zones = ", ".join(f"{each} {offset(each, founding) or 'UTC'}" for each in countries)
        return self._lines(partial(translate, key="paper.corridor.given", zones=zones), 8, bold=True)

    def texts(self) -> Iterator[str]:
        history, languages = self._history, self._languages
        yield from self._first_page.texts()
        yield from (*TITLES, *catalogue_texts(_OWN_WORDS, languages), *answer_texts(self._assessment, languages))
        yield from (self._corridor.post_name(history.plan[name], each) for name in _POSTS for each in languages)
        yield from _texts([statement.payload for _, statement in self._certificate.statements])
        # A carrier's certificate has a declaration's record without its statements.
        yield from _texts([(each.content, each.legal_basis) for each in history.declarations.values()])
        for _, opening, _ in self._form.disclosed:
            yield from (field_text(opening.name, opening.value, language) for language in languages)
        if isinstance(history, RecordedHistory):
            yield from _texts([timeline_sections(history, each) for each in languages])

    def flowables(self) -> list[Flowable]:
        parts = [self._first_page.flowable([*self._abridged(), *self._corridor_warning()])]
        if not self._has_annex:
            return parts
        parts += [
            PageBreak(),
            *self._annex_heading(),
            *self._first_page.continuation(),
            self._summary(),
            Spacer(0, GAP),
        ]
        parts += [*self._custody(), *self._record_sections(), *self._declarations(), *self._citations()]
        return [*parts, *self._timeline(), *self._seals(), *self._incidents(), *self._checked()]

    # ---- sections of the annex

    def _annex_heading(self) -> list[Flowable]:
        names = ", ".join(f"{name} ({self._authorities[name]})" for name in self.ordered_authorities())
        ledger = self._lines(partial(translate, key="paper.ledger", names=names), 8.5)
        return [make_paragraph(self._t("box.annex"), 14, bold=True), *ledger, Spacer(0, GAP)]

    def _abridged(self) -> list[Flowable]:
        """The notice on the first page of an abridged certificate."""
        count, until = self._report._omitted_count, self._report.replayed_until
        if self._report.abridgement is None:
            return []
        notice = self._lines(partial(translate, key="paper.abridged", count=count), 9, bold=True, color=BAD)
        if until is not None:
            notice += self._lines(partial(translate, key="paper.partial", index=until), 9, bold=True, color=BAD)
        return notice

    def _summary(self) -> Table:
        history, t = self._history, self._t
        state = self._in_all_languages(partial(state_words, self._report)).upper()
        is_unknown = self._report.record is None and self._report.replayed_until is not None
        posts = [self._in_all_languages(partial(place, history.plan[name], corridor=self._corridor)) for name in _POSTS]
        rows = [
            (t("field.state"), t("paper.state_unknown") if is_unknown else state),
            (t("paper.from"), posts[0]),
            (t("paper.to"), posts[1]),
            (t("field.truck"), history.truck),
            (t("paper.weighed"), "; ".join(self._weighed(logged, each) for logged, each in history.masses_g)),
            (t("movement.state.discharged"), f"{utc(history.discharged.time_ms)} UTC" if history.discharged else ""),
        ]
        return pairs_table([row for row in rows if row[1]], 36 * mm)

    def _weighed(self, logged: HistoryEvent, mass_g: int) -> str:
        """Describe a weighing: its step, the mass and the vehicle's tare."""
        tare_g = logged.payload.get("tare_g")

        def text_in(language: str) -> str:
            weighed = labelled(language, event_title(logged, language), mass(mass_g, language))
            tare = f" ({translate(language, 'paper.tare', mass=mass(tare_g, language))})" if tare_g else ""
            return weighed + tare

        return self._in_all_languages(text_in)

    def _custody(self) -> list[Flowable]:
        bar = CustodyBar(self._history, self._colors, self._languages)
        text_in = self._lines(self._passages, 8)
        return [KeepTogether([title_paragraph(self._t("paper.custody")), bar, *text_in]), Spacer(0, GAP)]

    def _passages(self, language: str) -> str:
        return "; ".join(
            f"{each.authority}, {each.liable}, "
            + translate(language, "paper.since", index=each.since.index, event=event_title(each.since, language))
            for each in self._history.custody
        )

    def _record_sections(self) -> list[Flowable]:
        if not isinstance(self._history, RecordedHistory):
            return []
        parts: list[Flowable] = []
        for sections in zip(*(timeline_sections(self._history, each) for each in self._languages), strict=True):
            titles, tables = zip(*sections, strict=True)
            rows = [
                (row[0][0], " / ".join(dict.fromkeys(text for _, text in row))) for row in zip(*tables, strict=True)
            ]
            parts += [
                BREAK_BEFORE_HEADING,
                title_paragraph(" / ".join(titles)),
                pairs_table(rows, 36 * mm),
                Spacer(0, GAP),
            ]
        return parts

    def _declarations(self) -> list[Flowable]:
        parts: list[Flowable] = []
        for declaration in self._history.carried().values():
            title = title_paragraph(f"{self._t('declaration')} {declaration.number or declaration.ucr}")
            parts += [KeepTogether([title, self._declaration(declaration)])]
            parts.append(Spacer(0, GAP))
        if self._history.missing_declarations():
            missing = ", ".join(self._history.missing_declarations())
            parts += [
                title_paragraph(self._t("field.declarations")),
                make_paragraph(f"{missing}: {self._t('paper.not_part')}"),
                Spacer(0, GAP),
            ]
        return parts

    def _citations(self) -> list[Flowable]:
        rows = []
        for subject, cited in cited_legs(self._report):
            at = self._followed.get(cited)
            verdict = self._t("paper.cited.not_checked") if at is None else self._t("paper.cited.checked", leg=at + 1)
            what = f"{cited.number}, {cited.ledger or '?'}, SHA-256 {cited.sha256.hex() or '?'}"
            # The verdict comes first, because the rest is the signer's own text.
            rows.append((subject, f"{verdict} {what}"))
        return (
            [BREAK_BEFORE_HEADING, title_paragraph(self._t("paper.cited")), pairs_table(rows, 48 * mm), Spacer(0, GAP)]
            if rows
            else []
        )

    def _declaration(self, declaration: DeclarationHistory) -> Table:
        t = self._t
        content = declaration.content
        opened = self._form.opened(declaration.ucr)
        committed = {each["name"] for each in content.get("commitments", ())}

        def field(name: str) -> str:
            if name in opened:
                return f"{value_text(opened[name])} ({t('paper.disclosed').lower()})"
            if name in content:
                return str(content[name])
            return t("paper.committed" if name in committed else "paper.not_stated")

        basis = declaration.legal_basis
        sides = ((declaration.number, declaration.home), (declaration.partner_number, declaration.partner))
        no_number = t("paper.not_yet" if declaration.recognition == "none" else "check.none")
        numbers = ", ".join(f"{number or no_number} ({side})" for number, side in sides)
        recognition = f"recognition.state.{declaration.recognition}"
        version = str(declaration.version)
        state_text = [
            self._in_all_languages(lambda each: word(each, "declaration.state", declaration.status)),
            self._in_all_languages(
                lambda each: translate(each, "paper.recognition", state=translate(each, recognition))
            ),
            self._in_all_languages(lambda each: labelled(each, translate(each, "field.version"), version)),
        ]
        parted = self._history.parted.get(declaration.ucr)
        way = t("paper.way", origin=content["origin"], destination=content["destination"])
        rows = [
            (t("field.number"), numbers),
            (t("paper.ucr"), declaration.ucr),
            (t("field.state"), "; ".join(state_text)),
            (
                t("field.legal_basis"),
                self._in_all_languages(partial(legal_basis, basis)) if basis else t("paper.not_yet"),
            ),
            (t("role.declarant"), declaration.declarant),
            (t("field.consignor"), field("consignor")),
            (t("field.consignee"), field("consignee")),
            (t("field.goods"), self._goods(content, opened, committed)),
            (t("paper.gross"), f"{self._mass(content['gross_mass_g'])}; {way}"),
        ]
        if parted is not None:
            label = (
                t("field.taken_off")
                if parted.event != "unload"
                else self._in_all_languages(partial(event_title, parted))
            )
            rows.insert(3, (label, f"{utc(parted.block_time_ms)} UTC"))
        described = {f"goods/{number}/description" for number in range(len(content.get("goods", ())))}
        more = sorted(opened.keys() - _SHOWN_FIELDS - described)
        rows += [
            (t("paper.disclosed"), self._in_all_languages(partial(field_text, name, opened[name]))) for name in more
        ]
        if any(field.ucr == declaration.ucr and not self._first_page.shows(field) for field in self._form.disclosed):
            rows.append(("", t("paper.stays_attached")))
        return pairs_table(rows)

    def _goods(self, content: Mapping[str, Any], opened: Mapping[str, Any], committed: set[str]) -> str:
        lines = []
        if "goods_list" in content:
            listed = content["goods_list"]
            count = self._t("paper.items", items=listed["items"])
            net = f", {self._net(listed['mass_g'])}" if "mass_g" in listed else ""
            return f"{count}{net}; HS {', '.join(listed_codes(listed))}"
        for number, goods in enumerate(content["goods"]):
            name = f"goods/{number}/description"
            words = (
                goods.get("description")
                or opened.get(name)
                or (self._t("paper.committed") if name in committed else "")
            )
            quantities = [f"{each['amount']} {each['unit']}" for each in goods.get("quantities", ())]
            amounts = [self._net(goods["mass_g"])] if "mass_g" in goods else quantities
            lines.append(", ".join((f"HS {goods['hs']}{' ' + str(words) if words else ''}", *amounts)))
        return "; ".join(lines)

    def _net(self, mass_g: int) -> str:
        return self._in_all_languages(lambda language: translate(language, "paper.net", mass=mass(mass_g, language)))

    def _timeline(self) -> list[Flowable]:
        countries = [self._authorities[name] for name in self.ordered_authorities()]
        countries = [country for country in dict.fromkeys(countries) if offset(country, self._corridor)]
        sides = [f"{country}, {offset(country, self._corridor)}" for country in countries]
        head = [self._t("paper.utc"), *sides, *(self._t(f"paper.{name}") for name in ("what", "by", "entry"))]
        rows: list[list[Any]] = [[make_paragraph(text, 7, bold=True, color=FAINT) for text in head]]
        rows += [self._timeline_row(logged, countries) for logged in self._history.events]
        time, who, entry = 33 * mm, 34 * mm, 12 * mm
        beside = 19 * mm * len(countries)
        widths = [time, *[19 * mm] * len(countries), WIDTH - time - beside - who - entry, who, entry]
        table = UnsplitRowTable(rows, colWidths=widths, repeatRows=1)
        style: list[Any] = [
            ("LINEBELOW", (0, 0), (-1, -1), 0.4, RULE),
            ("VALIGN", (0, 0), (-1, -1), "TOP"),
            *CELL_PADDING,
        ]
        for number, logged in enumerate(self._history.events, 1):
            color = self._colors.get(logged.authority)
            if color is not None:
                style.append(("LINEBEFORE", (0, number), (0, number), 2, color))
        table.setStyle(style)
        note = self._lines(partial(translate, key="paper.line"), 7, color=FAINT)
        note += self._corridor_warning() or self._lines(
            partial(translate, key="paper.corridor.founding"), 7, color=FAINT
        )
        return [BREAK_BEFORE_HEADING, title_paragraph(self._t("paper.told")), table, *note, Spacer(0, GAP)]

    def _partial_lifts(self) -> set[bytes | None]:
        steps = self._history.timeline.steps if isinstance(self._history, RecordedHistory) else ()
        return {step.statement for step in steps if step.what == "own_hold_lifted"}

    def _timeline_row(self, event: HistoryEvent, countries: Sequence[str]) -> list[Any]:
        findings = self._history.timeline.findings if isinstance(self._history, RecordedHistory) else ()
        alarms = [finding.number for finding in findings if alarm_source(finding.kind, finding.seen)]
        parts = zip(*(event_details(event, language, alarms) for language in self._languages), strict=True)
        detail = "; ".join(text_in for part in parts if (text_in := " / ".join(dict.fromkeys(part))))
        what: list[Any] = [make_paragraph(self._in_all_languages(partial(event_title, event)), 8, bold=True)]
        if is_delayed(event.time_ms, event.block_time_ms):
            what.append(make_paragraph(self._t("timeline.happened_at", time=f"{utc(event.time_ms)} UTC"), 8))
        if event.event == "resume" and event.statement.id in self._partial_lifts():
            what.append(make_paragraph(self._t("timeline.own_hold_lifted"), 8))
        if event.void:
            what.append(make_paragraph(self._t("timeline.void"), 8, color=BAD))
        if detail:
            what.append(make_paragraph(detail, 7.5, color=FAINT))
        times = [
            make_paragraph(local(event.block_time_ms, country, self._languages[0], self._corridor), 7.5, color=FAINT)
            for country in countries
        ]
        entry = make_paragraph(str(event.index), 7.5, color=FAINT, align=TA_RIGHT)
        return [
            make_paragraph(utc(event.block_time_ms), 8),
            *times,
            what,
            make_paragraph(event.statement.iss, 7.5),
            entry,
        ]

    def _seals(self) -> list[Flowable]:
        if not self._history.seals:
            return []
        head = [self._t("seal"), *(self._t(f"paper.{name}") for name in ("closes", "put_on", "read", "now"))]
        rows: list[list[Any]] = [[make_paragraph(text, 7, bold=True, color=FAINT) for text in head]]
        rows += [self._seal(seal) for seal in self._history.seals.values()]
        widths = [32 * mm, 27 * mm, 34 * mm, WIDTH - 123 * mm, 30 * mm]
        table = UnsplitRowTable(rows, colWidths=widths, repeatRows=1)
        table.setStyle([("LINEBELOW", (0, 0), (-1, -1), 0.4, RULE), ("VALIGN", (0, 0), (-1, -1), "TOP"), *CELL_PADDING])
        return [KeepTogether([title_paragraph(self._t("paper.seals")), table]), Spacer(0, GAP)]

    def _seal(self, seal: SealHistory) -> list[Any]:
        t = self._t
        electronic = f", {t('paper.electronic', device=seal.device)}" if seal.device else ""
        readings = "; ".join(self._reading(logged, state) for logged, state in seal.readings)
        color = INK if seal.state in ("intact", "removed") else BAD
        put_on, ended = seal.put_on, seal.ended

        def now(language: str) -> str:
            state = word(language, "seal.state", seal.state)
            return state if ended is None else labelled(language, state, event_title(ended, language))

        sort = self._in_all_languages(
            lambda language: labelled(language, translate(language, "field.class"), seal.seal_class)
        )
        return [
            make_paragraph(f"{seal.id}, {sort}{electronic}", 8),
            make_paragraph(seal.container or t("paper.hold"), 8),
            make_paragraph(
                f"{utc(put_on.block_time_ms)}, {put_on.statement.iss}" if put_on else t("paper.not_part"), 7.5
            ),
            make_paragraph(readings or t("paper.not_part" if self._report.abridgement else "paper.not_read"), 7.5),
            make_paragraph(self._in_all_languages(now), 8, color=color),
        ]

    def _reading(self, logged: HistoryEvent, state: str) -> str:
        return self._in_all_languages(
            lambda each: labelled(each, event_title(logged, each), word(each, "seal.state", state))
        )

    def _incidents(self) -> list[Flowable]:
        title = title_paragraph(self._t("incident"))
        if not self._history.incidents:
            return [title, make_paragraph(self._t("paper.no_incident")), Spacer(0, GAP)]
        rows = [(utc(logged.block_time_ms), self._incident(logged)) for logged in self._history.incidents]
        return [KeepTogether([title, pairs_table(rows, 32 * mm)]), Spacer(0, GAP)]

    def _incident(self, logged: HistoryEvent) -> str:
        consequence = INCIDENTS[logged.payload["code"]].consequence

        def followed(language: str) -> str:
            state = word(language, "movement.state", consequence)
            return translate(
                language, "paper.consequence", state=translate(language, "paper.same") if consequence == SAME else state
            )

        reported = self._t("paper.reported", name=logged.statement.iss)
        return "; ".join(
            (self._in_all_languages(partial(incident, logged.payload)), reported, self._in_all_languages(followed))
        )

    def _checked(self) -> list[Flowable]:
        report = self._report
        parts: list[Flowable] = [BREAK_BEFORE_HEADING, title_paragraph(self._t("paper.checked"))]
        logged = zip(*(check_findings(report, self._policy, language) for language in self._languages), strict=True)
        rows = []
        for number, each in enumerate(logged, 1):
            names, found = zip(*each, strict=True)
            rows.append((f"{number} {' / '.join(names)}", " / ".join(found)))
        parts.append(pairs_table(rows, 32 * mm, 7.5))
        if report.quorum is not None and report.checkpoint is not None:
            checkpoint = report.checkpoint
            rows = [
                (self._t("paper.log"), f"{checkpoint.origin}, {self._t('paper.entries', n=checkpoint.size)}"),
                (self._t("paper.root"), encode_base64(checkpoint.root)),
                (self._t("paper.vouched"), self._in_all_languages(partial(signers, report))),
                (self._t("field.sha256"), f"{self._t('paper.bytes', n=len(self._raw))}, SHA-256 {self._digest}"),
            ]
            parts += [Spacer(0, 2 * mm), title_paragraph(self._t("paper.checkpoint")), pairs_table(rows, 26 * mm, 7.5)]
        parts += [Spacer(0, 2 * mm), title_paragraph(self._t("paper.not_checked"))]
        parts += [
            make_paragraph(f"– {line}", 7.5, color=FAINT)
            for each in self._languages
            for line in not_checked(report, each)
        ]
        parts += [
            Spacer(0, 2 * mm),
            make_paragraph(
                f"{self._t('paper.verify')} comity verify {self._history.mrn}.pdf --policy POLICY", 8, bold=True
            ),
        ]
        return parts
