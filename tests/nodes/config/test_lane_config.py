"""The configuration file of a lane: timing, and the weighbridge's settings."""

from pathlib import Path

import pytest

from comity._api.bridge.drivers.weighbridge import TcpLineSource
from comity._nodes.config import ConfigError
from comity._nodes.config.lane import load_lane_config
from tests.support.nodes.lane_config import written


def test_a_vehicle_stands_on_the_weighbridge_until_the_barrier_opens_unless_the_file_says_otherwise(
    tmp_path: Path,
) -> None:
    usual = load_lane_config(written(tmp_path))
    assert (usual.rules.weighed_until_open, usual.rules.unseen_s) == (True, 600)
    assert usual.weighbridge == TcpLineSource("127.0.0.1", 4001, "Gross")
    other = load_lane_config(written(tmp_path, "unseen_s = 60", 'until_open = false\nvalue = "Net"'))
    assert (other.rules.weighed_until_open, other.rules.unseen_s) == (False, 60)
    assert other.weighbridge == TcpLineSource("127.0.0.1", 4001, "Net")


def test_a_tare_weight_cannot_be_chosen_as_the_mass_to_sign(tmp_path: Path) -> None:
    with pytest.raises(ConfigError, match="value"):
        load_lane_config(written(tmp_path, "", 'value = "Tare"'))


@pytest.mark.parametrize(
    ("was", "written_as", "says"),
    [
        ('url = "http://barrier.invalid/open"', 'url = "barrier.invalid/open"', "url: expected a URL that begins with"),
        ('url = "http://barrier.invalid/open"', 'url = "http://barrier.invalid:port/open"', "url: expected a URL"),
        ('url = "http://barrier.invalid/open"', 'opcua = "10.0.0.5:4840"\nnode = "i=1"', "opcua: expected a URL"),
        ('lines = "127.0.0.1:4001"', 'opcua = "http://10.0.0.5"\nnode = "i=1"', "opcua: expected a URL"),
        ('lane = "2"', f'lane = "{41 * "2"}"', "lane: expected at most 40 characters, got 41"),
    ],
)
def test_an_unusable_setting_is_refused_at_startup(tmp_path: Path, was: str, written_as: str, says: str) -> None:
    file = written(tmp_path)
    file.write_text(file.read_text().replace(was, written_as))
    with pytest.raises(ConfigError, match=says):
        load_lane_config(file)
