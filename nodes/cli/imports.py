"""The command `comity import`: makes payloads to sign from declarations in WCO XML.

It works offline, on the light install. Only `--submit` needs a gateway.

Promises: the report names every element that the payload has no place for. Only a payload that is ready is signed.

Does not: sign commercial fields that everybody could read, unless `--open` allows it.
"""

from __future__ import annotations

import hashlib
import json
import secrets
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

import click

from comity.ledger.by_hand.json_text import json_of
from comity.ledger.keys.places import KeyPlace
from comity.ledger.whole_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE
from comity.nodes.cli._ledger import ledger_option
from comity.nodes.cli.keys import KEY, private_key, write_together
from comity.nodes.cli.no_answer import is_no_answer
from comity.nodes.cli.offline import STATEMENT_SUFFIX, progress_bar, read_small_file
from comity.nodes.cli.participant import open_client, signed_statement, stop
from comity.nodes.cli.payload_files import payload_from_json
from comity.nodes.exit_status import EXIT_DOES_NOT_HOLD, EXIT_MISUSE, EXIT_UNAVAILABLE

if TYPE_CHECKING:
    from comity.api.wco.importing import Given, Imported
    from comity.ledger.statement import Statement

MAX_DOCUMENT_FILE_BYTES = 256 * 1024 * 1024
PAYLOAD_SUFFIX = ".payload.json"
REPORT_SUFFIX = ".report.json"
GOODS_SUFFIX = ".goods"
_PRIVATE = (
    "{file}: not signed: these fields would stand on the ledger for ever: {fields}; say --open if they may, or sign "
    "the payload after `comity envelope seal`"
)

_path = click.Path(path_type=Path, dir_okay=False)
_folder = click.Path(path_type=Path, file_okay=False)


@click.command("import")
@click.argument("files", nargs=-1, required=True, metavar="FILE...", type=_path)
@click.option(
    "--format",
    "document_format",
    type=click.Choice(["wco"]),
    default="wco",
    show_default=True,
    help="wco: WCO Data Model 3.6 XML.",
)
@click.option("--home", default="", metavar="NAME", help="Authority that receives the declaration, such as kz-kgd.")
@click.option("--partner", default="", metavar="NAME", help="Authority that is asked to recognise it, such as cn-gacc.")
@click.option("--carrier", default="", metavar="ID", help="Participant id of the carrier, who may then read it.")
@click.option(
    "--ucr",
    default="",
    help="UCR to use, if the document has none or a wrong one; only with one FILE. Never erased: no name.",
)
@click.option(
    "--fields",
    "fields_path",
    type=_path,
    help="JSON with values to add to the payload or to replace in it. Name goods items by their number: "
    '{"content": {"goods": {"1": {"hs": "100190"}}}}.',
)
@click.option(
    "--document",
    "documents",
    multiple=True,
    metavar="NUMBER=FILE",
    help="File of a declared document: the payload gets its SHA-256. Repeat for each. If two documents have the same "
    "number, write the kind before it: N380/1=FILE.",
)
@click.option("--xsd", "xsd", type=_folder, help="Folder of XML Schemas that documents must be valid against.")
@click.option("--out", type=_folder, help="Folder for payloads, reports and signed statements.")
@click.option("--key", type=KEY, help="Private key: sign the payloads that are ready; with --as and --out.")
@click.option("--as", "iss", metavar="ID", help="Participant that signs: the declarant.")
@click.option(
    "--open", "in_the_open", is_flag=True, help="Sign commercial fields readably: the ledger keeps them for ever."
)
@click.option("--submit", "gateway", metavar="URL", help="Send what was signed to this gateway, and wait until final.")
@ledger_option
@click.option("--report", "full", is_flag=True, help="Show what became of every element, not only the numbers.")
@click.option("--json", "as_json", is_flag=True, help="Print all reports as JSON.")
def import_(
    files: tuple[Path, ...],
    document_format: str,
    home: str,
    partner: str,
    carrier: str,
    ucr: str,
    fields_path: Path | None,
    documents: tuple[str, ...],
    xsd: Path | None,
    out: Path | None,
    key: KeyPlace | None,
    iss: str | None,
    in_the_open: bool,
    gateway: str | None,
    full: bool,
    as_json: bool,
) -> None:
    """Import declarations: make payloads that you can sign, and a report of what became of every element.

    The report names every element that the payload has no place for. The command signs only payloads that are ready.
    Exit status: 0 every FILE is ready (and, if asked for, signed and final), 1 some FILE is not, 2 misuse, 3 a file or
    gateway is not available.
    """
    if (key is None) != (iss is None) or (key is not None and out is None) or (gateway is not None and key is None):
        stop("--key goes with --as and --out, and --submit with --key", EXIT_MISUSE)
    if ucr and len(files) > 1:
        stop("--ucr goes with one FILE", EXIT_MISUSE)
    if len({file.stem for file in files}) < len(files) and out is not None:
        stop("--out: two FILEs have the same name", EXIT_MISUSE)
    given = _given(home, partner, carrier, ucr, fields_path, documents, with_others=len(files) > 1)
    schemas = _schemas(xsd)
    shown = []
    signed: list[tuple[dict[str, Any], Signed]] = []
    with progress_bar("documents") as progress:
        read = []
        for done, file in enumerate(files, 1):
            read.append(_import(file, given, schemas))
            if progress is not None:
                progress(done, len(files))
        written: list[tuple[Path, bytes, int]] = []
        for file, (refused, imported) in zip(files, _with_their_files(read, given), strict=True):
            report = refused if imported is None else {"file": str(file), **imported.as_dict()}
            shown.append(report)
            statement = _sign(file, report, imported, key, iss, in_the_open)
            if statement is not None:
                signed.append((report, statement))
            if out is not None:
                written += _files(out, file.stem, report, imported, statement)
        if out is not None:
            _write(out, written)
    away = False
    if gateway is not None and signed:
        try:
            away = _submit(gateway, iss, key, signed)
        except SystemExit:
            _say_what_is_left(out)
            raise
    if as_json:
        click.echo(json.dumps({"documents": shown}, indent=2, ensure_ascii=False))
    else:
        for report in shown:
            _show(report, full)
    if away:
        _say_what_is_left(out)
    good = all(report["ready"] and report.get("state", "final") in ("committed", "final") for report in shown)
    raise SystemExit(0 if good else EXIT_UNAVAILABLE if away else EXIT_DOES_NOT_HOLD)


class Signed(NamedTuple):
    """A statement, and the goods list that goes before it, if the declaration is a large one."""

    statement: Statement
    goods: bytes | None = None


def _sign(
    file: Path,
    report: dict[str, Any],
    imported: Imported | None,
    key: KeyPlace | None,
    iss: str | None,
    in_the_open: bool,
) -> Signed | None:
    """What is ready, signed if that is asked for; its id goes into the report."""
    if imported is None or not imported.ready or key is None or iss is None:
        return None
    if imported.commercial and not in_the_open:
        stop(_PRIVATE.format(file=file, fields=", ".join(imported.commercial)), EXIT_MISUSE)
    payload: dict[str | int, Any] = dict(imported.payload.items())
    goods = None
    if "content" in payload:
        from comity.contracts.declaration.goods_list import fold_if_large

        payload["content"], goods = fold_if_large(imported.subject, payload["content"], secrets.token_bytes)
    statement = signed_statement(private_key(key), imported.kind, iss, imported.subject, payload)
    report["statement"] = statement.id_hex
    return Signed(statement, None if goods is None else goods.encode())


def _with_their_files(
    read: list[tuple[dict[str, Any], Imported | None]], given: Given
) -> list[tuple[dict[str, Any], Imported | None]]:
    """A file that none of several declarations names is a problem of each; one that was refused may have named it."""
    from comity.api.wco.importing import undeclared

    found = [imported for _, imported in read if imported is not None]
    if not given.with_others or len(found) < len(read):
        return read
    problems = undeclared(given.documents, frozenset().union(*(each.used_files for each in found)))
    return [
        (report, None if imported is None else replace(imported, problems=(*imported.problems, *problems)))
        for report, imported in read
    ]


def _given(
    home: str,
    partner: str,
    carrier: str,
    ucr: str,
    fields_path: Path | None,
    documents: tuple[str, ...],
    *,
    with_others: bool,
) -> Given:
    from comity.api.wco.importing import Given

    fields: Any = {}
    if fields_path is not None:
        try:
            fields = payload_from_json(json_of(read_small_file(fields_path)))
        except ValueError as error:
            stop(f"{fields_path}: {error}", EXIT_MISUSE)
        if not isinstance(fields, dict):
            stop(f"{fields_path}: expected a map, got {type(fields).__name__}", EXIT_MISUSE)
    hashes = {}
    for document in documents:
        number, equals, path = document.rpartition("=")
        if not equals or not number:
            stop(f"--document: expected NUMBER=FILE, got {document!r}", EXIT_MISUSE)
        if number in hashes:
            what = "if two documents have this number, write their kinds before it, as N380/1=FILE"
            stop(f"--document: {number} is given twice; {what}", EXIT_MISUSE)
        hashes[number] = _sha256(Path(path))
    return Given(home, partner, carrier, ucr, fields, hashes, with_others)


def _sha256(path: Path) -> bytes:
    try:
        with path.open("rb") as file:
            if path.stat().st_size > MAX_DOCUMENT_FILE_BYTES:
                stop(f"{path}: too large: expected at most {MAX_DOCUMENT_FILE_BYTES} bytes", EXIT_MISUSE)
            return hashlib.file_digest(file, "sha256").digest()
    except OSError as error:
        stop(f"{path}: {error.strerror or error}", EXIT_UNAVAILABLE)


def _schemas(folder: Path | None) -> Any:
    if folder is None:
        return None
    from comity.api.wco.schemas import Schemas, SchemaUnusable

    try:
        return Schemas(folder)
    except SchemaUnusable as error:
        stop(f"--xsd: {error}", EXIT_MISUSE)
    except OSError as error:
        stop(f"--xsd: {error}", EXIT_UNAVAILABLE)


def _import(file: Path, given: Given, schemas: Any) -> tuple[dict[str, Any], Imported | None]:
    """What a file says; or None, and the report of why it was refused."""
    from comity.api.wco.importing import import_declaration
    from comity.api.wco.reading import XmlRefused

    raw = read_small_file(file)
    try:
        imported = import_declaration(raw, given)
        if schemas is not None:
            _check_against(schemas, raw)
    except XmlRefused as error:
        return {"file": str(file), "ready": False, "refused": error.code, "message": str(error)}, None
    return {}, imported


def _check_against(schemas: Any, raw: bytes) -> None:
    from comity.api.wco.schemas import SchemaUnusable

    try:
        schemas.check(raw)
    except SchemaUnusable as error:
        stop(f"--xsd: {error}", EXIT_MISUSE)


def _write(folder: Path, files: list[tuple[Path, bytes, int]]) -> None:
    """All or none: whoever has put right what was wrong with one of them gives the same command again."""
    try:
        folder.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)
    except OSError as error:
        stop(f"{folder}: {error.strerror or error}", EXIT_UNAVAILABLE)
    write_together(*files)


def _files(
    folder: Path, stem: str, report: dict[str, Any], imported: Imported | None, signed: Signed | None
) -> list[tuple[Path, bytes, int]]:
    """What is written of one declaration."""

    def as_json(document: Any) -> bytes:
        return (json.dumps(document, indent=2, ensure_ascii=False) + "\n").encode()

    found = {REPORT_SUFFIX: as_json(report)}
    # What only does not fit as it is may still be sealed.
    if imported is not None and (imported.ready or not imported.fits):
        found[PAYLOAD_SUFFIX] = as_json(report["payload"])
    if signed is not None:
        found[STATEMENT_SUFFIX] = signed.statement.raw
        if signed.goods is not None:
            found[GOODS_SUFFIX] = signed.goods
    return [(folder / f"{stem}{suffix}", data, PRIVATE_FILE_MODE) for suffix, data in found.items()]


def _say_what_is_left(folder: Path | None) -> None:
    """Signed again, it would be another statement."""
    click.echo(
        f"what was signed is in {folder}: send it later with `comity submit`, and a file {GOODS_SUFFIX} before it with "
        "`comity attachment put --kind goods`",
        err=True,
    )


def _submit(gateway: str, iss: str | None, key: KeyPlace | None, signed: list[tuple[dict[str, Any], Signed]]) -> bool:
    """Whether some may be taken later: nobody has refused them."""
    from comity.api.attachments.kinds import GOODS
    from comity.api.client.exchange import ProblemError

    away = False
    with open_client(gateway, iss, key) as client:
        for report, (statement, goods) in signed:
            try:
                if goods is not None:
                    client.put_attachment(GOODS.media_type, goods)
                receipt = client.submit(statement.raw, wait="final")
            except ProblemError as error:
                report.update(state="failed", problem=error.code, detail=error.detail)
                away = away or is_no_answer(error)
                continue
            report.update(state=receipt.state, index=receipt.index)
    return away


def _show(report: dict[str, Any], full: bool) -> None:
    if "refused" in report:
        click.echo(f"{report['file']}: REFUSED: {report['message']}")
        return
    about = f" about {report['subject']}" if report["subject"] else ""
    state = "ready" if report["ready"] else "NOT READY"
    click.echo(f"{report['file']}: {state}: {report['kind'] or 'unknown kind'}{about}")
    for problem in report["problems"]:
        where = f"{problem['path']}, line {problem['line']}: " if problem["path"] else ""
        what = f"{problem['field']}: " if problem["field"] else ""
        click.echo(f"  problem: {where}{what}{problem['message']}")
    for note in report["notes"]:
        click.echo(f"  note: {note}")
    counts = ", ".join(f"{count} {fate}" for fate, count in report["fates"].items() if count)
    click.echo(f"  {sum(report['fates'].values())} values: {counts}")
    if full:
        for element in report["elements"]:
            what = " ".join(filter(None, (element["fate"], element.get("to", ""))))
            why = f" ({element['why']})" if element.get("why") else ""
            click.echo(f"  {element['line']:>5} {element['path']} = {element['value']!r}: {what}{why}")
    if "statement" in report:
        detail = f": {report['problem']}: {report['detail']}" if "problem" in report else ""
        click.echo(f"  signed {report['statement']}, {report.get('state', 'not sent')}{detail}")
