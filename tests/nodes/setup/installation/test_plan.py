"""Planning at the desk and on a machine, with no network and no services."""

import contextlib
import json
import shutil
import tomllib
from pathlib import Path

import pytest

from comity._nodes.setup.installation import machine
from comity._nodes.setup.installation.changes import files_in
from tests.commands import run_command
from tests.once import prepared
from tests.releases import ROOT

FILE, MACHINES, HOME = Path("ru-fts.toml"), Path("ru-fts/machines"), Path("root/var/lib/comity")


class RecordingHost(machine.Host):
    def __init__(self):
        self.root, self.running, self.stopped = Path("root").resolve(), set(), []

    def run(self, _program, verb, *rest):
        if verb == "enable":
            self.running.add(rest[-1])
        if verb == "stop":
            self.stopped.append(rest[-1])

    def unit_is(self, state, unit):
        return state != "failed" and unit in self.running

    def has_user(self):
        return True

    def belongs_to_root(self, path):
        return False

    def hand_over(self, path):
        pass


def found_network(folder):
    with contextlib.chdir(folder):
        for side in ("ru-fts", "cn-gacc"):
            run_command("install", "apply", shutil.copy(ROOT / f"docs/examples/{side}.toml", "."), status=0)
        run_command("keys", "new", "firm.key", status=0)
        corridor = ROOT / "docs/examples/corridor.toml"
        run_command("network", "terms", "terms", "--origin", "a.example/b", "--corridor", corridor, status=0)
        heard = json.loads(run_command("network", "agree", "cn-gacc", "terms", "ru-fts/ru-fts.part", "--json").stdout)
        run_command("network", "agree", "ru-fts", "terms", "cn-gacc/cn-gacc.part", "--fingerprint", heard["read_out"])


@pytest.fixture(autouse=True)
def host(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("comity._nodes.cli.servers.install._why_not_ready", lambda _: "down")
    host = RecordingHost()
    monkeypatch.setattr(machine, "Host", lambda: host)
    with prepared("founded-installation", found_network) as folder:
        shutil.copytree(folder, tmp_path, dirs_exist_ok=True)
    return host


def contents(folder="."):
    return {name: path.read_bytes() for name, path in files_in(Path(folder)).items()}


def apply(old="", new="", status=0):
    assert old in FILE.read_text()
    FILE.write_text(FILE.read_text().replace(old, new, 1))
    return run_command("install", "apply", FILE, status=status).output


def install(name="post", status=0):
    return run_command("install", "machine", MACHINES / name, status=status).output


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
