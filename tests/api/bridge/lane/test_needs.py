"""`comity bridge check` names what a lane lacks to run unattended, and a lane starts only if its file accepts that."""

import re
import tomllib

import pytest
import tomlkit

from comity._api.bridge.lane.devices.needs import Need
from comity._nodes.config.lane import load_lane_to_run
from tests.support.commands import assert_refused, run_command
from tests.support.manual.tutorial import DOCS
from tests.support.nodes.lane_config import written

UNATTENDED = """
lane = "1"
listen = "127.0.0.1:8090"
zero_between_trucks = true
trigger.url = "http://127.0.0.1:9000/trigger"
readings = [
  { name = "gantry", kind = "message", reads = ["plate", "mass", "presence", "trailer", "tags"] },
  { name = "portal", kind = "message", reads = ["answer", "plate"] },
]
"""


@pytest.fixture
def check_without(tmp_path, monkeypatch):
    monkeypatch.setattr("comity._api.bridge.checks.check_devices", lambda *_, **__: [])

    def check(*texts, content=UNATTENDED):
        for text in texts:
            content = content.replace(text, "")
        (tmp_path / "lane.toml").write_text(content)
        return run_command("bridge", "check", tmp_path / "lane.toml")

    return check


@pytest.mark.parametrize(
    ("texts", "needs"),
    [
        ([], []),
        ([', "mass"', "zero_between_trucks = true"], [Need.SCALE, Need.ENTRY_SIGNAL]),
        ([', "presence"'], [Need.PRESENCE]),
        (['"plate", '], [Need.FRONT_CAMERA]),
        ([', "trailer"'], [Need.REAR_CAMERA]),
        ([', "tags"'], [Need.SECOND_IDENTIFIER]),
        (['trigger.url = "http://127.0.0.1:9000/trigger"'], [Need.TRIGGER]),
        ([', "plate"'], []),
    ],
)
def test_a_trial_of_devices_that_lack_something_is_warned_and_passes(check_without, texts, needs):
    result = check_without(*texts)
    assert (result.exit_code, [need for need in Need if f"warning: {need.value}" in result.stderr]) == (0, needs)
    assert f"not checked: {Need.PORTAL_AT_DECK.value}" in result.stderr


@pytest.mark.parametrize(("setting", "need"), [("required", Need.REQUIRED_PORTAL), ("yes_needs_plate", Need.NAMED_YES)])
def test_only_a_file_that_weakens_the_portal_is_warned_of_it(check_without, setting, need):
    result = check_without(content=UNATTENDED.replace('"answer", "plate"]', f'"answer", "plate"], {setting} = false'))

    assert [each for each in Need if f"warning: {each.value}" in result.stderr] == [need]


@pytest.mark.parametrize(("text", "setting"), [(', "mass"', "zero_between_trucks"), (', "plate"', "yes_needs_plate")])
def test_a_setting_without_its_device_is_refused(check_without, text, setting):
    result = check_without(text, content=UNATTENDED.replace('"plate"]', '"plate"], yes_needs_plate = true'))
    assert (result.exit_code, setting in result.stderr) == (2, True)


@pytest.mark.parametrize("name", ["examples/ru-fts.toml", "examples/cn-gacc.toml", "guides/change.md"])
def test_the_lanes_of_the_example_installations_lack_nothing(check_without, name):
    tables = re.findall(r"(?ms)^\[lanes\.\S+\n(.*?)\n(?:\n|```)", (DOCS / name).read_text())
    assert tables
    for table in map(tomllib.loads, tables):
        settings = {key: table[key] for key in table.keys() - {"machine", "port", "post", "customs_lane"}}
        result = check_without(content=tomlkit.dumps({"lane": "1", **settings}))
        assert (result.exit_code, [need for need in Need if f"warning: {need.value}" in result.stderr]) == (0, [])


ACCEPTED = 'runs_without = ["presence", "entry_signal", "rear_camera", "second_identifier"]'


@pytest.mark.parametrize("stated", ["", ACCEPTED.replace('"presence", ', "")])
def test_a_lane_does_not_start_with_a_risk_that_its_file_does_not_accept(tmp_path, stated):
    result = run_command("bridge", "lane", written(tmp_path, stated), "--for", "1")

    assert_refused(result, ACCEPTED, status=2)
    assert not (tmp_path / "lane").exists()


def test_a_lane_may_start_with_the_risks_that_its_file_accepts(tmp_path):
    assert load_lane_to_run(written(tmp_path, ACCEPTED)).rules.name == "2"


def test_the_check_fails_for_a_lane_that_would_not_start(tmp_path, monkeypatch):
    monkeypatch.setattr("comity._api.bridge.checks.check_lane", lambda _: [])

    assert ACCEPTED in run_command("bridge", "check", written(tmp_path), status=1).stdout
    run_command("bridge", "check", written(tmp_path, ACCEPTED), status=0)


def test_unknown_equipment_cannot_be_accepted(tmp_path):
    result = run_command("bridge", "check", written(tmp_path, 'runs_without = ["camera"]'))

    assert_refused(result, "expected some of scale", status=2)
