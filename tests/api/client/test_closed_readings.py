"""Both SDKs warn of a reading that comes after its movement has closed."""

import json
import os
import shutil
import warnings
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity._api.client.sdk.records import Movement
from comity._api.client.sdk.results import Result
from comity._contracts.escort.closed_readings import CLOSED_READING
from comity._ledger.errors import UsageWarning
from comity.client import connect
from tests.support.commands import run_command
from tests.support.contracts.corridor import MRN
from tests.support.contracts.tales import key_of
from tests.support.harnesses.memory_post import CN
from tests.support.ledger.periods import Periods
from tests.support.releases import installed_typescript

# The movement's phase, the reading, and its warnings.
CALLS = [
    ("closed", {"mass_g": 9_000_000}, [f"{MRN}: {CLOSED_READING}"]),
    ("closed", {"tare_g": 9_000_000, "passage": {"step": "weigh_out", "ticket": 1}}, []),
    ("received", {"mass_g": 9_000_000}, []),
]


@pytest.mark.parametrize(("phase", "reading", "expected"), CALLS)
def test_python_warns(phase, reading, expected):
    with connect("http://gateway.invalid", participant=CN, key=key_of(CN), trust=Periods().trust_file()) as officer:
        officer._has_compared_authority = True  # there is no gateway to ask
        officer._send = lambda statement, *_, **__: Result(
            statement, 1, b"", None, (), Movement({"phase": phase}), None
        )
        with warnings.catch_warnings(record=True, action="always") as caught:
            officer.movement(MRN).read(**reading)
    assert [str(each.message) for each in caught] == expected


def test_python_does_not_warn_if_the_movement_closed_after_the_reading():
    later, closed = (SimpleNamespace(state="discharged"),), Movement({"phase": "closed"})
    with connect("http://gateway.invalid", participant=CN, key=key_of(CN), trust=Periods().trust_file()) as officer:
        officer._has_compared_authority = True
        officer._send = lambda statement, *_, **__: Result(statement, 1, b"", "arrived", later, closed, None)
        with warnings.catch_warnings(action="error", category=UsageWarning):
            assert officer.movement(MRN).read(mass_g=9_000_000).state == "arrived"


def test_typescript_warns(tmp_path):
    installed_typescript.project(tmp_path, tools=False)
    run_command("keys", "new", tmp_path / "key")
    options = {"participant": CN, "key": (tmp_path / "key").read_text(), "trust": Periods().trust_file().decode()}
    given = json.dumps({"options": options, "mrn": MRN, "calls": CALLS})
    script = shutil.copy(Path(__file__).with_name("closed_readings.test.mjs"), tmp_path)
    installed_typescript.run(tmp_path, "node", script, env=os.environ | {"GIVEN": given})
