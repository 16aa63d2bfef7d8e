"""Plans how files about an import are recorded: on which exports, and with which statements.

`comity inbound` and the connector both use it, each with its own `ExportReader`. It signs nothing. A plan is a lazy
sequence of batches, and the ledger is read again for each, so carry out one batch before you take the next.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, Protocol

from comity._api.documents.inbound.citations import (
    Citation,
    CitationError,
    check_citation,
    check_own_number,
    cited_export,
)
from comity._api.documents.inbound.inputs import Group
from comity._api.documents.inbound.procedure import (
    SHARED_ADVICE,
    Result,
    Step,
    plan,
    plan_approved_refusal,
    plan_returned_truck,
    undecided,
)
from comity._api.documents.inbound.versions import named_versions
from comity._contracts.declaration.additions import CANCELLED
from comity._contracts.declaration.procedure_marks import REFUSAL

_View = Mapping[str, Any]


class ExportReader(Protocol):
    """Reads the views of export declarations, and of their trucks."""

    def export(self, ucr: str) -> _View | None: ...

    def export_with_number(self, number: str) -> _View | None:
        """Return the export that has this number of the exporting country."""

    def ucrs_naming(self, number: str) -> Iterable[str]:
        """Return every export that has this import number. Those that once had it may be among them."""

    def trucks_of(self, ucr: str) -> Iterable[_View]: ...


class UnknownExportError(Exception):
    """No export declaration was found. The message says what to do."""


@dataclass(frozen=True, slots=True)
class FileOptions:
    """What the user says about the files of one import."""

    amend: bool = False  # replace the recorded figures
    is_supervised: bool = False  # a person has asked for these very files
    ucr: str = ""  # the one export to record them on
    version: int | None = None  # of the export; by default the latest whose draft the files refer to, if any
    is_shared: bool = False  # the declaration has only the items of `ucr`, of an import that covers others too


@dataclass(frozen=True, slots=True)
class Batch:
    """Steps on one export, each of which relies on those before it. `ucr` is empty if no export was found."""

    ucr: str
    steps: Sequence[Step] = ()
    warning: str = ""
    follows_approval: bool = False  # the steps record what an approved refusal implies, and no file has them


def import_of(export: _View | None, number: str) -> _View | None:
    """Return the export's latest import with this number."""
    return next((each for each in (export or {}).get("imports", ()) if each["number"] == number), None)


class ImportPlanner:
    def __init__(self, reader: ExportReader) -> None:
        self._reader = reader

    def find_and_plan(self, group: Group, options: FileOptions) -> Iterator[Batch]:
        """Plan for a caller that knows of no export but the user's. A failure to find it is each file's result."""
        if not group.decides:
            yield Batch("", plan(group, None))
            return
        file = group.declaration
        named = file.ucr if file else ""
        try:
            if options.ucr and named and options.ucr != named and not options.is_shared:
                raise UnknownExportError(f"the declaration names the UCR {named}, but --ucr is {options.ucr}")
            export = self.find_export(group.number, options.ucr or named, file.citation if file else None)
            yield from self.plan(group, export, options)
        except (UnknownExportError, CitationError) as error:
            unknown = Step(file.name if file else "", Result.UNKNOWN_DECLARATION, str(error))
            steps = [undecided(each) or replace(unknown, file=each.name) for each in group.receipts]
            yield Batch("", [*steps, unknown] if file else steps)

    def plan(self, group: Group, export: _View, options: FileOptions) -> Iterator[Batch]:
        """Plan for this export and those that share the import. Raises CitationError before the first batch."""
        ucr, file = export["ucr"], group.declaration
        if file is not None:
            try:
                check_citation(file.citation, export, self._reader.export_with_number)
                if not options.ucr:
                    check_own_number(file.citation, group.number, file.procedure.kind, export, self._reader.trucks_of)
            except CitationError:
                if not options.ucr:
                    raise
                # Whoever names the export has decided.
                yield Batch(ucr, warning=f"{file.name} cites another export than {ucr}")
        others = [] if options.is_shared else self.other_exports(ucr, group.number)
        if others and file is not None and not group.is_return:
            detail = f"the import {group.number} covers several exports: {SHARED_ADVICE}"
            yield Batch(ucr, [Step(file.name, Result.CONFLICT, detail)])
            group = replace(group, declaration=None)
        for each in (export,) if options.ucr else (*map(self._export, others), export):
            yield from self._plan_on_export(group, each, options)

    def _plan_on_export(self, group: Group, export: _View, options: FileOptions) -> Iterator[Batch]:
        ucr, file = export["ucr"], group.declaration
        steps = plan(
            group,
            import_of(export, group.number),
            amend=options.amend,
            exporting_country=next(iter(export["numbers"])),
            is_supervised=options.is_supervised,
        )
        # The connector binds its statements to versions itself, by the drafts that it has sent.
        yield Batch(
            ucr, [_as_stated(each, group, export, options) for each in steps] if options.is_supervised else steps
        )
        if group.is_return:
            yield Batch(ucr, plan_returned_truck(group, self.recorded(ucr, group.number)))
        elif not options.is_supervised or (file is not None and file.procedure.kind == REFUSAL):
            yield self.after_approval(ucr, group.number)

    def after_approval(self, ucr: str, number: str) -> Batch:
        """Return the steps that follow the approved refusal of a whole load, if that is what the import is."""
        return Batch(ucr, plan_approved_refusal(self.recorded(ucr, number)), follows_approval=True)

    def recorded(self, ucr: str, number: str) -> _View | None:
        return import_of(self._reader.export(ucr), number)

    def other_exports(self, ucr: str, number: str) -> list[str]:
        """Return the exports that share an import in force with this one.

        Decide on them first: a cancellation takes this export off the number, and they could then not be found.
        """
        others = [each for each in self._reader.ucrs_naming(number) if each != ucr]
        is_shared = bool(others) and self._is_in_force(ucr, number)
        return [each for each in others if is_shared and self._is_in_force(each, number)]

    def _is_in_force(self, ucr: str, number: str) -> bool:
        recorded = self.recorded(ucr, number)
        return recorded is not None and recorded["state"] != CANCELLED

    def find_export(self, number: str, ucr: str, citation: Citation | None = None) -> _View:
        """Return the export with this UCR, or else that of the import. Raises UnknownExportError and CitationError.

        An export on which the number is cancelled is the last resort, because the number may have moved to another.
        """
        if ucr:
            return self._export(ucr)
        cancelled = None
        for export in map(self._export, self._reader.ucrs_naming(number)):
            recorded = import_of(export, number)
            if recorded is not None and recorded["state"] != CANCELLED:
                return export
            if recorded is None and (export.get("recognition") or {}).get("number") == number:
                return export
            if recorded is not None and cancelled is None:
                cancelled = export
        try:
            if citation is not None and citation.numbers:
                return self._export(self.cited_export(citation))
        except CitationError:
            if cancelled is None:
                raise
        if cancelled is None:
            raise UnknownExportError(f"the ledger has no import declaration {number}: name its export with --ucr")
        return cancelled

    def require_one_export(self, number: str) -> None:
        """A cancelled import's number can go to another export, and either of the two may need its trucks named."""
        ucrs = [ucr for ucr in self._reader.ucrs_naming(number) if self.recorded(ucr, number)]
        if len(ucrs) > 1:
            raise UnknownExportError(f"{number} is recorded for {' and '.join(ucrs)}: name its export with --ucr")

    def cited_export(self, citation: Citation) -> str:
        return cited_export(citation, self._reader.export_with_number, self._reader.trucks_of)

    def _export(self, ucr: str) -> _View:
        if (export := self._reader.export(ucr)) is None:
            raise UnknownExportError(f"the signer sees no declaration with the UCR {ucr}")
        return export


def _as_stated(step: Step, group: Group, export: _View, options: FileOptions) -> Step:
    """Add to a new import the export's version, and whether the import is shared."""
    if step.event != "declare_import":
        return step
    version = options.version or max(named_versions(group, export["ucr"], export["version"]), default=None)
    if version and not group.is_return:
        step = replace(step, payload={**step.payload, "version": version})
    return replace(step, stated={"shared": True}) if options.is_shared else step
