"""The annex of values. It is a file of its own, because only the holder of an envelope key may read it."""

from collections import Counter
from collections.abc import Mapping, Sequence
from pathlib import Path
from xml.etree.ElementTree import Element

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.certificates.translations import money
from comity._api.documents.inbound.value_gaps import (
    HIGHER_PERCENT,
    LOWER_PERCENT,
    REASONS,
    CurrencyPair,
    ValueComparison,
    ValueGap,
)
from comity._api.gateway.files.storage.file_format import decode_stored
from comity._api.messages.formatting import decimal
from comity._api.runtime.input_files import read_pem
from comity._ledger.paths import is_dir, is_file, matching
from comity._nodes.archives.coverage import Coverage
from comity._nodes.archives.report import markup
from comity._nodes.archives.report.markup import Texts, add_section, add_table, add_text
from comity._nodes.archives.tables import given_files

_STORED_FILE = "??/" + "[0-9a-f]" * 64
_RATE_DIGITS = 4  # significant ones


def prepare_comparison(key_paths: Sequence[Path], attachments: Sequence[Path]) -> ValueComparison:
    """Read the keys and find the envelopes. Raises ProcedureError."""
    keys = [read_pem(path, EnvelopePrivateKey.from_pem) for path in key_paths]
    # A gateway's folder or its backup may hold terabytes of photos, so its files are found by name.
    stores = [path for path in attachments if is_dir(path) and any(matching(path, _STORED_FILE))]
    files = given_files([path for path in attachments if path not in stores])

    def fetch(sha256: bytes) -> bytes:
        name = sha256.hex()
        for store in stores:
            if is_file(path := store / name[:2] / name):
                return decode_stored(sha256, path.read_bytes())[1]
        data = files.fetch(sha256)
        if data is None:
            raise FileNotFoundError(name)
        return data

    return ValueComparison(fetch, keys)


def annex_page(values: ValueComparison, origin: str, coverage: Coverage, language: str) -> bytes:
    texts = Texts(language)
    page, body = markup.new_page(texts, texts("annex"), f"{origin} · {coverage.sentence(language)}")
    add_text(body, "p", texts("annex.confidential"), kind="verdict bad")
    add_text(body, "p", texts("annex.about", lower=LOWER_PERCENT, higher=HIGHER_PERCENT))
    gaps = values.by_declaration()
    uncompared = {texts(f"uncompared.{reason}"): values.not_compared[reason] for reason in REASONS}
    counts = {texts("annex.compared"): values.compared, texts("annex.listed"): len(gaps) + len(values.repeated())}
    counts |= {label: len(ucrs) for label, ucrs in uncompared.items()}
    add_table(body, (), [[(label, ""), (texts.number(count), "number")] for label, count in counts.items()])
    shortfalls = Counter[str]()
    for gap in gaps:
        shortfalls[gap.currency] += max(0, -gap.difference)
    for currency, amount in (+shortfalls).items():
        add_text(body, "h3", texts("annex.shortfall", amount=_money(texts, {currency: amount})))
    for label, ucrs in uncompared.items():
        markup.add_subjects(body, texts, label, ucrs)
    rows = [[(texts.heading(gap.subject), ""), *_amounts(texts, gap)] for gap in values.by_goods()]
    add_table(
        add_section(body, "goods", texts("annex.by_goods")), (texts("tariff_heading"), *_amount_titles(texts)), rows
    )
    _add_gaps(
        add_section(body, "gaps", texts("annex.by_declaration")), texts, [gap for gap in gaps if gap.difference < 0]
    )
    if repeated := values.repeated():
        section = add_section(body, "repeated", texts("annex.repeated"))
        if growth := +values.growth:
            add_text(section, "h3", texts("annex.growth", amount=_money(texts, growth)))
        _add_gaps(section, texts, repeated)
    if pairs := values.by_rate():
        _add_pairs(add_section(body, "currencies", texts("annex.currencies")), texts, pairs)
    if higher := [gap for gap in gaps if gap.difference > 0]:
        _add_gaps(add_section(body, "higher", texts("annex.higher")), texts, higher)
    return markup.page_bytes(page)


def _add_gaps(section: Element, texts: Texts, gaps: Sequence[ValueGap]) -> None:
    rows = [_declaration_row(gap, _amounts(texts, gap)) for gap in gaps]
    add_table(section, (texts("annex.declarations"), *_amount_titles(texts), texts("annex.terms")), rows)


def _add_pairs(section: Element, texts: Texts, pairs: Sequence[CurrencyPair]) -> None:
    add_text(section, "p", texts("annex.currencies_about"), kind="soft")
    rows = []
    for pair in pairs:
        figures = _money(texts, pair.exported), _money(texts, pair.imported), _rate(texts, pair)
        rows.append(_declaration_row(pair, [(text, "number") for text in figures]))
    titles = texts("annex.exported"), texts("annex.imported"), texts("annex.rate")
    add_table(section, (texts("annex.declarations"), *titles, texts("annex.terms")), rows)


def _declaration_row(values: ValueGap | CurrencyPair, figures: Sequence[tuple[str, str]]) -> list[tuple[str, str]]:
    return [(" ".join((values.subject, *values.import_numbers)), "code"), *figures, (values.delivery_terms or "—", "")]


def _money(texts: Texts, totals: Mapping[str, int]) -> str:
    return " + ".join(money({"amount": totals[code], "currency": code}, texts.language) for code in sorted(totals))


def _rate(texts: Texts, pair: CurrencyPair) -> str:
    rate = pair.rate
    if rate is None:
        return "—"
    decimals = 0
    while 0 < rate * 10**decimals < 10 ** (_RATE_DIGITS - 1):
        decimals += 1
    (export_currency,) = pair.exported
    (import_currency,) = pair.imported
    return f"1 {export_currency} = {decimal(round(rate * 10**decimals), decimals, texts.language)} {import_currency}"


def _amount_titles(texts: Texts) -> tuple[str, ...]:
    return texts("annex.exported"), texts("annex.imported"), texts("annex.difference"), "%"


def _amounts(texts: Texts, gap: ValueGap) -> list[tuple[str, str]]:
    cells = []
    for amount in (gap.exported, gap.imported, gap.difference):
        text = money({"amount": abs(amount), "currency": gap.currency}, texts.language)
        cells.append((f"-{text}" if amount < 0 else text, "number"))
    return [*cells, (texts.percent(gap.difference, gap.exported), "number")]
