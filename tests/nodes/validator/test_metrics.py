"""Every documented metric exists, and every metric is documented."""

import re
from pathlib import Path

import pytest
from prometheus_client import generate_latest

from comity._nodes.validator.finality.extra_cosignatures import ExtraCosignatureHealth, ExtraCosignerStatus
from comity._nodes.validator.metrics import Metrics
from tests.tools.docgen.metrics_reference import registries, text

DOCS = Path(__file__).parents[3] / "docs"
# Part of a longer name in a sentence about several.
PREFIXES = {"comity_catch_up_", "comity_connect_"}
NOT_METRICS = {"comity_progress", "comity_gateway"}  # a table and a schema in PostgreSQL


def exposed() -> set[str]:
    return set(
        re.findall(r"(?m)^# TYPE (\S+)", b"".join(generate_latest(registry) for registry in registries()).decode())
    )


@pytest.mark.parametrize("page", sorted(DOCS.rglob("*.md")), ids=lambda page: page.stem)
def test_every_metric_that_a_page_names_is_one_that_a_validator_or_a_gateway_has(page: Path) -> None:
    named = set(re.findall(r"`((?:comity|process)_[a-z0-9_]+)`", page.read_text()))
    assert named - exposed() - PREFIXES - NOT_METRICS == set()


def test_the_operator_pages_say_what_to_monitor() -> None:
    pages = "".join(
        (DOCS / "reference" / name).read_text() for name in ("nodes.md", "storage.md", "keys.md", "configuration.md")
    )
    assert len(set(re.findall(r"`(?:comity|process)_[a-z_]+`", pages))) >= 15


def test_the_metrics_page_lists_all_our_metrics() -> None:
    listed = set(re.findall(r"(?m)^\| `(\w+)` \|", text()))
    ours = {
        name for name in exposed() if not name.startswith(("process_", "python_")) and not name.endswith("_created")
    }
    assert listed == ours


def test_a_gauge_is_read_on_each_scrape() -> None:
    metrics, values = Metrics("kz-kgd-1"), {"halted": 0.0}
    metrics.gauges(lambda: values, {"halted": "1 if this validator has halted"})
    assert b"comity_halted 0.0" in metrics.text()
    values["halted"] = 1.0
    assert b"comity_halted 1.0" in metrics.text()


def test_extra_cosigners_are_reported_by_name_and_only_if_configured() -> None:
    metrics = Metrics("kz-kgd-1")
    metrics.gauges(dict, {})
    assert b"{cosigner=" not in metrics.text()
    away = ExtraCosignerStatus("w1", size=40, trouble="cannot be reached: refused")
    metrics.further(lambda: ExtraCosignatureHealth(40, 61_500, (ExtraCosignerStatus("kz-kgd-1-ml-dsa", size=55), away)))
    for line in (
        "comity_further_size 40.0",
        "comity_further_lag_seconds 61.5",
        'comity_further_cosigned_size{cosigner="kz-kgd-1-ml-dsa"} 55.0',
        'comity_further_cosigned_size{cosigner="w1"} 40.0',
        'comity_further_trouble{cosigner="kz-kgd-1-ml-dsa"} 0.0',
        'comity_further_trouble{cosigner="w1"} 1.0',
    ):
        assert line in metrics.text().decode().splitlines()
