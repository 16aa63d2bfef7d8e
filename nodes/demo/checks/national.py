"""The demo's main job: a national declaration is lodged, becomes the other country's draft, and is released there.

Each step runs the commands that a declarant or an authority runs, and then checks the result at the gateways. The
values that the scenario states for the declaration are the expected ones.
"""

import asyncio
import hashlib
import shutil
import time
from collections.abc import Callable, Coroutine, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import Any, Final

from comity._api.documents.attachments.documents import Document
from comity._api.documents.formats import registry
from comity._api.documents.formats.errors import require as require_library
from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.formats.report import Report
from comity._ledger.paths import exists
from comity._ledger.statement import parse_statement
from comity._nodes.demo.authoring.scenario import Declaration, NationalFiles
from comity._nodes.demo.authoring.script import write_script
from comity._nodes.demo.authoring.story import Story
from comity._nodes.demo.checks.archive import run_comity
from comity._nodes.demo.checks.attachments import COPY_POLL_S, COPY_TIMEOUT_S, retry_until_copied
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.delivery import Receipt, StatementDelivery
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.script_player import ScriptPlayer
from comity._nodes.demo.steps import CheckFailed, format_count, require
from comity.client import AsyncClient, NotCopied, ProblemError, TokenSigner

_SHORT_NAMES: Final = {"eaeu-r055": "R.055", "cn-decmessage": "DecMessage"}


@dataclass(slots=True)
class _NationalDeclaration:
    """One national declaration in a run. `report` is its entry in report.json."""

    declared: Declaration
    files: NationalFiles
    partner: str
    folder: Path
    ucr: str = ""
    content: dict[str, Any] = field(default_factory=dict)  # as imported, before sealing
    report: dict[str, Any] = field(default_factory=dict)


class NationalDeclarations:
    """The steps for the declarations of a scenario that start from national files. Without any, they do nothing."""

    def __init__(self, run: DemoRun, running: RunningNetwork, stage: ScriptPlayer) -> None:
        self._run = run
        self._running = running
        self._stage = stage
        self._consignments = [
            _NationalDeclaration(
                each, each.national, run.scenario.partner(each.home).name, run.places.root / "national"
            )
            for each in run.scenario.declarations.values()
            if each.national is not None
        ]
        for number, each in enumerate(self._consignments, 1):
            each.folder /= f"{number}-{each.files.file.stem}"

    async def lodge(self) -> None:
        """Lodge each file. The rest of the run then uses the UCR that the import derived."""
        if not self._consignments:
            return
        with self._run.steps.step("national_import", "National declarations are imported, sealed and lodged") as step:
            self._run.report["national"] = [each.report for each in self._consignments]
            await self._for_each(self._lodge)
            self._use_derived_ucrs()
            step.detail = self._listed("{format} as {ucr}") + "; a second import lodged nothing"
            step.summary = f"Imported and lodged, prices sealed: {self._listed('{format} at {home}')}"

    async def import_at_partner(self) -> None:
        """After recognition: the partner opens the documents, drafts its own declaration, and releases the goods."""
        if not self._consignments:
            return
        steps = self._run.steps
        with steps.step("documents", "Sealed documents are copied by the other gateway, and opened there") as step:
            await self._for_each(self._open_documents)
            count = sum(len(each.report["opened"]) for each in self._consignments)
            step.detail = f"{format_count(count, 'file')} opened and logged; refused to the carrier"
        with steps.step("drafts", "The other country's declaration is drafted from the ledger") as step:
            await self._for_each(self._draft)
            step.detail = self._listed("{draft_format} with {missing} fields to supply")
            step.summary = f"Sealed files opened, and imports drafted: {self._listed('{draft_format} for {partner}')}"
        with steps.step("national_release", "The importing side records and releases its declaration") as step:
            await self._for_each(self._release)
            step.detail = self._listed("{import_number} by {released_by}") + "; figures agree at both gateways"
            step.summary = f"Released, figures agree: {self._listed('{partner} by {released_by}')}"

    async def _for_each(self, action: Callable[[_NationalDeclaration], Coroutine[Any, Any, None]]) -> None:
        # All must end before a failure is raised, or a command would outlive the network.
        for outcome in await asyncio.gather(*map(action, self._consignments), return_exceptions=True):
            if outcome is not None:
                raise outcome

    def _listed(self, template: str) -> str:
        texts = []
        for each in self._consignments:
            short = {key: _SHORT_NAMES.get(each.report.get(key, "")) for key in ("format", "draft_format")}
            texts.append(template.format_map(each.report | {key: name for key, name in short.items() if name}))
        return ", ".join(texts)

    async def _comity(self, participant: str, *arguments: str | Path) -> dict[str, Any]:
        """Run a command as a participant, and return its JSON report."""
        key = self._run.places.work / f"{hashlib.sha256(participant.encode()).hexdigest()}.key"
        if not exists(key):
            key.touch(0o600)
            key.write_bytes(self._run.keys[participant].to_pem())
        words = map(str, (*arguments, "--as", participant, "--key", key, "--json"))
        ended = await asyncio.to_thread(run_comity, *words)
        require(ended.status == 0, f"comity {arguments[0]} exited with status {ended.status}: {ended.last_output()}")
        return ended.report()

    async def _count(self, authority: str, statement_id: str) -> None:
        """Register a statement that a command signed, so that the archive is checked for it too."""
        record = await self._running.readers[authority].statement(statement_id)
        if record.state != "final" or record.raw is None or record.index is None:
            raise CheckFailed(f"statement {statement_id} is {record.state}, not final")
        delivery = StatementDelivery(parse_statement(record.raw), authority, time.monotonic())
        delivery.receipt = Receipt(record.index, 0, 0)
        self._run.records.deliveries[delivery.statement.id] = delivery
        self._run.records.final += 1

    async def _lodge(self, consignment: _NationalDeclaration) -> None:
        declared, files, home = consignment.declared, consignment.files, consignment.declared.home
        consignment.folder.mkdir(parents=True)
        command: list[str | Path] = ["import", shutil.copy(files.file, consignment.folder)]
        command += ["--carrier", declared.carrier, "--submit", self._running.url(home)]
        command += ["--policy", self._run.places.policy(home)]
        if files.invoice is not None:
            command += ["--goods", files.invoice]
        if files.invoice_number:
            command += ["--document", f"{files.invoice_number}={files.invoice}"]
        # The output has the openings of the sealed fields, which are not kept.
        command += ["--out", self._run.places.work / consignment.folder.name]
        (first,) = (await self._comity(declared.declarant, *command))["documents"]
        require(first["state"] == "final", f"{files.file.name}: expected it final, got {first['state']}")
        consignment.ucr, consignment.content = first["subject"], first["payload"]["content"]
        _check_content(consignment)
        await self._count(home, first["statement"])
        signed = self._run.records.deliveries[bytes.fromhex(first["statement"])].statement.payload["content"]
        require(not _has_value(signed), f"{files.file.name}: a price is readable on the ledger")
        (second,) = (await self._comity(declared.declarant, *command))["documents"]
        again = (second["state"], second["subject"])
        require(again == ("already_lodged", consignment.ucr), f"{files.file.name}: imported again, it was {again}")
        consignment.report |= {
            "ucr": consignment.ucr,
            "format": first["format"],
            "home": home,
            "partner": consignment.partner,
            "file": self._kept(consignment.folder / files.file.name),
            "fates": first["fates"],
            "sealed": first["sealed"],
        }

    def _kept(self, path: Path) -> str:
        return path.relative_to(self._run.places.root).as_posix()

    def _use_derived_ucrs(self) -> None:
        run, derived = self._run, {each.declared.ucr: each.ucr for each in self._consignments}
        declarations = (replace(each, ucr=derived.get(ucr, ucr)) for ucr, each in run.scenario.declarations.items())
        crossings = (
            replace(each, declarations=tuple(derived.get(ucr, ucr) for ucr in each.declarations))
            for each in run.scenario.crossings
        )
        run.scenario = self._stage.scenario = replace(
            run.scenario, declarations={each.ucr: each for each in declarations}, crossings=tuple(crossings)
        )
        script = write_script(run.scenario)
        stories = (_after_lodging(each) if each.subject in derived.values() else each for each in script.declarations)
        run.script = self._stage.script = replace(script, declarations=tuple(stories))

    async def _open_documents(self, consignment: _NationalDeclaration) -> None:
        ucr, files, partner = consignment.ucr, consignment.files, consignment.partner
        officer = self._running.readers[partner]
        hashes = [each["sha256"] for each in await officer.documents(ucr) if each["kind"] == "document"]
        opened: list[Document] = [
            await retry_until_copied(partial(officer.open_document, ucr, each)) for each in hashes
        ]
        sent = {path.name: path.read_bytes() for path in (files.file, files.invoice) if path is not None}
        received = {each.name: each.data for each in opened}
        require(received == sent, f"{partner} opened {sorted(received)}, which differ from the files {sorted(sent)}")
        for sha256, document in zip(hashes, opened, strict=True):
            stored = await officer.attachment(sha256)
            require(document.data[-64:] not in stored, f"{partner} stores {document.name} unsealed")
            await self._check_refused(consignment.declared.carrier, partner, ucr, sha256)
        logged = {(each["by"], each["sha256"]) async for each in officer.openings(ucr) if each["sha256"]}
        expected = {(self._run.scenario.authority(partner).officer, each) for each in hashes}
        require(logged == expected, f"{partner} logged the openings {sorted(logged)}, expected {sorted(expected)}")
        if files.invoice is not None:
            (consignment.folder / files.invoice.name).write_bytes(received[files.invoice.name])
        consignment.report["opened"] = sorted(received)

    async def _check_refused(self, participant: str, authority: str, ucr: str, sha256: str) -> None:
        origin = self._run.scenario.origin
        signer = TokenSigner(self._run.keys[participant], participant=participant, origin=origin, authority=authority)
        client = AsyncClient(self._running.url(authority), signer=signer)
        try:
            await client.open_document(ucr, sha256)
        except ProblemError as error:
            if isinstance(error, NotCopied) or error.status not in (403, 404):
                raise
        else:
            raise CheckFailed(f"{authority} opened a document of {ucr} for {participant}")
        finally:
            await client.close()

    async def _draft(self, consignment: _NationalDeclaration) -> None:
        ucr, partner = consignment.ucr, self._run.scenario.authority(consignment.partner)
        name = next(each.name for each in registry.formats().values() if each.country == partner.country and each.write)
        path = consignment.folder / f"draft-{name}.xml"
        await retry_until_copied(
            partial(self._running.readers[partner.name].open_content, ucr)
        )  # waits for the envelope
        written = await self._comity(
            partner.officer, "export", "--format", name, "--declaration", ucr, "--out", path,
            "--gateway", self._running.url(partner.name), "--policy", self._run.places.policy(partner.name),
        )  # fmt: skip
        _, draft = registry.read(InputFile(path.read_bytes()), ReadOptions(), Report(), name)
        declared = consignment.declared
        expected = ("import", declared.consignor, declared.consignee, len(declared.goods))
        got = (draft.direction, draft.consignor.name, draft.consignee.name, len(draft.items))
        require(got == expected, f"{path.name}: expected {expected}, got {got}")
        missing = "".join(f"{each['element']}: {each['what']}\n" for each in written["missing"])
        (consignment.folder / "still-to-supply.txt").write_text(missing, encoding="utf-8")
        consignment.report |= {"draft": self._kept(path), "draft_format": name, "missing": len(written["missing"])}

    async def _release(self, consignment: _NationalDeclaration) -> None:
        ucr, files, partner = consignment.ucr, consignment.files, self._run.scenario.authority(consignment.partner)
        number, gateway = consignment.declared.numbers[partner.name], ("--gateway", self._running.url(partner.name))
        filled = self._run.places.work / consignment.folder.name / "import.xml"
        filled.write_bytes(_filled(self._run.places.root / consignment.report["draft"], files.importer_supplies))
        receipts = [shutil.copy(each, consignment.folder) for each in files.receipts]
        policy = ("--policy", self._run.places.policy(partner.name))
        record = partial(self._comity, partner.system, "inbound", "record", *policy, *gateway)
        # The declaration comes before its receipts. After them, its figures would be recorded as an amendment.
        results = (await record(filled, "--number", number))["results"]
        if receipts:
            results += (await record(*receipts))["results"]
        else:
            results += (await self._comity(partner.officer, "inbound", "release", number, *gateway))["results"]
        for statement_id in filter(None, (each["statement"] for each in results)):
            await self._count(partner.name, statement_id)
        for authority, reader in self._running.readers.items():
            await _check_released(reader, authority, ucr, number)
        consignment.report |= {"import_number": number, "released_by": "its receipt" if receipts else "an officer"}


def _check_content(consignment: _NationalDeclaration) -> None:
    declared, content = consignment.declared, consignment.content
    stated = {
        "consignor": declared.consignor,
        "consignee": declared.consignee,
        "origin": declared.origin,
        "destination": declared.destination,
        "gross_mass_g": declared.gross_mass_g,
        "containers": list(declared.containers),
        "goods": [(item.hs[:6], item.mass_g) for item in declared.goods],
    }
    read = content | {"goods": [(item["hs"][:6], item.get("mass_g")) for item in content["goods"]]}
    for name, value in stated.items():
        require(read[name] == value, f"{consignment.files.file.name}: {name} is {read[name]}, the scenario has {value}")


def _has_value(content: Any) -> bool:
    return any("value" in each or "valuation" in each for each in (content, *content.get("goods", ())))


def _after_lodging(story: Story) -> Story:
    return replace(story, steps=tuple(step for step in story.steps if step.kind != "declaration.lodge"))


def _filled(draft: Path, supplies: Sequence[tuple[str, str]]) -> bytes:
    """Return the draft as the importer sends it: with these texts in the elements of these names."""
    etree = require_library("lxml.etree")
    root = etree.fromstring(draft.read_bytes())
    # A draft of an R.055 leaves the procedure to the importer. Without one, its approval would be no release.
    kind = root.find("{*}DeclarationKindCode")
    if kind is not None and root.find("{*}CustomsProcedureCode") is None:
        procedure = etree.Element(etree.QName(etree.QName(kind).namespace, "CustomsProcedureCode"))
        procedure.text = "40"  # release for home use
        kind.addnext(procedure)
    for name, text in supplies:
        elements = root.findall(f".//{{*}}{name}")
        require(bool(elements), f"importer_supplies: {draft.name} has no element {name}")
        for element in elements:
            element.text = text
    return bytes(etree.tostring(root, encoding="UTF-8", xml_declaration=True))


async def _check_released(reader: AsyncClient, authority: str, ucr: str, number: str) -> None:
    """The import is released, and this gateway finds the same codes, quantities and sealed values on both sides."""
    expected = [{"number": number, "state": "released"}]
    deadline_s = time.monotonic() + COPY_TIMEOUT_S
    # The home side's gateway may be a block behind, or still be copying the import's envelope.
    while (found := await reader.comparison(ucr))["result"] != "equal" or found["imports"] != expected:
        in_time = time.monotonic() < deadline_s and found["result"] != "different"
        require(in_time, f"{authority}: expected {number} released with equal figures, got {found}")
        await asyncio.sleep(COPY_POLL_S)
