"""Generates the tables of the reference from the tables that the code uses."""

from collections.abc import Iterator

from comity._api.documents.formats.epcis import mapping as epcis
from comity._api.documents.formats.wco.mapping import ROWS, UNNAMED
from comity._api.documents.formats.wco.notifications import DOCUMENTARY_CONTROL
from comity._api.documents.formats.wco.notifications import ROWS as NOTIFICATIONS
from comity._api.tables.schema import SOURCE_COLUMNS, TABLES
from comity._contracts.escort.finding_kinds import FINDING_ROWS


def elements() -> Iterator[str]:
    yield "| element or attribute | handling | target field, or why it is dropped |"
    yield "| --- | --- | --- |"
    for row in ROWS:
        yield f"| `{row.pattern}` | {row.fate.value} | {row.to} |"
    yield f"| anything else | nowhere | {UNNAMED} |"


def notifications() -> Iterator[str]:
    yield "| event | function code | name in the profile | adds |"
    yield "| --- | --- | --- | --- |"
    for event, row in NOTIFICATIONS.items():
        adds = ", ".join(filter(None, (row.date, f"status {row.status}" if row.status else "", row.code)))
        yield f"| `declaration.{event}` | {row.function} | {row.name} | {adds} |"
        if event == "control":
            also = DOCUMENTARY_CONTROL
            yield f"| `declaration.{event}` of the documents | {also.function} | {also.name} | |"


def events() -> Iterator[str]:
    yield "| event | EPCIS event | action | bizStep | disposition | readPoint | |"
    yield "| --- | --- | --- | --- | --- | --- | --- |"
    for event, row in [*epcis.ROWS.items(), ("any other", epcis.OTHER)]:
        name = f"`escort.{event}`" if event in epcis.ROWS else event
        yield (
            f"| {name} | {row.event_type} | {row.action} | {row.step} | {row.disposition} | {row.where} | {row.note} |"
        )


def analyst_tables() -> Iterator[str]:
    yield from ("| table | one row is | key | period by | other columns |", "| --- | --- | --- | --- | --- |")
    for table in TABLES.values():
        others = ", ".join(name for name in table.names[len(table.key) :] if name not in SOURCE_COLUMNS)
        yield f"| `{table.name}` | {table.row_is} | {', '.join(table.key)} | {table.time} | {others} |"


def verdicts() -> Iterator[str]:
    yield from ("| finding | meaning | when it is confirmed | it may first need |", "| --- | --- | --- | --- |")
    for kind, row in FINDING_ROWS.items():
        yield f"| `{kind}` | {row.meaning} | {row.confirm.value} | {row.needs} |"


def fill(page: str, name: str, lines: Iterator[str]) -> str:
    """Replace the table between its two markers in a page. Raises ValueError unless each marker occurs once."""
    begin, end = f"<!-- table: {name} -->\n", f"<!-- end of table: {name} -->\n"
    if page.count(begin) != 1 or page.count(end) != 1 or page.index(begin) > page.index(end):
        raise ValueError(f"page: expected the marks of table {name!r} once each")
    before, _, rest = page.partition(begin)
    _, _, after = rest.partition(end)
    return f"{before}{begin}\n" + "\n".join(lines) + f"\n\n{end}{after}"
