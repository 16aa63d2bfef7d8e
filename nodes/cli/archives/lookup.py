"""The command `comity find`: finds the declarations and movements that an identifier belongs to.

It queries a gateway, which returns only what the participant may see, or reads an archive, which has everything.
"""

import datetime
import json
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from itertools import chain, islice
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast

import click

from comity._api.runtime.input_files import read_small_file
from comity._api.runtime.output_files import write_new
from comity._contracts.equipment.subjects import plain_subject
from comity._ledger.atomic_files import PRIVATE_FILE_MODE
from comity._ledger.errors import LedgerError
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.paths import exists
from comity._ledger.safe_text import printable_line
from comity._ledger.time_format import SHORT, time_text
from comity._nodes.archives.coverage import Coverage
from comity._nodes.cli.archives.figure_options import index_options
from comity._nodes.cli.archives.options import partial_option, stating
from comity._nodes.cli.connection import gateway_option, open_client, signer_options
from comity._nodes.cli.days import LOCAL_DAY, OFFSET_HELP, chosen_days
from comity._nodes.cli.offline import TERMINAL, stop
from comity._nodes.cli.reliance_text import INCOMPLETE, NOT_FOLLOWED, reliance_csv, reliance_lines
from comity._nodes.cli.subjects import is_in_final_state
from comity._nodes.cli.truck_hold_review import hold_warnings
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.client.http import Client
    from comity._contracts.queries.day_range import DayRange
    from comity._nodes.archives.lookup import ArchiveLookup

# A copy of the list in api.gateway.records.lookup, which the light install cannot import. A test compares the two.
KINDS = ("ucr", "number", "kz_number", "cn_number", "mrn", "container", "seal", "vehicle", "truck", "participant")
MAX_RESULTS = 100_000


@click.command()
@click.argument("identifier")
@gateway_option(required=False)
@signer_options
@click.option(
    "--archive",
    type=click.Path(path_type=Path, file_okay=False),
    help="Search this archive offline instead of querying a gateway. Needs --policy.",
)
@click.option(
    "--policy",
    "--trust",
    "policy_path",
    type=click.Path(path_type=Path, dir_okay=False),
    help="With --archive: the policy file with the keys that you trust.",
)
@index_options
@partial_option
@click.option("--kind", type=click.Choice(KINDS), help="The kind of IDENTIFIER. Detected if not given.")
@click.option(
    "--limit", type=click.IntRange(1, MAX_RESULTS), default=100, show_default=True, help="Maximum number of results."
)
@click.option("--from", "first", type=LOCAL_DAY, help=f"Omit records that ended before this day (UTC). {OFFSET_HELP}")
@click.option("--to", "last", type=LOCAL_DAY, help="Omit records that began after this day (UTC).")
@click.option(
    "--out",
    type=click.Path(path_type=Path, file_okay=False),
    help="Write the crossing certificate of each movement found to this folder. A changed one gets a new name: MRN-2.",
)
@click.option(
    "--relied-on", is_flag=True, help="List all crossings that relied on what this participant signed on those days."
)
@click.option("--kid", default="", metavar="HEX", help="With --relied-on: only this key of the participant.")
@click.option("--csv", "as_csv", is_flag=True, help="With --relied-on: print the list as CSV.")
@click.option("--json", "as_json", is_flag=True, help="Print the results as JSON.")
def find(
    identifier: str,
    gateway: str | None,
    participant_id: str | None,
    key: KeyLocation | None,
    archive: Path | None,
    policy_path: Path | None,
    kind: str | None,
    limit: int,
    first: datetime.datetime | None,
    last: datetime.datetime | None,
    out: Path | None,
    as_json: bool,
    index_folder: Path | None = None,
    no_index: bool = False,
    allow_partial: bool = False,
    relied_on: bool = False,
    kid: str = "",
    as_csv: bool = False,
) -> None:
    """Find the declarations and movements that IDENTIFIER belongs to, newest first.

    IDENTIFIER is a UCR, a declaration number of either country, an MRN, a container, a seal, a vehicle (CC/PLATE or
    fleet/ID), a participant, or a part of one. Through a gateway, the command finds only what your participant (--as)
    may see. In an archive it finds everything: it first compares every entry that the index lacks with the checkpoint
    that both authorities cosigned, and re-executes it.

    A declaration number counts once customs have recorded it, so the number in an imported file is not found.

    A declarant's declarations are each followed by their movements, so --from, --to and --out give a firm's crossings
    in a period. A national number is found once customs have recorded it, not from the imported file alone.

    Exit status: 0 found; 1 nothing that you may see was found, the gateway refused, or the archive is invalid; 2 usage
    error; 3 the gateway or a file is unavailable, or the archive ends before a past period does.
    """
    days = chosen_days(first, last)
    if (kid or as_csv) and not relied_on:
        raise click.UsageError("--kid and --csv need --relied-on")
    if relied_on and (kind or out or (as_csv and as_json)):
        raise click.UsageError("--relied-on takes neither --kind nor --out, and only one of --csv and --json")
    with _open_source(gateway, participant_id, key, archive, policy_path, index_folder, no_index) as source:
        if relied_on:
            raise SystemExit(_print_reliance(source, identifier, kid, days, as_json, as_csv, allow_partial))
        every = source.find(identifier, kind=kind or "", page_items=min(limit, 100))
        found = list(islice(_within(_with_movements(every, source), days.from_ms or 0, days.until_ms), limit + 1))
        more = len(found) > limit
        del found[limit:]
        written = {} if out is None else _write_certificates(found, source, out)
        coverage = Coverage(days.from_ms, days.until_ms, cast("ArchiveLookup", source)._reach_ms) if archive else None
        missing = cast("ArchiveLookup", source).name_missing() if archive else {}
        for line in [] if archive else hold_warnings(cast("Client", source), identifier):
            click.echo(f"warning: {line}", err=True)
    with stating(coverage, as_json, allow_partial) if coverage else nullcontext():
        if as_json:
            files = {} if out is None else {"written": [str(path) for path in written.values()]}
            click.echo(json.dumps({"found": found, "more": more, **files, **missing}, indent=2, ensure_ascii=False))
        else:
            for each in found:
                _print(each, written.get(each["key"]))
            if more:
                click.echo(f"there are more than {limit} results: raise --limit to see them")
            if not found:
                where = f"that {participant_id} may see" if archive is None else f"in {archive}"
                when = " in that period" if first or last else ""
                click.echo(f"nothing {where} mentions {identifier}{when}", err=True)
    if out is not None and not written:
        click.echo(f"{out}: no certificate was written, because the results have no movement", err=True)
    raise SystemExit(EXIT_OK if found else EXIT_FAILED)


def _print_reliance(
    source: Client | ArchiveLookup,
    signer: str,
    kid: str,
    days: DayRange,
    as_json: bool,
    as_csv: bool,
    allow_partial: bool,
) -> int:
    """Print the crossings that relied on a signer, and return the exit status."""
    from comity._nodes.archives.lookup import ArchiveLookup

    coverage = None
    if isinstance(source, ArchiveLookup):
        reliance = source._reliance(signer, kid, days.from_ms, days.until_ms)
        coverage = Coverage(days.from_ms, days.until_ms, source._reach_ms)
    else:
        from comity._api.client.recalls import fetch_reliance

        reliance = fetch_reliance(source, signer, kid, days.from_ms, days.until_ms)
    with stating(coverage, as_json or as_csv, allow_partial) if coverage else nullcontext():
        if as_json:
            click.echo(json.dumps(reliance, indent=2, ensure_ascii=False))
        elif as_csv:
            click.echo(reliance_csv(reliance), nl=False)
        else:
            click.echo("\n".join(reliance_lines(reliance["crossings"])) or f"no crossing relied on {signer} then")
            click.echo(f"note: {NOT_FOLLOWED}", err=True)
        if reliance["incomplete"]:
            click.echo(f"warning: {INCOMPLETE}", err=True)
    return EXIT_OK if reliance["crossings"] else EXIT_FAILED


def _with_movements(found: Iterator[dict[str, Any]], source: Client | ArchiveLookup) -> Iterator[dict[str, Any]]:
    """Yield each record once, and after a declarant's declaration its movements, which do not name the declarant.

    A carrier that a declaration names is not followed: it may not be the one that carried the goods.
    """
    seen: set[str] = set()
    for each in found:
        by, ucr = each["found_by"], each["subject"]
        is_of_party = (each["contract"], by["kind"]) == ("declaration", "participant")
        is_own = is_of_party and source.declaration(ucr)["record"]["declarant"] == by["identifier"]
        movements = (other for other in source.find(ucr, kind="ucr") if other["contract"] == "escort") if is_own else ()
        for record in chain([each], movements):
            if record["key"] not in seen:
                seen.add(record["key"])
                yield record


def _write_certificates(found: list[dict[str, Any]], source: Client | ArchiveLookup, folder: Path) -> dict[str, Path]:
    """Write the certificate of each movement, and return the files by the keys of their records."""
    folder.mkdir(parents=True, exist_ok=True)
    written = {}
    for each in found:
        if each["contract"] == "escort":
            written[each["key"]] = save_certificate(folder, each["subject"], source.certificate(each["subject"]))
    return written


def save_certificate(folder: Path, mrn: str, raw: bytes) -> Path:
    """Return the file that has these records. An earlier certificate is evidence, so a changed one gets a new name."""
    path, number = folder / f"{mrn}.crossing", 1
    while exists(path):
        if _records_of(read_small_file(path)) == _records_of(raw):
            return path
        number += 1
        path = folder / f"{mrn}-{number}.crossing"
    write_new(path, raw, PRIVATE_FILE_MODE)
    return path


def _records_of(raw: bytes) -> object:
    """Return what a certificate says, without its checkpoint and proofs, which change with every block."""
    from comity._contracts.proofs.freshness.records import proven_records

    try:
        return proven_records(raw).values or raw
    except LedgerError:
        return raw


@contextmanager
def _open_source(
    gateway: str | None,
    participant_id: str | None,
    key: KeyLocation | None,
    archive: Path | None,
    policy_path: Path | None,
    index_folder: Path | None,
    no_index: bool,
) -> Iterator[Client | ArchiveLookup]:
    """Yield the source to search: a gateway client or an archive."""
    if (archive is None) == (gateway is None):
        stop("expected exactly one of --gateway and --archive", EXIT_USAGE)
    if archive is not None:
        if participant_id is not None or key is not None:
            stop("--as and --key apply only to --gateway: an archive is read offline", EXIT_USAGE)
        if policy_path is None:
            stop("--archive needs --policy: the keys that you trust", EXIT_USAGE)
        from comity._nodes.archives.lookup import open_archive

        with open_archive(archive, policy_path, TERMINAL, index_folder, keep_index=not no_index) as found:
            yield found
        return
    if policy_path is not None:
        stop("--policy is only for --archive: a gateway's response is not verified", EXIT_USAGE)
    if participant_id is None:
        stop("identify yourself with --as and --key: a gateway shows each participant only what it may see", EXIT_USAGE)
    with open_client(gateway or "", participant_id, key) as client:
        yield client


def _within(found: Iterator[dict[str, Any]], from_ms: int, until_ms: int | None) -> Iterator[dict[str, Any]]:
    """Yield the records that were in progress at any time within a period."""
    for each in found:
        began_ms, since_ms = each["began_ms"], each["since_ms"]  # None if the record has no such time
        over = since_ms is not None and since_ms < from_ms and is_in_final_state(each)
        ahead = began_ms is not None and until_ms is not None and began_ms >= until_ms
        if not over and not ahead:
            yield each


def _times(each: dict[str, Any]) -> str:
    times = [("from", each["began_ms"]), (f"{each['state']} since", each["since_ms"])]
    return ", ".join(f"{what} {time_text(at_ms // 1000, SHORT)}" for what, at_ms in times if at_ms)


def _print(each: dict[str, Any], certificate: Path | None) -> None:
    by = each["found_by"]
    click.echo(f"{plain_subject(each['contract'], each['key'])}: {each['state']}")
    click.echo(f"  {_times(each)}")
    click.echo(
        printable_line(
            f"  found by {by['kind']} {by['identifier']}, entries {each['first_entry']} to {each['last_entry']}"
        )
    )
    if certificate is not None:
        click.echo(f"  certificate written to {certificate}")
    for name, value in each["identifiers"].items():
        for text in _texts(value):
            click.echo(printable_line(f"  {name} {text}"))


def _texts(value: Any) -> list[str]:
    if isinstance(value, dict):
        return [f"{name} {text}" for name, text in value.items() if text]
    if isinstance(value, list):
        return [text for each in value for text in (_carried(each) if isinstance(each, dict) else [str(each)])]
    return [str(value)] if value else []


def _carried(each: dict[str, Any]) -> list[str]:
    numbers = "".join(f", {country} {number}" for country, number in each["numbers"].items() if number)
    return [f"{each['ucr']} version {each['version']}{numbers}"]
