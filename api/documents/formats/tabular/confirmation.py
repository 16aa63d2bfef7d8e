"""Decides whether a layout needs the user's confirmation, and what is kept of one for the supplier's next file."""

from collections.abc import Iterator
from decimal import Decimal
from typing import Any

from comity._api.documents.formats.questions import Interpretation, Question, with_answers
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.tabular.headings import Table
from comity._api.documents.formats.tabular.mapping import MASSES, NOT_READ, SUMMED, answers_of, digest, name_key, scoped
from comity._api.documents.formats.tabular.saved import Values, lasting
from comity._api.messages import Message, located

# Nearer to the earlier figures than to a thousand times more or less.
_SAME_MAGNITUDE = 30
_NAMED_DOUBTS, _LISTED_DOUBTS, _KEPT_FACTS = 3, 12, 200


def open_doubts(table: Table, supplier: str) -> list[Question]:
    """Return the doubts that neither this import nor a kept confirmation settles."""
    mapping, known = table.mapping, set(table.mapping.confirmed.split())
    if mapping.confirmed and supplier and name_key(mapping.supplier) not in ("", name_key(supplier)):
        table.doubt(Message("sheet.other_supplier", name=mapping.supplier))
    for doubt in table.doubts:
        proposed = doubt.question.readings[0].answers if doubt.question.readings else {}
        if any(key.startswith("multiply.") for key in proposed) and proposed.items() <= mapping.saved.items():
            table.settings_used.update(proposed)
        elif doubt.fact not in known and (mapping.confirmed or not doubt.only_if_new):
            doubt.is_open = not mapping.confirm
    found = [doubt.question for doubt in table.doubts if doubt.is_open]
    return list({(each.path, each.message): each for each in found}.values())


def compare_with_saved(
    tables: dict[str, Table], given: Values, saved: Values, basis: dict[str, str], totals: str
) -> dict[str, Any]:
    """Show and check the saved answers that decided a figure. Return the mapping to keep, and complete its basis."""
    first, earlier, applied = next(iter(tables.values())), saved.get("basis", {}), dict[str, str]()
    report = first.sheet.report
    is_confirmed = any(table.mapping.has_layout for table in tables.values()) and not report.doubts
    kept = scoped(lasting(saved, given), "sheet", 0, is_first=False)
    for scope, table in tables.items():
        new, old = (scoped(each, "sheet", int(scope[5:]), is_first=table is first) for each in (given, saved))
        used = {*table.settings_used, "tare", *(f"multiply.{name}" for name in table.mapping.multiply)}
        applied |= {key: text for key, text in table.mapping.saved.items() if key in used - answers_of(new).keys()}
        learnt = table.to_keep if is_confirmed else {}
        labels = {key: table.evidence[key] for key in learnt if key.startswith(("cells.", "rows."))}
        own = lasting(old, with_answers(new, learnt))
        if len(tables) == 1:
            kept = own
            basis |= labels
        else:
            differing = answers_of(own).items() - answers_of(kept).items()
            kept[scope] = dict(sorted(differing)) | {f"basis.{key}": text for key, text in labels.items()}
    basis["totals"] = totals if is_confirmed or first.mapping.confirmed else ""
    if not first.mapping.confirm:
        report.doubts += _outdated_answers(applied, earlier, basis)
    # Another supplier may use the same headings, so the answers that decide figures are always shown.
    if shown := "; ".join(f"{key} = {text}" for key, text in applied.items()):
        report.warn(Message("sheet.saved_applied", answers=f"{shown:.600}"))
    # A saved answer that this file did not use keeps its own evidence.
    basis |= {key: earlier.get(key, "") for key in first.mapping.saved if key not in basis and "." in key}
    unused = first.mapping.saved.keys() - {key for table in tables.values() for key in table.settings_used}
    basis |= {key: earlier.get(key, "") for key in unused & {"currency", "mass_unit", "unit"}}
    if is_confirmed:
        facts = [fact for table in tables.values() for fact in (*table.facts, *(each.fact for each in table.doubts))]
        facts = list(dict.fromkeys(filter(None, (*facts, *first.mapping.confirmed.split()))))
        kept["confirmed"] = " ".join(facts[:_KEPT_FACTS])
        rows = (table.sheet.row_text(row) for table in tables.values() for row in table.layout.heading_rows)
        basis["headings"] = " ".join(map(digest, rows))
    return kept


def _outdated_answers(used: Values, earlier: Values, now: Values) -> Iterator[Question]:
    """Doubt the saved answers that were given on other evidence, or for figures of another size."""

    def change(name: str, per: str) -> Decimal:
        try:
            ratio = Decimal(now[name]) / Decimal(now[per]) / Decimal(earlier[name]) * Decimal(earlier[per])
            return max(ratio, 1 / ratio)
        except KeyError, ArithmeticError:
            return Decimal(1)

    for key, text in used.items():
        names = {"mass_unit": MASSES, "masses": MASSES, "decimal": SUMMED, "currency": ("value",)}.get(key, ())
        is_far = any(change(name, "items") > _SAME_MAGNITUDE for name in names)
        if key.startswith("multiply.") and text in ("packages", "quantity", NOT_READ):
            # The other reading differs by the packages of a line, so the middle between the two is the root of that.
            per_line = Decimal(now.get("packages", 0)) / max(int(now["items"]), 1)
            is_far = change(key.removeprefix("multiply."), "packages") > max(per_line, Decimal(2)).sqrt()
        topic = "scale" if text.isdigit() else key
        if is_far or earlier.get(topic, "") != now.get(topic, ""):
            named = now.get(key, "").split() if key in ("currency", "amounts", "quantities") else []
            readings = [
                Interpretation(Message("text.plain", text=each), {key: each}) for each in named if each.isalnum()
            ]
            yield Question(Message("sheet.answer_outdated", answer=f"{key} = {text}"), "", readings)
    if set(earlier.get("totals", "").split()) - set(now.get("totals", "").split()):
        yield Question(Message("sheet.total_gone"), "", [])


def ask_to_confirm(report: Report) -> None:
    """Ask once for all the sheets and files of a consignment."""
    if doubts := report.doubts:
        why = Message("text.plain", text=tuple(located(each.path, each.message) for each in doubts[:_NAMED_DOUBTS]))
        if len(doubts) > _NAMED_DOUBTS:
            why = Message("import.and_more", first=why, count=len(doubts) - _NAMED_DOUBTS)
        # Many doubts of one kind must not hide the only one of another.
        firsts = {each.message.code: each for each in reversed(doubts)}
        listed = sorted(doubts, key=lambda each: firsts[each.message.code] is not each)[:_LISTED_DOUBTS]
        readings = [Interpretation(Message("sheet.is_right"), {"confirm": "yes"})]
        report.ask(Question(Message("sheet.confirm", why=why), "", readings, listed))
