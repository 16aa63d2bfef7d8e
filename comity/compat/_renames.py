"""Modules and names of release 0.2.0 that have moved or been renamed. All module names are relative to `comity`."""

from typing import Final

# Released module -> current module.
MODULES: Final[dict[str, str]] = {
    "api.bridge.calling": "api.bridge.alerts",
    "api.bridge.counting": "api.bridge.counters",
    "api.bridge.let_through": "api.bridge.offline_passages",
    "api.bridge.made_up": "api.bridge.synthetic",
    "api.bridge.running": "api.bridge.fleet_runner",
    "api.bridge.stretches": "api.bridge.intervals",
    "api.bridge.weighing": "api.bridge.weighbridge",
    "api.certificates.certifying": "api.certificates.builder",
    "api.certificates.checked": "api.certificates.check_summary",
    "api.certificates.drawn": "api.certificates.graphics",
    "api.certificates.lettering": "api.certificates.typography",
    "api.certificates.words": "api.certificates.translations",
    "api.client.answers": "api.client.responses",
    "api.client.driving": "api.client.request_driver",
    "api.client.mirroring": "api.client.attachment_mirror",
    "api.client.over_http": "api.client.httpx_transport",
    "api.collection": "api.runtime.gc",
    "api.log_output": "api.runtime.log_output",
    "api.logs": "api.runtime.logs",
    "api.proxies": "api.runtime.proxies",
    "api.spans": "api.runtime.spans",
    "api.stop_signals": "api.runtime.stop_signals",
    "api.tracing": "api.runtime.tracing",
    "api.unreachable": "api.runtime.connection_errors",
    "api.wco.importing": "api.wco.importer",
    "api.wco.leaves": "api.wco.import_report",
    "api.wco.places": "api.wco.field_locations",
    "api.wco.reading": "api.wco.xml_reader",
    "contracts.escort.contract": "contracts.escort.v1_2.contract",
    "contracts.escort.effects": "contracts.escort.v1_2.effects",
    "contracts.escort.effects_3": "contracts.escort.v3.effects",
    "contracts.escort.effects_3_later": "contracts.escort.v3.exception_effects",
    "contracts.escort.escort_3": "contracts.escort.v3.contract",
    "contracts.escort.guards": "contracts.escort.v1_2.guards",
    "contracts.escort.guards_3": "contracts.escort.v3.guards",
    "contracts.escort.guards_3_later": "contracts.escort.v3.exception_guards",
    "contracts.escort.holdings": "contracts.escort.reservations",
    "contracts.escort.late_reports": "contracts.escort.v1_2.late_reports",
    "contracts.escort.particulars": "contracts.escort.record_extension",
    "contracts.escort.payloads": "contracts.escort.v1_2.payloads",
    "contracts.escort.payloads_3": "contracts.escort.v3.payloads",
    "contracts.escort.sides": "contracts.escort.v1_2.sides",
    "contracts.escort.sides_3": "contracts.escort.v3.sides",
    "ledger.archive.proving": "ledger.archive.proofs",
    "ledger.audit.course": "ledger.audit.run",
    "ledger.audit.kept_states": "ledger.audit.saved_states",
    "ledger.audit.saved": "ledger.audit.saved_audit",
    "ledger.audit.side_by_side": "ledger.audit.merge",
    "ledger.audit.state_part": "ledger.audit.partial_state",
    "ledger.by_hand": "ledger.parsing",
    "ledger.by_hand.codes": "ledger.parsing.codes",
    "ledger.by_hand.json_text": "ledger.parsing.json_text",
    "ledger.by_hand.table": "ledger.parsing.table",
    "ledger.by_hand.text": "ledger.parsing.text",
    "ledger.by_hand.toml_text": "ledger.parsing.toml_text",
    "ledger.by_hand.xml_text": "ledger.parsing.xml_text",
    "ledger.calendar": "ledger.time_format",
    "ledger.chain.increment_building": "ledger.chain.increment_builder",
    "ledger.chain.snapshot_building": "ledger.chain.snapshot_builder",
    "ledger.evidence.making": "ledger.evidence.builder",
    "ledger.keys.places": "ledger.keys.loader",
    "ledger.plain_text": "ledger.safe_text",
    "ledger.state.recent_state": "ledger.state.value_cache",
    "ledger.store.checked": "ledger.store.checksummed",
    "ledger.store.in_order": "ledger.store.sequential_reader",
    "ledger.store.recent_reads": "ledger.store.read_cache",
    "ledger.tlog.succession": "ledger.tlog.policy_succession",
    "ledger.tlog.tenure": "ledger.tlog.key_periods",
    "ledger.tlog.witnessing": "ledger.tlog.witness_protocol",
    "ledger.whole_files": "ledger.atomic_files",
    "moved": "compat._layout_0_1",
    "nodes.ordering.order_tail": "nodes.ordering.log_retention",
    "nodes.statesync.held_snapshot": "nodes.statesync.pinned_snapshot",
    "nodes.statesync.room": "nodes.statesync.disk_space",
    "nodes.storage.adopt": "nodes.storage.install_snapshot",
    "nodes.storage.checked_stores": "nodes.storage.checksummed_stores",
    "nodes.storage.last_signed": "nodes.storage.signing_watermark",
    "nodes.storage.stale_copy": "nodes.storage.rollback_detector",
    "old_names": "compat._finder",
}

# Current module -> released name -> current name, as `name` in the same module or as `module:name`.
NAMES: Final[dict[str, dict[str, str]]] = {
    "api.gateway.routes.formats": {
        "DESCRIBED": "compat._removed:DESCRIBED",
    },
    "api.gateway.routes.records": {
        "CURSOR_CHECK_BYTES": "api.gateway.routes.paging:CURSOR_CHECK_BYTES",
    },
    "compat._finder": {
        "OldNames": "CompatFinder",
    },
    "contracts.governance.legal_basis": {
        "DAY_MS": "contracts.dwell:DAY_MS",
    },
    "nodes.run": {
        "STOP_SIGNALS": "compat._removed:STOP_SIGNALS",
    },
}

# Current module -> current class -> released name of a method or attribute -> its current name.
MEMBERS: Final[dict[str, dict[str, dict[str, str]]]] = {
    "ledger.audit.replay": {
        "ReplayCheck": {
            "state": "_state",
        },
    },
}
