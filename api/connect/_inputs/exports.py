"""Plans the lodging, or the amendment, of a declaration in a national format."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from comity.api.attachments.documents import Document, media_type_of
from comity.api.connect._config import Input
from comity.api.connect._content import ContentOpener
from comity.api.connect._dead_letters import plain_file_name
from comity.api.connect._errors import BadMessageError
from comity.api.connect._followers.records import Intent, Records
from comity.api.connect._inputs.documents import references_in
from comity.api.connect._links import DeclarationLink, ExportFile, Links
from comity.api.formats.codes import CodeTables
from comity.api.formats.errors import FormatError
from comity.api.formats.importing import ImportOptions, ImportResult, import_file
from comity.api.formats.interface import InputFile, ReadOptions
from comity.api.formats.lodging import differences
from comity.api.formats.wco.importer import AMEND, LODGE
from comity.contracts.declaration.record import Content, Declaration
from comity.contracts.kernel.machine import SYSTEM
from comity.ledger.tlog.entry import Genesis

_AMENDMENT_REASON = "changed in the national system"
_SHOWN_PROBLEMS = 5
_SHOWN_PARTS = ("field", "path", "line", "message")


class ExportPlanner:
    def __init__(
        self, records: Records, links: Links, opener: ContentOpener, genesis: Genesis, tables: CodeTables
    ) -> None:
        self._records = records
        self._links = links
        self._opener = opener
        self._countries = {each.name: each.country for each in genesis.authorities}
        self._tables = tables

    def intents(self, source: Input, file: InputFile, seed: bytes) -> Iterator[Intent]:
        result = self._read(source, file)
        lodged = self._lodged(result)
        ucr = result.subject if lodged is None else lodged.ucr
        intent = Intent(result.kind, ucr, seed)
        # Before anything can fail: an answer to a file that is refused here must not decide on another.
        references, received = references_in(file), ExportFile(self._records.cti(intent), lodged is not None)
        self._links.add(references, DeclarationLink(ucr, result.number, files=(received,)))
        if self._records.is_signed(intent):
            yield intent
            return
        payload = result.payload
        if lodged is not None and result.kind == LODGE:
            different = self._differences(result, lodged)
            if not different:
                same = received._replace(same_as=_newest_content(lodged)[1] or b"")
                self._links.add(references, DeclarationLink(files=(same,)))
                return
            if not source.amends:
                raise BadMessageError(
                    f"{ucr} is already lodged, and differs in {', '.join(different[:_SHOWN_PROBLEMS])}: with "
                    "`amend = true`, such a file asks for an amendment"
                )
            intent, payload = replace(intent, kind=AMEND), {"reason": _AMENDMENT_REASON, "content": payload["content"]}
        if SYSTEM in self._records.me.roles:
            payload = {**payload, "declarant": lodged.declarant if lodged else _trader(source, payload)}
        name = plain_file_name(file.name if "." in file.name else f"{file.name}.xml")
        original = Document(name, media_type_of(name), file.data)
        yield replace(intent, payload=payload, imported=(replace(result, subject=ucr, payload=payload), original))

    def _read(self, source: Input, file: InputFile) -> ImportResult:
        home = self._records.authority
        others = [name for name in self._countries if name != home]
        options = ImportOptions(
            home=home,
            partner=others[0] if len(others) == 1 else "",
            carrier=source.carrier,
            read=ReadOptions(self._tables),
            authorities=self._countries,
            contract_version=self._records.contract_version("declaration"),
        )
        try:
            result = import_file(file, options)
        except FormatError as error:
            raise BadMessageError(str(error)) from error
        if not result.ready and result.fits:
            shown = (each.as_dict() for each in result.problems[:_SHOWN_PROBLEMS])
            problems = "; ".join(": ".join(str(each[name]) for name in _SHOWN_PARTS if each[name]) for each in shown)
            raise BadMessageError(f"{problems}. `comity import --report` shows the whole report")
        return result

    def _lodged(self, result: ImportResult) -> Declaration | None:
        """Return the declaration that this file is a version of. Two customs numbers are two declarations."""
        for ucr in (result.subject, *result.earlier_subjects):
            record: Declaration | None = self._records.get(f"declaration/{ucr}")
            if record is not None:
                number = record.number or record.content.payload().get("original", {}).get("number")
                if ucr == result.subject or number in (None, result.number):
                    return record
        return None

    def _differences(self, result: ImportResult, lodged: Declaration) -> list[str]:
        content, statement = _newest_content(lodged)
        opened = self._opener.open(lodged.ucr, content.payload(), statement)
        if opened.status == "sealed":
            # A changed price would be lost without a word.
            raise BadMessageError(
                f"{lodged.ucr} is already lodged, and cannot be compared with this file: {opened.note}"
            )
        return differences(result.payload["content"], opened.content)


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
