"""The annex of values. It is a file of its own, because only the holder of an envelope key may read it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from pathlib import Path

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.certificates.translations import money
from comity._api.documents.inbound.value_gaps import HIGHER_PERCENT, LOWER_PERCENT, REASONS, ValueComparison, ValueGap
from comity._api.gateway.files.storage.file_format import decode_stored
from comity._nodes.cli.archives.coverage import Coverage
from comity._nodes.cli.archives.report import markup
from comity._nodes.cli.archives.report.markup import Texts, add_section, add_table, add_text
from comity._nodes.cli.archives.tables import given_files
from comity._nodes.cli.keys import read_pem

_STORED_FILE = "??/" + "[0-9a-f]" * 64


def prepare_comparison(key_paths: Sequence[Path], attachments: Sequence[Path]) -> ValueComparison:
    """Read the keys and find the envelopes, or exit with an error."""
    keys = [read_pem(path, EnvelopePrivateKey.from_pem) for path in key_paths]
    # A gateway's folder or its backup may hold terabytes of photos, so its files are found by name.
    stores = [path for path in attachments if any(path.glob(_STORED_FILE))]
    files = given_files([path for path in attachments if path not in stores])

    def fetch(sha256: bytes) -> bytes:
        name = sha256.hex()
        for store in stores:
            if (path := store / name[:2] / name).is_file():
                return decode_stored(sha256, path.read_bytes())[1]
        data = files.fetch(sha256)
        if data is None:
            raise FileNotFoundError(name)
        return data

    return ValueComparison(fetch, keys)


def annex_page(values: ValueComparison, origin: str, coverage: Coverage, language: str) -> bytes:
    say = Texts(language)
    page, body = markup.new_page(say, say("annex"), f"{origin} · {coverage.sentence(language)}")
    add_text(body, "p", say("annex.confidential"), kind="verdict bad")
    add_text(body, "p", say("annex.about", lower=LOWER_PERCENT, higher=HIGHER_PERCENT))
    gaps = values.by_declaration()
    uncompared = {say(f"uncompared.{reason}"): values.not_compared[reason] for reason in REASONS}
    counts = {say("annex.compared"): values.compared, say("annex.listed"): len(gaps)}
    counts |= {label: len(ucrs) for label, ucrs in uncompared.items()}
    add_table(body, (), [[(label, ""), (say.number(count), "number")] for label, count in counts.items()])
    shortfalls = Counter[str]()
    for gap in gaps:
        shortfalls[gap.currency] += max(0, -gap.difference)
    for currency, amount in shortfalls.items():
        add_text(body, "h3", say("annex.shortfall", amount=money({"amount": amount, "currency": currency}, language)))
    for label, ucrs in uncompared.items():
        markup.add_subjects(body, say, label, ucrs)
    titles = say("annex.exported"), say("annex.imported"), say("annex.difference"), "%"
    rows = [[(say.heading(gap.subject), ""), *_amounts(say, gap)] for gap in values.by_goods()]
    add_table(add_section(body, "goods", say("annex.by_goods")), (say("tariff_heading"), *titles), rows)
    rows = [[(" ".join((gap.subject, *gap.import_numbers)), "code"), *_amounts(say, gap)] for gap in gaps]
    add_table(add_section(body, "gaps", say("annex.by_declaration")), (say("annex.declarations"), *titles), rows)
    return markup.page_bytes(page)


def _amounts(say: Texts, gap: ValueGap) -> list[tuple[str, str]]:
    cells = []
    for amount in (gap.exported, gap.imported, gap.difference):
        text = money({"amount": abs(amount), "currency": gap.currency}, say.language)
        cells.append((f"-{text}" if amount < 0 else text, "number"))
    return [*cells, (say.percent(gap.difference, gap.exported), "number")]
