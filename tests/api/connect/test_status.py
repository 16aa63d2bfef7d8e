"""The alerts for a connector are valid, and name only metrics that it has."""

import re
import shutil
import subprocess
from contextlib import closing
from types import SimpleNamespace

import pytest
import yaml
from prometheus_client import CollectorRegistry, generate_latest

from comity._api.connect.config import ConnectorConfig, Folder, Output, Tables
from comity._api.connect.status import StatusCollector, read_status
from comity._api.connect.store import Store
from comity._api.connect.tables import TablesKeeper
from comity._api.tables.set_aside import UnstorableValue
from comity._contracts.queries.figures.shares import ShareOutOfRange
from tests.support.harnesses.connector_network import EXAMPLES
from tests.support.plugins.contained_errors import expected
from tests.support.tables.gateway import StoreClient
from tests.support.tables.log import archive
from tests.support.tables.set_aside import DECLARATION, with_huge_import

ALERTS = EXAMPLES / "connect-alerts.yaml"


def test_the_alerts_name_metrics_of_the_connector(tmp_path):
    output = Output("hook", Folder(tmp_path), frozenset())
    config = ConnectorConfig(tmp_path, "", tmp_path, "", tmp_path, tmp_path, tmp_path, (output,), tables=Tables())
    registry = CollectorRegistry()
    with closing(Store(tmp_path, durable=False)) as store:
        registry.register(StatusCollector(config, store, lambda: {"out/hook": "503"}))
        served = generate_latest(registry).decode()
    assert 'comity_connect_failing{part="out/hook"} 1.0' in served
    named = set(re.findall(r"comity_connect_\w+", ALERTS.read_text()))
    assert len(named) == 6
    assert named <= set(re.findall(r"(?m)^comity_connect_\w+", served))


@pytest.mark.skipif(shutil.which("promtool") is None, reason="promtool is not installed")
def test_the_alert_fires_while_nothing_gets_through(tmp_path):
    firing = 'count(ALERTS{alertname="ComityConnectorFailing", alertstate="firing"})'
    case = {
        "interval": "1m",
        "input_series": [{"series": 'comity_connect_failing{part="out/hook"}', "values": "0 1x7 0x3"}],
        "promql_expr_test": [
            {"expr": firing, "eval_time": time, "exp_samples": [{"labels": "{}", "value": 1}] * count}
            for time, count in (("3m", 0), ("7m", 1), ("11m", 0))
        ],
    }
    (tmp_path / "test.yaml").write_text(yaml.safe_dump({"rule_files": [str(ALERTS)], "tests": [case]}))
    done = subprocess.run(["promtool", "test", "rules", tmp_path / "test.yaml"], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


def test_the_status_and_a_metric_name_a_record_that_the_tables_lack_until_it_is_corrected(tmp_path):
    config = ConnectorConfig(tmp_path, "", tmp_path, "", tmp_path, tmp_path, tmp_path, (), tables=Tables())
    for is_corrected, named in ((False, [DECLARATION]), (True, [])):
        source, checkpoint = archive(tmp_path / "log", with_huge_import().entries()[: None if is_corrected else -2])
        client = StoreClient(tmp_path / "files", source)
        ledger = SimpleNamespace(client=client, checkpoint=lambda checkpoint=checkpoint: checkpoint)
        session = SimpleNamespace(reads_whole_log=True, config=config, ledger=ledger)
        with (
            closing(client),
            closing(Store(tmp_path, durable=False)) as store,
            expected(UnstorableValue, ShareOutOfRange),
        ):
            with closing(TablesKeeper(config.tables, session, store, once=True)) as keeper:
                keeper.step()
            assert read_status(config, store)["tables_set_aside"] == named
            metrics = {each.name: each for each in StatusCollector(config, store, dict).collect()}
            assert metrics["comity_connect_tables_set_aside_records"].samples[0].value == len(named)
