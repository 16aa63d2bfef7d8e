"""Generates docs/contribute/bounds.md from the constants in the source.

A limit is a module-level constant with MAX in its name. Every module that has one is named here: in `SUBJECTS`, and its
limits appear on the page; or in `INTERNAL`, if no user's input can reach them.
tests/repository/test_limits.py fails for a module that is in neither.
"""

import ast
import importlib
import re
from collections.abc import Iterator
from dataclasses import fields
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path

from tests.support.paths import ROOT

_PACKAGES = ("api", "contracts", "ledger", "nodes")
_IS_LIMIT = re.compile(r"_?(?:[A-Z0-9]+_)*MAX(?:_[A-Z0-9]+)*").fullmatch
# In any module: caches, what a message shows, pauses, and the ranges of time stamps.
_IS_INTERNAL = re.compile(r"REMEMBERED|CACHED|SHOWN|BACKOFF|RETRY|_TIME_M?S$|^TIME_MAX|TIMESTAMP|_IAT_").search

# One row each: what is limited, and the modules. `module:A,B` takes only these constants.
SUBJECTS: dict[str, str] = {
    "statement": "ledger.statement",
    "protocol buffer from a peer or device": "api.runtime.bounded_protobuf",
    "CBOR in any file": "ledger.cbor:MAX_CBOR_DEPTH,MAX_CBOR_ITEMS",
    "TOML in any file": "ledger.parsing.toml_text",
    "identifiers and texts in a statement": "contracts.kernel.identifiers contracts.kernel.schema",
    "declaration, versions 1 and 2": "contracts.declaration.content_schemas:MAX_GOODS_ITEMS,MAX_DECLARED_CONTAINERS,"
    "MAX_PARTY_CHARS,MAX_PACKAGES,MAX_AMOUNT"
    " contracts.declaration.payloads:MAX_REASONS,MAX_AUTHORITY_CHARS,MAX_VERSION"
    " contracts.declaration.private_fields",
    "declaration, from version 3": "contracts.declaration.content_payloads contracts.declaration.additions"
    " contracts.declaration.rules.* contracts.declaration.payloads:MAX_MOVEMENTS_NAMED",
    "a declaration's quantities": "contracts.declaration.mistyped_masses",
    "one record's share of a total": "contracts.queries.figures.shares",
    "large declaration": "contracts.declaration.content_schemas:MAX_LISTED_ITEMS,MAX_LISTED_DANGERS"
    " contracts.declaration.goods_list contracts.declaration.list_summary",
    "private fields": "contracts.declaration.commitments contracts.proofs.disclosure",
    "printed certificate": "contracts.proofs.pdf_attachments api.gateway.routes.proofs.party_names",
    "movements of one declaration": "contracts.declaration.consignment:MAX_UNDER_WAY",
    "movement": "contracts.escort.payloads.fields contracts.escort.history.v3.exception_guards contracts.escort.rules.*"
    " contracts.escort.payloads.events contracts.escort.payloads.lanes contracts.escort.timeline",
    "request for a trip": "contracts.trip.v4",
    "notes on a record": "contracts.kernel.notes",
    "official document": "contracts.document.* contracts.official_documents.*"
    " api.gateway.routes.files.official_documents",
    "phytosanitary certificate": "contracts.examples.phytosanitary.*",
    "participant": "contracts.registry.*",
    "register of vehicles": "contracts.equipment.*",
    "corridor": "contracts.kernel.corridor contracts.corridors.file",
    "governance": "contracts.governance.* contracts.kernel.parameters contracts.kernel.official_time"
    " contracts.kernel.goods_tolerances",
    "record in the state": "ledger.state.statemap:MAX_STATE_KEY_BYTES,MAX_STATE_VALUE_BYTES",
    "rejected statements of one participant": "nodes.validator.intake.rejection_limits:REJECTIONS_MAX,WAIT_MAX_S",
    "HTTP": "api.gateway.server.http api.gateway.server.connections api.gateway.routes.log.statements",
    "gRPC": "api.gateway.server.grpc_service:REQUEST_MAX_STATEMENTS,MESSAGE_MAX_BYTES",
    "heavy requests (customs have as many imports and documents again)": "api.gateway.work_queues",
    "trial execution": "api.gateway.routes.records.trials api.gateway.routes.remote_state",
    "token": "api.protocol.tokens",
    "queries": "api.gateway.routes.records.records api.gateway.routes.network.reference"
    " api.gateway.routes.records.contracts contracts.kernel.identify",
    "boards and downloads of the console": "api.gateway.routes.records.fleet api.gateway.routes.proofs.bundles"
    " api.gateway.routes.reports.filters api.gateway.routes.log.browser api.gateway.routes.files.sealing",
    "verdicts in lists": "api.gateway.records.verdicts api.gateway.routes.records.verdicts",
    "list of participants or tares": "api.documents.formats.row_lists api.documents.formats.tare_list",
    "connector's report of routine steps": "api.protocol.routine",
    "look-up": "api.gateway.records.lookup contracts.queries.mentions"
    " nodes.validator.indexes.log_index:MAX_NAMES_SCANNED",
    "statistics": "contracts.queries.dwell:MAX_DAYS,MAX_UTC_OFFSET_MIN contracts.queries.trade",
    "EPCIS or WCO export of one subject": "api.documents.history:MAX_HISTORY_ENTRIES",
    "requests for enrolment": "api.gateway.enrolments api.gateway.routes.network.enrolments",
    "live lanes": "api.protocol.lanes api.gateway.trucks.lane_board api.gateway.routes.records.live_lanes",
    "holds of one side": "api.gateway.holds.store",
    "declared weather": "contracts.weather.record",
    "a lane's report of a stop": "contracts.escort.lane_steps",
    "alerts of a locked console": "api.gateway.routes.records.alerts",
    "reports of gates": "api.gateway.trucks.gate_alerts api.gateway.routes.records.gates",
    "photo and telemetry": "api.documents.attachments.kinds contracts.escort.telemetry:MAX_TELEMETRY_BYTES",
    "attached document": "api.documents.attachments.documents",
    "recall": "api.documents.attachments.recall_list",
    "envelope": "api.documents.attachments.envelope api.documents.attachments.sealing",
    "attachments in transfer": "api.gateway.files.service api.gateway.files.upload_parts",
    "erasures and legal holds": "api.documents.attachments.erasure api.documents.attachments.holds"
    " api.documents.attachments.off_ledger"
    " api.gateway.files.erasures api.gateway.files.erasing",
    "file to import": "api.documents.formats.interface api.documents.formats.model api.documents.formats.codes"
    " api.gateway.routes.records.formats"
    " api.client.imports.jobs",
    "import report": "api.documents.formats.importing api.documents.formats.draft_problems",
    "importer's profile": "api.documents.formats.profile_file",
    "XML": "api.documents.formats.xml",
    "Chinese declaration and receipt": "api.documents.formats.decmessage.*",
    "EAEU declaration": "api.documents.formats.r055.*",
    "spreadsheet or CSV invoice": "api.documents.formats.tabular.[cghnsvw]*",
    "XML Schemas for WCO": "api.documents.formats.wco.schemas",
    "reference table (CSV)": "api.gateway.reference_tables",
    "MQTT message": "api.bridge.report",
    "camera's post": "api.bridge.drivers.cameras.capture",
    "lane's message": "api.bridge.lane.devices.message api.bridge.drivers.bodies",
    "fleet's message": "api.bridge.drivers.trackers",
    "lane's recording": "api.bridge.observation.recording",
    "lane's listener": "api.bridge.lane.devices.listeners",
    "lane's memory": "api.bridge.lane.core.visit api.bridge.lane.core.notices",
    "a program's findings": "contracts.queries.note_floods",
    "weighbridge": "api.bridge.drivers.indicators.driver",
    "bridge": "nodes.config.bridge nodes.config.lane api.bridge.fleet.recording",
    "answer that a client reads": "api.client.exchange:ANSWER_MAX_BYTES",
    "crossing certificate (beyond this it is abridged)": "contracts.proofs.certificate:MAX_CERTIFICATE_BYTES"
    " contracts.proofs.certificate_selection",
    "journey file": "contracts.proofs.journey.file contracts.declaration.citations",
    "crossing pass": "contracts.proofs.crossing_pass contracts.proofs.pass_code",
    "proof and receipt": "ledger.tlog.proof ledger.tlog.receipt ledger.state.status_proof:MAX_STATUS_PROOF_BYTES"
    " ledger.state.freshness_proof",
    "checkpoint": "ledger.tlog.note",
    "evidence": "ledger.evidence.bundle",
    "policy or trust file": "ledger.tlog.policy_rules ledger.tlog.trust.* ledger.tlog.agreed_cosigners"
    " ledger.ledger_file",
    "genesis and block records": "ledger.tlog.entry",
    "membership": "ledger.tlog.membership ledger.tlog.signed_changes",
    "founding a network": "nodes.setup.provisioning.founding_documents nodes.setup.provisioning.rehearsal_network",
    "keys": "ledger.algorithms.pkcs8 ledger.keys.*",
    "other files given to commands": "api.runtime.input_files nodes.cli.participant"
    " nodes.cli.declarations.identify:MAX_LINES"
    " nodes.config.table:MAX_CONFIG_BYTES ledger.parsing.json_text ledger.parsing.table",
    "between gateways": "api.gateway.files.copying api.gateway.files.partial_files",
    "stored attachment": "api.gateway.files.storage.file_format:MAX_HEADER_BYTES,MAX_STORED_BYTES",
    "between validators": "nodes.validator.transport.link:MAX_MESSAGE_BYTES nodes.validator.ordering.blocks"
    " nodes.validator.statesync.serve",
    "connector": "api.connect.* nodes.config.connect",
}
# Limits on queues, output and stored data, on what nodes of one authority send each other, and copies of limits above.
INTERNAL = """
    api.bridge.counters api.bridge.drivers.mqtt api.bridge.fleet.fleet api.bridge.fleet.intervals
    api.bridge.fleet.runner api.bridge.lane.shell.pictures api.client.* api.documents.certificates.*
    api.documents.formats.tabular.rows api.documents.formats.tabular.totals api.gateway.cache.*
    api.gateway.files.legal_holds api.gateway.files.storage.threads api.gateway.files.store api.gateway.records.lists
    api.gateway.reference_check api.gateway.routes.log.events api.gateway.routes.log.log
    api.gateway.routes.network.governance api.gateway.upstream.* api.runtime.* contracts.corridors.plausibility
    contracts.escort.base.positions contracts.escort.base.records contracts.escort.record_parts
    contracts.proofs.assessment.certificate contracts.proofs.file_verifier contracts.queries.audit_figures
    contracts.standing.rows
    api.bridge.drivers.mqtt_connection api.gateway.upstream.plates api.tables.set_aside
    api.gateway.records.scales contracts.queries.figures.carriers contracts.queries.figures.weighings
    ledger.algorithms ledger.algorithms.es256
    ledger.audit.* ledger.chain.* ledger.evidence.builder ledger.merkle ledger.state.* ledger.store.*
    ledger.tlog.attestation ledger.tlog.multiproof ledger.tlog.tiles ledger.tlog.witness_protocol nodes.cli.archives.*
    api.protocol.validator_service nodes.archives.* nodes.cli.declarations.inbound
    api.client.files.documents api.documents.attachments.tracks
    nodes.cli.help.suggestions nodes.cli.proofs.evidence nodes.cli.subjects
    nodes.contexts nodes.demo.* nodes.validator.execution.* nodes.validator.finality.*
    nodes.validator.indexes.*
    nodes.validator.intake.* nodes.validator.membership.* nodes.validator.monitoring.* nodes.validator.ordering.*
    nodes.validator.peer_messages nodes.validator.statesync.* nodes.validator.storage.* nodes.validator.transport.*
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


@cache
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
            values = importlib.import_module(f"comity._{module}")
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
    from comity._api.gateway.config import AttachmentLimits, RequestLimits
    from comity._nodes.config import Tuning

    limits = find_limits()
    rows = {subject: _described(modules, limits) for subject, modules in SUBJECTS.items()}
    rows["daily budget of a participant"] = _defaults(Tuning, "budget")
    rows["gateway, `[limits]`"] = _defaults(RequestLimits)
    rows["gateway, `[attachments]`"] = _defaults(AttachmentLimits)
    return _HEAD + "".join(f"| {subject} | {'; '.join(dict.fromkeys(row))} |\n" for subject, row in rows.items())
