"""Plans the statements about one of our own import declarations, and finds the export of a file without a link."""

import logging
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from comity._api.connect.config import Input
from comity._api.connect.errors import BadMessageError, NotYetError
from comity._api.connect.followers.records import Intent, Records
from comity._api.connect.inputs.decision_subjects import with_subject
from comity._api.connect.inputs.identity import Identity
from comity._api.connect.links import UNLINKED, DeclarationLink, Links
from comity._api.documents.inbound.citations import (
    CITED_COUNTRY,
    CitationError,
)
from comity._api.documents.inbound.inputs import DeclarationFile, Group
from comity._api.documents.inbound.planner import Batch, FileOptions, ImportPlanner
from comity._api.documents.inbound.procedure import (
    AMEND_ADVICE,
    REUSE_ADVICE,
    Result,
    Step,
    cancellation_payload,
    is_direct_return,
    plan,
    plan_event,
)
from comity._contracts.declaration.export_trucks import listed_trucks
from comity._contracts.declaration.procedure_marks import POSSIBLY_REFUSING
from comity._contracts.declaration.record import Declaration, declaration_key
from comity._contracts.declaration.views import declaration_view
from comity._contracts.escort.record import movement_key
from comity._contracts.escort_views.movement import movement_view
from comity._contracts.kernel.machine import kind_parts

_View = Mapping[str, Any]

RELEASE_IMPORT = "declaration.release_import"
REFUSED_NUMBER = f"it is cancelled as a refusal; {REUSE_ADVICE}"

_log = logging.getLogger("comity.api.connect._inputs.imports")


def report_skipped_release(ucr: str, number: object, reason: str) -> None:
    """It is no dead letter, because national systems send late receipts, and report a return as released too."""
    _log.warning("%s: the release of the import %s is not recorded: %s", ucr, number, reason)


class _VerifiedExports:
    """Reads exports from the connector's own copy of the records."""

    def __init__(self, records: Records) -> None:
        self._records = records

    def export(self, ucr: str) -> _View | None:
        record = self._records.get(declaration_key(ucr))
        return None if record is None else declaration_view(record)

    def export_with_number(self, number: str) -> _View | None:
        ucr = self._records.ucr_of(number, CITED_COUNTRY)
        export = self.export(ucr) if ucr else None
        return export if export is not None and export["partner"] == self._records.authority else None

    def ucrs_naming(self, number: str) -> list[str]:
        return self._records.ucrs_of(number)

    def trucks_of(self, ucr: str) -> Iterator[_View]:
        for mrn in listed_trucks(self._records.get(declaration_key(ucr))):
            if (record := self._records.get(movement_key(mrn))) is not None:
                yield movement_view(record)


class ImportIntents:
    """Turns the steps of `ImportPlanner` into intents. Raises BadMessageError and NotYetError."""

    def __init__(self, records: Records, links: Links) -> None:
        self._records = records
        self._links = links
        self._exports = _VerifiedExports(records)
        self._planner = ImportPlanner(self._exports)

    def intents(
        self, source: Input, linked: DeclarationLink, group: Group, identity: Identity, *, amend: bool
    ) -> Iterator[Intent]:
        if (export := self._exports.export(linked.ucr)) is None:
            key = declaration_key(linked.ucr)
            raise NotYetError(f"the ledger has no record {key}", key)
        try:
            for batch in self._planner.plan(group, export, FileOptions(amend)):
                if batch.follows_approval:
                    yield from self._if_allowed(source, batch, identity)
                    continue
                # A draft is of one export, and a return counts whatever version it was drafted from.
                is_drafted = batch.ucr == linked.ucr and not group.is_return
                link = linked if is_drafted else DeclarationLink(batch.ucr, group.number)
                yield from self._intents_of(batch.steps, link, group, identity)
        except CitationError as error:
            raise BadMessageError(str(error)) from error

    def other_exports(self, ucr: str, number: str) -> list[DeclarationLink]:
        return [DeclarationLink(each, number) for each in self._planner.other_exports(ucr, number)]

    def is_redundant(self, intent: Intent) -> bool:
        """Return whether an import has this decision already, or a later receipt."""
        recorded = self._planner.recorded(intent.subject, str(intent.payload.get("number")))
        if recorded is None or self._records.is_signed(intent):
            return False
        receipt = intent.payload.get("receipt")
        time_ms = receipt.get("time_ms") if isinstance(receipt, dict) else None
        if isinstance(time_ms, int) and time_ms < ((recorded["receipt"] or {}).get("time_ms") or 0):
            if intent.kind == RELEASE_IMPORT:
                report_skipped_release(intent.subject, recorded["number"], "a later receipt is recorded")
            return True
        return plan_event(kind_parts(intent.kind)[1], intent.payload, recorded)[0].result is Result.ALREADY_RECORDED

    def _intent(self, identity: Identity, ucr: str, label: str, step: Step) -> Intent:
        return identity.intent(f"declaration.{step.event}", ucr, label, step.payload_to_sign())

    def _intents_of(
        self, steps: Sequence[Step], linked: DeclarationLink, group: Group, identity: Identity
    ) -> Iterator[Intent]:
        for step in steps:
            if step.result is Result.TO_RECORD:
                label = "figures" if "figures" in step.payload else step.event
                intent = self._intent(identity, linked.ucr, label, step)
                yield with_subject(self._records, self._links, intent, linked)
            elif step.result is Result.WAITING:
                reason = "the import declaration is cleared before its release has arrived"
                raise NotYetError(reason, declaration_key(linked.ucr))
            elif step.result is Result.CONFLICT:
                advice = "`amend = true` replaces them"
                raise BadMessageError(step.detail.replace(AMEND_ADVICE, advice))
            elif step.result is Result.SUPERSEDED and group.declaration and step.file == group.declaration.name:
                self._report_unrecorded(group.declaration, linked.ucr, group.number)
            elif step.result is not Result.ALREADY_RECORDED and self._has_new_release(linked.ucr, group, identity):
                reason = REFUSED_NUMBER if step.result is Result.NO_DECISION else step.detail
                report_skipped_release(linked.ucr, group.number, reason)

    def _has_new_release(self, ucr: str, group: Group, identity: Identity) -> bool:
        is_release = any(each.receipt.action.startswith("release") for each in group.receipts)
        return is_release and not self._records.is_signed(identity.intent(RELEASE_IMPORT, ucr, "release_import"))

    def _report_unrecorded(self, file: DeclarationFile, ucr: str, number: str) -> None:
        """A file for a cancelled import may be a late copy, or the first news that its number is used again."""
        recorded = self._planner.recorded(ucr, number)
        # Until a return names its trucks, an officer may still answer that it was cancelled as a mistake.
        if recorded is not None and is_direct_return(recorded) and recorded.get("movements"):
            return
        reason = f"the import {number} is cancelled: {REUSE_ADVICE}"
        if file.procedure.kind in POSSIBLY_REFUSING:
            raise BadMessageError(f"its procedure may refuse goods, but {reason}")
        _log.warning("%s: a file is not recorded, because %s", ucr, reason)

    def refusal_intents(self, source: Input, ucr: str, number: str, identity: Identity) -> Iterator[Intent]:
        return self._if_allowed(source, self._planner.after_approval(ucr, number), identity)

    def _if_allowed(self, source: Input, batch: Batch, identity: Identity) -> Iterator[Intent]:
        """Yield what follows the approved refusal of a whole load, if this input may sign it."""
        intents = [self._intent(identity, batch.ucr, f"refusal {step.event}", step) for step in batch.steps]
        if all(intent.kind in source.kinds for intent in intents):
            yield from intents

    def concerns_partner(self, re_export: DeclarationFile) -> bool:
        """Return whether a re-export is about goods that the other side has declared."""
        ucr = self._records.ucr_of(re_export.number) or self._links.cancelled_on(re_export.number)
        record: Declaration | None = self._records.get(declaration_key(ucr)) if ucr else None
        return bool(re_export.citation.numbers) if record is None else record.partner == self._records.authority

    def is_return(self, ucr: str, number: object) -> bool:
        recorded = self._planner.recorded(ucr, str(number)) if ucr else None
        return recorded is not None and is_direct_return(recorded)

    def marked_cancellation(self, intent: Intent) -> Intent:
        recorded = self._planner.recorded(intent.subject, str(intent.payload.get("number")))
        return replace(intent, payload=cancellation_payload(intent.payload, recorded))

    def former_export(self, group: Group) -> str:
        """Return the export on which this number was cancelled, unless the files use it anew: that may be elsewhere."""
        ucr = self._links.cancelled_on(group.number)
        if not ucr:
            return ""
        steps = plan(group, self._planner.recorded(ucr, group.number))
        return "" if any(step.event == "declare_import" for step in steps) else ucr

    def unlinked_export(self, group: Group, file: DeclarationFile) -> str:
        """Return the export of a file to which no UCR, draft or recorded number leads. A receipt may still link it."""
        is_refusing = file.is_return or file.procedure.kind in POSSIBLY_REFUSING
        if is_refusing and (ucr := self.former_export(group)):
            return ucr
        if file.citation.numbers:
            return self._cited_export(file)
        if file.number:
            raise NotYetError(
                f"the import {file.number} is not made from a draft that this connector knows, and cites no export: "
                "the broker can cite the export's number, or an officer can use `comity inbound record --ucr`",
                UNLINKED,
            )
        return ""

    def _cited_export(self, file: DeclarationFile) -> str:
        try:
            return self._planner.cited_export(file.citation)
        except CitationError as error:
            if error.may_fit_later:
                raise NotYetError(str(error), declaration_key(error.ucr) if error.ucr else UNLINKED) from error
            raise BadMessageError(str(error)) from error
