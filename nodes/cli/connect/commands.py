"""The commands `comity connect`: run, check, watch, replay and reconcile a connector."""

import base64
import json
import logging
import secrets
import signal
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from dataclasses import asdict
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.runtime.output_files import write_new
from comity._api.runtime.stop_signals import stop_signals
from comity._api.runtime.store_record import check_store
from comity._ledger.atomic_files import PRIVATE_FILE_MODE
from comity._ledger.paths import exists
from comity._ledger.time_format import time_text
from comity._nodes.cli.existing_path import ExistingPath
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import progress_bar, stop
from comity._nodes.cli.stores import claim_store
from comity._nodes.cli.umask import restrict_umask
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.connect.config import ConnectorConfig
    from comity._api.connect.session import Secrets, Session
    from comity._api.connect.store import Store

_SECRET_BYTES = 32
_COPY_ADVICE = {
    "file": "delete the file",
    "delivered": "ask the receiver to delete",
    "unconfirmed": "not confirmed, so ask the receiver whether it has",
    "waiting": "kept until it is decided",
    "unknown": "see whether this message is about it",
}

_file = click.argument("file", type=click.Path(path_type=Path, dir_okay=False))
_json = click.option("--json", "as_json", is_flag=True, help="Print the results as JSON.")


@click.group(cls=OrderedGroup)
def connect() -> None:
    """Connect a customs system, a broker or a carrier to the ledger.

    One TOML file names the folders, webhooks and queues. Test it with `check`, then with `run --dry-run`.
    """


def _load_config(file: Path) -> ConnectorConfig:
    from comity._nodes.config import ConfigError
    from comity._nodes.config.connect import load_connector_config

    try:
        return load_connector_config(file)
    except ConfigError as error:
        stop(str(error), EXIT_USAGE)


def _existing_store(config: ConnectorConfig) -> Store:
    from comity._api.connect.store import FILE_NAME, Store

    check_store(config.path, config.data)
    if not exists(config.data / FILE_NAME):
        stop(f"{config.data}: this connector has not run yet", EXIT_UNAVAILABLE)
    return Store(config.data)


@contextmanager
def _session_and_store(config: ConnectorConfig) -> Iterator[tuple[Session, Store]]:
    from comity._api.connect.session import Session
    from comity._api.connect.startup import connector_errors, load_secrets

    with (
        connector_errors(config),
        closing(_existing_store(config)) as store,
        closing(Session.open(config, load_secrets(config))) as session,
    ):
        session.claim(store)
        yield session, store


@connect.command()
@_file
@click.option("--once", is_flag=True, help="Stop when nothing more can be done now, and print the status.")
@click.option("--dry-run", is_flag=True, help="Only list what would be sent, and what the waiting files would lead to.")
@click.option("--json", "as_json", is_flag=True, help="With --once or --dry-run: print JSON.")
def run(file: Path, once: bool, dry_run: bool, as_json: bool) -> None:
    """Run the connector of FILE until it is stopped. It may be killed at any moment.

    Exit status: 0 it was stopped, 2 FILE is invalid, 3 it cannot start. With --once or --dry-run, also 1 if a message
    was refused, and 3 if a receiver or the gateway cannot be reached.
    """
    from comity._api.connect.service import AlreadyRunningError, Connector
    from comity._api.connect.startup import connector_errors, dead_letter_count, load_secrets
    from comity._api.connect.status import read_status

    if as_json and not (once or dry_run):
        stop("--json needs --once or --dry-run", EXIT_USAGE)
    restrict_umask(shares_with_group=True)  # the group of an exchange folder reads the messages
    config = _load_config(file)
    loaded = load_secrets(config)
    with connector_errors(config):
        if dry_run:
            raise SystemExit(_dry_run(config, loaded, as_json))
        claim_store(file, config.data)
        connector = Connector(config, loaded)
        dead_before = dead_letter_count(connector.store)
        with _logging(), _stopping_on_signals(connector.request_stop):
            try:
                connector.run(once=once)
            except AlreadyRunningError as error:
                stop(str(error), EXIT_UNAVAILABLE)
        if once:
            _show_status(read_status(config, connector.store), as_json)
            if any(connector.troubles().values()):
                raise SystemExit(EXIT_UNAVAILABLE)
            raise SystemExit(EXIT_FAILED if dead_letter_count(connector.store) > dead_before else EXIT_OK)


@contextmanager
def _stopping_on_signals(request_stop: Callable[[], None]) -> Iterator[None]:
    before = {each: signal.signal(each, lambda *_: request_stop()) for each in stop_signals()}
    try:
        yield
    finally:
        for each, handler in before.items():
            signal.signal(each, handler)


class _OneLine(logging.Formatter):
    """Senders choose names and texts, which must not forge lines of the log."""

    converter = staticmethod(time.gmtime)

    def formatMessage(self, record: logging.LogRecord) -> str:
        return _printable(super().formatMessage(record))


def _printable(text: str) -> str:
    return "".join(char if char.isprintable() else " " for char in text)


@contextmanager
def _logging() -> Iterator[None]:
    handler, logs = logging.StreamHandler(), [logging.getLogger(f"comity.api.{name}") for name in ("connect", "tables")]
    handler.setFormatter(_OneLine("%(asctime)s %(levelname)s %(message)s", "%Y-%m-%dT%H:%M:%SZ"))
    for log in logs:
        log.setLevel(logging.INFO)
        log.addHandler(handler)
    try:
        yield
    finally:
        for log in logs:
            log.removeHandler(handler)


def _dry_run(config: ConnectorConfig, loaded: Secrets, as_json: bool) -> int:
    from comity._api.connect.dry_run import dry_run
    from comity._api.connect.session import Session

    status, count = EXIT_OK, 0
    with closing(Session.open(config, loaded)) as session, progress_bar("entries") as progress:
        for line in dry_run(session, progress):
            text = f"{line['channel']}: {line['name']}: {line['action']}: {line['detail']}"
            click.echo(json.dumps(line) if as_json else _printable(text))
            status, count = EXIT_FAILED if line["action"] == "refuse" else status, count + 1
    click.echo(f"dry run: {count} messages; nothing was sent or taken", err=True)
    return status


@connect.command()
@_file
@_json
def check(file: Path, as_json: bool) -> None:
    """Check whether the connector of FILE can run: its keys and rights, the gateway, and each input and output.

    Sends and takes no message. Exit status: 0 it can run, 1 a check failed, 2 FILE is invalid, 3 the gateway, a
    receiver or a broker cannot be reached.
    """
    from comity._api.connect.startup import load_secrets
    from comity._nodes.setup.doctor.connector import check_connector

    config = _load_config(file)
    check_store(config.path, config.data)
    results = check_connector(config, load_secrets(config))
    if as_json:
        click.echo(
            json.dumps([{"what": each.what, "holds": not each.trouble, "trouble": each.trouble} for each in results])
        )
    for each in () if as_json else results:
        click.echo(f"NO  {each.what}: {each.trouble}" if each.trouble else f"ok  {each.what}")
    if any(each.trouble for each in results):
        raise SystemExit(EXIT_UNAVAILABLE if any(each.unavailable for each in results) else EXIT_FAILED)


@connect.command()
@_file
@_json
def status(file: Path, as_json: bool) -> None:
    """Show how far the connector of FILE has come, what waits and why. It need not be running."""
    from comity._api.connect.startup import connector_errors
    from comity._api.connect.status import read_status

    config = _load_config(file)
    with connector_errors(config), closing(_existing_store(config)) as store:
        _show_status(read_status(config, store), as_json)


def _show_status(found: dict[str, Any], as_json: bool) -> None:
    if as_json:
        click.echo(json.dumps(found, indent=2))
        return
    caught_up = "never" if found["caught_up_s"] is None else time_text(found["caught_up_s"])
    click.echo(f"ledger: {found['position']} entries read, {found['lag_entries']} to go; last at its end: {caught_up}")
    if found["tables_lag_entries"] is not None:
        click.echo(f"tables: {found['tables_lag_entries']} entries behind")
    for record in found["tables_set_aside"]:
        click.echo(_printable(f"tables: {record} is set aside; the table set_aside says why"))
    for part, trouble in found["failing"].items():
        click.echo(_printable(f"failing: {part}: {trouble}"))
    if found["data_loss"]:
        click.echo(f"{found['data_loss']}; `reconcile --repair` acknowledges this")
    if routine := found["routine"]:
        click.echo(f"routine: {routine['done']} done, {len(routine['left'])} not taken")
        for each in routine["left"]:
            click.echo(_printable(f"  {each['what']}: {each['reason']}"))
    for each in found["channels"]:
        age = f" (the oldest for {each['oldest_waiting_s']:.0f} s)" if each["waiting"] else ""
        counts = f"{each['done']} done, {each['waiting']} waiting{age}, {each['dead_letters']} dead letters"
        click.echo(f"{each['direction']}.{each['name']}: {counts}")
        for held in each["held_up"]:
            click.echo(_printable(f"  {held['what']}: {held['reason']}"))


@connect.command()
@_file
@click.argument("output")
@click.option("--from", "first", required=True, type=click.IntRange(0), help="Index of the first entry to send again.")
@_json
def replay(file: Path, output: str, first: int, as_json: bool) -> None:
    """Send the messages of an OUTPUT of FILE again, with the same ids.

    They join the end of its queue, and the connector delivers them; it may be running. The log is read again from its
    start, to find the state after each event.
    """
    from comity._api.connect.data_mark import DataMark
    from comity._api.connect.review import replay as queue_again

    config = _load_config(file)
    chosen = next((each for each in config.outputs if each.name == output.removeprefix("out.")), None)
    if chosen is None:
        names = ", ".join(each.name for each in config.outputs) or "none"
        stop(f"expected the name of an output of {file} ({names}), got {output!r}", EXIT_USAGE)
    with _session_and_store(config) as (session, store), progress_bar("entries") as progress:
        DataMark(config, store).notice_loss()  # or the next start would take these messages for delivered
        count = queue_again(session, store, chosen, first, progress)
    click.echo(json.dumps({"queued": count}) if as_json else f"{output}: {count} messages are queued again")


@connect.command()
@_file
@click.argument("archive", required=False, type=ExistingPath(file_okay=False))
@click.option("--repair", is_flag=True, help="Queue missing messages and dead letters, and rebuild tables that differ.")
@_json
def reconcile(file: Path, archive: Path | None, repair: bool, as_json: bool) -> None:
    """Compare what the connector of FILE has sent and signed with an ARCHIVE, or else with the gateway's log.

    Folders, queues and tables are asked what they have, and what cannot be checked is listed. The connector may be
    running, and carries out a repair.

    Exit status: 0 they agree, 1 they differ or the archive is invalid, 2 usage error, 3 something is unavailable.
    """
    from comity._api.connect.reconciliation import reconcile as compare

    with _session_and_store(_load_config(file)) as (session, store), progress_bar("entries") as progress:
        found = compare(session, store, archive, progress, repair=repair)
    if as_json:
        click.echo(json.dumps({"agrees": not found.difference_count, **asdict(found)}, indent=2))
    else:
        for line in found.differences:
            click.echo(_printable(line))
        for line in found.unchecked:
            click.echo(_printable(f"not checked: {line}"))
        agreement = "they agree as far as was checked" if found.unchecked else "they agree"
        verdict = f"{found.difference_count} differences" if found.difference_count else agreement
        repaired = f"; {found.queued_again} messages are queued" if repair else ""
        counts = f"{sum(found.expected.values())} messages out, {found.statements} statements in"
        click.echo(f"{found.size} entries, {counts}: {verdict}{repaired}")
    raise SystemExit(EXIT_FAILED if found.difference_count else EXIT_OK)


@connect.command()
@_file
@click.argument("ucr")
@_json
def copies(file: Path, ucr: str, as_json: bool) -> None:
    """List where the connector of FILE has put the sealed content of the declaration UCR, and no erasure reaches it.

    These are files, messages that were sent, and received messages that wait or are dead letters. Nothing is
    deleted. Exit status: 0 there is no copy, 1 there may be some, 2 UCR is unknown, 3 something is unavailable.
    """
    from comity._api.connect.copies import find_copies

    with _session_and_store(_load_config(file)) as (session, store), progress_bar("entries") as progress:
        found = find_copies(session, store, ucr, progress)
    if found is None:
        stop(f"this connector has read nothing about a declaration {ucr!r}: check the spelling", EXIT_USAGE)
    if as_json:
        click.echo(json.dumps([asdict(each) for each in found], indent=2))
    else:
        for each in found:
            click.echo(_printable(f"{each.channel}: {_COPY_ADVICE[each.kind]}: {each.where}"))
        click.echo(f"{ucr}: {len(found)} copies may remain, besides those in backups and in outputs that were removed")
    raise SystemExit(EXIT_FAILED if found else EXIT_OK)


@connect.command()
@click.argument("path", type=click.Path(path_type=Path, dir_okay=False))
def secret(path: Path) -> None:
    """Write a new secret for signing webhooks to PATH. Give a copy to the other end."""
    text = f"whsec_{base64.b64encode(secrets.token_bytes(_SECRET_BYTES)).decode()}\n"
    write_new(path, text.encode(), PRIVATE_FILE_MODE)
    click.echo(f"{path}: a new webhook secret")
