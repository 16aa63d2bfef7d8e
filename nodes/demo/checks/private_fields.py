"""Private fields in a run: names are hidden, sealed for both authorities, opened by one, and shown to a third party.

For every declaration of the run, the ledger has the names of consignor and consignee only as commitments.
"""

import asyncio
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, Final, cast

from comity._api.documents.attachments.documents import Document, seal_document
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.kinds import DOCUMENT, ENVELOPE
from comity._api.documents.attachments.sealing import proven_envelope_keys, seal_content
from comity._contracts.declaration.commitments import Opening
from comity._contracts.proofs.disclosure import Disclosure, parse_disclosure
from comity._ledger.cbor import Value
from comity._nodes.demo.authoring.story import ACCEPTED, ScriptStep, Story
from comity._nodes.demo.checks.archive import run_comity, run_together
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.script_player import ScriptPlayer
from comity._nodes.demo.steps import format_count, require
from comity._nodes.setup.provisioning.rehearsal_network import Network, document_statements
from comity.client import Client, TokenSigner

PRIVATE_FIELDS: Final = ("consignee", "consignor")
LODGE: Final = "declaration.lodge"
BY_CUSTOMS: Final = ("declaration.correct", "declaration.control_result")
SHOWN_FIELD: Final = "consignee"


@dataclass(slots=True)
class PrivateFields:
    """The run's envelope key files, and the openings that the declarants keep."""

    directory: Path
    keys: dict[str, EnvelopePrivateKey] = field(default_factory=dict)

    def key_file(self, authority: str) -> Path:
        return self.directory / f"{authority}.envelope-key"


async def publish_envelope_keys(run: DemoRun, stage: ScriptPlayer, network: Network | None = None) -> PrivateFields:
    """Have each registrar publish its authority's envelope key.

    With `network`, use the key that its gateways have, and also enrol the participants that copy files for them.
    """
    with run.steps.step("envelope_keys", "Each authority publishes the key that envelopes are sealed to") as step:
        made = PrivateFields(run.places.work)
        given = {each.name: each.key("envelope") for each in network.authorities} if network else {}
        statements = [each for each in document_statements(network) if each[1] == "registry.enrol"] if network else []
        for authority in run.scenario.authorities:
            path = given.get(authority.name)
            key = EnvelopePrivateKey.from_pem(path.read_bytes()) if path else EnvelopePrivateKey.generate()
            made.keys[authority.name] = key
            made.key_file(authority.name).write_bytes(key.to_pem())
            payload: dict[str, Value] = {"authority": authority.name, "key": key.public}
            statements.append((authority.name, "registry.publish_envelope_key", authority.registrar, payload))
        for name, kind, subject, members in statements:
            registrar = stage.device(run.scenario.authority(name).registrar)
            await registrar.until_final(registrar.sign(kind, subject, members))
        step.detail = f"{format_count(len(made.keys), 'key')}, private parts with their authorities and gateways"
    return made


async def conceal_declarations(run: DemoRun, running: RunningNetwork, stage: ScriptPlayer) -> None:
    """Seal the names in each declaration, and upload the envelopes to the declarants' gateways."""
    with run.steps.step("seal", "Declarants commit to names, and seal them to both authorities") as step:
        stories = [
            await asyncio.to_thread(_concealed, run, running, story) if _lodges(story) else story
            for story in run.script.declarations
        ]
        run.script = stage.script = replace(run.script, declarations=tuple(stories))
        sealed = sum(map(_lodges, stories))
        step.detail = f"{' and '.join(PRIVATE_FIELDS)} of {format_count(sealed, 'declaration')}, keys proven first"


def _lodges(story: Story) -> bool:
    return any(doing.kind == LODGE for doing in story.steps)


def _concealed(run: DemoRun, running: RunningNetwork, story: Story) -> Story:
    steps: list[ScriptStep] = []
    lodged: Mapping[str, Any] = {}
    for doing in story.steps:
        if doing.kind == LODGE:
            doing = _concealed_step(run, running, doing)
            lodged = cast(Mapping[str, Any], doing.payload["content"])
        elif doing.kind == "declaration.request_amendment" and doing.outcome == ACCEPTED:
            doing = _concealed_step(run, running, doing)
        elif doing.kind in BY_CUSTOMS and "content" in doing.payload:
            doing = _still_concealed(doing, lodged)
        elif doing.kind == "declaration.attach":
            doing = _with_sealed_document(run, running, doing)
        steps.append(doing)
    return replace(story, steps=tuple(steps))


def _still_concealed(doing: ScriptStep, lodged: Mapping[str, Any]) -> ScriptStep:
    """Give a content written by customs the declarant's commitments to the names."""
    written = cast(Mapping[str, Any], doing.payload["content"])
    content = {name: value for name, value in written.items() if name not in PRIVATE_FIELDS}
    content |= {name: lodged[name] for name in ("commitments", "envelope_sha256") if name in lodged}
    payload: dict[str, Any] = {**doing.payload, "content": content}
    return replace(doing, payload=payload)


def _client_of(run: DemoRun, running: RunningNetwork, doing: ScriptStep) -> Client:
    signer = TokenSigner(
        run.keys[doing.actor], participant=doing.actor, origin=run.scenario.origin, authority=doing.authority
    )
    return Client(running.url(doing.authority), signer=signer)


def _with_sealed_document(run: DemoRun, running: RunningNetwork, doing: ScriptStep) -> ScriptStep:
    """Upload a document and name it in the step: a gateway refuses a statement that names a file it does not have."""
    document = Document("note.txt", "text/plain", f"A document about {doing.subject}".encode())
    with _client_of(run, running, doing) as client:
        keys = proven_envelope_keys(client, run.places.policy(doing.authority).read_bytes())
        sealed = seal_document(doing.subject, document, keys)
        client.put_attachment(DOCUMENT.media_type, sealed.raw)
    return replace(doing, payload={"attachments": [sealed.sha256]})


def _concealed_step(run: DemoRun, running: RunningNetwork, doing: ScriptStep) -> ScriptStep:
    content = cast(Mapping[str, Any], doing.payload["content"])
    with _client_of(run, running, doing) as client:
        keys = proven_envelope_keys(client, run.places.policy(doing.authority).read_bytes())
        sealed = seal_content(doing.subject, content, PRIVATE_FIELDS, keys)
        client.put_attachment(ENVELOPE.media_type, sealed.envelope.encode())
    payload: dict[str, Any] = {**doing.payload, "content": sealed.content}
    return replace(doing, payload=payload)


async def open_and_disclose(run: DemoRun, running: RunningNetwork, stage: ScriptPlayer, made: PrivateFields) -> None:
    """Have the partner open an envelope, and create a disclosure of one field."""
    with run.steps.step("disclose", "The partner opens an envelope, and one field of it is disclosed") as step:
        subject, home = next(
            (story.subject, delivery.authority)
            for story in run.script.declarations
            for doing, delivery in stage.played[story.subject]
            if doing.kind == LODGE and delivery.final
        )
        partner = next(item.name for item in run.scenario.authorities if item.name != home)
        await asyncio.to_thread(_open_and_disclose, run, running, stage, made, subject, home, partner)
        step.detail = f"{partner} opened that of {subject}, fetched from {home}; {SHOWN_FIELD} disclosed"


def _open_and_disclose(
    run: DemoRun,
    running: RunningNetwork,
    stage: ScriptPlayer,
    made: PrivateFields,
    subject: str,
    home: str,
    partner: str,
) -> None:
    statement = next(d.statement for doing, d in stage.played[subject] if doing.kind == LODGE and d.final)
    folder = run.places.disclosure
    folder.mkdir()
    names = ("lodge.cose", "lodge.tlog-proof", "lodge.envelope", f"{SHOWN_FIELD}.disclosure")
    statement_file, proof_file, envelope_file, disclosure_file = (folder / name for name in names)
    content: Any = statement.payload["content"]
    officer = f"{partner}/officer"
    signer = TokenSigner(run.keys[officer], participant=officer, origin=run.scenario.origin, authority=home)
    with Client(running.url(home), signer=signer) as client:
        envelope_file.write_bytes(client.attachment(content["envelope_sha256"].hex()))
        proof_file.write_bytes(client.proof(statement.id_hex, wait_s=5.0))
    statement_file.write_bytes(statement.raw)
    openings = run.places.work / "openings"
    opened = run_comity(
        "envelope", "open", str(envelope_file), "--key", str(made.key_file(partner)), "--statement",
        str(statement_file), "--openings", str(openings), "--json",
    )  # fmt: skip
    require(opened.status == 0, f"comity envelope open exited with status {opened.status}: {opened.last_output()}")
    declared = run.scenario.declarations[subject]
    fields = opened.report()["fields"]
    require(
        fields == {"consignee": declared.consignee, "consignor": declared.consignor}, f"opened other fields: {fields}"
    )
    disclosed = run_comity(
        "disclosure", "new", "--statement", str(statement_file), "--proof", str(proof_file), "--openings",
        str(openings), "--field", SHOWN_FIELD, "--out", str(disclosure_file),
    )  # fmt: skip
    require(
        disclosed.status == 0, f"comity disclosure new exited with status {disclosed.status}: {disclosed.last_output()}"
    )
    run.report["disclosure"] = {
        "file": f"disclosure/{disclosure_file.name}",
        "subject": subject,
        "fields": {SHOWN_FIELD: fields[SHOWN_FIELD]},
    }


def verify_disclosure(run: DemoRun) -> None:
    """Check offline that the disclosure is valid under both policies, and invalid with another value."""
    with run.steps.step("disclosed", "The disclosed field verifies offline, and an altered value fails") as step:
        expected = run.report["disclosure"]
        file = run.places.root / expected["file"]
        genuine = parse_disclosure(file.read_bytes())
        (opening,) = genuine.openings
        other = Opening(opening.name, opening.salt, "somebody else")
        forged = run.places.work / "forged.disclosure"
        forged.write_bytes(Disclosure(genuine.statement, genuine.proof, (other,)).encode())
        policies = [str(run.places.policy(authority.name)) for authority in run.scenario.authorities]
        refused, *accepted = run_together(
            ("disclosure", "verify", str(forged), "--policy", policies[-1]),
            *(("disclosure", "verify", str(file), "--policy", each, "--json") for each in policies),
        )
        for ended in accepted:
            require(
                ended.status == 0, f"comity disclosure verify exited with status {ended.status}: {ended.last_output()}"
            )
            require(ended.report()["fields"] == expected["fields"], "another field was disclosed")
        require(refused.status == 1, f"an altered value was accepted for the commitment: status {refused.status}")
        step.detail = f"{SHOWN_FIELD} of {expected['subject']}: {expected['fields'][SHOWN_FIELD]}"
