"""`comity bridge check` names what a lane lacks to run unattended."""

import re
import tomllib

import pytest
import tomlkit

from comity._api.bridge.lane.devices.needs import Need
from tests.support.commands import run_command
from tests.support.manual.tutorial import DOCS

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
    monkeypatch.setattr("comity._nodes.cli.bridges.check.check_devices", lambda *_, **__: [])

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
def test_a_lane_that_lacks_something_is_warned_and_passes(check_without, texts, needs):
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
