"""The scenario `lanes` checks itself: real bridges and servers, misreadings, a swap, and verified certificates."""

import json

import pytest

from tests.support.manual import documented_commands as manual
from tests.support.waiting import scaled

pytestmark = pytest.mark.processes


def test_misread_trucks_cross_and_a_swapped_container_is_held(tmp_path):
    done = manual.comity(["demo", "--scenario", "lanes", "--json"], tmp_path, timeout_s=scaled(400))
    assert done.returncode == 0, done.stderr
    assert {"truck-3", "swap", "unload", "return", "verify", "audit"} <= {
        step["name"] for step in json.loads(done.stdout)["steps"]
    }
