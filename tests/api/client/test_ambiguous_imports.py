"""Both SDKs refuse an `assign_import` that fits several imports, and warn of one that frees a truck."""

import json
import os
import shutil
import warnings
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from comity._api.client.sdk.results import Result
from comity._api.gateway.routes.records.predicted_verdicts import assigned_imports
from comity._contracts.declaration.views import declaration_view
from comity._ledger.errors import Misuse
from comity.client import connect
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.contracts.tales import key_of
from tests.support.harnesses.memory_post import CN
from tests.support.ledger.periods import Periods
from tests.support.lots.lot import Lot, number
from tests.support.releases import installed_typescript

# The arguments of a call, and whether it is refused.
CALLS = [
    ({"number": number(1), "movements": [c.MRN]}, True),
    ({"number": number(1), "movements": [c.MRN], "latest": True}, False),
    ({"number": number(1), "movements": [c.MRN], "cancellation": bytes(32)}, False),
    ({"number": number(1), "movements": []}, False),
    ({"number": number(2), "movements": []}, True),
    ({"number": number(3), "movements": [c.MRN]}, False),
]


@pytest.fixture(scope="module")
def export():
    lot = Lot()
    for serial, event in ((1, "cancel"), (1, "release"), (2, "cancel"), (2, "cancel"), (3, "cancel")):
        lot.declare(serial, event)
    return lot.post.declaration(lot.ucr)


def trial_of(export, arguments):
    return {"freed_trucks": [], **assigned_imports(export, arguments)}


# Further arguments of a call, the result of the gateway's trial, and a part of each warning.
FREEING = [
    ({}, {"freed_trucks": [c.MRN]}, [f"ends the refusal of {c.MRN}"]),
    ({}, {"freed_trucks": []}, []),
    ({}, {"result": "accepted"}, ["check whom it has freed"]),
    ({"frees": [c.MRN]}, {"freed_trucks": [c.MRN]}, []),
]


@pytest.mark.parametrize(("arguments", "trial", "expected"), FREEING)
def test_python_names_the_trucks_that_a_list_frees(officer, arguments, trial, expected):
    answer_trials(officer, trial)
    with warnings.catch_warnings(record=True, action="always") as caught:
        officer.declaration(c.UCR).assign_import(number=number(1), movements=[], **arguments)
    # The collector may warn of what an earlier test has left open.
    own = [each for each in caught if each.category is not ResourceWarning]
    for warning, part in zip(own, expected, strict=True):
        assert part in str(warning.message)


@pytest.fixture
def officer():
    with connect("http://gateway.invalid", participant=CN, key=key_of(CN), trust=Periods().trust_file()) as officer:
        officer._send = Mock(side_effect=lambda statement, *_, **__: Result(statement, 1, b"", None, (), None, None))
        officer._has_compared_authority = True  # there is no gateway to ask
        yield officer


def answer_trials(officer, trial):
    officer._with_client = lambda work, _: work(SimpleNamespace(_trial=lambda *_: trial))


@pytest.mark.parametrize("arguments", [arguments for arguments, is_refused in CALLS if is_refused])
def test_python_sends_no_list_that_fits_several_imports(export, officer, arguments):
    answer_trials(officer, trial_of(export, arguments))

    with pytest.raises(Misuse, match="fits several imports"):
        officer.declaration(export.ucr).assign_import(**arguments)

    officer._send.assert_not_called()


@pytest.mark.parametrize("arguments", [arguments for arguments, is_refused in CALLS if not is_refused])
def test_python_sends_a_list_whose_import_is_clear(export, officer, arguments):
    answer_trials(officer, trial_of(export, arguments))

    result = officer.declaration(export.ucr).assign_import(**arguments)

    assert result.statement.payload == {name: value for name, value in arguments.items() if name != "latest"}


def test_python_signs_offline_only_a_list_that_names_its_import(officer):
    sign = officer.declaration(c.UCR).sign

    with pytest.raises(Misuse, match="cannot be checked offline"):
        sign.assign_import(number=number(1), movements=[c.MRN])

    assert sign.assign_import(number=number(1), movements=[c.MRN], latest=True).payload["movements"] == [c.MRN]


def test_typescript_refuses_and_warns(export, tmp_path):
    installed_typescript.project(tmp_path, tools=False)
    run_command("keys", "new", tmp_path / "key")
    options = {"participant": CN, "key": (tmp_path / "key").read_text(), "trust": Periods().trust_file().decode()}
    calls = [(arguments, trial_of(export, arguments), is_refused) for arguments, is_refused in CALLS]
    given = json.dumps(
        {"options": options, "record": declaration_view(export), "calls": calls, "freeing": FREEING}, default=list
    )
    shutil.copy(Path(__file__).with_name("ambiguous_imports.test.mjs"), tmp_path)
    installed_typescript.run(tmp_path, "node", "ambiguous_imports.test.mjs", env=os.environ | {"GIVEN": given})
