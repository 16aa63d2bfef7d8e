"""Reads a declaration's content from a dictionary or any file, for the command line and the SDK alike."""

from collections.abc import Mapping
from typing import Any

from comity._api.client.sdk.fields import refuse_missing
from comity._api.client.typed_identifiers import with_canonical_identifiers
from comity._api.documents.formats.control_totals import control_totals
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.importing import ImportOptions, ImportResult, import_file
from comity._api.documents.formats.interface import InputFile
from comity._api.documents.formats.preparing import AMEND, LODGE, Draft, PreparedDraft, Source, prepare
from comity._api.messages import message_of
from comity._api.protocol.payload_json import payload_from_json
from comity._contracts.declaration.private_fields import COMMITMENTS
from comity._contracts.kernel.schema import PayloadError
from comity._ledger.errors import LedgerError, Misuse
from comity._ledger.parsing.json_text import parse_json_text

DICTIONARY = "dictionary"


def import_source(file: InputFile, options: ImportOptions) -> ImportResult:
    """Import a file as `import_file` does, or a dictionary that is saved as JSON. Raises FormatError."""
    if file.name.lower().endswith(".json") and not options.format:
        return _import_json(file, options)
    return import_file(file, options)


def _import_json(file: InputFile, options: ImportOptions) -> ImportResult:
    try:
        content = payload_from_json(parse_json_text(file.data))
        if not isinstance(content, dict):
            raise Misuse(f"expected a map with a declaration's content, got {type(content).__name__}")
        if not options.ucr:
            raise Misuse("a content in JSON does not name its declaration: give the UCR with --ucr")
        return _result_of(_prepared(content, options))
    except (ValueError, PayloadError, LedgerError) as error:
        raise FormatError("malformed", message_of(error), found="JSON") from error


def import_dictionary(given: Mapping[str, Any], options: ImportOptions) -> ImportResult:
    """Check a readable content, and return it ready for sealing. Raises PayloadError or Misuse."""
    prepared = _prepared(given, options)
    refuse_missing([each.field for each in prepared.problems if each.is_missing])
    if prepared.problems:
        first = prepared.problems[0]
        raise PayloadError(first.outcome, first.field, str(first.message))
    return _result_of(prepared)


def _prepared(given: Mapping[str, Any], options: ImportOptions) -> PreparedDraft:
    if options.overrides or options.read.columns or options.goods:
        raise Misuse("overrides, answers and goods apply to a file in another format: change the dictionary instead")
    if options.fields or options.documents or options.cites:
        raise Misuse("--fields, --document and --cites apply to other formats: change the JSON, or use --attach")
    if COMMITMENTS in given:
        raise Misuse(
            "the content is already sealed: give the whole content with its parties and prices readable, "
            "or sign it as it is with a method of declaration(ucr)"
        )
    kind = AMEND if options.amendment_reason else LODGE
    terms = {"reason": options.amendment_reason} if kind == AMEND else _sides(given, options)
    payload = with_canonical_identifiers(kind, {**terms, "content": {"containers": [], **given}})
    prepared = prepare(Draft(kind, options.ucr, payload, Source(DICTIONARY, leave_open=options.leave_open)), None)
    if not options.ucr:
        refuse_missing(["ucr", *(each.field for each in prepared.problems if each.is_missing)])
    return prepared


def _result_of(prepared: PreparedDraft) -> ImportResult:
    draft = prepared.draft
    return ImportResult(
        format=DICTIONARY,
        kind=draft.kind,
        subject=draft.subject,
        payload=dict(draft.payload),
        sealed_by_default=prepared.sealed_fields,
        warnings=prepared.warnings,
        problems=prepared.problems,
        notes=(),
        counts={},
        values=(),
        totals=control_totals(draft.payload["content"], {}),
        source=draft.source,
    )


def _sides(content: Mapping[str, Any], options: ImportOptions) -> dict[str, str]:
    homes = [name for name, country in options.authorities.items() if country == content.get("origin")]
    home = options.home or (homes[0] if len(homes) == 1 else "")
    sides = {"home": home, "partner": options.partner or only_partner(home, options.authorities)}
    sides["carrier"] = options.carrier
    return {name: value for name, value in sides.items() if value}


def only_partner(home: str, authorities: Mapping[str, str]) -> str:
    """Return the other authority, or an empty text if there are several."""
    others = [name for name in authorities if name != home]
    return others[0] if len(others) == 1 else ""
