"""Binds a national decision to the version or amendment that it was made on.

### What a decision applies to

A declaration may be amended while your system's decision on it is under way. A release of version 1 must not release
version 2, so the connector applies a decision only to the version that the message identifies. Otherwise the message
becomes a [dead letter](#operate).

- A decision names a version by `version`, by the reference of a draft (its `ClientSeqNo` or `EDocId`), or by the
  reference of the file that you sent. Once a declaration has a second version, every decision must name one, except a
  clearance, an import and a step about the whole declaration.
- `version` takes precedence over a reference, because a system may know a declaration by its first reference for ever.
- If two different files or drafts have the same reference, the connector cannot tell which version a decision with that
  reference is about. If your system always decides on the latest, set `decides_on_newest_file = true`, and the
  reference means the newest accepted file. An import declaration with such a reference is recorded for the last of
  those drafts.
- If the connector does not know a reference, the decision waits for that file, even if it also has a `subject` or a
  number. A decision with a `version` does not wait, and nor does the importing side's decision on a declaration with
  only one version. If your references never pass through the connector, set `ignore_unknown_references = true`.
- A customs number that is not the declaration's makes a dead letter.

When your system accepts or refuses an amendment, its message must say which one, in either of two ways. It can give the
reference of the file that asked for the amendment. Or it can set the field `amendment` to `{"hex": ID}`, where ID is
the `statement.id` of the event `declaration.request_amendment`. The reference of any other file makes a dead letter.

Some systems know a declaration only by the reference of the file that lodged it. For those, set
`answers_by_first_reference = true`. An answer with that reference, or with none, then applies to whichever amendment is
pending. Such an answer is still refused while a newer amendment is on its way, or if the ledger
[requires named decisions](docs/reference/declarations.md#a-decision-names-its-version), as a new ledger does.
"""

from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import Any

from comity._api.connect.errors import BadMessageError, NotYetError
from comity._api.connect.followers.records import Intent, Records
from comity._api.connect.links import UNLINKED, DeclarationLink, ExportFile, Links
from comity._api.protocol.payload_fields import fields_of
from comity._contracts.declaration.record import Declaration
from comity._contracts.event_traits import kinds_with
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.payloads import validate_payload

_ANSWERS = kinds_with("on", "amendment")
# They report what became of the goods, so a message need not name a version.
_REPORTS = kinds_with("on", "goods")
# They judge the content, though no contract version lets them name it.
_JUDGEMENTS = kinds_with("on", "content")


def makes_version(kind: str, payload: Mapping[str, Any]) -> bool:
    """Return whether an accepted statement gives its declaration a new version."""
    corrects = kind in ("declaration.correct", "declaration.control_result") and "content" in payload
    return corrects or kind == "declaration.accept_amendment"


def with_subject(
    records: Records,
    links: Links,
    intent: Intent,
    linked: DeclarationLink,
    own_versions: int = 0,
    stated: object = None,
    *,
    by_first_reference: bool = False,
    by_newest_file: bool = False,
) -> Intent:
    """Return the intent with the version and amendment that it is about, if its kind takes them.

    `own_versions` is how many versions the earlier steps of the same message have made. `stated` is the version in the
    message, for a statement that has no such field. With `by_first_reference`, the reference of the lodged file stands
    for whichever amendment is pending. With `by_newest_file`, a reference that several files share stands for the
    newest that the ledger has accepted, or for the pending amendment in an answer. Raises BadMessageError and
    NotYetError.
    """
    payload, kind, key = dict(intent.payload), intent.kind, intent.key
    takes_version = kind.startswith("declaration.") and "version" in fields_of(kind)
    if not (takes_version or kind in _JUDGEMENTS or (kind.startswith("declaration.") and stated is not None)):
        return intent
    record: Declaration | None = records.get(key)
    if record is None and not takes_version:
        return intent
    if record is None:
        _check_fields(kind, payload)
        raise NotYetError(f"the ledger has no record {key}", key)
    if (version := linked.version if stated is None else stated) is not None:
        payload.setdefault("version", version)
    if type(payload.get("version")) is int:
        payload["version"] += own_versions
    if linked.unknown_reference and _needs_reference(records, record, kind, payload):
        raise NotYetError(f"no file or draft of {key} has the reference {linked.unknown_reference:.200} yet", UNLINKED)
    statements = statements_of(records, linked.files)
    newest = record.additions.amendment_statement if kind in _ANSWERS else record.content_statement
    # A file that never reached the ledger may be the one that was decided on.
    if by_newest_file and newest in statements and None not in statements:
        statements = {newest}
    if statements and record.content_statement is not None:
        (_name_amendment if kind in _ANSWERS else _name_version)(payload, record, statements, key)
    if kind in _ANSWERS and "amendment" not in payload:
        if linked.files and {each.cti for each in linked.files} == {each.cti for each in linked.files if each.same_as}:
            raise BadMessageError(f"the file that it names asked for no amendment of {key}: it changed nothing")
        if statements == {record.lodged_statement} and record.amendment is not None and not by_first_reference:
            raise BadMessageError(
                f"it names the file that lodged {key}, not that of the pending amendment: name the amendment, or set "
                "`answers_by_first_reference = true` if your system knows a declaration only by its first reference"
            )
        _check_only_amendment(records, links, record, key)
    is_named = "version" in payload or "amendment" in payload
    if not is_named and takes_version:
        _name_only_version(payload, kind, record, linked, own_versions)
    if not takes_version:
        _check_version(record, payload.pop("version", record.version), key)
    return replace(intent, payload=payload, names_version=is_named)


def _needs_reference(records: Records, record: Declaration, kind: str, payload: Mapping[str, Any]) -> bool:
    """Return whether only the reference can say what was decided on. At home, a changed file may be on its way."""
    if kind in _REPORTS or ("amendment" if kind in _ANSWERS else "version") in payload:
        return False
    return record.home == records.authority or record.version > 1


def _name_only_version(
    payload: dict[str, Any], kind: str, record: Declaration, linked: DeclarationLink, own_versions: int
) -> None:
    if kind in _REPORTS:
        if linked.shared_versions:  # the last draft under a number has replaced the others
            payload["version"] = linked.shared_versions[-1]
    elif record.version == 1 + own_versions:
        payload["version"] = record.version
    else:
        raise BadMessageError(
            f"declaration/{record.ucr} has {record.version} versions: name the one decided on, by version or reference"
        )


def _check_only_amendment(records: Records, links: Links, record: Declaration, key: str) -> None:
    """The sender takes a file for requested once it is sent, so its answer may be about one that the ledger lacks."""
    if record.amendment is not None and None in statements_of(records, links.amending_files(record.ucr)):
        raise BadMessageError(
            f"several amendments of {key} were sent: name the one answered, by reference or amendment"
        )


def _check_fields(kind: str, payload: Mapping[str, Any]) -> None:
    """Refuse at once what no record could make right. A content or figures are checked when they are sealed."""
    try:
        if payload.keys().isdisjoint(("content", "figures")):
            validate_payload(kind, {"version": 1, **payload})
    except PayloadError as error:
        raise BadMessageError(f"{kind}: {error}") from error


def statements_of(records: Records, files: Collection[ExportFile]) -> set[bytes | None]:
    """Return the statements that have the contents of the files under a reference; None for a file that has none."""
    found = {file.cti: file.same_as or records.own_content_statement(file.cti) for file in files}
    found |= {file.cti: file.same_as for file in files if file.same_as}
    # A release that kept no statement ids has signed these, so they tell nothing.
    found = {cti: statement for cti, statement in found.items() if statement or not records.has_cti(cti)}
    if any(found.values()):  # a lodging that failed, and was sent again in a corrected file, was never decided on
        amending = {file.cti for file in files if file.amends}
        return {statement for cti, statement in found.items() if statement or cti in amending}
    return set(found.values())


def _name_version(payload: dict[str, Any], record: Declaration, statements: set[bytes | None], key: str) -> None:
    if len(statements) > 1:
        if "version" not in payload:
            raise BadMessageError(
                f"its reference names {len(statements)} different files of {key}: give the version, "
                "or set `decides_on_newest_file = true`"
            )
    elif statements == {record.content_statement}:
        payload.setdefault("version", record.version)
    elif statements <= {None, record.additions.amendment_statement}:
        raise NotYetError(f"the file that it names is not a version of {key} yet", key)
    elif "version" not in payload:
        raise BadMessageError(f"the file that it names is not the present version {record.version} of {key}")


def _name_amendment(payload: dict[str, Any], record: Declaration, statements: set[bytes | None], key: str) -> None:
    amendments = statements - {record.lodged_statement}
    if len(amendments) > 1 and "amendment" not in payload:
        raise BadMessageError(f"its reference names {len(amendments)} amendments of {key}: give the amendment")
    if len(amendments) != 1:
        return
    (named,) = amendments
    if named is None:
        raise NotYetError(f"the amendment that it names has not been requested for {key}", key)
    if named != record.additions.amendment_statement or payload.setdefault("amendment", named) != named:
        raise BadMessageError(f"the amendment that it names is not the one that is pending for {key}")


def _check_version(record: Declaration, version: object, key: str) -> None:
    """Compare for a statement that cannot name a version. This misses a change that is not final yet."""
    if type(version) is int and version > record.version:
        raise NotYetError(f"version {version} of {key} is not accepted yet", key)
    if version != record.version:
        raise BadMessageError(f"it is about version {version!r:.20} of {key}, which has version {record.version}")
