"""Prints the report of `comity import` for people."""

import shlex
from collections.abc import Iterator
from typing import Any

import click

from comity._api.documents.formats.control_totals import item_lines
from comity._nodes.cli.declarations.import_grid import grid_lines
from comity._nodes.cli.text import shortened

_MAX_SHOWN_PROBLEMS = _MAX_SHOWN_ITEMS = 20
_MISSING = ("import.missing", "import.missing_in_all", "import.missing_field")
_OPTION_OF_FIELD = {"home": "--home", "partner": "--partner"}


def show(report: dict[str, Any], full: bool) -> None:
    for line in _lines(report, full):
        # A file's text must not move the cursor or forge a line of the report.
        click.echo("".join(char if char.isprintable() else repr(char)[1:-1] for char in line))


def _lines(report: dict[str, Any], full: bool) -> Iterator[str]:
    if "refused" in report:
        yield f"{report['file']}: REFUSED: {report['message']}"
        return
    about = f" about {report['subject']}" if report["subject"] else ""
    state = "ready" if report["ready"] else "NOT READY"
    yield f"{report['file']}: {state}: {report['kind'] or 'unknown kind'}{about} ({report['format']})"
    yield from (f"  WARNING: {warning}" for warning in report["warnings"])
    for sheet in report["sheets"]:
        yield from grid_lines(sheet, full)
    asked = {question["text"] for question in report["questions"]}
    others = [problem for problem in report["problems"] if problem["message"] not in asked]
    # An answer may also supply the gross mass.
    others = [each for each in others if not asked or each["field"] != "gross_mass_kg"]
    problems = others if full else others[:_MAX_SHOWN_PROBLEMS]
    yield from (_problem(problem, report["format"]) for problem in problems)
    if len(problems) < len(others):
        yield f"  and {len(others) - len(problems)} more problems: --report shows all"
    for question in report["questions"]:
        yield from _question(question)
    yield from _header(report["sheets"], report["payload"].get("content"))
    yield from _items(report["payload"].get("content"), full)
    yield from _totals(report["totals"])
    yield from (f"  note: {note}" for note in report["notes"])
    counts = ", ".join(f"{count} {fate}" for fate, count in report["fates"].items() if count)
    if report["fates"]:  # a dictionary is taken as it is
        yield f"  {sum(report['fates'].values())} values: {counts}"
    for element in report["elements"] if full else ():
        what = " ".join(filter(None, (element["fate"], element.get("to", ""))))
        why = f" ({element['why']})" if element.get("why") else ""
        yield f"  {element['line']:>5} {element['path']} = {element['value']!r}: {what}{why}"
    if full and "elements" in report["omitted"]:
        yield f"  and {report['omitted']['elements']:,} more values"
    if report.get("sealed") or report.get("attached"):
        yield f"  sealed: {len(report['sealed'])} fields; attached: {', '.join(report['attached']) or 'no file'}"
    if "statement" in report:
        detail = f": {report['problem']}: {report['detail']}" if "problem" in report else ""
        yield f"  signed {report['statement']}, {report.get('state', 'not sent')}{detail}"
    elif "detail" in report:
        yield f"  {report['detail']}"
    yield from (f"  LACKING: {message}" for message in report.get("lacking_documents", ()))


def _question(question: dict[str, Any], title: str = "QUESTION: ") -> Iterator[str]:
    if question["doubts"]:
        yield "  CONFIRM: check the layout above and the result below, above all:"
        yield from (f"  {line}" for doubt in question["doubts"] for line in _question(doubt, ""))
    else:
        yield f"  {title}{': '.join(filter(None, (question['path'], question['text'])))}"
    for reading in question["readings"]:
        options = " ".join(f"--answer {shlex.quote(f'{key}={text}')}" for key, text in reading["answers"].items())
        yield f"    {reading['label']['text']}: {options}"


def _header(sheets: list[dict[str, Any]], content: object) -> Iterator[str]:
    """Show each value once, with the first cell that has it. The parties are those that are declared."""
    places: dict[tuple[str, str], str] = {}
    for each in (each for sheet in sheets for each in sheet["header"]):
        places.setdefault((each["name"]["text"], each["text"]), each["path"])
    for party in ("consignor", "consignee") if sheets else ():
        if isinstance(content, dict) and (used := (party, str(content.get(party, ""))))[1]:
            places = {key: path for key, path in places.items() if key[0] != party or key == used}
            places.setdefault(used, "saved or given")
    yield from (f"  {name:<14}  {text} ({path})" for (name, text), path in places.items())


def _items(content: object, full: bool) -> Iterator[str]:
    lines = item_lines(content)
    for number, (*figures, name) in enumerate(lines if full else lines[:_MAX_SHOWN_ITEMS], 1):
        yield f"  item {number}: {shortened(name, 100)}: {', '.join(filter(None, figures))}"
    if not full and len(lines) > _MAX_SHOWN_ITEMS:
        yield f"  and {len(lines) - _MAX_SHOWN_ITEMS} more items: --report shows all"


def _totals(totals: list[dict[str, str]]) -> Iterator[str]:
    rows = [("control totals", "declared", "sum of items", "file states")] if totals else []
    rows += [
        (each["name"].replace("_", " "), each["declared"], each["sum_of_items"], each["stated"]) for each in totals
    ]
    for name, *figures in rows:
        yield f"  {name:<14}" + "".join(f"  {figure or '-':>16}" for figure in figures)


def _problem(problem: dict[str, Any], document_format: str) -> str:
    line = f", line {problem['line']}" if problem["line"] else ""
    where = f"{problem['path']}{line}: " if problem["path"] else ""
    field, advice = problem["field"], ""
    if field in _OPTION_OF_FIELD:
        advice = f"; give {_OPTION_OF_FIELD[field]}"
    elif document_format == "dictionary":
        advice = ""  # it takes no --set: the file itself is corrected
    elif field == "items[*].hs":
        option = "--answer 'codes.PRODUCT=CODE'" if document_format == "tabular" else "--set 'items[0].hs=CODE'"
        advice = f"; give each product its own, as in {option}"
    elif not where and field != "items" and problem.get("code") in _MISSING:
        advice = f"; give --set '{field}=...'"
    elif "containers[" in field:
        advice = f"; correct or clear the list with --set '{field.rpartition('[')[0]}=...'"
    return f"  problem: {where}{f'{field}: ' if field else ''}{problem['message']}{advice}"
