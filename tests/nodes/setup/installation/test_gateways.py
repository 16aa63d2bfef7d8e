"""An installation with only the required settings has one storage, backups, the partner's files and HTTPS."""

import contextlib
import json
import shutil
import tomllib
from dataclasses import replace
from pathlib import Path

import pytest

from comity._nodes.config import load_gateway_config
from comity._nodes.contexts import ContextFolder
from comity._nodes.setup.provisioning.founding import parse_part_text
from comity._nodes.setup.upgrade_settings import changes_in_files
from tests.nodes.setup.installation.desk_support import FILE, MACHINES, apply, contents
from tests.nodes.setup.provisioning.node_folders_support import storage_tables
from tests.support.commands import run_command
from tests.support.once import prepared
from tests.support.paths import ROOT

REQUIRED = """authority = "{name}"
country = "{country}"
[machines]
post = "post.{name}.example"
[validators]
{name}-1.machine = "post"
[connectors.system]
machine = "post"
routine = {{ start = {{}} }}
[gateways.{name}-gateway-1]
machine = "post"
"""
FIRST = '[gateways.ru-fts-gateway-1]\nmachine = "post"\n'
SECOND = '[gateways.ru-fts-gateway-2]\nmachine = "post"\nport = 8090\n'
HOME = MACHINES / "post/var/lib/comity"
URL = "https://post.ru-fts.example:8080"


def found():
    for name, country in (("ru-fts", "RU"), ("cn-gacc", "CN")):
        Path(f"{name}.toml").write_text(REQUIRED.format(name=name, country=country))
        run_command("install", "apply", f"{name}.toml", status=0)
    corridor = ROOT / "docs/examples/corridor.toml"
    run_command("network", "terms", "terms", "--origin", "a.example/b", "--corridor", corridor, status=0)
    heard = json.loads(run_command("network", "agree", "cn-gacc", "terms", "ru-fts/ru-fts.part", "--json").stdout)
    agree = ("network", "agree", "ru-fts", "terms", "cn-gacc/cn-gacc.part")
    run_command(*agree, "--fingerprint", heard["read_out"], status=0)


@pytest.fixture(autouse=True)
def _desk(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(
        "comity._nodes.setup.installation.comparison._status", lambda *_, **__: {"ready": False, "state": "down"}
    )
    with prepared("least-installation", found_in) as folder:
        shutil.copytree(folder, tmp_path, dirs_exist_ok=True)


def found_in(folder):
    with contextlib.chdir(folder):
        found()


def gateway():
    return load_gateway_config(HOME / "gateways/ru-fts-gateway-1/gateway.toml")


def connector():
    return tomllib.loads((HOME / "connectors/system/connect.toml").read_text())


def timers():
    return sorted(path.name for path in MACHINES.rglob("*.timer"))


def refusal(old, new):
    """Return why `apply` refuses a change of the file. It must have written nothing."""
    before = contents("ru-fts")
    output = apply(old, new, status=2)
    assert contents("ru-fts") == before
    return output


def test_a_second_gateway_is_refused_without_shared_storage():
    assert "need the same [attachments.database]" in refusal(FIRST, FIRST + SECOND)


def test_a_second_gateway_is_refused_before_the_founding_too():
    shutil.rmtree("ru-fts")
    assert "need the same [attachments.database]" in refusal(FIRST, FIRST + SECOND)


def test_a_second_gateway_is_refused_with_another_bucket():
    storage = storage_tables("gateways.ru-fts-gateway-1.") + storage_tables("gateways.ru-fts-gateway-2.", "other")
    assert "need the same [attachments.database]" in refusal(FIRST, FIRST + SECOND + storage)


def test_a_second_gateway_with_the_same_storage_is_installed():
    storage = "".join(storage_tables(f"gateways.ru-fts-gateway-{number}.") for number in (1, 2))
    apply(FIRST, FIRST + SECOND + storage)
    assert connector()["gateway"] == [URL, "https://post.ru-fts.example:8090"]


def test_backups_are_scheduled():
    apply()
    assert timers() == ["comity-backup-archive@.timer", "comity-backup-attachments@.timer"]


def test_the_partners_files_are_copied_from_the_gateway_in_its_part():
    apply()
    (source,) = gateway().copying.sources
    assert (source.authority, source.url) == ("cn-gacc", "https://post.cn-gacc.example:8080")
    assert source.authority_ca.read_bytes() == Path("cn-gacc/authorities/cn-gacc/ca.pem").read_bytes()


def test_the_partners_ca_is_still_trusted_after_its_gateway_has_moved():
    apply("[machines]", 'copy_from = ["cn-gacc=https://new.example"]\n[machines]')
    (source,) = gateway().copying.sources
    assert source.url == "https://new.example"
    assert source.authority_ca.read_bytes() == Path("cn-gacc/authorities/cn-gacc/ca.pem").read_bytes()


def test_backups_and_copying_are_off_only_if_the_file_says_so():
    apply("[machines]", "backup = false\ncopy_from = []\n[machines]")
    assert timers() == []
    assert gateway().copying.sources == ()


def test_a_partner_whose_part_names_no_gateway_must_be_named():
    shutil.rmtree("ru-fts/parts")
    assert "or set copy_from = []" in refusal("", "")


def test_a_part_that_names_another_gateway_than_the_file_is_refused():
    shutil.copy("cn-gacc.toml", FILE)
    assert "has other gateways" in refusal("gateway-1]\n", "gateway-1]\nport = 8090\n")


def test_a_gateway_beyond_loopback_serves_https_and_its_clients_get_the_ca():
    apply()
    ca = Path("ru-fts/authorities/ru-fts/ca.pem").resolve()
    context = ContextFolder(Path("ru-fts/contexts")).load("ru-registrar")
    assert gateway().public_tls.certificate == gateway().tls.certificate
    assert connector()["gateway"] == URL
    assert (HOME / "connectors/system" / connector()["gateway_ca"]).read_bytes() == ca.read_bytes()
    assert context.gateways == (URL,)
    assert context.gateway_ca == str(ca)
    assert apply().startswith("warning: the enrolments were not compared")


def test_plain_http_is_an_express_choice():
    apply(FIRST, f"{FIRST}plaintext = true\n")
    assert gateway().public_tls is None
    assert not gateway().lacks_tls
    assert connector()["gateway"] == "http://post.ru-fts.example:8080"


def test_a_plain_url_beyond_loopback_needs_that_choice_too():
    assert "would travel readably" in refusal(FIRST, f'{FIRST}url = "http://proxy.example"\n')


def test_another_name_for_a_gateway_needs_a_certificate_that_has_it():
    assert "does not name https://alias.example" in refusal(FIRST, f'{FIRST}url = "https://alias.example"\n')


def test_files_are_not_copied_over_plain_http_because_the_partner_has_chosen_it():
    saved = Path("ru-fts/parts/cn-gacc.part")
    part = parse_part_text(saved.read_text())
    saved.write_text(replace(part, gateways=("http://post.cn-gacc.example:8080",)).text())
    assert "names no gateway with HTTPS" in refusal("", "")


def test_a_gateway_that_has_served_plain_http_changes_to_https_only_on_request():
    apply(FIRST, f"{FIRST}plaintext = true\n")
    assert "would cut off its clients" in refusal("plaintext = true\n", "")
    apply(FIRST, FIRST + 'public_tls = { certificate = "certificate.pem", certificate_key = "certificate.key" }\n')
    assert connector()["gateway"] == URL


@pytest.fixture
def _earlier_post():
    """Leave the desk as release 0.13.0 did for two gateways and no other setting."""
    apply(FIRST, f"{FIRST}plaintext = true\n")
    shutil.rmtree("ru-fts/parts")
    FILE.write_text(FILE.read_text().replace("plaintext = true\n", SECOND))


@pytest.mark.usefixtures("_earlier_post")
def test_an_upgrade_names_each_setting_of_an_earlier_installation_until_it_is_changed():
    second, tls, copying, backup = (
        each.text for each in changes_in_files([FILE], "a.example/b") if each.source == str(FILE)
    )
    assert "join them with comity gateway move-in" in second
    assert "gateways.ru-fts-gateway-1: it listens beyond loopback" in tls
    assert "copy_from" in copying
    assert "/var/backups/comity" in backup

    storage = "".join(storage_tables(f"gateways.ru-fts-gateway-{number}.") for number in (1, 2))
    chosen = 'backup = "ru-fts-gateway-1"\ncopy_from = ["cn-gacc=https://gateway.example"]\n'
    FILE.write_text(chosen + FILE.read_text().replace(FIRST, f"{FIRST}plaintext = true\n") + storage)
    assert [each for each in changes_in_files([FILE], "a.example/b") if each.source == str(FILE)] == []
    apply()
