"""Planning at the desk and on a machine, with no network and no services."""

import inspect
import os
import re
import shutil
import tomllib
from pathlib import Path

import pytest

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._nodes.config import load_gateway_config
from comity._nodes.config.installation import load_installation
from comity._nodes.setup.installation import delivered
from comity._nodes.setup.installation.history import OPENS_BY_DEFAULT
from tests.nodes.setup.installation.desk_support import (
    FILE,
    HOME,
    MACHINES,
    RecordingHost,
    apply,
    contents,
    founded_desk,
    install,
)
from tests.nodes.setup.installation.post_support import restore_listed_files
from tests.support.commands import run_command
from tests.support.releases.history import RELEASES, Checkout


@pytest.fixture(autouse=True)
def host(tmp_path, monkeypatch):
    return founded_desk(tmp_path, monkeypatch)


def test_a_plan_writes_nothing_and_a_second_run_changes_nothing():
    before = contents()
    planned = run_command("install", "plan", FILE, "--check", status=1).stdout.partition("Changes")[0]
    assert contents() == before
    assert apply().startswith(planned)
    FILE.write_text(FILE.read_text(), encoding="utf-8-sig", newline="\r\n")
    assert "No changes." in run_command("install", "apply", FILE).output
    install()
    assert install() == "No changes.\n"


def test_a_run_that_switches_the_release_installs_the_programs_files_too(host):
    apply()
    release = host.root / "opt/comity-new"
    release.mkdir(parents=True)
    run_command("install", "machine", MACHINES / "post", "--program", release, status=0)
    assert (host.root / "opt/comity").resolve() == release
    assert contents(host.root / "var/lib").keys() >= contents(MACHINES / "post/var/lib").keys()


def test_a_new_connector_cancels_unused_plans_and_an_existing_one_has_to_opt_in():
    apply()
    install("region")
    (config,) = HOME.glob("connectors/*/connect.toml")
    assert "cancels_unused_plans = true\n" in config.read_text()
    config.write_text(config.read_text().replace("cancels_unused_plans = true\n", ""))
    apply()
    install("region")
    assert "cancels_unused_plans" not in config.read_text()


def envelope_keys_of_gateways():
    """Return the keys with which the gateways would start, and the copies of keys that are to reach machines."""
    configs = map(load_gateway_config, MACHINES.rglob("gateway.toml"))
    named = {key.to_pem() for config in configs for key in config.envelope_keys}
    return named, {path.read_bytes() for path in MACHINES.rglob("envelope.key")}


def test_the_gateways_of_a_new_installation_get_the_envelope_key():
    apply()
    key = (load_installation(FILE).keys / "envelope.key").read_bytes()
    assert envelope_keys_of_gateways() == ({key}, {key})


@pytest.mark.parametrize("had_it", [False, True])
def test_one_setting_keeps_the_envelope_key_away(had_it):
    if had_it:
        apply()
    output = apply("country =", "gateways_open_sealed_data = false\ncountry =")
    assert envelope_keys_of_gateways() == (set(), set())
    assert ("delete envelope.key on the machine" in output) == had_it
    assert "No changes." in apply()


def test_a_later_envelope_key_leaves_a_gateway_once_the_authority_has_a_copy():
    apply()
    later = next(Path("ru-fts/gateways").iterdir()) / "envelope-2027.key"
    later.write_bytes(EnvelopePrivateKey.generate().to_pem())
    FILE.write_text(FILE.read_text().replace("country =", "gateways_open_sealed_data = false\ncountry =", 1))

    result = run_command("install", "apply", FILE)

    assert result.exit_code
    assert "envelope-2027.key may be the last copy of that key" in result.output
    shutil.copy(later, load_installation(FILE).keys / later.name)
    assert "delete envelope-2027.key on the machine" in apply()
    assert envelope_keys_of_gateways() == (set(), set())
    assert not later.exists()


def test_an_earlier_installation_gives_out_the_envelope_key_only_when_asked():
    Path("ru-fts", OPENS_BY_DEFAULT).unlink()
    apply()
    assert envelope_keys_of_gateways() == (set(), set())
    apply("country =", "gateways_open_sealed_data = true\ncountry =")
    assert all(envelope_keys_of_gateways())


def test_a_machine_gets_only_its_own_secrets_also_after_a_program_has_moved():
    apply()
    apply('machine = "region"\nroutine', 'machine = "capital"\nroutine')
    secrets = {name for name, content in contents(MACHINES / "region").items() if b"PRIVATE" in content}
    assert secrets == {f"var/lib/comity/validators/ru-fts-2/{each}.key" for each in ("certificate", "cosigner", "log")}
    assert {path.stat().st_mode & 0o77 for path in Path().rglob("*.key")} == {0}


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("port = 9471", "port = 7002", "ru-fts-1 uses"),
        ("port = 9471", "port = 9471\npatiense_s = 3", "lanes.exit: patiense_s"),
        ("127.0.10.1:8091", "127.0.10.1:8081", "8081 too"),
        ('"offer"]', '"ofer"]', "lanes.exit: signs"),
        ('3.machine = "capital"', '3.machine = "capitol"', "capitol"),
        ("lanes.exit", 'lanes."../exit"', "expected a name"),
        ('"firm.key.pub"', '"firm.key"', "cannot be enrolled"),
        ('country = "RU"', 'country = "KZ"', "is not the folder of"),
        ('"127.0.10.3"', '"127.0.10.256"', "not a valid IP address"),
        ("[machines]", 'copy_from = ["cn-gac=https://a.example"]\n[machines]', "cn-gac is no authority"),
        ("# bundle =", 'bundle = "terms" #', "not a whole bundle"),
    ],
)
def test_a_mistake_is_named_and_changes_nothing(old, new, message):
    before = contents("ru-fts")
    assert message in apply(old, new, status=2)
    assert contents("ru-fts") == before


def test_a_change_restarts_only_its_program_and_keeps_what_was_done_on_the_machine(host):
    apply("port = 9471", "port = 9471\nreread_s = 4")
    install()
    config, key = HOME / "lanes/exit/lane.toml", HOME / "lanes/exit/participant.key"
    config.write_text("patience_s = 77  # by hand\n" + config.read_text())
    key.write_text("rotated")
    apply("reread_s = 4", 'strictness = "strict"')
    assert "is kept" in install()
    assert (host.stopped, key.read_text()) == (["comity-lane@exit.service"], "rotated")
    assert {"patience_s", "strictness", "reread_s"} - tomllib.loads(config.read_text()).keys() == {"reread_s"}
    assert "# by hand" in config.read_text()


def test_a_wrong_setting_of_an_adopted_node_stops_nothing(host):
    apply()
    install()
    shutil.rmtree("ru-fts/validators")
    shutil.rmtree(MACHINES)
    apply("[validators]", "[validators]\nru-fts-1.tuning.tick_ms = 0")
    before = contents("root")
    assert "tick_ms" in install(status=2)
    assert (host.stopped, contents("root")) == ([], before)


def test_a_machine_refuses_a_wrong_or_damaged_folder_and_never_starts_afresh():
    apply()
    install()
    assert "is for the machine ru-fts/region" in install("region", status=2)
    shutil.rmtree(HOME)
    assert "mount its disk" in install(status=2)
    shutil.rmtree("root")
    assert "has run before" in install(status=2)
    next((MACHINES / "region").rglob("log.key")).write_text("")
    assert "copy the folder again" in install("region", status=2)
    assert not Path("root").exists()


def test_the_last_copy_of_a_key_is_neither_removed_nor_replaced():
    apply()
    before = contents(MACHINES)
    shutil.rmtree("ru-fts/lanes/exit")
    assert "participant.key is missing" in apply(status=2)
    assert contents(MACHINES) == before
    FILE.write_text(FILE.read_text().replace("lanes.exit", "lanes.out").replace("lanes.yard", "lanes.scale"))
    assert "lanes/yard is not in the file" in apply()
    assert [each.parent.name for each in sorted(MACHINES.rglob("lanes/*/*.key"))] == ["exit", "out", "scale"]


def test_the_permission_to_start_without_data_is_given_once():
    apply()
    install()
    apply()
    assert not [*Path("ru-fts").rglob("ru-fts-1/data/first-start")]
    assert "may have started on capital" in apply('3.machine = "capital"', '3 = {machine = "region", port = 7100}', 2)


def edit(path, old, new):
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new, 1))


def rotate():
    run_command("keys", "new", "new.key", status=0)
    Path("new.key.pub").unlink()
    key = Path("new.key").replace("ru-fts/lanes/exit/participant.key").read_bytes()
    apply()
    return key


def test_a_new_key_is_installed_and_every_earlier_one_is_kept(host):
    apply()
    install()
    installed = HOME / "lanes/exit/participant.key"
    earlier = set()
    for _ in range(2):
        earlier.add(installed.read_bytes())
        key = rotate()
        install()
        assert installed.read_bytes() == key
    assert host.stopped == ["comity-lane@exit.service"] * 2
    assert earlier == set(contents("ru-fts/replaced").values()) <= set(contents(installed.parent).values())
    installed.unlink()
    assert "was deleted here" in install()
    install("post", "--replace", installed)
    assert installed.read_bytes() == key


@pytest.mark.parametrize("choice", ["--keep", "--replace"])
def test_a_conflict_changes_nothing_until_the_operator_chooses(host, choice):
    apply()
    install()
    config = HOME / "lanes/exit/lane.toml"
    options = Path("root/etc/comity/lane-exit.conf")
    edit(config, "9000/exit", "9000/mine")
    edit(options, "OPTIONS", "WHOSE=mine\nOPTIONS")
    edit(FILE, "9471", "9475")
    assert "lanes/exit: barrier.url" in apply("9000/exit", "9000/theirs")
    before = contents("root")
    assert "lane.toml: barrier.url" in install("post", choice, options, status=2)
    assert (host.stopped, contents("root")) == ([], before)
    install("post", choice, options, choice, config)
    assert ["mine" in path.read_text() for path in (config, options)] == [choice == "--keep"] * 2
    assert "No changes." in install()


def test_a_folder_from_an_older_copy_is_refused_however_often_it_has_changed_since():
    apply()
    shutil.copytree("ru-fts", "older")
    apply("9000/exit", "9000/new")
    install()
    shutil.rmtree("ru-fts")
    Path("older").rename("ru-fts")
    assert "--go-back" in install(status=2)
    apply("9000/new", "9000/a")
    apply("9000/a", "9000/b")
    assert "--go-back" in install(status=2)
    install("post", "--go-back")
    assert "9000/b" in (HOME / "lanes/exit/lane.toml").read_text()


def test_the_file_decides_where_validators_dial_each_other():
    apply()
    install()
    edit(FILE, "[machines]", 'peers.cn-gacc-2 = "127.0.20.7:7000"\n[machines]')
    assert "ru-fts-3 from 127.0.10.3:7000 to 127.0.10.4:7000" in apply("127.0.10.3", "127.0.10.4")
    install()
    peers = tomllib.loads((HOME / "validators/ru-fts-1/validator.toml").read_text())["peers"]
    assert {"127.0.20.7:7000", "127.0.10.4:7000"} < {peer["address"] for peer in peers}
    assert "peers.cn-gac-2" in apply("cn-gacc-2", "cn-gac-2", status=2)


def test_a_service_that_does_not_stay_up_fails_the_installation(host):
    apply()
    host.sleep = lambda _: host.running.discard("comity-lane@exit.service")
    assert "comity-lane@exit.service did not stay up" in install(status=3)


def test_a_gateway_on_a_new_machine_waits_for_a_restore_or_a_confirmation(host):
    apply()
    apply('gateway-1]\nmachine = "post"', 'gateway-1]\nmachine = "capital"')
    for _ in range(2):
        assert "has run before" in install("capital", status=3)
    assert host.running == {"comity-validator@ru-fts-3.service"}
    config = HOME / "gateways/ru-fts-gateway-1/gateway.toml"
    owner = os.geteuid() or 999
    os.chown(config, owner, -1)
    run_command("backup", "confirm", "--accept-store", "--config", config, status=0)
    assert {path.stat().st_uid for path in config.parent.glob("*/*")} == {owner}
    install("capital")
    assert "comity-gateway@ru-fts-gateway-1.service" in host.running


def test_a_lane_that_moves_must_not_listen_at_its_old_address():
    apply()
    assert "lanes.yard.listen: is the lane's old address" in apply('"127.0.10.1"', '"127.0.10.5"', status=2)
    assert "lanes.exit.listen" in apply("127.0.10.1:8090", "127.0.10.5:8090", status=2)
    apply("127.0.10.1:8091", "0.0.0.0:8091")


def test_only_the_lanes_of_a_restored_site_start_with_a_stop_for_all_trucks():
    apply()
    install()
    assert not list(HOME.glob("lanes/*/data/stops"))
    shutil.rmtree("root")
    apply('ru-fts-1.machine = "post"\n', "")
    assert "comity bridge lift all" in install(status=3)
    lifted = run_command("bridge", "lift", "all", *HOME.glob("lanes/*/lane.toml"), status=0)
    assert lifted.output.count("no longer stops all") == 2


def test_a_lost_desk_is_restored_from_the_guides_list_and_never_founded_again(monkeypatch, tmp_path):
    apply()
    Path("new").mkdir()
    shutil.copy(FILE, "new")
    monkeypatch.chdir("new")
    answer = {"authority": "ru-fts", "ready": False, "state": "starting"}
    monkeypatch.setattr("comity._nodes.setup.installation.comparison._status", lambda *_, **__: answer)
    assert "is already founded" in apply(status=2)
    assert not Path("ru-fts").exists()
    restore_listed_files(tmp_path, ".")
    apply()
    assert contents(MACHINES) == contents(tmp_path / MACHINES)


EARLIER_INSTALLATION = """
import os
from pathlib import Path
from comity._nodes.cli import comity
from comity._nodes.cli.servers import install
from comity._nodes.setup.installation import machine
{host}
machine.Host = RecordingHost
install._why_not_ready = lambda _: "down"
os.chdir("..")
comity(["install", "apply", "ru-fts.toml"], standalone_mode=False)
comity(["install", "machine", "ru-fts/machines/post"])
"""


def test_an_installation_of_0_7_0_keeps_what_was_changed_on_its_machine(tmp_path):
    for site_file in tmp_path.glob("*.toml"):  # that release does not know this setting of the examples
        site_file.write_text(re.sub(r"(zero_between_trucks|customs_lane) = true\n", "", site_file.read_text()))
    FILE.write_text(f'copy_from = ["cn-gacc=http://127.0.20.1:8080"]\nbackup = "ru-fts-gateway-1"\n{FILE.read_text()}')
    Path("ru-fts", OPENS_BY_DEFAULT).unlink()  # that release's founding did not write it
    script = EARLIER_INSTALLATION.format(host=inspect.getsource(RecordingHost))
    Checkout(RELEASES["0.7.0"], tmp_path / "earlier").python("-c", script)
    edit(FILE, '"seal"]\n', '"seal"]\ncustoms_lane = true\n')
    for path in (FILE, *HOME.glob("lanes/*/lane.toml")):
        path.write_text(re.sub("(?m)^signs =", 'runs_without = ["entry_signal"]\nsigns =', path.read_text()))
    validator = HOME / "validators/ru-fts-1"
    run_command("certificate", "node", "renewed", "--name", "ru-fts-1", "--ca", "ru-fts/authorities/ru-fts", status=0)
    shutil.copytree("renewed", validator, dirs_exist_ok=True)
    edit(validator / "validator.toml", "127.0.20.1:7000", "127.0.20.8:7000")
    edit(validator / "validator.toml", "gateways = [", 'gateways = ["by-hand", ')
    edit(HOME / "gateways/ru-fts-gateway-1/gateway.toml", "[attachments]\n", "[attachments]\nquota_bytes = 99\n")
    edit(HOME / "lanes/exit/lane.toml", "9000/exit", "9000/mine")
    before = contents(HOME)
    for _ in range(2):
        apply()
        assert install().count("is kept") == 6
        assert contents(HOME) == before
    assert "BindPaths" in Path("root/etc/systemd/system/comity-lane@.service").read_text()


def test_a_failed_validator_is_not_started_and_fails_every_further_installation(host):
    apply()
    install()
    validator = "comity-validator@ru-fts-1.service"
    host.running.remove(validator)
    host.unit_is = lambda state, unit: unit == validator if state == "failed" else unit in host.running
    assert f"{validator} has failed" in install(status=3)
    assert validator not in host.running


def test_a_program_that_moves_with_a_new_key_leaves_nothing_behind():
    apply()
    run_command("keys", "new", "new.key", status=0)
    Path("new.key").replace("ru-fts/connectors/system/participant.key")
    apply('machine = "region"\nroutine', 'machine = "capital"\nroutine')
    apply()
    assert not contents(MACHINES / "region/var/lib/comity/connectors")
    assert len(contents("ru-fts/replaced")) == 1


@pytest.mark.parametrize("own_key", ["own.key", "participant.key"])
def test_an_adopted_lane_uses_a_new_key_and_keeps_its_other_settings(own_key):
    apply()
    lane = HOME / "lanes/exit"
    lane.parent.mkdir(parents=True)
    (MACHINES / "post/var/lib/comity/lanes/exit").rename(lane)
    (lane / "participant.key").rename(lane / own_key)
    edit(lane / "lane.toml", "participant.key", own_key)
    edit(lane / "lane.toml", 'data = "data"', 'data = "own-data"')
    for path in Path("ru-fts/lanes/exit").iterdir():
        path.unlink()
    Path("ru-fts/lanes/exit/.adopted").touch()
    apply()
    install()

    key = rotate()
    assert "--replace" in install(status=2)
    assert "full path" in install("post", "--replace", MACHINES / "post/var/lib/comity/lanes/exit", status=2)
    install("post", "--replace", lane)
    settings = tomllib.loads((lane / "lane.toml").read_text())
    assert (lane / settings["key"]).read_bytes() == key
    assert settings["data"] == "own-data"


@pytest.mark.parametrize("node", ["validators/ru-fts-1", "gateways/ru-fts-gateway-1"])
def test_a_certificate_with_the_wrong_name_or_key_reaches_no_machine(node):
    apply()
    before = contents(MACHINES)
    shutil.copy("ru-fts/validators/ru-fts-2/certificate.key", f"ru-fts/{node}")
    assert "is not the key of the certificate" in apply(status=2)
    shutil.copy("ru-fts/validators/ru-fts-2/certificate.pem", f"ru-fts/{node}")
    assert "is the certificate of ru-fts-2" in apply(status=2)
    assert contents(MACHINES) == before


def test_a_renamed_gateway_is_reported_with_its_legal_holds():
    assert "legal holds" not in apply()
    FILE.write_text(FILE.read_text().replace("gateway-1", "gateway-2"))
    assert "legal holds" in apply()


def test_only_the_published_envelope_key_or_its_marker_counts():
    site = load_installation(FILE)
    run_command("envelope", "new-key", site.keys / "earlier.key", status=0)
    run_command("envelope", "new-key", "new.key", status=0)
    published = EnvelopePrivateKey.from_pem(Path("new.key").read_bytes()).public
    shutil.copy("new.key.pub", site.keys)
    for path in (site.keys / "new.key", delivered.absent_key_marker(site, published)):
        assert not delivered.has_envelope_key(site, published)
        path.write_bytes(Path("new.key").read_bytes() if path.suffix == ".key" else b"")
        assert delivered.has_envelope_key(site, published)
        path.unlink()


def test_another_nodes_certificate_is_refused_even_if_the_key_is_kept_elsewhere():
    Path("ru-fts/validators/ru-fts-1/certificate.key").unlink()
    shutil.copy("ru-fts/validators/ru-fts-2/certificate.pem", "ru-fts/validators/ru-fts-1")
    assert "is the certificate of ru-fts-2" in apply(status=2)


def test_the_lanes_of_a_replaced_gateway_start_shut_also_if_it_has_a_database():
    apply()
    Path("ru-fts/gateways/ru-fts-gateway-1/s.key").touch(0o600)
    Path("ru-fts/gateways/ru-fts-gateway-1/s.key").write_text("secret")
    storage = """
attachments.database.address = "postgresql://comity@db.example/comity?sslmode=verify-full"
attachments.bucket = { endpoint = "https://s3.example", name = "files", access_key = "a", secret_key_file = "s.key" }"""
    apply('gateway-1]\nmachine = "post"', f'gateway-1]\nmachine = "capital"{storage}')
    FILE.write_text(FILE.read_text().replace("127.0.10.1:8091", "127.0.10.3:8091"))
    apply('[lanes.exit]\nmachine = "post"', '[lanes.exit]\nmachine = "capital"')
    assert "lane exit stops all trucks" in install("capital")
