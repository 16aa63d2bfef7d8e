"""An operator is stopped or warned before a change that would leave the post stuck or unsafe."""

import shutil
from datetime import UTC, datetime, timedelta
from pathlib import Path
from unittest import mock

import pytest

from comity._api.client.http import ProblemError
from comity._api.runtime.expiry import DAY_MS, certificate_expiries
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._nodes.config.installation import load_installation
from comity._nodes.setup.installation.enrolments import LedgerView
from comity._nodes.setup.installation.plan import Planner
from comity._nodes.validator.transport.certificates import certificate_sha256, create_authority
from tests.nodes.setup.installation.desk_support import (
    FILE,
    HOME,
    apply,
    contents,
    founded_desk,
    install,
    name_ca,
)
from tests.nodes.setup.provisioning.node_folders_support import storage_tables
from tests.support.commands import run_command

KEYS = Path("ru-fts/authorities/ru-fts")
CA = KEYS / "ca.pem"
GATEWAY = Path("ru-fts/gateways/ru-fts-gateway-1")


@pytest.fixture(autouse=True)
def host(tmp_path, monkeypatch):
    return founded_desk(tmp_path, monkeypatch)


@pytest.fixture
def new_ca():
    """Apply the file, and then create a second CA in the working folder."""
    apply()
    ca = create_authority("ru-fts", "RU", datetime.now(UTC) + timedelta(seconds=5))
    Path("ca.pem").write_bytes(ca.certificate_pem)
    Path("ca.key").write_bytes(ca.key_pem)
    return ca.certificate_pem


def renew(node, ca, stem="certificate"):
    run_command("certificate", "node", "renewed", "--name", node.name, "--ca", ca, "--address", "127.0.10.1", status=0)
    for suffix in ("pem", "key"):
        shutil.move(f"renewed/certificate.{suffix}", node / f"{stem}.{suffix}")


def turn_on_https(stem="certificate"):
    table = f"[gateways.{GATEWAY.name}]\n"
    return apply(table, f'{table}public_tls = {{ certificate = "{stem}.pem", certificate_key = "{stem}.key" }}\n')


def installed_cas():
    install()
    return [content for name, content in contents(HOME).items() if name.endswith(("ca.pem", "/ru-fts.pem"))]


def test_a_ca_is_replaced_under_https_by_changing_one_file(new_ca):
    turn_on_https()
    assert installed_cas() == [CA.read_bytes()] * 5
    CA.write_bytes(CA.read_bytes() + new_ca)
    assert apply().count("send it to the other side") == 1
    assert installed_cas() == [CA.read_bytes()] * 5
    shutil.move("ca.key", KEYS / "ca.key")
    for node in (GATEWAY, *Path("ru-fts/validators").iterdir()):
        renew(node, KEYS)
    storage = storage_tables("gateways.ru-fts-gateway-1.") + storage_tables("gateways.second.")
    assert " CA " not in apply("[lanes.yard]", f'[gateways.second]\nmachine = "region"\n{storage}[lanes.yard]')
    assert Path("ru-fts/gateways/second/ca.pem").read_bytes() == CA.read_bytes()
    CA.write_bytes(new_ca)
    assert apply().count("will not start without the former CA of ru-fts") == 3
    name_ca(Path("ru-fts"), new_ca)
    assert "will not start" not in apply()
    assert installed_cas() == [new_ca] * 5


@pytest.mark.parametrize("node", [GATEWAY, Path("ru-fts/validators/ru-fts-2")])
def test_a_certificate_that_the_post_would_refuse_changes_nothing(new_ca, node):
    renew(node, ".")
    before = contents()
    assert f"{node}/certificate.pem is from no CA in {CA.resolve()}" in apply(status=2)
    assert contents() == before
    CA.write_bytes(CA.read_bytes() + new_ca)
    assert "is not from the CA that the node started with" in apply()


def test_the_old_ca_cannot_be_removed_before_its_certificates(new_ca):
    CA.write_bytes(new_ca)
    assert "is from no CA" in apply(status=2)


@pytest.mark.parametrize("has_adopted_node", [False, True])
def test_a_removed_ca_is_named_with_the_nodes_that_may_still_use_it(new_ca, has_adopted_node):
    old_ca = CA.read_bytes()
    CA.write_bytes(old_ca + new_ca)
    assert "no longer trust" not in apply()
    if has_adopted_node:
        shutil.rmtree("ru-fts/validators/ru-fts-3")
        shutil.rmtree("ru-fts/machines/capital")
    for node in (GATEWAY, *Path("ru-fts/validators").iterdir()):
        renew(node, ".")
    CA.write_bytes(new_ca)
    printed = apply()
    assert printed.count(certificate_sha256(old_ca).hex()) == 1
    assert ("of ru-fts-3 are not here" in printed) == has_adopted_node


def test_a_new_ca_that_only_a_copy_has_is_not_lost(new_ca):
    (GATEWAY / "ca.pem").write_bytes(CA.read_bytes() + new_ca)
    assert "has a newer CA" in apply(status=2)
    (GATEWAY / "ca.pem").unlink()
    apply()
    assert (GATEWAY / "ca.pem").read_bytes() == CA.read_bytes()


def test_a_certificate_for_https_must_be_from_the_ca_that_the_lanes_get(new_ca):
    renew(GATEWAY, KEYS, stem="public")
    assert "lanes do not trust by default" in turn_on_https("public")
    with (GATEWAY / "public.pem").open("ab") as chain:
        chain.write(new_ca)  # which has not issued it
    assert "lanes, connectors and backups would refuse" in apply(
        "[machines]", 'gateway_ca = "ca.pem"\n[machines]', status=2
    )
    renew(GATEWAY, ".", stem="public")
    apply()


def test_a_certificate_that_expires_soon_is_named(monkeypatch):
    assert "expires" not in apply()
    (expiry,) = certificate_expiries("", (GATEWAY / "certificate.pem").read_bytes())
    monkeypatch.setattr("time.time_ns", lambda: (expiry.ends_ms - 59 * DAY_MS) * 10**6)
    assert f"{GATEWAY}/certificate.pem expires in 59 days" in apply()


def test_data_on_another_disk_is_refused_until_the_unit_may_write_there(host):
    apply()
    install()
    apply("[lanes.yard]\n", '[lanes.yard]\ndata = "/srv/lanes/yard"\n')
    host.stopped.clear()
    assert "may not write to /srv/lanes/yard" in install(status=2)
    assert host.stopped == []
    overrides = host.root / "etc/systemd/system/comity-lane@yard.service.d"
    overrides.mkdir()
    (overrides / "data.conf").write_text("[Service]\nReadWritePaths=-/srv/lanes/%i\n")
    install()


def test_a_lost_site_is_installed_once_its_validator_has_left_the_file(host):
    apply()
    install()
    apply()
    shutil.rmtree(host.root)
    host.running.clear()
    assert "delete the validator from the installation's file" in install(status=2)
    apply('ru-fts-1.machine = "post"\n', "")
    assert "comity backup restore" in install(status=3)
    assert "comity-lane@yard.service" in host.running


def key_view(key, **changes):
    return {
        "cose_key": key.public.cose_key.hex(),
        "kid": key.public.kid.hex(),
        "state": "active",
        "valid_until_ms": None,
    } | changes


@pytest.mark.parametrize(
    ("changes", "is_named"),
    [({}, True), ({"valid_until_ms": 2**50}, True), ({"state": "revoked"}, False), ({"valid_until_ms": 1}, False)],
)
def test_a_replaced_key_is_named_while_it_stays_active_and_a_spare_one_is_not(changes, is_named):
    apply()
    path = Path("ru-fts/lanes/yard/participant.key")
    old = PrivateKey.from_pem(path.read_bytes())
    new, spare = (PrivateKey.generate(EDDSA) for _ in range(2))
    path.write_bytes(new.to_pem())
    keys = [key_view(old, **changes), key_view(new), key_view(spare)]
    record = {"authority": "ru-fts", "keys": keys, "roles": ["terminal"], "post": ""}
    ledger = LedgerView(mock.MagicMock())
    ledger.record = {"ru/lane/yard": record}.get
    for _ in ("before it is applied", "afterwards"):
        warnings = " ".join(Planner(load_installation(FILE), ledger).plan().warnings)
        assert (f"revoke ru/lane/yard --kid {old.public.kid.hex()}" in warnings) == is_named
        assert warnings.count("--kid") == is_named
        apply()


def test_a_refused_registrar_is_told_which_setting_names_the_key(monkeypatch):
    refusal = ProblemError("token_untrusted", {"detail": "key expired"})
    monkeypatch.setattr("comity._nodes.setup.installation.comparison._status", lambda *_, **__: {"ready": True})
    monkeypatch.setattr("comity._nodes.setup.installation.comparison.connect", mock.Mock(side_effect=refusal))
    assert "`registrar_key` in ru-fts.toml" in apply(status=1)
