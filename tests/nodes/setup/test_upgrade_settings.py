"""The plan names each setting of a file that this release refuses, or reads in a new way."""

import shutil
from pathlib import Path

import pytest

from comity._ledger.algorithms import gost3410, sm2
from comity._nodes.config import ConfigError
from comity._nodes.setup.installation.history import NEW_INSTALLATION
from comity._nodes.setup.upgrade_settings import changes_in
from tests.nodes.setup.installation.desk_support import FILE, contents, founded_desk
from tests.support.commands import run_command
from tests.support.harnesses.validator_processes import make_network, make_older_network
from tests.support.ledger.signing_libraries import hide_libraries

ORIGIN = "a.example/b"
HEAD = 'gateway = "http://127.0.0.1:1"\npolicy = "t"\nkey = "k"\ndata = "data"\n'
CONNECTOR = f'{HEAD}participant = "kz-kgd/system"\n'
INPUT = '[in.broker]\nfolder = "in"\n'
PORTAL = 'name = "portal", kind = "message", reads = ["plate", "answer"]'
RUNS_WITHOUT = 'runs_without = ["scale", "presence", "entry_signal", "rear_camera", "second_identifier"]'


def lane(portal=f"{PORTAL}, required = true, yes_needs_plate = true", listen="10.0.0.1", accepted=RUNS_WITHOUT):
    return f"""{HEAD}participant = "kz/lane/exit"
authority = "kz-kgd"
log = "{ORIGIN}"
lane = "exit"
{accepted}
signs = ["arrive"]
listen = "{listen}:8090"
readings = [{{ name = "plates", kind = "vehicle" }}, {{ {portal} }}]
barrier.url = "http://10.0.0.9/open"
"""


def found_in(folder, text):
    (folder / "any-name.toml").write_text(text)
    return changes_in(folder / "any-name.toml", ORIGIN)


@pytest.mark.parametrize(
    ("text", "advice"),
    [
        (lane(f"{PORTAL}, yes_needs_plate = true"), "required = false"),
        (lane(f"{PORTAL}, required = true"), "yes_needs_plate = false"),
        (lane(accepted=""), RUNS_WITHOUT),
        (lane(listen="post"), "Give listen an IP address"),
        (
            f'{CONNECTOR}{INPUT}codes.P = "declaration.release"',
            'in.broker now signs only what it is set up for, and other messages become dead letters. Add kinds = ["de',
        ),
        (f'{CONNECTOR}{INPUT}kinds = ["declaration.lodge"]', "in.broker now takes CSV files only in UTF-8"),
        (f"{CONNECTOR}[routine.start]", "needs_attested_tare = true"),
    ],
)
def test_a_default_that_has_changed_is_named(tmp_path, text, advice):
    (change,) = found_in(tmp_path, text)

    assert advice in change.text
    assert change.comes_first == ("UTF-8" not in advice and advice != RUNS_WITHOUT)


@pytest.mark.parametrize(
    "text",
    [
        lane(),
        lane(f"{PORTAL}, required = false, yes_needs_plate = false"),
        lane('name = "portal", kind = "message", reads = ["answer"], required = true'),
        f'{CONNECTOR}{INPUT}kinds = ["declaration.lodge"]\nencoding = "utf-8"',
        f'{CONNECTOR}{INPUT}kinds = ["declaration.release"]',
        f"{CONNECTOR}[routine.start]\nneeds_attested_tare = false",
        f"{CONNECTOR}[routine.clear]",
    ],
)
def test_a_file_that_states_its_choices_needs_no_change(tmp_path, text):
    assert found_in(tmp_path, text) == []


def test_a_file_that_this_release_refuses_is_reported_with_its_readers_message(tmp_path):
    (change,) = found_in(tmp_path, CONNECTOR + INPUT)

    assert change.comes_first
    assert change.text.startswith("in.broker.kinds: expected all that this input may sign")


def test_a_file_that_is_not_toml_is_an_error(tmp_path):
    with pytest.raises(ConfigError, match="is not TOML"):
        found_in(tmp_path, "lane = ")


def test_only_an_older_gateway_is_told_to_refuse_unbound_tokens(tmp_path):
    older, new = make_older_network(tmp_path / "older").network, make_network(tmp_path / "new").network

    (change,) = changes_in(older.gateways[0].config, ORIGIN)

    assert "unbound_tokens = false" in change.text
    assert changes_in(new.gateways[0].config, ORIGIN) == []
    assert changes_in(older.validators[0].config, ORIGIN) == []


def test_a_gateways_file_with_certificate_evidence_still_loads(tmp_path):
    file = make_network(tmp_path).network.gateways[0].config
    file.write_text(f"certificate_evidence = true\n{file.read_text()}")

    (change,) = changes_in(file, ORIGIN)

    assert ("has no effect" in change.text, change.comes_first) == (True, False)


@pytest.fixture
def desk(tmp_path, monkeypatch):
    founded_desk(tmp_path, monkeypatch)
    FILE.write_text(f"backup = false\n{FILE.read_text()}")
    run_command("install", "apply", FILE)


@pytest.mark.usefixtures("desk")
def test_an_installations_programs_are_checked_and_nothing_is_written():
    FILE.write_text(FILE.read_text().replace("readings = [\n", f"readings = [\n{{ {PORTAL}, required = true }},\n", 1))
    before = contents()

    changes = {each.source: each.text for each in changes_in(FILE, ORIGIN)}

    assert changes.keys() == {"ru-fts.toml: lanes.yard", "ru-fts.toml: connectors.system"}
    assert "yes_needs_plate" in changes["ru-fts.toml: lanes.yard"]
    assert "needs_attested_tare" in changes["ru-fts.toml: connectors.system"]
    assert contents() == before


@pytest.mark.usefixtures("desk")
def test_an_older_installation_is_told_which_setting_its_customs_lane_lacks():
    Path("ru-fts", NEW_INSTALLATION).unlink()
    before = changes_in(FILE, ORIGIN)
    Path("previous.tar").write_bytes(b"another release")
    FILE.write_text('bundle = "previous.tar"\n' + FILE.read_text().replace("customs_lane = true", "", 1))

    [change] = (each for each in changes_in(FILE, ORIGIN) if each not in before)

    assert "customs_lane = true" in change.text


@pytest.mark.usefixtures("desk")
def test_an_installed_connector_that_would_not_start_is_reported():
    FILE.write_text(FILE.read_text().replace("routine = {", 'in.broker.folder = "in"\nroutine = {'))

    (change,) = changes_in(FILE, ORIGIN)

    assert change.source == "ru-fts.toml: connectors.system"
    assert change.comes_first


@pytest.mark.usefixtures("desk")
def test_the_plan_says_so_if_only_a_machine_has_a_programs_whole_file():
    home = Path("ru-fts/lanes/exit")
    shutil.rmtree(home)
    home.mkdir()
    (home / ".adopted").touch()

    changes = {each.source: each.text for each in changes_in(FILE, ORIGIN)}

    assert "only the machine post has its whole file" in changes["ru-fts.toml: lanes.exit"]


@pytest.mark.parametrize(("algorithm", "module"), [("sm2", sm2), ("gost", gost3410)])
def test_a_validators_missing_library_comes_first_until_it_is_installed(tmp_path, monkeypatch, algorithm, module):
    config = make_network(tmp_path / "net").network.validators[0].config
    config.with_name("national.key").touch(0o600)
    config.write_text(config.read_text().replace("[keys]", f'[keys]\n{algorithm} = "national.key"') + "[further]\n")
    hide_libraries(monkeypatch)

    (change,) = changes_in(config, ORIGIN)

    assert change.comes_first
    assert module.missing_library() in change.text
    monkeypatch.setattr(module, "missing_library", lambda: None)
    assert changes_in(config, ORIGIN) == []


@pytest.mark.usefixtures("desk")
def test_an_installation_is_told_which_validator_lacks_a_library_and_where_else_to_ask(monkeypatch):
    config = Path("ru-fts/validators/ru-fts-2/validator.toml")
    config.with_name("gost.key").touch(0o600)
    config.write_text(config.read_text().replace("[keys]", '[keys]\ngost = "gost.key"') + "[further]\n")
    hide_libraries(monkeypatch)

    lacking, elsewhere = (each for each in changes_in(FILE, ORIGIN) if ": validators." in each.source)

    assert (lacking.source, lacking.comes_first) == ("ru-fts.toml: validators.ru-fts-2", True)
    assert "libbotan-2-19" in lacking.text
    assert ("on the machine region" in elsewhere.text, elsewhere.comes_first) == (True, False)
