"""No command creates a TLS certificate that cannot be used."""

from pathlib import Path

import pytest

from comity._nodes.exit_status import EXIT_OK, EXIT_USAGE
from tests.support.commands import run_command

PLACES = ("https://gateway.example.kz", "gateway.example.kz:8443", "шлюз.қаз", "gateway example", "")


@pytest.fixture
def authority(tmp_path: Path) -> Path:
    made = run_command("certificate", "ca", tmp_path / "authority", "--authority", "kz-kgd", "--country", "KZ")
    assert made.exit_code == EXIT_OK, made.output
    return tmp_path / "authority"


def test_a_certificate_accepts_names_and_addresses_but_not_urls(authority: Path, tmp_path: Path) -> None:
    node = ("certificate", "node", tmp_path / "node", "--name", "kz-kgd-gateway-1", "--ca", authority)
    for place in PLACES:
        refused = run_command(*node, "--address", place)
        assert (refused.exit_code, "expected a host name or an IP address" in refused.output) == (EXIT_USAGE, True)
    assert not (tmp_path / "node").exists()
    good = (
        "gateway.example.kz",
        "203.0.113.20",
        "2001:db8::20",
        "*.example.kz",
        "xn--k1afg2e.xn--80ao21a",
        "gateway_1",
    )
    assert run_command(*node, *(word for each in good for word in ("--address", each))).exit_code == EXIT_OK


def test_a_name_that_a_certificate_cannot_contain_is_a_usage_error(tmp_path: Path) -> None:
    refused = run_command("certificate", "ca", tmp_path / "ca", "--authority", "k" * 65, "--country", "KZ")
    assert (refused.exit_code, "--authority: " in refused.output) == (EXIT_USAGE, True), refused.output
    assert not (tmp_path / "ca").exists()


def test_no_gateway_is_created_at_a_host_that_its_certificate_cannot_name(tmp_path: Path) -> None:
    part = ("network", "part", tmp_path / "kz-kgd", "--authority", "kz-kgd:KZ", "--validator", "203.0.113.11:7000")
    init = ("network", "init", tmp_path / "border", "--validators", "1", "--base-port", "7000")
    for place in PLACES[:1] + PLACES[2:3]:
        for arguments in ((*part, "--gateway", f"{place}:8080"), (*init, "--host", place)):
            refused = run_command(*arguments)
            assert (refused.exit_code, "expected a host name" in refused.output) == (EXIT_USAGE, True), refused.output
    assert list(tmp_path.iterdir()) == []
    assert run_command(*init).exit_code == EXIT_OK
    like = tmp_path / "border/gateways/kz-kgd-gateway-1/gateway.toml"
    options = ("--name", "g2", "--like", like, "--ca", tmp_path / "border/authorities/kz-kgd", "--base-port", "7000")
    for place in PLACES[:1] + PLACES[2:3]:
        refused = run_command("gateway", "init", tmp_path / "g2", *options, "--host", place)
        assert (refused.exit_code, "expected a host name" in refused.output) == (EXIT_USAGE, True), refused.output
    assert not (tmp_path / "g2").exists()
