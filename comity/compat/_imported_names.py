"""Names that a released module imported from another, and imports no longer. Written by `make generate`."""

from typing import Final

# Current module -> released name -> `module:name` that has it now.
IMPORTED_NAMES: Final[dict[str, dict[str, str]]] = {
    "api.bridge.alerts": {
        "ClientError": "api.client.exchange:ClientError",
        "KeyUnavailable": "ledger.keys.token:KeyUnavailable",
    },
    "api.certificates.builder": {
        "CourseSelector": "contracts.proofs.certificate_selection:CourseSelector",
        "may_introduce_courses": "contracts.queries._timelines:may_introduce_timelines",
    },
    "api.certificates.check_summary": {
        "CourseHistory": "contracts.proofs._recorded_history:RecordedHistory",
    },
    "api.certificates.pdf": {
        "CHINESE": "api.certificates.typography:CHINESE",
        "CourseHistory": "contracts.proofs._recorded_history:RecordedHistory",
        "FONT": "api.certificates.typography:FONT",
        "FOOT": "api.certificates.graphics:FOOT",
        "HEIGHT": "api.certificates.graphics:HEIGHT",
        "MARGIN": "api.certificates.graphics:MARGIN",
        "Misuse": "ledger.errors:Misuse",
        "course_sections": "api.certificates._timeline_sections:timeline_sections",
        "register_fonts": "api.certificates.typography:register_fonts",
    },
    "api.formats.exporting": {
        "Draft": "api.formats.interface:Draft",
    },
    "api.formats.wco.importer": {
        "GOODS_ITEM_3": "contracts.declaration.v3.payloads:GOODS_ITEM_3",
    },
    "api.gateway._server.serve": {
        "Problem": "api.problems:Problem",
        "add_GatewayServicer_to_server": "api.proto.gateway_pb2_grpc:add_GatewayServicer_to_server",
    },
    "api.gateway.files.erasures": {
        "Statement": "ledger.statement:Statement",
    },
    "api.gateway.files.opening": {
        "find_box": "api.attachments.envelope:find_box",
        "open_envelope": "api.attachments.envelope:open_envelope",
        "parse_envelope": "api.attachments.envelope:parse_envelope",
    },
    "api.gateway.files.store": {
        "HASH_BYTES": "api.attachments.kinds:HASH_BYTES",
        "decode": "ledger.cbor:decode",
        "encode": "ledger.cbor:encode",
    },
    "api.gateway.routes._proofs.certificates": {
        "CourseSelector": "contracts.proofs.certificate_selection:CourseSelector",
    },
    "api.gateway.routes._records.work": {
        "listed_page": "api.gateway._records.lists:listed_page",
    },
    "api.gateway.routes._reports.statistics": {
        "IdentifierError": "contracts.kernel.identifiers:IdentifierError",
        "TradeFigure": "api.gateway._models.records:TradeFigure",
    },
    "api.history": {
        "Course": "contracts.escort.timeline:Course",
        "introduces_courses": "contracts.queries._timelines:introduces_timelines",
    },
    "api.inbound.inputs": {
        "Receipt": "api.formats.decmessage.receipts:Receipt",
        "decmessage": "api.formats:decmessage",
        "is_receipt": "api.formats.decmessage.receipts:is_receipt",
        "message_references": "api.formats.decmessage.receipts:message_references",
        "read_receipts": "api.formats.decmessage.receipts:read_receipts",
    },
    "api.inbound.procedure": {
        "Receipt": "api.formats.decmessage.receipts:Receipt",
    },
    "contracts.declaration.numbers": {
        "NATIONAL_NUMBERS": "contracts.kernel.identifiers:NATIONAL_NUMBERS",
        "parse_ucr": "contracts.kernel.identifiers:parse_ucr",
    },
    "contracts.declaration.v1.contract": {
        "parse_national_number": "contracts.kernel.identifiers:parse_national_number",
    },
    "contracts.escort.changeover": {
        "Course": "contracts.escort.timeline:Course",
    },
    "contracts.escort.record": {
        "Course": "contracts.escort.timeline:Course",
        "decode_course": "contracts.escort.timeline:decode_course",
    },
    "contracts.escort.v3.effects": {
        "Course": "contracts.escort.timeline:Course",
    },
    "contracts.escort.v4.contract": {
        "Draft": "contracts.escort.v4._draft:MovementDraft",
        "course_of": "contracts.escort.changeover:course_of",
    },
    "contracts.escort.views": {
        "course_of": "contracts.escort.changeover:course_of",
        "course_view": "contracts.escort._timeline_views:timeline_view",
    },
    "contracts.kernel.parameters": {
        "parse_place": "contracts.kernel.identifiers:parse_place",
    },
    "contracts.proofs.certificate_check": {
        "CourseHistory": "contracts.proofs._recorded_history:RecordedHistory",
    },
    "contracts.proofs.certificate_facts": {
        "CourseHistory": "contracts.proofs._recorded_history:RecordedHistory",
    },
    "contracts.proofs.proof_verifiers": {
        "Pin": "ledger.tlog.policy:Pin",
    },
    "contracts.queries.audit_figures": {
        "introduces_courses": "contracts.queries._timelines:introduces_timelines",
    },
    "contracts.queries.dwell": {
        "may_introduce_courses": "contracts.queries._timelines:may_introduce_timelines",
    },
    "contracts.queries.lists": {
        "ACCEPTED": "contracts.declaration.record:ACCEPTED",
        "RELEASED": "contracts.declaration.record:RELEASED",
        "UNDER_CONTROL": "contracts.declaration.record:UNDER_CONTROL",
        "net_masses": "contracts.declaration.v3.net_mass:net_masses",
    },
    "contracts.queries.trade": {
        "shares_of": "contracts.queries.lists:shares_of",
    },
    "contracts.registry.v4.contract": {
        "ROLES": "contracts.kernel.machine:ROLES",
    },
    "ledger.archive.trust": {
        "verify_checkpoint": "ledger.tlog.policy:verify_checkpoint",
    },
    "nodes.cli.archives.audit_html": {
        "ReportWords": "compat._removed:ReportWords",
    },
    "nodes.cli.archives.dwell": {
        "EXIT_USAGE": "nodes.exit_status:EXIT_USAGE",
        "stop": "nodes.cli.offline:stop",
    },
    "nodes.cli.declarations.imports": {
        "LodgedDeclaration": "api.formats._already_lodged:Candidate",
    },
    "nodes.cli.official_documents.reading": {
        "printable": "nodes.cli.files.envelope:printable",
    },
    "nodes.cli.proofs.verify": {
        "Pin": "ledger.tlog.policy:Pin",
        "is_trust_file": "ledger.tlog.policy:is_trust_file",
        "policy_option": "nodes.cli.offline:policy_option",
    },
    "nodes.cli.registrar.proposal_review": {
        "SCHEMAS_4": "contracts.governance.payloads:SCHEMAS_4",
    },
    "nodes.config": {
        "KeyLocation": "ledger.keys.loader:KeyLocation",
        "Malformed": "ledger.errors:Malformed",
        "PrivateKey": "ledger.algorithms:PrivateKey",
        "SCHEME": "ledger.keys.token_uri:SCHEME",
        "TomlText": "ledger.parsing.toml_text:TomlText",
        "TracingTarget": "api.runtime.tracing:TracingTarget",
        "UnparsableInput": "ledger.parsing.text:UnparsableInput",
        "parse_key_location": "ledger.keys.loader:parse_key_location",
        "read_map_settings": "nodes.config._map:read_map_settings",
        "tracing_is_installed": "api.runtime.tracing:tracing_is_installed",
    },
    "nodes.config._bridge": {
        "Malformed": "ledger.errors:Malformed",
        "parse_key_location": "ledger.keys.loader:parse_key_location",
    },
    "nodes.config._lane": {
        "DRIVERS": "api.bridge._drivers.indicators:DRIVERS",
        "KINDS": "api.bridge._lane.readings:KINDS",
        "Malformed": "ledger.errors:Malformed",
        "parse_key_location": "ledger.keys.loader:parse_key_location",
    },
    "nodes.docgen.verify_tables": {
        "Course": "contracts.escort.timeline:Course",
    },
    "nodes.execution.log_index": {
        "course_dwell_writes": "nodes.execution.dwell_index:course_dwell_writes",
        "keeps_courses": "contracts.queries._timelines:keeps_timelines",
    },
    "nodes.execution.state_lists": {
        "TradeShare": "contracts.queries.lists:TradeShare",
        "counts_of": "contracts.queries.trade:counts_of",
        "group_of": "contracts.queries.trade:group_of",
        "shares_of": "contracts.queries.lists:shares_of",
    },
    "nodes.intake.pending": {
        "LineAdmission": "nodes.intake._backlog:LinkAdmission",
    },
    "nodes.ordering.raft_ordering": {
        "LineAdapter": "nodes.ordering._link_adapter:LinkAdapter",
    },
    "nodes.provisioning.additional_gateway": {
        "AttachmentLimits": "api.gateway.config:AttachmentLimits",
        "RequestLimits": "api.gateway.config:RequestLimits",
        "with_copying": "nodes.provisioning.document_exchange:with_copying",
    },
}
