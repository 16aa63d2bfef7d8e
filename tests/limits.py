"""Generates docs/contribute/bounds.md from the constants in the source.

A limit is a module-level constant with MAX in its name. Every module that has one is named here: in `SUBJECTS`, and its
limits appear on the page; or in `INTERNAL`, if no user's input can reach them.
tests/test_limits.py fails for a module that is in neither.
"""

from __future__ import annotations

import ast
import importlib
import re
from collections.abc import Iterator
from dataclasses import fields
from fnmatch import fnmatchcase
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
_PACKAGES = ("api", "contracts", "ledger", "nodes")
_IS_LIMIT = re.compile(r"_?(?:[A-Z0-9]+_)*MAX(?:_[A-Z0-9]+)*").fullmatch
# In any module: caches, what a message shows, pauses, and the ranges of time stamps.
_IS_INTERNAL = re.compile(r"REMEMBERED|CACHED|SHOWN|BACKOFF|RETRY|_TIME_M?S$|^TIME_MAX|TIMESTAMP|_IAT_").search

# One row each: what is limited, and the modules. `module:A,B` takes only these constants.
SUBJECTS: dict[str, str] = {
    "statement": "ledger.statement",
    "protocol buffer from a peer or device": "api.runtime._bounded_protobuf",
    "CBOR in any file": "ledger.cbor:MAX_CBOR_DEPTH,MAX_CBOR_ITEMS",
    "TOML in any file": "ledger.parsing.toml_text",
    "identifiers and texts in a statement": "contracts.kernel.identifiers contracts.kernel.schema",
    "declaration, versions 1 and 2": "contracts.declaration.content_schemas:MAX_GOODS_ITEMS,MAX_DECLARED_CONTAINERS,"
    "MAX_PARTY_CHARS,MAX_PACKAGES,MAX_AMOUNT contracts.declaration.v1.payloads"
    " contracts.declaration.private_fields",
    "declaration, from version 3": "contracts.declaration.v3.payloads contracts.declaration.additions"
    " contracts.declaration.v3._crossings",
    "large declaration": "contracts.declaration.content_schemas:MAX_LISTED_ITEMS,MAX_LISTED_DANGERS"
    " contracts.declaration.goods_list contracts.declaration.list_summary",
    "private fields": "contracts.declaration.commitments contracts.proofs.disclosure",
    "movements of one declaration": "contracts.declaration.consignment:MAX_UNDER_WAY",
    "movement": "contracts.escort._base.fields contracts.escort.v3.exception_guards contracts.escort._rules.*"
    " contracts.escort.timeline",
    "notes on a record": "contracts.kernel.notes",
    "official document": "contracts.document.* contracts.official_documents.*"
    " api.gateway.routes._files.official_documents",
    "phytosanitary certificate": "contracts.phytosanitary.*",
    "participant": "contracts.registry.*",
    "corridor": "contracts.kernel._corridor contracts._corridors.file",
    "governance": "contracts.governance.* contracts.kernel.parameters contracts.kernel.official_time"
    " contracts.kernel.goods_tolerances",
    "record in the state": "ledger.state.statemap:MAX_STATE_KEY_BYTES,MAX_STATE_VALUE_BYTES",
    "rejected statements of one participant": "nodes.intake.rejection_limits:REJECTIONS_MAX,WAIT_MAX_S",
    "HTTP": "api.gateway._server.http api.gateway._server.connections api.gateway.routes._log.statements",
    "gRPC": "api.gateway._server.grpc_service:REQUEST_MAX_STATEMENTS,MESSAGE_MAX_BYTES",
    "heavy requests (customs have as many imports and documents again)": "api.gateway._work_queues",
    "trial execution": "api.gateway.routes._records.trials api.gateway.routes._remote_state",
    "token": "api.tokens",
    "queries": "api.gateway.routes._records.records api.gateway.routes._network.reference"
    " api.gateway.routes._records.contracts contracts.identify",
    "boards and downloads of the console": "api.gateway.routes._records.fleet api.gateway.routes._proofs.bundles"
    " api.gateway.routes._reports.filters api.gateway.routes._log.browser api.gateway.routes._files.sealing",
    "list of participants to enrol": "api.formats._enrolment_list",
    "look-up": "api.gateway._records.lookup contracts.queries.mentions",
    "statistics": "contracts.queries.dwell:MAX_DAYS,MAX_UTC_OFFSET_MIN contracts.queries.trade",
    "EPCIS or WCO export of one subject": "api.history:MAX_HISTORY_ENTRIES",
    "requests for enrolment": "api.gateway.enrolments api.gateway.routes._network.enrolments",
    "reports of gates": "api.gateway.gate_alerts api.gateway.routes._records.gates",
    "photo and telemetry": "api.attachments.kinds contracts.telemetry:MAX_TELEMETRY_BYTES",
    "attached document": "api.attachments.documents",
    "envelope": "api.attachments.envelope",
    "attachments in transfer": "api.gateway.files.service",
    "erasures and legal holds": "api.attachments.erasure api.attachments.holds api.attachments.off_ledger"
    " api.gateway.files.erasures",
    "file to import": "api.formats.interface api.formats.model api.formats.codes api.gateway.routes._records.formats"
    " nodes.cli.declarations.imports",
    "import report": "api.formats.importing api.formats._form_check",
    "importer's profile": "api.formats._profile_file",
    "national XML": "api.formats.xml",
    "Chinese declaration and receipt": "api.formats.decmessage.*",
    "EAEU declaration": "api.formats.r055.*",
    "spreadsheet or CSV invoice": "api.formats.tabular._[cghnsvw]*",
    "WCO XML": "api.formats.wco.xml_reader api.formats.wco.units api.formats.wco.schemas",
    "reference table (CSV)": "api.gateway.reference_tables",
    "MQTT message": "api.bridge.report",
    "camera's post": "api.bridge._drivers.cameras.capture",
    "weighbridge": "api.bridge._drivers.weighbridge",
    "bridge": "nodes.config._bridge nodes.config._lane api.bridge._fleet.recording",
    "answer that a client reads": "api.client.exchange:ANSWER_MAX_BYTES",
    "crossing certificate (beyond this it is abridged)": "contracts.proofs.certificate:MAX_CERTIFICATE_BYTES"
    " contracts.proofs.certificate_selection",
    "journey file": "contracts.proofs._journey.file contracts.declaration._citations",
    "crossing pass": "contracts.proofs.crossing_pass contracts.proofs.pass_code",
    "proof and receipt": "ledger.tlog.proof ledger.tlog.receipt ledger.state.status_proof:MAX_STATUS_PROOF_BYTES"
    " ledger.state._freshness_proof",
    "checkpoint": "ledger.tlog.note",
    "evidence": "ledger.evidence.bundle",
    "policy or trust file": "ledger.tlog._policy ledger.tlog.trust.* ledger.tlog.agreed_cosigners ledger.ledger_file",
    "genesis and block records": "ledger.tlog.entry",
    "membership": "ledger.tlog.membership ledger.tlog.signed_changes",
    "founding a network": "nodes.provisioning.founding_documents nodes.provisioning.rehearsal_network",
    "keys": "ledger.algorithms.pkcs8 ledger.keys.*",
    "other files given to commands": "nodes.cli.offline nodes.cli.participant nodes.cli.declarations.identify:MAX_LINES"
    " nodes.config._table:MAX_CONFIG_BYTES ledger.parsing.json_text ledger.parsing.table",
    "between gateways": "api.gateway.files.copying api.gateway.files._partial_files",
    "stored attachment": "api.gateway.files._storage.file_format:MAX_HEADER_BYTES,MAX_STORED_BYTES",
    "between validators": "nodes.transport._link:MAX_MESSAGE_BYTES nodes.ordering.blocks nodes.statesync.serve",
    "connector": "api.connect.* nodes.config._connect",
}
# Limits on queues, output and stored data, on what nodes of one authority send each other, and copies of limits above.
INTERNAL = """
    api.bridge._drivers.mqtt api.bridge._fleet.fleet api.bridge._fleet.intervals api.bridge._fleet.runner
    api.bridge._lane.pictures api.bridge.counters api.certificates.* api.client.* api.formats.tabular._totals
    api.gateway._records.lists api.gateway.cache.* api.gateway.files.store
    api.gateway.files._storage.threads api.gateway.files.legal_holds contracts._corridors.plausibility
    api.gateway.reference_check api.gateway.routes._log.events api.gateway.routes._log.log
    api.gateway.routes._network.governance api.gateway.upstream.* api.runtime.* contracts.escort.record_extension
    contracts.escort._base.positions contracts.escort._base.records contracts.proofs.file_verifier
    contracts.proofs._assessment.certificate
    contracts.queries.audit_figures ledger.algorithms ledger.algorithms.eddsa ledger.algorithms.es256
    ledger.algorithms.mldsa44 ledger.archive.* ledger.audit.* ledger.chain.* ledger.evidence.builder ledger.merkle
    ledger.state.* ledger.store.* ledger.tlog.attestation ledger.tlog.multiproof ledger.tlog.tiles
    ledger.tlog.witness_protocol nodes.cli.archives.* nodes.cli.declarations._import_run
    nodes.cli.declarations._inbound_recorder nodes.cli.files.attachments nodes.cli.files.documents
    nodes._contexts nodes.cli._help.suggestions nodes.cli._subjects
    nodes.cli.proofs.evidence nodes.demo.* nodes.docgen.* nodes.execution.* nodes.finality.* nodes.intake.*
    api.formats.tabular._rows api.bridge.config
    nodes.membership.* nodes.monitoring.* nodes.ordering.* nodes.protocol_versions nodes.statesync.* nodes.storage.*
    nodes.peer_messages
    nodes.transport.*
""".split()  # noqa: SIM905
_UNITS = {
    "BYTES": "bytes",
    "CHARS": "characters",
    "G": "g",
    "M": "m",
    "MIN": "minutes",
    "MM_S": "mm/s",
    "MS": "ms",
    "S": "s",
    "UDEG": "millionths of a degree",
}
_HEAD = """# Bounds in the source

Every constant that limits outside input, for those who review or change the code. Users will find theirs in
[Limits](../reference/limits.md). `make generate` writes this page. The last three rows are the defaults of settings.

| what | limits |
| --- | --- |
"""


def find_limits(root: Path = ROOT) -> dict[str, list[str]]:
    """Return the names of the limits that each module defines."""
    found = {}
    for path in (path for package in _PACKAGES for path in sorted((root / package).rglob("*.py"))):
        assignments = (
            each for each in ast.parse(path.read_bytes()).body if isinstance(each, ast.Assign | ast.AnnAssign)
        )
        stored = (each for node in assignments for each in ast.walk(node) if isinstance(each, ast.Name))
        names = [each.id for each in stored if isinstance(each.ctx, ast.Store) and _IS_LIMIT(each.id)]
        if names := [name for name in names if not _IS_INTERNAL(name)]:
            found[".".join(path.relative_to(root).with_suffix("").parts).removesuffix(".__init__")] = names
    return found


def patterns() -> list[str]:
    return [each.partition(":")[0] for modules in SUBJECTS.values() for each in modules.split()] + INTERNAL


def unclassified(limits: dict[str, list[str]]) -> list[str]:
    """Return the modules with limits that are neither on the page nor known to be internal."""
    known = patterns()
    return [module for module in limits if not any(fnmatchcase(module, pattern) for pattern in known)]


def _amount(value: int, unit: str) -> str:
    if unit == "bytes":
        for name, size in (("GiB", 1024**3), ("MiB", 1024**2), ("KiB", 1024)):
            if value % size == 0:
                return f"{value // size:,} {name}"
    day = {"s": 86_400, "ms": 86_400_000}.get(unit)
    if day is not None and value > day and value % day == 0:
        return f"{value // day:,} days"
    return f"{int(value):,} {unit}".strip()


def amount_of(name: str, value: int) -> str:
    """`MAX_FILE_NAME_BYTES` and 255 give "255 bytes"."""
    text = "_" + "_".join(word for word in name.split("_") if word not in ("", "MAX"))
    suffix = max((each for each in _UNITS if text.endswith(f"_{each}")), key=len, default="")
    return _amount(value, _UNITS.get(suffix, ""))


def _described(modules: str, limits: dict[str, list[str]]) -> Iterator[str]:
    for each in modules.split():
        pattern, _, only = each.partition(":")
        for module in (module for module in limits if fnmatchcase(module, pattern)):
            values = importlib.import_module(f"comity.{module}")
            for name in only.split(",") if only else limits[module]:
                value = getattr(values, name)
                if isinstance(value, dict):
                    yield from (f"`{name}` of {key} {amount_of(name, limit)}" for key, limit in value.items())
                else:
                    yield f"`{name}` {amount_of(name, value)}"


def _defaults(settings: type, only: str = "") -> Iterator[str]:
    for each in fields(settings):
        if type(each.default) is int and only in each.name:
            yield f"`{each.name}` {_amount(each.default, 'bytes' if each.name.endswith('bytes') else '')}"


def render() -> str:
    from comity.api.gateway.config import AttachmentLimits, RequestLimits
    from comity.nodes.config import Tuning

    limits = find_limits()
    rows = {subject: _described(modules, limits) for subject, modules in SUBJECTS.items()}
    rows["daily budget of a participant"] = _defaults(Tuning, "budget")
    rows["gateway, `[limits]`"] = _defaults(RequestLimits)
    rows["gateway, `[attachments]`"] = _defaults(AttachmentLimits)
    return _HEAD + "".join(f"| {subject} | {'; '.join(dict.fromkeys(row))} |\n" for subject, row in rows.items())
