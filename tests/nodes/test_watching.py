"""The alert rules and dashboard refer to existing metrics and sections, and the alerts fire when they should."""

import asyncio
import json
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml
from grafana_foundation_sdk.cog.encoder import JSONEncoder
from grafana_foundation_sdk.cog.plugins import register_default_plugins
from grafana_foundation_sdk.models.dashboard import Dashboard
from prometheus_client import generate_latest
from prometheus_client.parser import text_string_to_metric_families

from comity._ledger.keys.token import KeyUnavailable
from comity._nodes.config import load_validator_config
from comity._nodes.validator import run
from comity._nodes.validator.monitoring.health_server import HealthServer
from tests.support.harnesses.validator_processes import make_network
from tests.support.manual.documents import anchors
from tests.support.waiting import PATIENCE_S, scaled
from tests.tools.docgen.metrics_reference import registries

ROOT = Path(__file__).resolve().parents[2]
WATCH = ROOT / "docker" / "watch"
GRID_COLUMNS = 24
METRIC = re.compile(r"\b(?:comity|process)_[a-z0-9_]+")


def alerts() -> list[dict[str, Any]]:
    groups = yaml.safe_load((WATCH / "alerts.yaml").read_text())["groups"]
    return [rule for group in groups for rule in group["rules"]]


def exposed() -> set[str]:
    """The names of all series, as Prometheus stores them."""
    names = set()
    for registry in registries():
        for name, kind in re.findall(r"(?m)^# TYPE (\S+) (\S+)", generate_latest(registry).decode()):
            names |= {f"{name}_{part}" for part in ("bucket", "sum", "count")} if kind == "histogram" else {name}
    return names


def test_every_metric_in_the_alerts_exists() -> None:
    named = {name for rule in alerts() for name in METRIC.findall(rule["expr"])}
    assert len(named) > 20
    assert named - exposed() == set()


@pytest.mark.parametrize("rule", alerts(), ids=lambda rule: rule["alert"])
def test_an_alert_has_a_description_an_action_and_a_link(rule: dict[str, Any]) -> None:
    assert rule["labels"]["severity"] in ("page", "ticket")
    assert rule["annotations"]["summary"]
    assert rule["annotations"]["description"].endswith(".")
    page, _, section = rule["annotations"]["runbook"].partition("#")
    assert section in anchors(ROOT / page)


def test_no_alert_drops_a_label_that_the_operator_has_added() -> None:
    """A corridor's label keeps its nodes apart from another's. One node's series may be matched by job and instance."""
    dropping = re.compile(r"\bby\b|\bon\b(?! \(job, instance\))|\b(?:sum|min|max|avg|count)\s*\(")
    assert [rule["alert"] for rule in alerts() if dropping.search(rule["expr"])] == []


def test_every_alert_is_tested_to_fire() -> None:
    text = (WATCH / "alerts.test.yaml").read_text()
    rung = re.findall(r'labels: \'{alertname="(\w+)"}', text)
    assert rung == [rule["alert"] for rule in alerts()]


async def test_starting_a_validator_with_its_token_offline_fires_an_alert(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """alerts.test.yaml has the alarm ring by what is served here."""
    (validator, *_) = make_network(tmp_path / "net").network.validators
    served: list[bytes] = []
    told = asyncio.Event()

    async def start(server: HealthServer) -> None:
        served.append(server.answer("/metrics")[2])
        told.set()

    monkeypatch.setattr(HealthServer, "start", start)
    away = KeyUnavailable("the token is not there")
    assert not await run._wait_for_key(load_validator_config(validator.config), away, told)
    released, condition = (each.samples[0] for each in text_string_to_metric_families(served[0].decode()))
    assert (released.name, released.value) == ("comity_key_unavailable", 1.0)
    assert condition.labels == {"code": "key_unavailable", "severity": "warning", "subject": validator.name}


@pytest.mark.parametrize(
    "arguments", ["check config prometheus.yaml", "test rules alerts.test.yaml alerts.days.test.yaml"]
)
def test_promtool_accepts_the_configuration_and_the_rules(arguments: str) -> None:
    if shutil.which("promtool") is None:
        pytest.skip("not installed: promtool")
    command = ["promtool", *arguments.split()]
    result = subprocess.run(command, cwd=WATCH, capture_output=True, text=True, timeout=scaled(300), check=False)
    assert result.returncode == 0, (result.stdout, result.stderr)


def board() -> list[dict[str, Any]]:
    loaded = json.loads((WATCH / "board.json").read_text())
    return [panel for panel in loaded["panels"] if panel["type"] != "row"]


def questions() -> list[str]:
    """What the board asks Prometheus."""
    return [target["expr"] for panel in board() for target in panel["targets"]]


def test_every_metric_on_the_dashboard_exists() -> None:
    named = {name for question in questions() for name in METRIC.findall(question)}
    assert len(named) > 15
    assert named - exposed() == set()


def test_every_panel_has_a_description_and_overlaps_no_other() -> None:
    covered: set[tuple[int, int]] = set()
    for panel in board():
        assert panel["description"].endswith("."), panel["title"]
        at = panel["gridPos"]
        places = {(at["x"] + x, at["y"] + y) for x in range(at["w"]) for y in range(at["h"])}
        assert max(x for x, _ in places) < GRID_COLUMNS
        assert not places & covered, panel["title"]
        covered |= places


def test_grafanas_own_library_parses_the_dashboard() -> None:
    """It keeps what its schema has, and drops the rest: a misspelled or misplaced option would be missing."""
    register_default_plugins()
    written = json.loads((WATCH / "board.json").read_text())
    understood = json.loads(JSONEncoder().encode(Dashboard.from_json(written)))
    assert lost(written, understood) == []


def lost(written: Any, understood: Any, at: str = "") -> list[str]:
    """Where a value stands that was not understood; defaults may be added."""
    if isinstance(written, dict) and isinstance(understood, dict):
        return [each for key in written for each in lost(written[key], understood.get(key), f"{at}/{key}")]
    if isinstance(written, list) and isinstance(understood, list) and len(written) == len(understood):
        pairs = enumerate(zip(written, understood, strict=True))
        return [each for number, (one, other) in pairs for each in lost(one, other, f"{at}/{number}")]
    return [] if written == understood else [f"{at}: {written!r} became {understood!r}"]


@pytest.mark.skipif(shutil.which("promtool") is None, reason="Prometheus is not installed")
def test_prometheus_accepts_the_dashboards_queries(tmp_path: Path) -> None:
    asked = [question.replace("$__rate_interval", "1m") for question in questions()]
    rules = [{"record": f"board:{number}", "expr": question} for number, question in enumerate(asked)]
    path = tmp_path / "board.yaml"
    path.write_text(yaml.safe_dump({"groups": [{"name": "board", "rules": rules}]}))
    result = subprocess.run(
        ["promtool", "check", "rules", path], capture_output=True, text=True, timeout=PATIENCE_S, check=False
    )
    assert result.returncode == 0, result.stderr
