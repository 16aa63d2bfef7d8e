"""The command `comity import`: turns declarations and goods lists into signed statements, and reports on every value.

It works offline; only `--submit` needs a gateway. XML and CSV need only the light install.

Only a payload that is ready is signed. Prices and personal details are never signed readably without `--open`.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

import click

from comity._api.client.imports.gateway import Gateway
from comity._api.client.imports.jobs import ImportJob, document_sha256, group_consignments, read_jobs
from comity._api.client.imports.mappings import draft_mapping, save_mappings, saved_mappings
from comity._api.client.imports.output import GOODS_SUFFIX, choose_folders, files_to_write
from comity._api.client.imports.report_json import json_bytes
from comity._api.client.imports.signing import ALREADY_LODGED, SigningOptions, sign_jobs
from comity._api.documents.formats.importing import ImportOptions, format_names
from comity._api.documents.formats.interface import MAX_FILE_BYTES, ReadOptions
from comity._api.documents.formats.previous_leg import PreviousLeg
from comity._api.documents.formats.questions import with_answers, with_encoding
from comity._api.documents.formats.ucr import secret_of
from comity._api.protocol.payload_json import payload_from_json
from comity._api.protocol.required_versions import refusal_text
from comity._api.runtime.failures import ProcedureError
from comity._api.runtime.input_files import read_policy, read_small_file
from comity._api.runtime.output_files import write_all_or_none
from comity._api.runtime.private_keys import private_key
from comity._api.runtime.rare_collections import rare_collections
from comity._ledger.algorithms import PrivateKey
from comity._ledger.atomic_files import PRIVATE_FILE_MODE
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.parsing.json_text import parse_json_text
from comity._ledger.parsing.text import UnparsableInput
from comity._ledger.parsing.toml_text import TomlText
from comity._ledger.statement import Statement
from comity._nodes.cli.connection import signed_statement
from comity._nodes.cli.csv_encoding import encoding_option
from comity._nodes.cli.declarations import import_network, import_settings
from comity._nodes.cli.declarations.code_tables import code_tables, tables_option
from comity._nodes.cli.declarations.import_report import show
from comity._nodes.cli.files.envelope import keys_to_seal_to
from comity._nodes.cli.keys import KEY
from comity._nodes.cli.ledger import ledger_option
from comity._nodes.cli.offline import progress_bar, stop
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

_DETECT = "auto"

_path = click.Path(path_type=Path, dir_okay=False)
_folder = click.Path(path_type=Path, file_okay=False)


@dataclass(frozen=True, slots=True)
class _Arguments:
    files: tuple[Path, ...]
    document_format: str
    home: str
    partner: str
    carrier: str
    ucr: str
    overrides: tuple[str, ...]
    fields_path: Path | None
    goods: tuple[Path, ...]
    mapping_path: Path | None
    answers: tuple[str, ...]
    mappings_folder: Path | None
    encoding: str
    sheet: str
    goods_sheet: str
    mapping_out: Path | None
    documents: tuple[str, ...]
    attachments: tuple[Path, ...]
    amendment_reason: str
    cites: tuple[Path, ...]
    other_ledgers: tuple[Path, ...]
    previous_files: tuple[Path, ...]
    previous_ucr: str
    tables_path: Path | None
    contract_version: int | None
    xsd: Path | None
    out: Path | None
    key: KeyLocation | None
    iss: str | None
    policy_path: Path | None
    named_keys: tuple[str, ...]
    in_the_open: bool
    gateway: str | None
    full: bool
    as_json: bool
    saves_settings: bool
    correction_reason: str = ""
    corrected_version: int | None = None


@click.command("import")
@click.argument("files", nargs=-1, required=True, metavar="FILE...", type=_path)
@click.option(
    "--format",
    "document_format",
    type=click.Choice([_DETECT, *format_names()]),
    default=_DETECT,
    show_default=True,
    help="Accept this format only. By default it is detected from the content of each FILE.",
)
@click.option("--home", default="", metavar="NAME", help="Authority that receives the declaration, such as kz-kgd.")
@click.option("--partner", default="", metavar="NAME", help="Authority that is asked to recognise it, such as cn-gacc.")
@click.option("--carrier", default="", metavar="ID", help="Participant id of the carrier, who may then read it.")
@click.option(
    "--ucr",
    default="",
    help="UCR to use instead of the file's or the derived one; only with one FILE. It can never be erased: do not "
    "name a person.",
)
@click.option(
    "--set",
    "overrides",
    multiple=True,
    metavar="FIELD=VALUE",
    help="Supply or correct a field, named as in the report: consignor.name=..., items[0].hs=100199. "
    "items[*].origin=CN fills every item that lacks it. Repeat for each.",
)
@click.option(
    "--fields",
    "fields_path",
    type=_path,
    help="JSON with values to add to the payload or to replace in it. Name goods items by their number: "
    '{"content": {"goods": {"1": {"hs": "100190"}}}}.',
)
@click.option(
    "--goods",
    multiple=True,
    type=_path,
    help="A goods list, invoice or packing list that completes FILE, and is attached to it. Repeat for each.",
)
@click.option("--mapping", "mapping_path", type=_path, help="Spreadsheets: a saved column mapping (TOML).")
@click.option(
    "--answer",
    "answers",
    multiple=True,
    metavar="KEY=VALUE",
    help="Spreadsheets: change a part of the layout, as in items=5-20, columns.value=F, cells.consignor=B2 or "
    "mass_unit=kg, or accept it with confirm=yes. Repeat for each.",
)
@click.option(
    "--mappings",
    "mappings_folder",
    type=_folder,
    envvar="COMITY_MAPPINGS",
    show_envvar=True,
    help="Spreadsheets: a folder with one file for each supplier, which keeps your answers, codes and --set parties.",
)
@encoding_option
@click.option("--sheet", default="", metavar="NAME", help="Spreadsheets: the sheet to read, or several as A/B.")
@click.option("--goods-sheet", default="", metavar="NAME", help="The sheet to read from --goods, if not --sheet.")
@click.option(
    "--write-mapping",
    "mapping_out",
    type=_path,
    help="Spreadsheets: import nothing, and write a mapping to edit, with a line for each missing tariff code.",
)
@click.option(
    "--document",
    "documents",
    multiple=True,
    metavar="NUMBER=FILE",
    help="File of a declared document: it is attached sealed, and the document refers to it. Repeat for each. If "
    "two documents have the same number, write the kind before it: N380/1=FILE.",
)
@click.option("--attach", "attachments", multiple=True, type=_path, help="Attach any other file, sealed.")
@click.option("--amend", "amendment_reason", default="", metavar="REASON", help="Request an amendment; do not lodge.")
@click.option(
    "--correct",
    "correction_reason",
    default="",
    metavar="REASON",
    help="Officers: replace the content, as the result of a control or after release; with --ucr, --version, --submit.",
)
@click.option(
    "--version", "corrected_version", type=click.IntRange(1), metavar="N", help="The version that --correct replaces."
)
@click.option(
    "--cites",
    multiple=True,
    type=_path,
    help="The crossing certificate of the previous leg: FILE cites it, and it is attached. Not needed if FILE is it.",
)
@click.option(
    "--other-ledger",
    "other_ledgers",
    multiple=True,
    type=_path,
    help="Crossing certificates: the trust file of their ledger. Without it, they are read unchecked.",
)
@click.option(
    "--opened-by",
    "previous_files",
    multiple=True,
    type=_path,
    help="Crossing certificates: the earlier declaration's .openings or .goods file, a disclosure, or its opened "
    "content as JSON. Repeat for each.",
)
@click.option(
    "--previous-ucr", default="", metavar="UCR", help="Crossing certificates: the declaration to continue, of several."
)
@tables_option
@click.option(
    "--contract-version",
    type=click.IntRange(1),
    metavar="N",
    help="Offline: the network's version of the contract `declaration`, to be refused if that is too old. --submit "
    "asks the gateway.",
)
@click.option("--xsd", "xsd", type=_folder, help="Folder of XML Schemas that WCO documents must be valid against.")
@click.option("--out", type=_folder, help="Folder for payloads, reports, signed statements and sealed files.")
@click.option("--key", type=KEY, help="Private key: sign the payloads that are ready; with --as and --out.")
@click.option("--as", "iss", metavar="ID", help="Participant that signs: the declarant.")
@click.option(
    "--policy",
    "--trust",
    "policy_path",
    type=_path,
    help="Policy file: seal to the keys that --submit's gateway proves.",
)
@click.option(
    "--seal-to",
    "named_keys",
    multiple=True,
    metavar="NAME=FILE",
    help="Seal to an authority's key from a file instead: kz-kgd=PATH.pub. Repeat for each.",
)
@click.option(
    "--open", "in_the_open", is_flag=True, help="Sign commercial fields unsealed: the ledger keeps them permanently."
)
@click.option(
    "--submit",
    "gateway",
    metavar="[URL]",
    is_flag=False,
    flag_value="",
    help="Send to this gateway, and wait until final. Without URL, use the context or the saved settings.",
)
@click.option(
    "--save-settings",
    "saves_settings",
    is_flag=True,
    help="Remember --submit, --as, --key, --policy, --out, --mappings, --home, --partner and --carrier for later runs.",
)
@click.option(
    "--settings",
    "settings_path",
    type=_path,
    envvar="COMITY_SETTINGS",
    show_envvar=True,
    help="The file of saved settings. Default: comity/import.toml in your configuration folder.",
)
@ledger_option
@click.option("--report", "full", is_flag=True, help="Show how every value was imported, not only the totals.")
@click.option("--json", "as_json", is_flag=True, help="Print all reports as JSON.")
def import_(**values: Any) -> None:
    """Import declarations: EAEU R.055 or R.048, China's DecMessage, WCO XML, or goods lists in Excel or CSV.

    An invoice and its packing list, given together, are one consignment. A crossing certificate of another ledger
    becomes the onward declaration, which cites it. A .json file holds the content itself, and needs --ucr.

    The report accounts for every value of each FILE. With --key, files that are ready are signed: prices and personal
    details are sealed for the two authorities, and the original file is attached. A national declaration that is
    already lodged is not sent again. With --submit, its --home and --partner are found from the countries.

    Exit status: 0 every FILE is ready (and, if requested, signed and final, or already lodged), 1 at least one is not,
    2 usage error, 3 a file, gateway or extra is unavailable.
    """
    settings = values.pop("settings_path") or import_settings.default_path()
    saved = import_settings.defaults(settings, values)
    click.get_current_context().params.update(saved)  # where signing looks for the gateway and the trust file
    arguments = _Arguments(**values | saved)
    click.get_current_context().with_resource(rare_collections())
    if arguments.goods or len(arguments.files) == 1:
        consignments = [(file, arguments.goods) for file in arguments.files]
    else:
        consignments = group_consignments(arguments.files, _read_options(arguments), arguments.answers)
    _check_usage(arguments, [file for file, _ in consignments])
    if arguments.mapping_out is not None:
        read = _read_options(arguments)
        read = replace(read, sheet=arguments.goods_sheet or read.sheet)
        (first, lists), out = consignments[0], arguments.mapping_out
        write_all_or_none((out, draft_mapping(first, lists, read).encode(), PRIVATE_FILE_MODE))
        click.echo(f"wrote {out}: edit it, then import {first} with --mapping {out}")
        return
    gateway = (
        None
        if arguments.gateway is None
        else import_network.gateway_at(arguments.gateway, arguments.iss, arguments.key)
    )
    documents = {name: Path(path) for name, path in _pairs("--document", arguments.documents, str.rpartition).items()}
    options = replace(_options(arguments, documents, gateway), with_others=len(consignments) > 1)
    with progress_bar("documents") as progress:
        jobs = read_jobs(consignments, options, arguments.xsd, progress)
    if arguments.mappings_folder is not None and (options.read.columns or options.overrides):
        save_mappings(arguments.mappings_folder, jobs)
    is_out_saved = "out" in saved or (arguments.saves_settings and gateway is not None)
    choose_folders(jobs, arguments.out, is_saved=is_out_saved)
    _sign(jobs, arguments, options, documents, gateway)
    choose_folders(jobs, arguments.out, is_saved=is_out_saved)
    written = [job for job in jobs if "state" not in job.report]
    write_all_or_none(*files_to_write(written))
    for job in written:
        if job.out not in (None, arguments.out) and not is_out_saved:
            click.echo(f"{job.file}: saved in {job.out}, because {arguments.out} has files of this name", err=True)
    if arguments.saves_settings:
        import_settings.save(settings, values | saved)
    unanswered = gateway is not None and _submit(gateway, jobs, arguments.out)
    reports = [job.report for job in jobs]
    if arguments.as_json:
        click.echo(json_bytes({"documents": reports}).decode(), nl=False)
    else:
        for report in reports:
            show(report, arguments.full)
    if unanswered:
        _print_resend_advice(arguments.out)
    good = all(
        each["ready"] and each.get("state", "final") in ("committed", "final", ALREADY_LODGED) for each in reports
    )
    raise SystemExit(0 if good else EXIT_UNAVAILABLE if unanswered else EXIT_FAILED)


def _check_usage(arguments: _Arguments, files: list[Path]) -> None:
    if refusal := refusal_text({"declaration": arguments.contract_version or 0}):
        stop(refusal, EXIT_FAILED)
    signs = arguments.key is not None
    if signs != (arguments.iss is not None) or (arguments.gateway and not signs):
        stop("--key goes with --as and --out, and --submit with --key", EXIT_USAGE)
    if signs and arguments.out is None:
        stop("give --out FOLDER: it keeps the signed statement, and what opens its sealed fields", EXIT_USAGE)
    if (arguments.attachments or arguments.named_keys) and not signs:
        stop("--attach and --seal-to go with --key: files are sealed when the declaration is signed", EXIT_USAGE)
    if arguments.policy_path is not None and (arguments.gateway is None or arguments.named_keys):
        stop("--policy goes with --submit, and not with --seal-to", EXIT_USAGE)
    if arguments.correction_reason or arguments.corrected_version:
        needed = (arguments.correction_reason, arguments.corrected_version, arguments.ucr, arguments.gateway)
        if not all(needed) or arguments.amendment_reason:
            stop("--correct goes with --ucr, --version and --submit, and not with --amend", EXIT_USAGE)
    of_one_file = {"--ucr": arguments.ucr, "--goods": arguments.goods, "--attach": arguments.attachments}
    for option, value in (of_one_file | {"--cites": arguments.cites, "--opened-by": arguments.previous_files}).items():
        if value and len(files) > 1:
            stop(f"{option} goes with one FILE", EXIT_USAGE)
    if arguments.mapping_out is not None and (signs or arguments.out is not None or arguments.as_json):
        stop("--write-mapping imports nothing, so it does not go with --key, --out or --json", EXIT_USAGE)
    if arguments.mapping_out is not None and len(files) > 1:
        stop("--write-mapping goes with one spreadsheet, or with an invoice and its packing list", EXIT_USAGE)
    if len({file.stem for file in files}) < len(files) and arguments.out is not None:
        stop("--out: two FILEs have the same name", EXIT_USAGE)


def _pairs(option: str, texts: tuple[str, ...], split: Callable[[str, str], tuple[str, str, str]]) -> dict[str, str]:
    is_document = option == "--document"
    pairs = {}
    for text in texts:
        name, equals, value = split(text, "=")
        if not equals or not name:
            stop(f"{option}: expected {'NUMBER=FILE' if is_document else 'FIELD=VALUE'}, got {text!r}", EXIT_USAGE)
        if name in pairs:
            advice = "; if two documents have this number, write their kinds before it, as N380/1=FILE"
            stop(f"{option}: {name} is given twice{advice if is_document else ''}", EXIT_USAGE)
        pairs[name] = value
    return pairs


def _options(arguments: _Arguments, documents: dict[str, Path], gateway: Gateway | None) -> ImportOptions:
    fields = _fields(arguments.fields_path)
    countries = {} if gateway is None else import_network.countries_at(gateway.url)
    return ImportOptions(
        format="" if arguments.document_format == _DETECT else arguments.document_format,
        home=arguments.home,
        partner=arguments.partner,
        carrier=arguments.carrier,
        ucr=arguments.ucr,
        overrides=_pairs("--set", arguments.overrides, str.partition),
        fields=fields,
        documents={name: document_sha256(path) for name, path in documents.items()},
        amendment_reason=arguments.amendment_reason or arguments.correction_reason,
        finds_amended=gateway is not None,
        leave_open=arguments.in_the_open,
        read=_read_options(arguments),
        goods_sheet=arguments.goods_sheet,
        authorities=countries,
        ucr_secret=b"" if arguments.key is None else secret_of(private_key(arguments.key)),
        cites=[read_small_file(path) for path in arguments.cites],
    )


def _read_options(arguments: _Arguments) -> ReadOptions:
    mapping = with_answers(_mapping(arguments.mapping_path), _pairs("--answer", arguments.answers, str.rpartition))
    mapping = with_encoding(mapping, arguments.encoding)
    saved = saved_mappings(arguments.mappings_folder)
    previous = PreviousLeg(
        [read_policy(path) for path in arguments.other_ledgers],
        [read_small_file(path, MAX_FILE_BYTES) for path in arguments.previous_files],
        arguments.previous_ucr,
        must_verify=bool(arguments.other_ledgers),
    )
    return ReadOptions(code_tables(arguments.tables_path), mapping, arguments.sheet, saved, previous=previous)


def _fields(path: Path | None) -> dict[str, Any]:
    if path is None:
        return {}
    try:
        fields: Any = payload_from_json(parse_json_text(read_small_file(path)))
    except ValueError as error:
        stop(f"{path}: {error}", EXIT_USAGE)
    if not isinstance(fields, dict):
        stop(f"{path}: expected a map, got {type(fields).__name__}", EXIT_USAGE)
    return fields


def _mapping(path: Path | None) -> dict[str, Any]:
    try:
        return {} if path is None else TomlText(read_small_file(path)).values
    except UnparsableInput as error:
        stop(f"{path}: {error}", EXIT_USAGE)


def _sign(
    jobs: list[ImportJob],
    arguments: _Arguments,
    options: ImportOptions,
    documents: dict[str, Path],
    gateway: Gateway | None,
) -> None:
    ready = [job for job in jobs if job.report["ready"]]
    if arguments.key is None or arguments.iss is None or not ready:
        return
    keys: dict[str, bytes] = {}
    if arguments.named_keys or arguments.policy_path is not None:
        url = None if arguments.named_keys else arguments.gateway
        keys = keys_to_seal_to(url, arguments.policy_path, arguments.iss, arguments.key, arguments.named_keys)
    sign = partial(_signed, private_key(arguments.key), arguments.iss)
    signing = SigningOptions(
        sign,
        keys,
        arguments.attachments,
        documents,
        arguments.cites,
        arguments.corrected_version,
    )
    reachable = gateway if options.authorities else None
    if reachable is None and arguments.correction_reason:
        stop("--correct needs the declaration's status, but the gateway does not answer: try again", EXIT_UNAVAILABLE)
    sign_jobs(ready, signing, options, reachable)


def _signed(key: PrivateKey, declarant: str, kind: str, ucr: str, payload: Mapping[Any, Any]) -> Statement:
    return signed_statement(key, kind, declarant, ucr, dict(payload))


def _submit(gateway: Gateway, jobs: list[ImportJob], out: Path | None) -> bool:
    batch = [(job.report, job.statement, job.lodgement.uploads) for job in jobs if job.statement and job.lodgement]
    try:
        return bool(batch) and gateway.submit(batch)
    except SystemExit, ProcedureError:
        _print_resend_advice(out)
        raise


def _print_resend_advice(folder: Path | None) -> None:
    """Explain how to send the saved statements later. Signing again would create different statements."""
    click.echo(
        f"the signed statements are in {folder}: first upload each {GOODS_SUFFIX}, .envelope or .document "
        "file with `comity attachment put --kind goods`, `envelope` or `document`, then send them with "
        "`comity submit`",
        err=True,
    )
