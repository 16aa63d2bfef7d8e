"""The table of an audit's checks."""

from comity._ledger.audit.report import AuditCheck


def checks():
    yield from ("| number | name | passes if |", "| --- | --- | --- |")
    for check in AuditCheck:
        yield f"| {int(check)} | `{check.name.lower()}` | {check.sentence} |"
