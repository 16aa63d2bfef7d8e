"""Records the importing side's files and decisions through a gateway, for `comity inbound`."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import islice
from typing import Any

from comity._api.client.http import Client, NotFound, RejectedStatement
from comity._api.documents.attachments.kinds import ENVELOPE
from comity._api.documents.attachments.sealing import proven_envelope_keys
from comity._api.documents.inbound.figures import has_values, seal_figures
from comity._api.documents.inbound.inputs import (
    Group,
)
from comity._api.documents.inbound.planner import Batch, FileOptions, ImportPlanner, UnknownExportError, import_of
from comity._api.documents.inbound.procedure import (
    Result,
    Step,
    plan_event,
)
from comity._api.documents.inbound.questions import (
    answer_steps,
    conflict_questions,
    freeing_question,
    open_questions,
    procedure_questions,
    refused_among,
)
from comity._api.runtime.failures import RefusedError, UsageError
from comity._contracts.declaration.additions import CANCELLED
from comity._contracts.declaration.newest import MAX_MOVEMENTS_NAMED
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.proofs.certificate_check import time_text_ms
from comity._contracts.reference.advice import advice_of
from comity._ledger.errors import LedgerError

_View = Mapping[str, Any]


@dataclass(frozen=True, slots=True)
class StepResult:
    """What became of a file or a decision. The names of the fields are stable: `--json` prints them."""

    file: str | None
    result: Result
    detail: str
    ucr: str | None
    number: str | None
    event: str | None
    statement: str | None


@dataclass(slots=True)
class Recording:
    """All that a recorder has to report so far."""

    results: list[StepResult] = field(default_factory=list)
    questions: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)


@dataclass(frozen=True, slots=True)
class Dialogue:
    """How a recorder keeps its user informed as it goes. By default it is silent, and gets no answers."""

    show: Callable[[StepResult], None] = lambda _: None
    warn: Callable[[str], None] = lambda _: None
    ask: Callable[[str], bool | None] = lambda _: None


class _GatewayExports:
    def __init__(self, client: Client) -> None:
        self._client = client

    def export(self, ucr: str) -> _View | None:
        try:
            view: _View = self._client.declaration(ucr)["record"]
        except NotFound:
            return None
        return view

    def export_with_number(self, number: str) -> _View | None:
        """A search also finds an export that once had the number by mistake."""
        exports = map(self.export, self.ucrs_naming(number))
        return next((each for each in exports if each and number in each["numbers"].values()), None)

    def ucrs_naming(self, number: str) -> Iterable[str]:
        found = self._client.find(number, kind="number")
        return dict.fromkeys(each["subject"] for each in found if each["contract"] == "declaration")

    def mrns_of(self, ucr: str) -> Iterator[str]:
        return (each["subject"] for each in self._client.find(ucr, kind="ucr") if each["contract"] == "escort")

    def trucks_of(self, ucr: str) -> Iterator[_View]:
        return (self._client.movement(mrn)["record"] for mrn in self.mrns_of(ucr))


def _require_one_import(fitting: Sequence[_View], payload: _View) -> None:
    """Raise UsageError if an assignment fits several imports."""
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
        raise UsageError("\n  ".join([f"{payload['number']} was used more than once. Add one of these:", *choices]))


class Recorder:
    """Carries out the plans of `ImportPlanner`, and the decisions that an officer enters by hand.

    `send` signs a kind, UCR and payload, and returns the statement's id once it is final. It raises RejectedStatement.
    Without it, the steps are only reported. `policy` verifies the keys to which values are sealed.
    """

    def __init__(
        self,
        client: Client,
        send: Callable[[str, str, dict[str, Any]], str] | None,
        dialogue: Dialogue,
        policy: bytes | None = None,
    ) -> None:
        self.recording = Recording()
        self._client = client
        self._send = send
        self._dialogue = dialogue
        self._policy = policy
        self._exports = _GatewayExports(client)
        self._planner = ImportPlanner(self._exports)
        self._envelope_keys: dict[str, bytes] = {}

    def record_files(self, groups: Iterable[Group], options: FileOptions) -> None:
        """Record what the files about each import call for, and collect the questions that this leaves open."""
        for group in groups:
            for batch in self._planner.find_and_plan(group, options):
                self._run(batch, group.number)
        self._collect_questions()

    def record_event(
        self, event: str, payload: _View, ucr: str, *, is_latest: bool = False, frees: bool | None = None
    ) -> None:
        """Record one event that an officer enters by hand. `is_latest` selects among imports with the same number.

        `frees` says whether an assignment ends the refusals that it touches. Without it, the user is asked.
        """
        number = payload["number"]
        try:
            if event == "assign_import" and not ucr:
                self._planner.require_one_export(number)
            export = self._planner.find_export(number, ucr)
        except UnknownExportError as error:
            self._run(Batch("", [Step("", Result.UNKNOWN_DECLARATION, str(error))]), number)
            return
        for other in [] if ucr else self._planner.other_exports(export["ucr"], number):
            self._record_on_export(event, payload, self._planner.find_export(number, other), False, None)
        self._record_on_export(event, payload, export, is_latest, frees)
        self._collect_questions()

    def _record_on_export(self, event: str, payload: _View, export: _View, is_latest: bool, frees: bool | None) -> None:
        number = payload["number"]
        fitting = self._fitting_imports(export, payload) if event == "assign_import" else []
        if not is_latest:
            _require_one_import(fitting, payload)
        latest = import_of(export, number)
        # The ledger would apply the empty list to an earlier, cancelled import.
        if is_latest and not payload["movements"] and latest and latest["state"] != CANCELLED:
            raise UsageError(f"the latest import {number} is not cancelled: name its trucks, or leave out --latest")
        steps = plan_event(event, payload, latest)
        target = next(iter(fitting), None)
        is_in_force = target is not None and target["state"] != CANCELLED
        # It would read as if it freed the trucks that it names, but a cancellation's list refuses them.
        if frees and not is_in_force and payload["movements"]:
            raise UsageError(f"--free needs an import in force, which {number} is not: to end a refusal, give --none")
        if target is not None and "frees" not in payload:
            steps = [self._confirmed_list(export["ucr"], target, steps[0], frees)]
        refused = refused_among(export, payload.get("movements", ())) if is_in_force else []
        if refused:
            steps += self._settle_refusals(export, number, refused, frees)
        self._run(Batch(export["ucr"], steps), number)
        if event == "release_import" and latest is not None and "procedure" in latest:
            self._run(self._planner.after_approval(export["ucr"], number), number)

    def _fitting_imports(self, export: _View, payload: _View) -> list[_View]:
        """Ask the gateway which imports an assignment fits. The first would get its list."""
        stated = {name: payload[name] for name in ("number", "movements", "cancellation") if name in payload}
        trial = self._client._trial("declaration.assign_import", export["ucr"], stated)
        return list(filter(None, (trial.get("assigned_import"), *trial.get("also_fitting", ()))))

    def _confirmed_list(self, ucr: str, target: _View, step: Step, frees: bool | None) -> Step:
        """Name the trucks that a refusal's new list would free, and keep them on it if the user says so."""
        movements = step.payload["movements"]
        if frees and not movements and "movements" not in target:
            # A refusal without a list stands against every truck, and a system must name those that it frees.
            trips = self._exports.mrns_of(ucr)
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
        if frees is None:
            frees = self._dialogue.ask(f"This list ends the refusal of {trucks}. Free them?")
        if frees is None:
            self._warn(f"once recorded, this list ends the refusal of {trucks}: --keep-refused keeps them on it")
        if frees is False:
            return plan_event(step.event, {**step.payload, "movements": sorted((*dropped, *movements))}, target)[0]
        # A script's list may be out of date, so only an answer or --none makes the freeing express.
        return freeing if frees or not movements else step

    def _settle_refusals(self, export: _View, number: str, refused: Sequence[str], frees: bool | None) -> list[Step]:
        """Ask whether an import has these trucks' refused goods. Once it names them, the queue may no longer ask."""
        question = freeing_question(number, refused)
        if frees is None:
            frees = self._dialogue.ask(question)
        if frees is None:
            self.recording.questions.append(
                f"{question}\n  If so, repeat this command with --free. Until then they stay refused."
            )
            return []
        return list(answer_steps(export, refused, frees=frees))

    def _collect_questions(self) -> None:
        """Add the open questions about the exports that were changed."""
        ucrs = dict.fromkeys(each.ucr for each in self.recording.results if each.result is Result.RECORDED)
        exports = [self._client._view("declaration", ucr, history_from=0) for ucr in ucrs if ucr]
        questions = self.recording.questions
        questions += [question for each in exports for question in conflict_questions(each)]
        questions += [question for each in exports for question in procedure_questions(each["record"])]
        questions += [question for each in exports for question in open_questions(each["record"], each["tasks"])]

    def _warn(self, warning: str) -> None:
        """Tell the user before anything is signed, because a dry run ends at the first statement."""
        self.recording.warnings.append(warning)
        self._dialogue.warn(warning)

    def _run(self, batch: Batch, number: str) -> None:
        if batch.warning:
            self._warn(batch.warning)
        rejected = False
        for step in batch.steps:
            statement = None
            if step.result is Result.TO_RECORD and rejected:
                detail = f"{step.detail}: not sent, as the step before failed"
                step = replace(step, result=Result.REJECTED, detail=detail)
            elif step.result is Result.TO_RECORD and batch.ucr:
                step, statement = self._submit(step, batch.ucr)
                rejected = step.result is Result.REJECTED
            about = batch.ucr or None, step.payload.get("number", number) or None
            result = StepResult(step.file or None, step.result, step.detail, *about, step.event or None, statement)
            self.recording.results.append(result)
            self._dialogue.show(result)

    def _submit(self, step: Step, ucr: str) -> tuple[Step, str | None]:
        if self._send is None:
            return step, None
        payload = step.payload_to_sign()
        if "figures" in payload and has_values(payload["figures"]):
            payload["figures"], envelope = seal_figures(ucr, payload["figures"], self._keys_for(ucr))
            self._client.put_attachment(ENVELOPE.media_type, envelope.encode())
        try:
            statement = self._send(f"declaration.{step.event}", ucr, payload)
        except RejectedStatement as error:
            if self._was_overtaken(step, ucr, error):
                return replace(step, result=Result.ALREADY_RECORDED), None
            known = error.outcome_code in set(Outcome)
            advice = f". {advice_of(Outcome(error.outcome_code)).do}" if known else ""
            return replace(step, result=Result.REJECTED, detail=f"{step.detail}: {error}{advice}"), None
        return replace(step, result=Result.RECORDED), statement

    def _was_overtaken(self, step: Step, ucr: str, error: RejectedStatement) -> bool:
        """Whether a rejection only means that another process has just recorded the same."""
        if error.outcome_code == Outcome.NOTHING_CHANGES:
            return True
        if error.outcome_code != Outcome.IMPORT_TRANSITION_NOT_ALLOWED or "figures" in step.payload:
            return False
        recorded = self._planner.recorded(ucr, step.payload["number"])
        return plan_event(step.event, step.payload, recorded)[0].result is Result.ALREADY_RECORDED

    def _keys_for(self, ucr: str) -> dict[str, bytes]:
        try:
            self._envelope_keys = self._envelope_keys or proven_envelope_keys(self._client, self._policy or b"")
        except LedgerError as error:
            raise RefusedError(f"the values cannot be sealed: {error}; --without-values records the rest") from error
        export = self._planner.find_export("", ucr)
        # A gateway that shows one side's key only would leave the other with a hash that nothing opens.
        for name in {export["home"], export["partner"]} - self._envelope_keys.keys():
            raise RefusedError(f"the values cannot be sealed: the gateway shows no envelope key of {name}")
        return self._envelope_keys
