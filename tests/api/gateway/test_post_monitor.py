"""A gateway finds in the metrics of the post's programs what the alert rules find."""

import re
from types import SimpleNamespace

import pytest
from prometheus_client import CollectorRegistry, Gauge, generate_latest

from comity._api.gateway.config import WatchedProgram
from comity._api.gateway.metric_rules import RULES, MetricHistory, observe_metrics
from comity._api.gateway.post_monitor import PostMonitor, _parse
from comity._api.messages import LANGUAGES, catalogue
from comity._api.protocol.conditions import CONDITION_TYPES
from comity._api.runtime.expiry import DAY_MS, ExpiryGauges, ExpiryTime
from comity._api.runtime.program_metrics import serving_metrics
from comity._contracts.release_history import current_release
from tests.support.paths import ROOT
from tests.support.ports import free_base_port
from tests.tools.reference_tables.alerts import CONDITION_OF_ALERT

ALERTS = "".join(
    (ROOT / each).read_text() for each in ("docker/watch/alerts.yaml", "docs/examples/connect-alerts.yaml")
)
NOW_S = 10**9
# By code: a series, its value in health, and its value a minute later.
FAULTS = {
    "damage_found": ("scrub_faults", 0, 1),
    "scrub_late": ("scrub_last_pass_seconds", NOW_S, 1),
    "log_lost": ("log_lines_dropped", 5, 6),
    "attachments_full": ('gateway_requests_total{status="507"}', 5, 6),
    "attachments_filling": ("gateway_attachments_free_bytes", 5, 0),
    "erasure_asked": ("gateway_erasures_asked", 0, 1),
    "device_keys_expiring": ("participants_ending_within_7_days", 0, 1),
    "statements_piling_up": ("pending_statements", 100, 101),
    "many_refusals": ("statements_refused_total", 50, 71),
    "gateway_faults": ('gateway_requests_total{status="500"}', 5, 6),
    "participant_limited": ("rate_limited_participants", 0, 1),
    "budget_exceeded": ("budget_refusals_total", 5, 6),
    "statements_late": ("statements_late_total", 5, 6),
    "peer_offences": ("peer_offences", 5, 6),
    "barrier_stuck": ('gateway_gate_alerts{kind="barrier"}', 0, 1),
    "device_fault": ('gateway_gate_alerts{kind="device"}', 0, 1),
    "answers_slow": ('dwell_seconds_bucket{interval="answer",le="+Inf"}', 5, 6),
    "border_slow": ('dwell_seconds_bucket{interval="border",le="+Inf"}', 5, 6),
    "connector_failing": ("connect_failing", 0, 1),
    "connector_behind": ("connect_caught_up_timestamp_seconds", NOW_S + 120, 1),
    "connector_message_stuck": ('connect_oldest_waiting_seconds{direction="out"}', 900, 901),
    "connector_dead_letters": ("connect_dead_letters", 0, 1),
    "connector_data_loss": ("connect_data_loss", 0, 1),
    "connector_tables_incomplete": ("connect_tables_set_aside_records", 0, 1),
    "backup_stale": ('gateway_backup_last_success_seconds{what="archive"}', NOW_S, 1),
}


def showing(*lines, history=None, now_s=NOW_S):
    history = history or MetricHistory()
    history.update(_parse("".join(f"comity_{each}\n" for each in lines).encode()), now_s)
    return history


def codes(**programs):
    return [each.code for each in observe_metrics(programs, expects_backups=False)]


def test_every_alert_has_a_condition_with_a_translated_remedy_and_is_raised_once():
    assert set(re.findall(r"alert: (\w+)", ALERTS)) == {*CONDITION_OF_ALERT, "ComityError", "ComityWarning"}
    excluded = "|".join(re.findall(r'code!~"(.*)"', ALERTS)).split("|")
    assert {*excluded, "waiting_for_cosignature"} == set(CONDITION_OF_ALERT.values()) <= CONDITION_TYPES.keys()
    assert {len(set(each)) for each in catalogue("remedies").values()} == {len(LANGUAGES)}


@pytest.mark.parametrize("code", [*RULES, "backup_stale"])
def test_a_condition_comes_and_goes_with_its_metric(code):
    series, healthy, faulty = FAULTS[code]
    assert f"comity_{series.partition('{')[0]}" in ALERTS
    in_time = [f'dwell_seconds_bucket{{interval="{each}",le="14400.0"}} 5' for each in ("answer", "border")]
    history = MetricHistory()
    for minute, (value, expected) in enumerate([(healthy, []), (faulty, [code]), (healthy, [])]):
        assert codes(a=showing(f"{series} {value}", *in_time, history=history, now_s=NOW_S + 60 * minute)) == expected


def test_gateways_are_compared_with_each_other():
    a, b = (showing('gateway_storage_up{part="database"} 1', f"gateway_database_id {each}") for each in (1, 2))
    alone = showing('gateway_attachments_free_bytes{storage="folder"} 9')
    assert codes(a=a, b=a) == codes(a=alone) == []
    assert codes(a=alone, b=alone) == ["storage_not_shared"] * 2
    assert codes(a=a, b=b, c=alone) == ["storage_not_shared", "databases_differ"]


async def test_a_watched_program_shows_its_release_its_trouble_and_its_silence():
    port, registry = free_base_port(), CollectorRegistry()
    Gauge("comity_connect_dead_letters", "", registry=registry).set(1)
    monitor = PostMonitor(SimpleNamespace(name="g", watched=[WatchedProgram("system", f"127.0.0.1:{port}")]), bytes)
    with serving_metrics("127.0.0.1", port, registry):
        await monitor.poll()
    assert monitor.programs() == [{"name": "system", "reachable": True, "release": current_release()}]
    assert monitor.observations[0][:2] == ("connector_dead_letters", "system")
    await monitor.poll()
    assert [each.code for each in monitor.observations] == ["program_unreachable", "backup_stale", "backup_stale"]


@pytest.mark.parametrize(("days", "codes"), [(91, []), (59, ["expiry_near"]), (6, ["expiry_imminent"])])
def test_another_gateways_certificate_is_named_before_it_expires(days, codes):
    registry = CollectorRegistry()
    expiry = ExpiryTime("certificate of gateway-2", NOW_S * 1000 + days * DAY_MS)
    ExpiryGauges("comity_gateway", registry).set([expiry], NOW_S * 1000)
    history = MetricHistory()
    history.update(_parse(generate_latest(registry)), NOW_S)
    found = observe_metrics({"gateway-2": history}, expects_backups=False)
    assert [(seen.code, seen.subject) for seen in found] == [(code, expiry.what) for code in codes]
