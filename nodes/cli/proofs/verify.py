"""The command `comity verify`: verifies any proof offline, detecting the kind of file from its content.

The light install is enough.
"""

import json
import time
from collections.abc import Iterable, Iterator, Sequence
from contextlib import ExitStack, suppress
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.runtime.input_files import MAX_SMALL_FILE_BYTES, read_policy, read_small_file
from comity._api.runtime.shell_commands import command
from comity._api.runtime.trust_files import has_advice, stale_policy_hint
from comity._contracts.proofs.sibling_statement import sibling_statement
from comity._ledger.paths import exists, is_dir, is_file
from comity._ledger.safe_text import escape_controls
from comity._ledger.time_format import time_text
from comity._nodes.cli.offline import MISSING_SIGNER_CODES, read_scanned, stop
from comity._nodes.cli.units import Duration
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._contracts.proofs.file_verifier import FileKind
    from comity._contracts.proofs.verifier_types import Context, Source, Verification

_START_BYTES = 64
_ZIP_START = b"PK\x03\x04"
_STALE = "is not shown to be current: update the archive, or accept its age with --max-age"
# At a gate, the only question is whether the truck may pass now.
_AT_GATE = {True: "MAY PASS", False: "MAY NOT PASS", None: "NOT COMPARED WITH A TRUCK"}


@click.command()
@click.argument("files", nargs=-1, required=True, metavar="FILE...", type=click.Path(path_type=Path))
@click.option(
    "--policy",
    "--trust",
    "policy_path",
    required=True,
    multiple=True,
    type=click.Path(path_type=Path, dir_okay=False),
    help="Your trust file (comity trust), or a plain policy file. For a journey file, repeat it for each ledger.",
)
@click.option(
    "--statement",
    "statement_path",
    type=click.Path(path_type=Path, dir_okay=False),
    help="The statement of a tlog-proof or receipt. Default: the file with the same name and the extension .cose.",
)
@click.option(
    "--against",
    metavar="URL|FOLDER",
    multiple=True,
    help="A gateway or an archive. Check that each FILE belongs to its history, and whether the FILE's records have "
    "changed since. A certificate or status proof is sent to the gateway. Repeat it for each ledger of a journey.",
)
@click.option(
    "--max-age",
    "max_age_s",
    type=Duration(click.IntRange(1)),
    help="Refuse an answer of --against that is older. Only new entries make a new checkpoint. Without it, an "
    "archive shows that a file is current for one day.",
)
@click.option(
    "--require",
    "required",
    multiple=True,
    type=click.Choice(("authentic", "in-order", "current")),
    help="An answer that must be yes; may be repeated. With authentic, only the named answers count. current needs "
    "--against.",
)
@click.option(
    "--verbose/--brief",
    default=False,
    help="Also print the checks that passed, and what such a file cannot prove.",
)
@click.option(
    "--language",
    type=click.Choice(("en", "ru", "kk", "zh")),
    default="en",
    show_default=True,
    help="The language of the answers, and of a PDF's proven boxes.",
)
@click.option("--json", "as_json", is_flag=True, help="Print the answers and the checks as JSON.")
def verify(
    files: tuple[Path, ...],
    policy_path: Path | tuple[Path, ...],
    statement_path: Path | None,
    as_json: bool,
    against: str | tuple[str, ...] | None = None,
    required: tuple[str, ...] = (),
    max_age_s: int | None = None,
    verbose: bool | None = None,
    language: str = "en",
) -> None:
    """Say whether files are authentic, in order and current.

    A FILE may be a crossing certificate, journey, proof, receipt, pass, disclosure or evidence, or a gateway's ZIP file
    of certificates. The command prints the three answers with their remarks, what the file is about, and each check
    that fails. Only --against uses a network. A ZIP file can lack a trip, because its sender chooses the files.
    It ends with a total, and only --verbose prints those of its certificates that are in order.

    Of a PDF, only the attached proof is verified. Compare its page with the proven boxes that are printed here.

    A certificate or journey must be authentic, in order and, with --against, current. A status proof must have no bad
    news. A pass needs `comity pass verify`, which compares it with the truck. --require authentic asks for less.

    Exit status: 0 every FILE is as required, 1 a check fails or an answer is not as required, 2 usage error, 3 a file
    cannot be read or claims a later format, or the source is unreachable, too old, of another ledger or does not prove
    its answer.
    """
    from comity._contracts.proofs.verifier_types import Context, SourceUnavailable

    for folder in filter(is_dir, files):
        audit = command("audit", folder, "--policy", "TRUST_FILE")
        stop(f"{folder}: is a folder. Name the files in it, or check an archive with: {audit}", EXIT_USAGE)
    if statement_path is not None and len(files) > 1:
        stop("--statement can be used with only one FILE", EXIT_USAGE)
    locations = (against,) if isinstance(against, str) else against or ()
    if not locations and ("current" in required or max_age_s is not None):
        option = "--require current" if "current" in required else "--max-age"
        stop(f"{option} needs --against: only a gateway or an archive knows of later changes", EXIT_USAGE)
    policy, *others = map(read_policy, (policy_path,) if isinstance(policy_path, Path) else policy_path)
    at_s = int(time.time())
    try:
        with ExitStack() as stack:
            context = Context(
                policy, at_s, other_policies=tuple(others), sources=_open_sources(locations, stack), max_age_s=max_age_s
            )
            found = [each for file in files for each in _verify_all(file, statement_path, context)]
    except SourceUnavailable as error:
        stop(escape_controls(str(error)), EXIT_UNAVAILABLE)
    if max_age_s is not None:
        for _, each in found:
            _refuse_old_answers(each, at_s - max_age_s)
    report(found, as_json, required, verbose=bool(verbose), language=language, named=files)


def _verify_all(file: Path, statement_path: Path | None, context: Context) -> Iterable[tuple[Path, Verification]]:
    from comity._nodes.cli.proofs.certificate_bundle import is_bundle, verify_bundle

    if statement_path is None and is_bundle(file):
        return verify_bundle(file, context)
    return [(file, _verify_one(file, statement_path, context))]


def _verify_one(file: Path, statement_path: Path | None, context: Context) -> Verification:
    from comity._contracts.proofs.file_verifier import kind_of, verify_file

    data = _read(file)
    kind = kind_of(data, file.name)
    if context.other_policies and (kind is None or kind.name not in ("journey", "pdf")):
        count = len(context.other_policies) + 1
        stop(f"--policy is given {count} times: {file} is not a journey file, so give it once", EXIT_USAGE)
    return verify_file(data, file.name, replace(context, statement=_statement(file, kind, statement_path)))


def _read(file: Path) -> bytes:
    """Read a file to verify. A few kinds may be larger than the usual limit, and their first bytes tell which."""
    from comity._contracts.proofs.file_verifier import KINDS

    with suppress(OSError):  # `read_scanned` reports it
        if is_file(file):
            with file.open("rb") as opened:
                start = opened.read(_START_BYTES)
                if start.startswith(_ZIP_START):  # a gateway serves its archive as one
                    click.echo(f"note: if {file} is a ledger's archive, unpack it and run `comity audit`", err=True)
                for kind in KINDS:
                    if kind.name == "pdf" and kind.sniff(start):  # a large scan is no usage error
                        return start + opened.read(kind.max_bytes)
                    if kind.max_bytes > MAX_SMALL_FILE_BYTES and kind.sniff(start):
                        return read_small_file(file, kind.max_bytes)
    return read_scanned(file)


def _open_sources(locations: Sequence[str], stack: ExitStack) -> tuple[Source, ...]:
    if not locations:
        return ()
    from comity._api.client.sources import open_source

    return tuple(stack.enter_context(open_source(each)) for each in dict.fromkeys(locations))


def _refuse_old_answers(found: Verification, oldest_s: int) -> None:
    for each in found.assessment.comparisons:
        if each.as_of_ms < 1000 * oldest_s:
            dated = time_text(each.as_of_ms // 1000)
            stop(f"{each.source}: its answer holds as of {dated}, which is older than --max-age", EXIT_UNAVAILABLE)


def report(
    found: list[tuple[Path, Verification]],
    as_json: bool,
    required: tuple[str, ...],
    *,
    verbose: bool = True,
    language: str = "en",
    named: Sequence[Path] = (),
) -> None:
    """Print the verification results. Exit with 0 only if all checks pass and each file is as `--require` asks.

    A result below one of the `named` files is that of a ZIP file's member.
    """
    from comity._api.messages.formatting import translate
    from comity._contracts.proofs.file_verifier import all_not_checked
    from comity._nodes.cli.proofs.certificate_bundle import total_line

    bundles = {path: members for path in named if (members := [each for each in found if path in each[0].parents])}
    not_checked = all_not_checked([each for _, each in found])
    if as_json:
        proofs = [_as_json(file, each, language) for file, each in found]
        click.echo(json.dumps({"proofs": proofs, "not_checked": not_checked}, indent=2))
    else:
        for file, each in found:
            is_good = each.holds and each.assessment.in_order == "yes" and not any(_shortfalls(each, required))
            if verbose or not is_good or bundles.keys().isdisjoint(file.parents):
                _print(file, each, language, verbose=verbose)
        if not not_checked:
            click.echo("not checked: the file is not in any known format")
        elif verbose:
            # The limits of a proof mean nothing for a file that proves nothing.
            limits = all_not_checked([each for _, each in found if each.assessment.authentic])
            lines = map(escape_controls, limits or ["whatever depends on a check that fails"])
            click.echo("\n  ".join(("not checked:", *lines)))
        else:
            click.echo(translate(language, "answer.add_verbose"))
        failed = [check for _, each in found for check in each.checks if check.code in MISSING_SIGNER_CODES]
        if failed and not any(has_advice(check.detail) for check in failed):
            click.echo(stale_policy_hint("the policy file"), err=True)
    unmet = [(file, shortfall) for file, each in found for shortfall in _shortfalls(each, required)]
    for file, shortfall in unmet:
        click.echo(f"{escape_controls(str(file))}: {shortfall}", err=True)
    for path, members in () if as_json else bundles.items():
        click.echo(escape_controls(total_line(path, members, language)))
    unverified = [each.assessment for _, each in found if not each.holds]
    if not all(each.later_format for each in unverified) or not all(each == _STALE for _, each in unmet):
        raise SystemExit(EXIT_FAILED)
    raise SystemExit(EXIT_UNAVAILABLE if unverified or unmet else EXIT_OK)


def _shortfalls(found: Verification, required: tuple[str, ...]) -> Iterator[str]:
    """Yield each way in which a file's answers are not those that `--require`, or else its kind, demands."""
    assessment = found.assessment
    has_defaults = found.holds and "authentic" not in required
    is_crossing = has_defaults and found.kind in ("crossing", "journey")
    # It lacks the records that a yes may need, but its own can say no.
    is_status = has_defaults and found.kind == "status-proof"
    if has_defaults and found.kind == "pass" and _may_pass(found) is None:
        yield "was not compared with a truck: use `comity pass verify`"
    needs_order = is_crossing or "in-order" in required or (is_status and assessment.in_order == "no")
    if needs_order and assessment.in_order != "yes":
        yield "is not shown to be in order"
    is_doubted = assessment.current == "no" or assessment.stale
    needs_current = "current" in required or (is_crossing and assessment.comparisons) or (is_status and is_doubted)
    if needs_current and assessment.current != "yes":
        yield _STALE if assessment.stale and assessment.current == "not_shown" else "is not shown to be current"


def _may_pass(found: Verification) -> bool | None:
    """Return None for a valid pass that was not compared with a truck."""
    return found.holds and found.facts["may_pass"]


def _print(file: Path, found: Verification, language: str, *, verbose: bool) -> None:
    from comity._api.documents.assessment_text import answers, ending_lines, lead
    from comity._api.messages.formatting import translate
    from comity._ledger.tlog.proof_check import Verdict
    from comity._nodes.cli.proofs.answers import (
        echo_answer,
        echo_fields,
        echo_particular_limits,
        echo_proven_boxes,
        echo_statement,
        plain,
    )

    at_gate = f": {_AT_GATE[_may_pass(found)]}" if found.kind == "pass" else ""
    click.echo(f"{escape_controls(str(file))}: {found.kind}{at_gate}")
    for answer in answers(found.assessment, language, is_known_kind=found.kind != "unknown"):
        echo_answer(answer)
    for each in found.assessment.comparisons:
        age = timedelta(seconds=max(0, int(time.time()) - each.as_of_ms // 1000))
        click.echo(f"    {plain(translate(language, 'answer.source_age', source=each.source, age=str(age)))}")
    has_boxes = bool(found.assessment.pdf) and found.assessment.authentic
    # The boxes say the same as these sentences, except how the trip ended.
    endings = [line for crossing in found.assessment.crossings for line in ending_lines(crossing, language)]
    sentences = lead(found.assessment, language) if verbose or not has_boxes else endings
    if sentences:
        click.echo()
    for line in sentences:
        click.echo(f"  {plain(line)}")
    if found.holds and "statement" in found.facts:
        echo_statement(found, language)
    if has_boxes:
        echo_proven_boxes(found, language)
    if not verbose:
        echo_particular_limits(found, language)
    failed = [each for each in found.checks if each.verdict is Verdict.FAILS]
    # A check can also be left out for a reason of its own, such as a missing trust file.
    not_reached = [each for each in found.checks if each.verdict is Verdict.NOT_REACHED]
    checks = found.checks if verbose else failed or not_reached
    if checks:
        click.echo(f"\n  {translate(language, 'answer.checks')}")
    for check in checks:
        click.echo(f"  {check.number} {check.name:<10} {check.verdict.value:<11} {escape_controls(check.detail)}")
    if found.kind == "disclosure":  # its summary has the values as they are stored
        echo_fields(found.facts.get("fields", {}) if found.holds else {}, language)
    elif found.summary and (verbose or not found.assessment.crossings):  # nothing else says what such a file is about
        click.echo(f"  {escape_controls(found.summary)}")
    click.echo()


def _statement(file: Path, kind: FileKind | None, named: Path | None) -> bytes | None:
    """Read the statement that belongs to a proof, or return None if this kind of proof needs no separate one."""
    if kind is None or not kind.needs_statement:
        if named is not None:
            stop(f"{file}: --statement applies only to a tlog-proof or a single receipt", EXIT_USAGE)
        return None
    beside = named or sibling_statement(file)
    if named is None and (beside == file or not exists(beside)):
        missing = "statement" if beside == file else beside.name
        stop(f"{file}: no {missing} beside it: name the statement with --statement", EXIT_USAGE)
    return read_small_file(beside)


def _as_json(file: Path, found: Verification, language: str) -> dict[str, Any]:
    from comity._api.documents.assessment_text import assessment_json

    facts = dict(found.facts)
    if found.assessment.pdf:
        from comity._api.documents.certificates.boxes import proven_boxes

        facts["boxes"] = {mrn: [box._asdict() for box in boxes] for mrn, boxes in proven_boxes(found, language).items()}
    return {
        "file": str(file),
        "kind": found.kind,
        "holds": found.holds,
        "summary": found.summary,
        "assessment": assessment_json(found.assessment),
        **facts,
        "checks": [check._as_dict() for check in found.checks],
        "not_checked": found.not_checked,
    }
