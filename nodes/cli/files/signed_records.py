"""What `comity erase` and `comity hold` share: who signs at a gateway, and the listing of what was signed."""

import json
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager

import click

from comity._api.client.files.signed_records import CheckedRecord, Signatory, SignedRecord
from comity._api.runtime.private_keys import private_key
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.safe_text import printable_line
from comity._ledger.time_format import DAY, time_text
from comity._nodes.cli.connection import command_ledger, open_client


@contextmanager
def signatory_at(gateway: str, participant: str, key: KeyLocation) -> Iterator[Signatory]:
    with open_client(gateway, participant, key) as client:
        yield Signatory(client, participant, private_key(key), command_ledger)


def record_line(record: SignedRecord, state: str, reason: str | None) -> str:
    day, why = time_text(record.time_ms // 1000, DAY), "" if reason is None else f": {reason}"
    return printable_line(f"{day}  {state} {record.subject}  by {record.by}{why}")


def show_records[R: SignedRecord](
    name: str, rows: Sequence[CheckedRecord[R]], line: Callable[[R], str], summary: str, *, as_json: bool
) -> None:
    if as_json:
        click.echo(json.dumps({name: [{**each.record.json, "holds": each.is_authentic} for each in rows]}, indent=2))
        return
    for each in rows:
        click.echo(
            line(each.record) + ("" if each.is_authentic else "; NOT WHAT WAS SIGNED, or signed by an unknown key")
        )
    click.echo(f"{len(rows)} found, {summary}")
