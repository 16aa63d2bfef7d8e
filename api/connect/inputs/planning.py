"""Decides which statement an incoming message calls for next, given the verified state.

A message is planned again after each of its statements, until none is left. Each statement has a `cti` that follows
from its identity. The ledger takes one statement for each `cti`, so nothing is decided twice, even if the connector
loses its data or runs twice. For the same reason it is safe to sign anew, however long a message has waited.
"""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import chain
from typing import Any

from comity._api.connect.config import CodeStep, Input
from comity._api.connect.errors import BadMessageError, NotYetError
from comity._api.connect.followers.events import side_of
from comity._api.connect.followers.records import Intent, Records
from comity._api.connect.inputs.decision_subjects import makes_version, with_subject
from comity._api.connect.inputs.documents import Decision, Document, Export
from comity._api.connect.inputs.exports import ExportPlanner, UnchangedFile
from comity._api.connect.inputs.identity import Identity
from comity._api.connect.inputs.imports import REFUSED_NUMBER, RELEASE_IMPORT, ImportIntents, report_skipped_release
from comity._api.connect.links import UNLINKED, DeclarationLink, Links
from comity._api.documents.inbound.inputs import DeclarationFile, Group, ReceiptFile
from comity._api.documents.inbound.procedure import APPROVAL_KINDS, undecided
from comity._api.protocol.payload_fields import fields_of
from comity._contracts.catalogue import contract_of
from comity._contracts.declaration.freed_trucks import fitting_imports
from comity._contracts.event_traits import kinds_with
from comity._contracts.execute import main_state
from comity._contracts.kernel.identifiers import NATIONAL_NUMBERS, IdentifierError, parse_declaration_number
from comity._contracts.kernel.identify import normalise_identifier
from comity._contracts.kernel.machine import kind_parts
from comity._contracts.kernel.schema import Field
from comity._contracts.payloads import SCHEMAS

_ASSIGN_IMPORT = "declaration.assign_import"
_CANCEL_IMPORT = "declaration.cancel_import"
_IMPORT_DECISIONS = kinds_with("exports", "each")
_ABOUT_ONE_EXPORT = kinds_with("exports", "one")
_STATEMENT_ID = re.compile("[0-9a-fA-F]{64}")
_VERSION = next(each for each in SCHEMAS["declaration.release"].fields if each.name == "version")


@dataclass(slots=True)
class Plan:
    """`done` has the `cti` of each statement of the message that is on the log, as far as planning came across it."""

    next: Intent | None = None
    done: list[bytes] = field(default_factory=list)
    subject: str = ""  # of its last statement
    unchanged: UnchangedFile | None = None
    warnings: tuple[str, ...] = ()  # about the message's import declaration


class Planner:
    """Raises BadMessageError and NotYetError."""

    def __init__(self, records: Records, links: Links, exports: ExportPlanner) -> None:
        self._records = records
        self._links = links
        self._exports = exports
        self._imports = ImportIntents(records, links)

    def plan(self, source: Input, document: Document, identity: Identity) -> Plan:
        found = Plan()
        for intent in self._intents(source, document, identity):
            if isinstance(intent, UnchangedFile):
                return replace(found, unchanged=intent)
            found.subject = intent.subject
            if self._records.is_signed(intent):
                found.done.append(self._records.cti(intent))
            elif intent.kind not in source.kinds:
                raise BadMessageError(f"the input {source.name} may not sign {intent.kind!r:.60}: see its `kinds`")
            else:
                if intent.kind == _CANCEL_IMPORT and "number" in intent.payload:
                    self._links.add_cancellation(intent.payload["number"], intent.subject)
                found.next = intent
                break
        return found

    def link(self, file: UnchangedFile) -> None:
        self._links.add(file.references, file.link)

    def reading_of(self, document: Document) -> Document:
        """Return a re-export of the partner's goods as the import that it is recorded as, and any other as it is."""
        as_import = document.as_import if isinstance(document, Export) else None
        return as_import if as_import is not None and self._imports.concerns_partner(as_import) else document

    def _intents(self, source: Input, document: Document, identity: Identity) -> Iterator[Intent | UnchangedFile]:
        document = self.reading_of(document)
        if isinstance(document, Export):
            return self._exports.intents(source, document.file, identity)
        if isinstance(document, DeclarationFile):
            return self._import_declaration(source, document, identity)
        if isinstance(document, ReceiptFile):
            return self._receipt(source, document, identity)
        return self._decision(source, document, identity)

    def _declaration_of(
        self, source: Input, references: Collection[str], given: DeclarationLink, fallback_ucr: str = ""
    ) -> DeclarationLink:
        """`fallback_ucr` is an export that the message cites or that had its number. It counts if no link names one."""
        linked = self._links.resolve(references, given)
        ucr = linked.ucr or self._records.ucr_of(linked.number) or fallback_ucr
        if ucr:
            self._check_repeat(references, replace(linked, ucr=ucr))
            is_known = source.ignores_unknown_references or self._links.are_known(references)
            return replace(linked, ucr=ucr, unknown_reference="" if is_known else min(references, default=""))
        if not references and not linked.number:
            raise BadMessageError("expected a subject, a reference or a customs number, got none")
        named = ", ".join(filter(None, (linked.number, *sorted(references))))
        advice = "its file may be waiting, or a dead letter; if `data` was lost, send its file again"
        raise NotYetError(f"no declaration is known by {named:.200}: {advice}", UNLINKED)

    def _check_repeat(self, references: Collection[str], linked: DeclarationLink) -> None:
        """Stop the reference of a file that was taken for a repeat, once it has come with another customs number."""
        repeats = {each.cti for each in linked.files if each.same_as}
        record = self._records.get(f"declaration/{linked.ucr}") if repeats else None
        if (
            record is None
            or record.home != self._records.authority
            or any(each.cti not in repeats for each in linked.files)
        ):
            return
        if record.number and linked.number not in ("", record.number):
            self._links.add(references, DeclarationLink(number=linked.number))
            raise BadMessageError(
                f"its file was taken for a repeat of {linked.ucr}, whose number is {record.number}, but it has the "
                f"number {linked.number}: if it is another consignment, send its file with that number and a new id"
            )

    # ---- decisions

    def _decision(self, source: Input, decision: Decision, identity: Identity) -> Iterator[Intent]:
        if decision.kind and decision.kind not in SCHEMAS:
            raise BadMessageError(f"expected a kind such as declaration.release, got {decision.kind!r:.60}")
        steps = (CodeStep(decision.kind, decision.values),) if decision.kind else source.codes.get(decision.code)
        if steps is None:
            raise BadMessageError(f"the table of codes of {source.name} has no code {decision.code!r:.40}")
        values, linked = decision.values, DeclarationLink(decision.subject)
        if steps and (decision.reference or not decision.subject):
            given = replace(linked, number=str(_canonical(parse_declaration_number, values.get("number", ""))))
            cancels = any(step.kind == _CANCEL_IMPORT for step in steps)
            approves = any(step.kind in APPROVAL_KINDS for step in steps)
            former_ucr = self._links.cancelled_on(given.number)
            if not cancels and not (approves and self._imports.is_return(former_ucr, given.number)):
                former_ucr = ""
            linked = self._declaration_of(source, [decision.reference] if decision.reference else [], given, former_ucr)
        if decision.subject:
            return self._steps(source, steps, linked, values, identity)
        return self._steps_for_each_export(source, steps, linked, values, identity)

    def _steps_for_each_export(
        self,
        source: Input,
        steps: Sequence[CodeStep],
        linked: DeclarationLink,
        values: Mapping[str, Any],
        identity: Identity,
    ) -> Iterator[Intent]:
        """Apply the decisions on an import to every export that it covers."""
        others = self._imports.other_exports(linked.ucr, linked.number)
        if others and any(step.kind in _ABOUT_ONE_EXPORT for step in steps):
            raise BadMessageError(f"the import {linked.number} covers several exports: name one as the subject")
        decisions = [step for step in steps if step.kind in _IMPORT_DECISIONS]
        without_version = {name: value for name, value in values.items() if name != "version"}
        of_others = (
            each for other in others for each in self._steps(source, decisions, other, without_version, identity)
        )
        for intent in chain(of_others, self._steps(source, steps, linked, values, identity)):
            # A statement that changes nothing would end the message before it has reached every export.
            if not (others and intent.kind in _IMPORT_DECISIONS and self._imports.is_redundant(intent)):
                yield intent

    def _steps(
        self,
        source: Input,
        steps: Sequence[CodeStep],
        linked: DeclarationLink,
        values: Mapping[str, Any],
        identity: Identity,
    ) -> Iterator[Intent]:
        stated = _typed(_VERSION, values["version"]) if "version" in values else None
        intents = [identity.intent(step.kind, _subject(step.kind, linked.ucr), step.kind) for step in steps]
        values = {"version": linked.version, **values} if linked.version else values
        signed = [place for place, intent in enumerate(intents) if self._records.is_signed(intent)]
        yield from (intents[place] for place in signed)
        own_versions = sum(makes_version(steps[place].kind, {**values, **steps[place].payload}) for place in signed)
        # A step that was passed over stays so, whatever state the record has reached since.
        for step, intent in list(zip(steps, intents, strict=True))[signed[-1] + 1 if signed else 0 :]:
            record = self._records.get(intent.key)
            if record is None and (step.side or step.when):
                raise NotYetError(f"the ledger has no record {intent.key}", intent.key)
            if step.side and side_of(record, self._records.authority) != step.side:
                continue
            if not step.when or step.when in _states(intent, record):
                unbound = replace(intent, payload=_payload(step, values, source.defaults, record))
                if step.kind in APPROVAL_KINDS and self._imports.is_return(linked.ucr, unbound.payload.get("number")):
                    if step.kind == RELEASE_IMPORT:
                        report_skipped_release(linked.ucr, unbound.payload["number"], REFUSED_NUMBER)
                    continue
                if step.kind == _ASSIGN_IMPORT:
                    unbound = _unambiguous(unbound, record, values)
                if step.kind == _CANCEL_IMPORT:
                    unbound = self._imports.marked_cancellation(unbound)
                if "number" in values:
                    self._check_number(unbound, record, str(values["number"]), steps)
                yield with_subject(
                    self._records,
                    self._links,
                    unbound,
                    linked,
                    own_versions,
                    stated,
                    by_first_reference=source.answers_by_first_reference,
                    by_newest_file=source.decides_on_newest_file,
                )
        if "number" in values and any(step.kind in APPROVAL_KINDS for step in steps):
            number = _canonical(parse_declaration_number, str(values["number"]))
            yield from self._imports.refusal_intents(source, linked.ucr, number, identity)

    def _check_number(self, intent: Intent, record: Any, text: str, steps: Sequence[CodeStep]) -> None:
        """Refuse a message that has the number of another declaration, where the contract would not see it."""
        if not intent.kind.startswith("declaration.") or "number" in intent.payload:
            return
        number = str(_canonical(parse_declaration_number, text))
        holder = self._records.ucr_of(number)
        if holder and intent.subject not in self._records.ucrs_of(number):
            raise BadMessageError(f"it is about {intent.subject}, but its number is that of {holder}")
        if holder or record is None or record.home != self._records.authority or record.number in ("", None, number):
            return
        # The other declaration may not be registered yet.
        gives_number = any("number" in fields_of(step.kind) for step in steps)
        if not gives_number and _is_national_number(self._records.me.country, number):
            raise BadMessageError(
                f"it has the number {number}, but is about {intent.subject}, whose number is {record.number}"
            )

    # ---- the importing side's procedure

    def _receipt(self, source: Input, file: ReceiptFile, identity: Identity) -> Iterator[Intent]:
        receipt, steps = file.receipt, source.codes.get(file.receipt.code)
        self._links.add(receipt.references, DeclarationLink(number=receipt.number))
        if steps is None and not receipt.decides and receipt.action not in ("none", "failure"):
            about = "a Chinese export" if receipt.is_about_export else "anything"
            raise BadMessageError(f"no table of codes says what the receipt {receipt.code} means for {about}")
        if not steps and undecided(file) is not None:
            return
        group = Group(receipt.number, None, [file])
        given = DeclarationLink(number=receipt.number)
        linked = self._declaration_of(source, receipt.references, given, self._imports.former_export(group))
        if receipt.decides:
            yield from self._imports.intents(source, linked, group, identity, amend=False)
        yield from self._steps_for_each_export(
            source, steps or (), linked, {"number": linked.number} if linked.number else {}, identity
        )

    def _import_declaration(self, source: Input, file: DeclarationFile, identity: Identity) -> Iterator[Intent]:
        given = DeclarationLink(file.ucr, file.number)
        known = self._links.resolve(file.references, given)  # a contradiction must not spoil what is known
        self._links.add(file.references, given)
        is_linked = bool(known.ucr or self._records.ucr_of(known.number))
        fallback_ucr = "" if is_linked else self._imports.unlinked_export(Group(known.number, file), file)
        linked = self._declaration_of(source, file.references, given, fallback_ucr)
        if not linked.number and not file.references:
            raise BadMessageError("expected an import declaration with its customs number, or a reference for receipts")
        if not linked.number:
            raise NotYetError("no receipt has given the import declaration its number", UNLINKED)
        return self._imports.intents(source, linked, Group(linked.number, file), identity, amend=source.amends)


def _unambiguous(intent: Intent, record: Any, values: Mapping[str, Any]) -> Intent:
    """Return an `assign_import` without `latest`, which is not signed. Raises BadMessageError and NotYetError."""
    payload = {name: value for name, value in intent.payload.items() if name != "latest"}
    if "cancellation" not in payload and (intent.payload.get("latest") or values.get("latest")) is not True:
        if record is None:
            raise NotYetError(f"the ledger has no record {intent.key}", intent.key)
        number = _canonical(parse_declaration_number, payload.get("number"))
        if len(fitting_imports(record, payload | {"number": number})) > 1:
            raise BadMessageError(f"{number} fits several imports: give cancellation, or latest as true")
    return replace(intent, payload=payload)


def _canonical(parse: Any, value: Any) -> Any:
    """Return an identifier as the ledger spells it. What is not one is left for the payload's check to report."""
    try:
        return normalise_identifier(parse, value) if isinstance(value, str) else value
    except IdentifierError:
        return value


def _is_national_number(country: str, text: str) -> bool:
    with suppress(IdentifierError):
        return country in NATIONAL_NUMBERS and NATIONAL_NUMBERS[country](text) is not None
    return False


def _subject(kind: str, text: str) -> str:
    contract = contract_of(kind_parts(kind)[0])
    try:
        return text if contract is None else normalise_identifier(contract.subject.parse, text)
    except IdentifierError as error:
        raise BadMessageError(f"subject: {error}") from error


def _states(intent: Intent, record: Any) -> set[str]:
    """Return the record's main state, and its state in the machine of the statement."""
    name, event = kind_parts(intent.kind)
    contract = contract_of(name)
    if contract is None:
        return set()
    states = {main_state(contract, record)}
    for machine in contract.machines:
        if any(each == event for _, each in machine.transitions):
            with suppress(KeyError):  # this machine's state depends on the payload
                states.add(str(machine.state_of(record, {})))
    return states


def _typed(described: Field, value: Any) -> Any:
    """Convert a value from a national message, where everything may be text, to the type of its field."""
    expected = described.type.json_schema.get("type")
    if expected == "string" and type(value) is int:
        value = str(value)
    if not isinstance(value, str):
        return value
    # The ledger takes no control character but the line feed, and a tab must not stop a decision.
    value = "\n".join(line.strip() for line in value.replace("\t", " ").splitlines()).strip("\x00 \n")
    if described.type.element is not None:
        return [value]
    if expected == "integer" and value.isascii() and value.isdigit() and len(value) < 20:
        return int(value)
    if described.name == "amendment" and _STATEMENT_ID.fullmatch(value):
        return bytes.fromhex(value)
    if expected == "boolean":
        return {"true": True, "1": True, "false": False, "0": False}.get(value.lower(), value)
    return value if described.type.parse is None else _canonical(described.type.parse, value)


def _payload(step: CodeStep, values: Mapping[str, Any], defaults: Mapping[str, Any], record: Any) -> dict[str, Any]:
    payload = dict(step.payload)
    for each in SCHEMAS[step.kind].fields:
        name = "reason" if each.name == "reasons" and "reasons" not in values else each.name
        if each.name in payload:
            continue
        if name == "number" and not each.required and values.get(name) == getattr(record, "number", None):
            continue  # national messages repeat the number, which the ledger takes only once
        if name in values:
            payload[each.name] = _typed(each, values[name])
        elif each.name in defaults or name in defaults:
            payload[each.name] = _typed(each, defaults.get(each.name, defaults.get(name)))
    return payload
