"""Plans the lodging, or the amendment, of a declaration in a national format."""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from comity._api.client.fingerprints import find_by_fingerprint
from comity._api.client.http import Client
from comity._api.connect.config import Input
from comity._api.connect.content import ContentOpener
from comity._api.connect.dead_letters import plain_file_name
from comity._api.connect.errors import BadMessageError, NotYetError
from comity._api.connect.followers.records import Intent, Records
from comity._api.connect.inputs.decision_subjects import statements_of
from comity._api.connect.inputs.documents import read_options, references_in
from comity._api.connect.inputs.identity import Identity
from comity._api.connect.links import DeclarationLink, ExportFile, Links
from comity._api.connect.redaction import problems_text, refusal_text
from comity._api.documents.attachments.documents import Document, media_type_of
from comity._api.documents.formats.already_lodged import (
    Candidate,
    Search,
    changes,
    compare_files,
    derived_subjects,
    reason_for_doubt,
)
from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.importing import ImportOptions, ImportResult, import_file
from comity._api.documents.formats.interface import InputFile
from comity._api.documents.formats.preparing import AMEND, LODGE
from comity._contracts.declaration.record import REJECTED, Content, Declaration
from comity._contracts.kernel.machine import SYSTEM
from comity._ledger.tlog.entry import Genesis

_AMENDMENT_REASON = "changed in the national system"
_ONLY_FOR_OTHER_GOODS = (
    "Give it a new id only if it is about other goods: under a new id it may be lodged as a second declaration"
)
_SHOWN_PROBLEMS = 5


@dataclass(frozen=True, slots=True)
class UnchangedFile:
    """A file with the content that the ledger has. A statement under way may still replace that content, so the link
    is stored only when the message is done."""

    references: Collection[str]
    link: DeclarationLink
    other_ctis: Collection[bytes]  # of the other files of its declaration, which may still wait to amend it


class ExportPlanner:
    def __init__(
        self,
        records: Records,
        links: Links,
        opener: ContentOpener,
        genesis: Genesis,
        tables: CodeTables,
        client: Client,
        ucr_secret: bytes,
    ) -> None:
        self._records = records
        self._links = links
        self._opener = opener
        self._countries = {each.name: each.country for each in genesis.authorities}
        self._tables = tables
        self._client = client
        self._ucr_secret = ucr_secret

    def intents(self, source: Input, file: InputFile, identity: Identity) -> Iterator[Intent | UnchangedFile]:
        result, references = self._read(source, file), references_in(file)
        derived = derived_subjects(result)
        aliased = self._links.aliased(derived)
        by_content, linked = (*derived, *aliased), self._links.received_under(references)[0]
        by_id = linked if source.has_unique_ids else []
        # A change of the goods changes the derived UCR, so the id must find the declaration. A given UCR is final.
        lodged, ucr = self._lodged(source, result, identity, (*aliased, *by_id) if result.earlier_subjects else ())
        if linked and ucr not in linked and all(map(self._is_rejected, linked)):
            self._links.forget(references)  # the id now stands for the declaration that replaces the rejected one
            by_id = []
        result = replace(result, subject=ucr) if lodged is None else result
        has_only_its_id = ucr in by_id and ucr not in by_content
        intent = identity.intent(result.kind, ucr)
        received = ExportFile(self._records.cti(intent), lodged is not None)
        is_signed = self._records.is_signed(intent)
        if source.has_unique_ids and not is_signed:
            self._check_references(references, received, result, lodged, has_only_its_id)
        # Before anything else can fail: an answer to a file that is refused here must not decide on another.
        # But while an earlier file under this id is being lodged, this one may yet become its amendment.
        if set(by_id) <= {ucr} or ((lodged is not None or is_signed) and not self._is_rejected(ucr)):
            self._links.add(references, DeclarationLink(ucr, result.number, files=(received,)))
        if is_signed:
            if ucr not in by_content:
                self._links.add_aliases(derived, ucr)
            yield intent
            return
        payload = result.payload
        if lodged is not None and result.kind == LODGE:
            different = self._differences(result, lodged)
            if not different:
                same = received._replace(same_as=_newest_content(lodged)[1] or b"")
                others = {each.cti for each in self._links.amending_files(ucr)} - {received.cti}
                yield UnchangedFile(references, DeclarationLink(ucr, files=(same,)), others)
                return
            if not source.amends:
                raise BadMessageError(
                    f"{ucr} is already lodged, and differs in {', '.join(different[:_SHOWN_PROBLEMS])}: with "
                    "`amend = true`, such a file asks for an amendment"
                    + (f". {_ONLY_FOR_OTHER_GOODS}" if has_only_its_id else "")
                )
            intent, payload = replace(intent, kind=AMEND), {"reason": _AMENDMENT_REASON, "content": payload["content"]}
        if SYSTEM in self._records.me.roles:
            payload = {**payload, "declarant": lodged.declarant if lodged else _trader(source, payload)}
        name = plain_file_name(file.name if "." in file.name else f"{file.name}.xml")
        original = Document(name, media_type_of(name), file.data)
        yield replace(intent, payload=payload, imported=(replace(result, subject=ucr, payload=payload), original))

    def _check_references(
        self,
        references: Collection[str],
        received: ExportFile,
        result: ImportResult,
        lodged: Declaration | None,
        has_only_its_id: bool,
    ) -> None:
        """Refuse a file under the id of another declaration, or of a version that a later file has replaced."""
        ucrs, files = self._links.received_under(references)
        named, ucr = ", ".join(sorted(references)), result.subject if lodged is None else lodged.ucr
        for other in ucrs:
            if other != ucr and self._records.get(f"declaration/{other}") is not None:
                raise BadMessageError(f"conflict: the id {named:.200} is that of {other}. {_ONLY_FOR_OTHER_GOODS}")
        if lodged is None or ucr not in ucrs or result.kind != LODGE:
            return
        earlier = statements_of(self._records, [each for each in files if each.cti != received.cti]) - {None}
        # Release 0.3.0 did not note which file a reference came with.
        is_replaced = _newest_content(lodged)[1] not in earlier if earlier else not files and _is_amended(lodged)
        if is_replaced and self._differences(result, lodged):
            advice = (
                f"give an amendment the id of the newest file, or the UCR. {_ONLY_FOR_OTHER_GOODS}"
                if has_only_its_id
                else "give an amendment a new id"
            )
            raise BadMessageError(f"conflict: the id {named:.200} is that of an earlier version of {ucr}: {advice}")

    def _read(self, source: Input, file: InputFile) -> ImportResult:
        home = self._records.authority
        others = [name for name in self._countries if name != home]
        options = ImportOptions(
            home=home,
            partner=others[0] if len(others) == 1 else "",
            carrier=source.carrier,
            overrides={} if file.xml_outline else source.sheet_fields,
            authorities=self._countries,
            ucr_secret=self._ucr_secret,
        )
        try:
            result = import_file(file, replace(options, read=read_options(source, self._tables)))
        except FormatError as error:
            raise BadMessageError(refusal_text(error)) from error
        if not result.ready:
            raise BadMessageError(f"{problems_text(result.problems)}. `comity import --report` shows the whole report")
        return result

    def _lodged(
        self, source: Input, result: ImportResult, identity: Identity, named: Collection[str]
    ) -> tuple[Declaration | None, str]:
        """Return the declaration that this file is a version of, and its UCR or else the one to lodge it under."""
        search = Search(result, self._ucr_secret)
        search.derived += named
        for ucr in search.subjects(partial(find_by_fingerprint, self._client)):
            key = f"declaration/{ucr}"
            record: Declaration | None = self._records.get(key)
            if record is None:
                if ucr not in search.derived:
                    raise NotYetError(f"{ucr} may be the same declaration, and has not been read yet", key)
                continue
            if self._records.is_signed(identity.intent(result.kind, ucr)):  # known even after a loss of `data`
                return record, ucr
            content: Mapping[str, Any] = record.content.payload()
            is_own = self._is_own(source, result, record)
            if is_own and (result.sheets or ucr not in search.derived):  # a sheet's UCR does not tell its truck
                content = self._opener.open(ucr, record.content.payload(), record.content_statement).content
            candidate = Candidate(ucr, content, record.number, is_own, record.version > 1)
            search.consider(replace(candidate, status=record.status, lodged_ms=record.lodged_ms, is_named=ucr in named))
        if search.match is not None:
            return self._records.get(f"declaration/{search.match.ucr}"), search.match.ucr
        if search.doubt is not None:
            raise BadMessageError(
                f"{search.doubt.ucr} may be this consignment, but {reason_for_doubt(result, search.doubt)}. "
                "If it is another, name its own invoice in the file, or lodge it with `comity import --ucr`"
            )
        return None, search.subject

    def _is_rejected(self, ucr: str) -> bool:
        record: Declaration | None = self._records.get(f"declaration/{ucr}")
        return record is not None and record.status == REJECTED

    def _is_own(self, source: Input, result: ImportResult, record: Declaration) -> bool:
        """Whether the file's declarant lodged the record, or customs have accepted it under the file's number."""
        me = self._records.me
        if record.declarant == me.id or (result.number and record.number == result.number):
            return True
        return record.declarant == _trader(source, result.payload) if SYSTEM in me.roles else record.carrier != me.id

    def _differences(self, result: ImportResult, lodged: Declaration) -> list[str]:
        content, statement = _newest_content(lodged)
        opened = self._opener.open(lodged.ucr, content.payload(), statement)
        if opened.status == "sealed":
            # A changed price would be lost without a word.
            raise BadMessageError(
                f"{lodged.ucr} is already lodged, and cannot be compared with this file: {opened.note}"
            )
        files = compare_files(result.payload["content"], Candidate(lodged.ucr, opened.content))
        return [*files.fields, *changes(result, opened.content)]


def _is_amended(lodged: Declaration) -> bool:
    return lodged.version > 1 or lodged.amendment is not None


def _newest_content(lodged: Declaration) -> tuple[Content, bytes | None]:
    """Return what the declarant has sent last, and its statement: a pending amendment, or else the present content."""
    if lodged.amendment is None:
        return lodged.content, lodged.content_statement
    return lodged.amendment, lodged.additions.amendment_statement


def _trader(source: Input, payload: Mapping[str, Any]) -> str:
    """Return the participant on whose behalf a single window lodges, by the business numbers in the declaration."""
    parties = payload.get("content", {}).get("parties", ())
    numbers = [
        party["business_number"]
        for role in ("declarant", "consignor")
        for party in parties
        if party["role"] == role and "business_number" in party
    ]
    trader = next((source.declarants[each] for each in (*numbers, "*") if each in source.declarants), None)
    if trader is None:
        named = " or ".join(dict.fromkeys(numbers)) or "*"
        raise BadMessageError(f"the table `declarants` of {source.name} has no participant for {named}")
    return trader
