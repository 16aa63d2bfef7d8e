"""Names that a released module imported from another, and imports no longer. Written by `make generate`."""

from typing import Final

# Current module -> released name -> `module:name` that has it now.
IMPORTED_NAMES: Final[dict[str, dict[str, str]]] = {
    "api.bridge._lane.readings": {
        "parse_vehicle": "contracts.kernel.identifiers:parse_vehicle",
    },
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
    "api.gateway.counts": {
        "ESCORT_3": "contracts.escort.v3.contract:ESCORT_3",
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
    "compat._escort_4": {
        "ABSENT": "contracts.kernel.machine:ABSENT",
        "AllowedSender": "contracts.kernel.machine:AllowedSender",
        "CARRIER": "contracts.kernel.machine:CARRIER",
        "CLOSED": "contracts.escort.timeline:CLOSED",
        "DECLARANT": "contracts.kernel.machine:DECLARANT",
        "DEPARTING": "contracts.escort.timeline:DEPARTING",
        "DeadlineRule": "contracts.kernel.machine:DeadlineRule",
        "ENDED": "contracts.escort.timeline:ENDED",
        "ESCORT_3": "contracts.escort.v3.contract:ESCORT_3",
        "ESEAL": "contracts.kernel.machine:ESEAL",
        "Effect": "contracts.kernel.machine:Effect",
        "Guard": "contracts.kernel.machine:Guard",
        "JOURNEY": "contracts.escort.timeline:JOURNEY",
        "LISTING": "contracts.escort.listing:LISTING",
        "Machine": "contracts.kernel.machine:Machine",
        "OFFICER": "contracts.kernel.machine:OFFICER",
        "Outcome": "contracts.kernel.outcome:Outcome",
        "PLANNED": "contracts.escort.timeline:PLANNED",
        "RECEIVED": "contracts.escort.timeline:RECEIVED",
        "RETURNING": "contracts.escort.timeline:RETURNING",
        "SYSTEM": "contracts.kernel.machine:SYSTEM",
        "TERMINAL": "contracts.kernel.machine:TERMINAL",
        "TRUCK": "contracts.kernel.machine:TRUCK",
        "Transition": "contracts.kernel.machine:Transition",
        "Transitions": "contracts.kernel.machine:Transitions",
        "control": "contracts.escort.v3.exception_effects:control",
        "course_of": "contracts.escort.changeover:course_of",
        "mark_planned": "contracts.escort.trip_request:mark_planned",
        "only_an_officer_ends_movement": "contracts.escort.v3.exception_guards:only_an_officer_ends_movement",
        "refusals": "contracts.kernel.machine:refusals",
        "refuses": "contracts.kernel.machine:refuses",
        "request_is_open": "contracts.escort.trip_request:request_is_open",
        "timeline_of": "contracts.escort.changeover:timeline_of",
    },
    "contracts.catalogue": {
        "DECLARATION": "contracts.declaration.v1.contract:DECLARATION",
        "DECLARATION_2": "contracts.declaration.v2.contract:DECLARATION_2",
        "DECLARATION_3": "contracts.declaration.v3.contract:DECLARATION_3",
        "DOCUMENT": "contracts.document.v1.contract:DOCUMENT",
        "DOCUMENT_2": "contracts.document._v2:DOCUMENT_2",
        "ESCORT": "contracts.escort.v1_2.contract:ESCORT",
        "ESCORT_2": "contracts.escort.v1_2.contract:ESCORT_2",
        "ESCORT_3": "contracts.escort.v3.contract:ESCORT_3",
        "ESCORT_4": "compat._escort_4:ESCORT_4",
        "ESCORT_5": "contracts.escort._rules.definition:ESCORT_5",
        "GOVERNANCE": "contracts.governance.v1_3.contract:GOVERNANCE",
        "GOVERNANCE_2": "contracts.governance.v1_3.contract:GOVERNANCE_2",
        "GOVERNANCE_3": "contracts.governance.v1_3.contract:GOVERNANCE_3",
        "GOVERNANCE_4": "contracts.governance.v4.contract:GOVERNANCE_4",
        "GOVERNANCE_5": "contracts.governance._v5:GOVERNANCE_5",
        "PHYTOSANITARY": "contracts.phytosanitary.v1:PHYTOSANITARY",
        "PHYTOSANITARY_2": "contracts.phytosanitary.v2:PHYTOSANITARY_2",
        "REGISTRY": "contracts.registry.v1_2.contract:REGISTRY",
        "REGISTRY_2": "contracts.registry.v1_2.contract:REGISTRY_2",
        "REGISTRY_3": "contracts.registry.v3.contract:REGISTRY_3",
        "REGISTRY_4": "contracts.registry.v4.contract:REGISTRY_4",
        "TRIP": "contracts.trip.v1:TRIP",
        "declaration_4": "contracts.declaration._v4.contract:declaration_4",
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
    "contracts.escort.v1_2.contract": {
        "Deadlines": "contracts.kernel.machine:Deadlines",
        "RecordType": "contracts.kernel.machine:RecordType",
        "Subject": "contracts.kernel.machine:Subject",
        "decode_movement": "contracts.escort.record:decode_movement",
        "load_movement": "contracts.escort.record:load_movement",
        "movement_key": "contracts.escort.record:movement_key",
        "movement_parties": "contracts.escort.record:movement_parties",
        "movement_view": "contracts.escort.views:movement_view",
        "parse_mrn": "contracts.kernel.identifiers:parse_mrn",
    },
    "contracts.escort.v1_2.late_reports": {
        "AT_BORDER": "contracts.escort.record:AT_BORDER",
        "DISPUTED": "contracts.escort.record:DISPUTED",
        "HANDED_OVER": "contracts.escort.record:HANDED_OVER",
        "HELD": "contracts.escort.record:HELD",
        "OFFERED": "contracts.escort.record:OFFERED",
        "OVERDUE": "contracts.escort.record:OVERDUE",
        "SENT_BACK": "contracts.escort.record:SENT_BACK",
        "STARTED": "contracts.escort.record:STARTED",
        "its_truck": "contracts.escort.v1_2.sides:its_truck",
    },
    "contracts.escort.v1_2.payloads": {
        "MAX_LATITUDE_UDEG": "contracts.kernel.identifiers:MAX_LATITUDE_UDEG",
        "MAX_LONGITUDE_UDEG": "contracts.kernel.identifiers:MAX_LONGITUDE_UDEG",
        "parse_place": "contracts.kernel.identifiers:parse_place",
        "parse_seal": "contracts.kernel.identifiers:parse_seal",
    },
    "contracts.escort.v1_2.sides": {
        "INTACT": "contracts.escort.record:INTACT",
        "SYSTEM": "contracts.kernel.machine:SYSTEM",
    },
    "contracts.escort.v3.contract": {
        "Contract": "contracts.kernel.machine:Contract",
        "Deadlines": "contracts.kernel.machine:Deadlines",
        "INCIDENTS_3": "contracts.escort.incidents:INCIDENTS_3",
        "Machine": "contracts.kernel.machine:Machine",
    },
    "contracts.escort.v3.effects": {
        "Course": "contracts.escort.timeline:Course",
        "EMPTY_EXTENSION": "contracts.escort.record_extension:EMPTY_EXTENSION",
        "MovementExtension": "contracts.escort.record_extension:MovementExtension",
        "TERMINAL": "contracts.kernel.machine:TERMINAL",
        "Timeline": "contracts.escort.timeline:Timeline",
        "destination_of": "contracts.escort.v3.guards:destination_of",
        "load_declaration": "contracts.declaration.record:load_declaration",
        "place_of": "contracts.escort.v3.guards:place_of",
    },
    "contracts.escort.v3.exception_guards": {
        "OFFICER": "contracts.kernel.machine:OFFICER",
    },
    "contracts.escort.v3.guards": {
        "parse_place": "contracts.kernel.identifiers:parse_place",
    },
    "contracts.escort.v3.payloads": {
        "INVOICE_VALUE": "contracts.declaration.content_schemas:INVOICE_VALUE",
        "parse_country": "contracts.kernel.identifiers:parse_country",
        "parse_hs": "contracts.kernel.identifiers:parse_hs",
        "parse_ucr": "contracts.kernel.identifiers:parse_ucr",
    },
    "contracts.escort.v3.sides": {
        "its_truck_now_or_before": "contracts.escort.v1_2.late_reports:its_truck_now_or_before",
        "place_of": "contracts.escort.v3.guards:place_of",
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
    "contracts.proofs.crossing_pass": {
        "parse_vehicle": "contracts.kernel.identifiers:parse_vehicle",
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
        "InputFile": "api.formats.interface:InputFile",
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
