"""The sections of docs/reference/alerts.md, from the rules that Prometheus loads, and the table of conditions."""

import re

import yaml

from comity._api.messages import Message
from comity._api.protocol.conditions import CONDITION_TYPES
from tests.support.paths import ROOT

RULES = ROOT / "docker/watch/alerts.yaml"
CONDITION_OF_ALERT = {
    "ComityNothingFinal": "waiting_for_cosignature",
    "ComityNodeDown": "program_unreachable",
    "ComityConnectorDown": "program_unreachable",
    "ComityDamageFound": "damage_found",
    "ComityStorageNotShared": "storage_not_shared",
    "ComityDatabasesDiffer": "databases_differ",
    "ComityBarrierStuck": "barrier_stuck",
    "ComityConnectorFailing": "connector_failing",
    "ComityConnectorBehind": "connector_behind",
    "ComityConnectorMessageStuck": "connector_message_stuck",
    "ComityConnectorDeadLetters": "connector_dead_letters",
    "ComityConnectorDataLoss": "connector_data_loss",
    "ComityConnectorTablesLackRecords": "connector_tables_incomplete",
    "ComityBackupStale": "backup_stale",
    "ComityDeviceFault": "device_fault",
    "ComityScrubLate": "scrub_late",
    "ComityLogLost": "log_lost",
    "ComityAttachmentsFull": "attachments_full",
    "ComityAttachmentsFillUp": "attachments_filling",
    "ComityErasureAsked": "erasure_asked",
    "ComityDevicesEnd": "device_keys_expiring",
    "ComityStatementsPileUp": "statements_piling_up",
    "ComityRefusals": "many_refusals",
    "ComityGatewayFaults": "gateway_faults",
    "ComityParticipantLimited": "participant_limited",
    "ComityBudgetExceeded": "budget_exceeded",
    "ComityClocksWrong": "statements_late",
    "ComityPeerOffences": "peer_offences",
    "ComityAnswerSlow": "answers_slow",
    "ComityBorderSlow": "border_slow",
}


def alerts():
    lines = []
    for group in yaml.safe_load(RULES.read_text(encoding="utf-8"))["groups"]:
        lines += [f"## {group['name'].removeprefix('comity, ').capitalize()}", ""]
        for rule in group["rules"]:
            lines += _section(rule)
    return lines[:-1]


def conditions():
    yield from (
        "## All conditions",
        "",
        "| code | severity | after | meaning | remedy |",
        "| --- | --- | --- | --- | --- |",
    )
    for code, (severity, after_s, remedy) in CONDITION_TYPES.items():
        after = f"{after_s // 60} min" if after_s >= 60 else f"{after_s} s" if after_s else ""
        remedy = re.sub(r"\[\[?\w+\]\]?", r"`\g<0>`", remedy)
        yield f"| `{code}` | {severity} | {after} | {Message(f'node.state.{code}')} | {remedy} |"


def _section(rule):
    texts = rule["annotations"]
    delay = f", after {rule['for']}" if "for" in rule else ""
    if code := CONDITION_OF_ALERT.get(rule["alert"]):
        delay += f"; condition `{code}`"
    yield from (f"### {rule['alert']}", "")
    yield from (f"**{_with_placeholders(texts['summary'])}** (`{rule['labels']['severity']}`{delay})", "")
    yield from (f"{_with_placeholders(texts['description'])} [More]({texts['runbook']})", "")
    yield from ("```text", rule["expr"].strip(), "```", "")


def _with_placeholders(template):
    """Write `{{ $labels.instance }}` as INSTANCE, and any `{{ $value }}` as N."""
    return re.sub(r"\{\{ \$(?:labels\.(\w+)|value).*?\}\}", lambda found: (found[1] or "n").upper(), template)
