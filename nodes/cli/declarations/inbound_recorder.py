"""Reads the files of `comity inbound`, finds their export on the ledger, and signs and sends the planned statements."""

import sys
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import islice
from pathlib import Path
from typing import Any

import click

from comity._api.client.http import Client, NotFound, RejectedStatement
from comity._api.documents.attachments.kinds import ENVELOPE
from comity._api.documents.attachments.sealing import proven_envelope_keys
from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.errors import FormatError, MissingExtraError
from comity._api.documents.formats.interface import MAX_FILE_BYTES, InputFile, ReadOptions
from comity._api.documents.inbound.citations import (
    Citation,
    CitationError,
    check_citation,
    check_own_number,
    cited_export,
)
from comity._api.documents.inbound.figures import has_values, open_part, seal_figures
from comity._api.documents.inbound.inputs import (
    DeclarationFile,
    Group,
    InputError,
    ReceiptFile,
    group_inputs,
    read_input,
)
from comity._api.documents.inbound.procedure import (
    SHARED_ADVICE,
    Result,
    Step,
    plan,
    plan_approved_refusal,
    plan_event,
    plan_returned_truck,
    undecided,
)
from comity._api.documents.inbound.versions import named_versions
from comity._api.runtime.input_files import read_small_file
from comity._contracts.declaration.additions import CANCELLED
from comity._contracts.declaration.newest import MAX_MOVEMENTS_NAMED
from comity._contracts.declaration.procedure_marks import REFUSAL
from comity._contracts.kernel.identifiers import IdentifierError, parse_declaration_number, parse_ucr
from comity._contracts.kernel.identify import KINDS, canonical, normalise_identifier
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.proofs.certificate_check import time_text_ms
from comity._contracts.reference.advice import advice_of
from comity._ledger.algorithms import PrivateKey
from comity._ledger.errors import LedgerError
from comity._ledger.paths import is_dir, is_file
from comity._nodes.cli.connection import signed_statement
from comity._nodes.cli.declarations.inbound_questions import (
    answer_steps,
    conflict_questions,
    freeing_question,
    open_questions,
    procedure_questions,
    refused_among,
)
from comity._nodes.cli.offline import stop
from comity._nodes.cli.sending import send_one
from comity._nodes.cli.text import printable_line
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE

_View = Mapping[str, Any]

_MAX_FILES = 10_000
_FAILURES = (Result.UNKNOWN_CODE, Result.UNKNOWN_DECLARATION, Result.CONFLICT, Result.REJECTED)


def typed_ucr(text: str | None) -> str:
    """Return the canonical spelling of a UCR, or an empty string for none. Ends the command if it is wrong."""
    try:
        return normalise_identifier(parse_ucr, text) if text else ""
    except IdentifierError as error:
        stop(str(error), EXIT_USAGE)


def typed_number(text: str) -> str:
    """Return the canonical spelling of a customs number. Ends the command if it is wrong."""
    number = canonical(KINDS["cn_number"], text) or canonical(KINDS["kz_number"], text) or text
    try:
        parse_declaration_number(number)
    except IdentifierError:
        stop(
            f"expected a customs number such as 940520261000000017 or 57301/031126/0000017, got {text!r:.60}",
            EXIT_USAGE,
        )
    return number


def _expanded(paths: Iterable[Path]) -> Iterator[Path]:
    for path in paths:
        if is_dir(path):
            yield from sorted(each for each in path.iterdir() if each.suffix.lower() == ".xml" and is_file(each))
        else:
            yield path


def read_groups(
    paths: Iterable[Path], tables: CodeTables, number: str, *, without_values: bool, items: Collection[int] = ()
) -> list[Group]:
    """Read and group all files. Ends the command, before anything is signed, if one of them cannot be used."""
    files = list(_expanded(paths))
    if len(files) > _MAX_FILES:
        stop(f"too many files: expected at most {_MAX_FILES}, got {len(files)}", EXIT_USAGE)
    if not files:
        click.echo("there is no XML file in the folder", err=True)
    inputs: list[DeclarationFile | ReceiptFile] = []
    for path in files:
        try:
            inputs += read_input(
                InputFile(read_small_file(path, MAX_FILE_BYTES), str(path)), ReadOptions(tables), items
            )
        except FormatError as error:
            stop(f"{path}: {error}", EXIT_UNAVAILABLE if isinstance(error, MissingExtraError) else EXIT_USAGE)
    if without_values:
        inputs = [
            replace(each, figures=open_part(each.figures)) if isinstance(each, DeclarationFile) else each
            for each in inputs
        ]
    try:
        return group_inputs(inputs, number)
    except InputError as error:
        stop(str(error), EXIT_USAGE)


def exit_status(results: Sequence[_View]) -> int:
    found = {each["result"] for each in results}
    if found.intersection(_FAILURES):
        return EXIT_FAILED
    return EXIT_UNAVAILABLE if Result.WAITING in found else EXIT_OK


def _has_terminal() -> bool:
    return sys.stdin is not None and sys.stdin.isatty()


def _import_of(export: _View, number: str) -> _View | None:
    return next((each for each in export.get("imports", ()) if each["number"] == number), None)


def _has_in_force(export: _View, number: str) -> bool:
    recorded = _import_of(export, number)
    return recorded is not None and recorded["state"] != CANCELLED


def _require_one_import(fitting: Sequence[_View], payload: _View) -> None:
    """End the command if an assignment fits several imports."""
    choices = []
    for each in reversed(fitting):
        movements = each.get("movements")
        trucks = "unassigned" if movements is None else f"names {' '.join(movements) or 'no truck'}"
        facts = f"{each['state'].replace('_', ' ')} since {time_text_ms(each['since']['time_ms'])}, {trucks}"
        if each["state"] == CANCELLED:
            choices.append(f"--cancellation {each['since']['statement']} for the trucks that stay refused ({facts})")
        else:
            choices.append(f"--latest for the trucks that had the goods of the new import ({facts})")
    if len(choices) > 1:
        stop("\n  ".join([f"{payload['number']} was used more than once. Add one of these:", *choices]), EXIT_USAGE)


class _UnknownExportError(Exception):
    """No export declaration was found. The message says what to do."""


class Recorder:
    """Carries out plans, and collects a result for each step. Unless `quiet`, it prints them as it goes."""

    def __init__(
        self,
        client: Client,
        key: PrivateKey,
        signer: str,
        *,
        policy: bytes | None = None,
        dry_run: bool = False,
        quiet: bool = False,
    ) -> None:
        self.results: list[dict[str, Any]] = []
        self.questions: list[str] = []
        self.warnings: list[str] = []
        self._client = client
        self._key = key
        self._signer = signer
        self._policy = policy
        self._dry_run = dry_run
        self._quiet = quiet
        self._envelope_keys: dict[str, bytes] = {}

    def record_files(
        self, group: Group, ucr: str, *, amend: bool, version: int | None = None, is_shared: bool = False
    ) -> None:
        """Record what the files about one import declaration call for. `ucr` may be empty.

        `version` is that of the export. Without it, it is the latest whose draft the files refer to, if any.
        With `is_shared`, the declaration has only this export's items of an import that covers others too.
        """
        if not group.decides:
            self._run(plan(group, None), group.number, None)
            return
        named = group.declaration.ucr if group.declaration else ""
        try:
            if ucr and named and ucr != named and not is_shared:
                raise _UnknownExportError(f"the declaration names the UCR {named}, but --ucr is {ucr}")
            export = self._export(group.number, ucr or named, group.declaration.citation if group.declaration else None)
            if group.declaration is not None:
                self._check_citation(group.declaration, group.number, export, is_named=bool(ucr))
        except _UnknownExportError as error:
            steps = [
                undecided(each) or Step(each.name, Result.UNKNOWN_DECLARATION, str(error)) for each in group.receipts
            ]
            if group.declaration is not None:
                steps.append(Step(group.declaration.name, Result.UNKNOWN_DECLARATION, str(error)))
            self._run(steps, group.number, None)
            return
        others = [] if is_shared else self._other_exports(group.number, export)
        if others and group.declaration is not None and not group.is_return:
            detail = f"the import covers several exports: {SHARED_ADVICE}"
            self._run([Step(group.declaration.name, Result.CONFLICT, detail)], group.number, export)
            group = replace(group, declaration=None)
        for each in [export] if ucr else [*others, export]:
            self._record_on_export(group, each, amend=amend, version=version, is_shared=is_shared)

    def _record_on_export(
        self, group: Group, export: _View, *, amend: bool, version: int | None, is_shared: bool
    ) -> None:
        version = version or max(named_versions(group, export["ucr"], export["version"]), default=None)
        exporting_country = next(iter(export["numbers"]))
        planned = plan(
            group,
            _import_of(export, group.number),
            amend=amend,
            exporting_country=exporting_country,
            is_supervised=True,
        )
        steps = [
            replace(step, payload={**step.payload, "version": version})
            if version and step.event == "declare_import" and not group.is_return
            else step
            for step in planned
        ]
        if is_shared:
            steps = [
                replace(each, stated={"shared": True}) if each.event == "declare_import" else each for each in steps
            ]
        self._run(steps, group.number, export)
        if group.is_return:
            recorded = _import_of(self._view(export["ucr"]), group.number)
            self._run(plan_returned_truck(group, recorded), group.number, export)
        elif group.declaration is not None and group.declaration.procedure.kind == REFUSAL:
            self._name_refused_truck(group.number, export)

    def record_event(
        self, event: str, payload: _View, ucr: str, *, is_latest: bool = False, frees: bool | None = None
    ) -> None:
        """Record one event that an officer enters by hand. `is_latest` selects among imports with the same number.

        `frees` says whether an assignment ends the refusals that it touches. Without it, the user is asked.
        """
        number = payload["number"]
        try:
            if event == "assign_import" and not ucr:
                self._require_one_export(number)
            export = self._export(number, ucr)
        except _UnknownExportError as error:
            self._run([Step("", Result.UNKNOWN_DECLARATION, str(error))], number, None)
            return
        for other in [] if ucr else self._other_exports(number, export):
            self.record_event(event, payload, other["ucr"])
        fitting = self._fitting_imports(export, payload) if event == "assign_import" else []
        if not is_latest:
            _require_one_import(fitting, payload)
        latest = _import_of(export, number)
        # The ledger would apply the empty list to an earlier, cancelled import.
        if is_latest and not payload["movements"] and latest and latest["state"] != CANCELLED:
            stop(f"the latest import {number} is not cancelled: name its trucks, or leave out --latest", EXIT_USAGE)
        steps = plan_event(event, payload, latest)
        target = next(iter(fitting), None)
        is_in_force = target is not None and target["state"] != CANCELLED
        # It would read as if it freed the trucks that it names, but a cancellation's list refuses them.
        if frees and not is_in_force and payload["movements"]:
            stop(f"--free needs an import in force, which {number} is not: to end a refusal, give --none", EXIT_USAGE)
        if target is not None and "frees" not in payload:
            steps = [self._confirmed_list(export["ucr"], target, steps[0], frees)]
        refused = refused_among(export, payload.get("movements", ())) if is_in_force else []
        if refused:
            steps += self._settle_refusals(export, number, refused, frees)
        self._run(steps, number, export)
        if event == "release_import" and latest is not None and "procedure" in latest:
            self._name_refused_truck(number, export)

    def _fitting_imports(self, export: _View, payload: _View) -> list[_View]:
        """Ask the gateway which imports an assignment fits. The first would get its list."""
        stated = {name: payload[name] for name in ("number", "movements", "cancellation") if name in payload}
        trial = self._client._trial("declaration.assign_import", export["ucr"], stated)
        return list(filter(None, (trial.get("assigned_import"), *trial.get("also_fitting", ()))))

    def _name_refused_truck(self, number: str, export: _View) -> None:
        steps = plan_approved_refusal(_import_of(self._view(export["ucr"]), number))
        if steps:
            self._run(steps, number, export)

    def _confirmed_list(self, ucr: str, target: _View, step: Step, frees: bool | None) -> Step:
        """Name the trucks that a refusal's new list would free, and keep them on it if the user says so."""
        movements = step.payload["movements"]
        if frees and not movements and "movements" not in target:
            # A refusal without a list stands against every truck, and a system must name those that it frees.
            trips = (each["subject"] for each in self._client.find(ucr, kind="ucr") if each["contract"] == "escort")
            return replace(step, stated={"frees": sorted(set(islice(trips, MAX_MOVEMENTS_NAMED)))})
        if frees is False and target["state"] == CANCELLED and "movements" not in target:
            self._warn("--keep-refused finds no list to keep: only the trucks that you name here will be refused")
        dropped = [mrn for mrn in target.get("movements", ()) if mrn not in movements]
        if not dropped or (target["state"] != CANCELLED and "procedure" not in target):
            return step
        freeing = replace(step, stated={"frees": dropped})
        trial = self._client._trial("declaration.assign_import", ucr, freeing.payload_to_sign())
        freed = trial.get("freed_trucks", dropped)  # a trial that is rejected does not say
        if not freed:
            return step if movements else freeing
        trucks = ", ".join(freed)
        if frees is None and not self._quiet and _has_terminal():
            frees = click.confirm(f"This list ends the refusal of {trucks}. Free them?", default=None, err=True)
        elif frees is None:
            self._warn(f"once recorded, this list ends the refusal of {trucks}: --keep-refused keeps them on it")
        if frees is False:
            return plan_event(step.event, {**step.payload, "movements": sorted((*dropped, *movements))}, target)[0]
        # A script's list may be out of date, so only an answer or --none makes the freeing express.
        return freeing if frees or not movements else step

    def _settle_refusals(self, export: _View, number: str, refused: Sequence[str], frees: bool | None) -> list[Step]:
        """Ask whether an import has these trucks' refused goods. Once it names them, the queue may no longer ask."""
        question = freeing_question(number, refused)
        if frees is None and not self._quiet and _has_terminal():
            frees = click.confirm(question, default=None, err=True)
        if frees is None:
            self.questions.append(
                f"{question}\n  If so, repeat this command with --free. Until then they stay refused."
            )
            return []
        return list(answer_steps(export, refused, frees=frees))

    def collect_questions(self) -> None:
        """Add the open questions about the exports that were changed."""
        ucrs = dict.fromkeys(each["ucr"] for each in self.results if each["result"] == Result.RECORDED)
        exports = [self._client._view("declaration", ucr, history_from=0) for ucr in ucrs]
        self.questions += [question for each in exports for question in conflict_questions(each)]
        self.questions += [question for each in exports for question in procedure_questions(each["record"])]
        self.questions += [question for each in exports for question in open_questions(each["record"], each["tasks"])]

    def _other_exports(self, number: str, export: _View) -> list[_View]:
        """Return the exports that share an import in force with this one."""
        if not _has_in_force(export, number):
            return []
        return [
            each
            for each in self._exports_naming(number)
            if each["ucr"] != export["ucr"] and _has_in_force(each, number)
        ]

    def _view(self, ucr: str) -> _View:
        view: _View = self._client.declaration(ucr)["record"]
        return view

    def _exports_naming(self, number: str) -> Iterable[_View]:
        found = self._client.find(number, kind="number")
        return map(self._view, dict.fromkeys(each["subject"] for each in found if each["contract"] == "declaration"))

    def _require_one_export(self, number: str) -> None:
        """A cancelled import's number can go to another export, and either of the two may need its trucks named."""
        ucrs = [export["ucr"] for export in self._exports_naming(number) if _import_of(export, number)]
        if len(ucrs) > 1:
            raise _UnknownExportError(f"{number} is recorded for {' and '.join(ucrs)}: name its export with --ucr")

    def _export(self, number: str, ucr: str, citation: Citation | None = None) -> _View:
        if ucr:
            try:
                return self._view(ucr)
            except NotFound as error:
                raise _UnknownExportError(f"{self._signer} sees no declaration with the UCR {ucr}") from error
        cancelled = None
        for export in self._exports_naming(number):
            recorded = _import_of(export, number)
            if recorded is not None and recorded["state"] != CANCELLED:
                return export
            if recorded is None and (export.get("recognition") or {}).get("number") == number:
                return export
            if recorded is not None and cancelled is None:
                cancelled = export
        try:
            if citation is not None and citation.numbers:
                return self._view(cited_export(citation, self._export_with_number, self._trucks_of))
        except CitationError as error:
            if cancelled is None:
                raise _UnknownExportError(str(error)) from error
        if cancelled is None:
            raise _UnknownExportError(f"the ledger has no import declaration {number}: name its export with --ucr")
        return cancelled

    def _check_citation(self, file: DeclarationFile, number: str, export: _View, *, is_named: bool) -> None:
        """Whoever names the export with --ucr has decided, and is only warned."""
        try:
            check_citation(file.citation, export, self._export_with_number)
            if not is_named:
                check_own_number(file.citation, number, file.procedure.kind, export, self._trucks_of)
        except CitationError as error:
            if not is_named:
                raise _UnknownExportError(str(error)) from error
            self._warn(f"{file.name} cites another export than {export['ucr']}")

    def _warn(self, warning: str) -> None:
        """Print it before anything is signed, because a dry run ends at the first statement."""
        self.warnings.append(warning)
        if not self._quiet:
            click.echo(printable_line(f"warning: {warning}"), err=True)

    def _export_with_number(self, number: str) -> _View | None:
        """A search also finds an export that once had the number by mistake."""
        return next((each for each in self._exports_naming(number) if number in each["numbers"].values()), None)

    def _trucks_of(self, ucr: str) -> Iterator[_View]:
        for found in self._client.find(ucr, kind="ucr"):
            if found["contract"] == "escort":
                yield self._client.movement(found["subject"])["record"]

    def _run(self, steps: Iterable[Step], number: str, export: _View | None) -> None:
        rejected = False
        for step in steps:
            statement = None
            if step.result is Result.TO_RECORD and export is not None and not self._dry_run:
                if rejected:
                    step = replace(
                        step, result=Result.REJECTED, detail=f"{step.detail}: not sent, as the step before failed"
                    )
                else:
                    step, statement = self._submit(step, export)
                    rejected = step.result is Result.REJECTED
            self._report(step, step.payload.get("number", number), export and export["ucr"], statement)

    def _submit(self, step: Step, export: _View) -> tuple[Step, str | None]:
        payload: dict[str | int, Any] = dict(step.payload_to_sign().items())
        if "figures" in payload and has_values(payload["figures"]):
            payload["figures"], envelope = seal_figures(export["ucr"], payload["figures"], self._keys_for(export))
            self._client.put_attachment(ENVELOPE.media_type, envelope.encode())
        kind = f"declaration.{step.event}"
        statement = signed_statement(self._key, kind, self._signer, export["ucr"], payload, client=self._client)
        try:
            send_one(self._client, statement.raw)
        except RejectedStatement as error:
            if self._was_overtaken(step, export, error):
                return replace(step, result=Result.ALREADY_RECORDED), None
            known = error.outcome_code in set(Outcome)
            advice = f". {advice_of(Outcome(error.outcome_code)).do}" if known else ""
            return replace(step, result=Result.REJECTED, detail=f"{step.detail}: {error}{advice}"), None
        return replace(step, result=Result.RECORDED), statement.id_hex

    def _was_overtaken(self, step: Step, export: _View, error: RejectedStatement) -> bool:
        """Whether a rejection only means that another process has just recorded the same."""
        if error.outcome_code == Outcome.NOTHING_CHANGES:
            return True
        if error.outcome_code != Outcome.IMPORT_TRANSITION_NOT_ALLOWED or "figures" in step.payload:
            return False
        recorded = _import_of(self._view(export["ucr"]), step.payload["number"])
        return plan_event(step.event, step.payload, recorded)[0].result is Result.ALREADY_RECORDED

    def _keys_for(self, export: _View) -> dict[str, bytes]:
        try:
            self._envelope_keys = self._envelope_keys or proven_envelope_keys(self._client, self._policy or b"")
        except LedgerError as error:
            stop(f"the values cannot be sealed: {error}; --without-values records the rest", EXIT_FAILED)
        # A gateway that shows one side's key only would leave the other with a hash that nothing opens.
        for name in {export["home"], export["partner"]} - self._envelope_keys.keys():
            stop(f"the values cannot be sealed: the gateway shows no envelope key of {name}", EXIT_FAILED)
        return self._envelope_keys

    def _report(self, step: Step, number: str, ucr: Any, statement: str | None) -> None:
        self.results.append(
            {
                "file": step.file or None,
                "result": step.result.value,
                "detail": step.detail,
                "ucr": ucr,
                "number": number or None,
                "event": step.event or None,
                "statement": statement,
            }
        )
        if not self._quiet:
            about = f" [{number} of {ucr}]" if ucr and step.file else f" [export {ucr}]" if ucr else ""
            click.echo(
                printable_line(f"{step.file or number}: {step.result.value.replace('_', ' ')}: {step.detail}{about}")
            )
