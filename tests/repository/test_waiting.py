"""Polling, and the setting that scales deadlines."""

import asyncio
import os
import subprocess
import sys
from unittest.mock import Mock

import pytest

from tests.support import waiting
from tests.support.paths import TESTS
from tests.support.waiting import PATIENCE_S, until, wait_until


def until_with_a_coroutine(condition, *arguments, **options):
    async def ask():
        return condition()

    return asyncio.run(until(ask, *arguments, **options))


@pytest.fixture(params=[wait_until, until_with_a_coroutine, lambda *given, **more: asyncio.run(until(*given, **more))])
def poll(request):
    return request.param


def test_polling_returns_the_first_true_value(poll):
    assert poll(Mock(side_effect=[None, OSError(), [], "found"]), retry_on=OSError) == "found"


def test_polling_does_not_hide_other_errors(poll):
    with pytest.raises(KeyError):
        poll(Mock(side_effect=[KeyError(), True]), retry_on=OSError)


def test_a_time_out_names_the_condition_and_its_last_result(poll):
    with pytest.raises(TimeoutError, match=r"waited 0.01 s for a port; the last result was OSError\('refused'\)"):
        poll(Mock(side_effect=OSError("refused")), lambda: "a port", timeout_s=0.01, retry_on=OSError)


def test_the_condition_is_tried_once_more_after_a_stall(poll, monkeypatch):
    monkeypatch.setattr(waiting, "time", Mock(monotonic=Mock(side_effect=[0, 0, 2 * PATIENCE_S])))
    assert poll(Mock(side_effect=[False, True]))


@pytest.mark.parametrize(("scale", "printed"), [("2.5", "450.0 25.0"), ("0", "a positive number"), ("x", "got 'x'")])
def test_one_setting_scales_the_deadlines(scale, printed):
    command = [sys.executable, "-c", "from tests.support.waiting import *; print(PATIENCE_S, scaled(10))"]
    environment = os.environ | {"COMITY_TEST_TIME_SCALE": scale}
    done = subprocess.run(command, cwd=TESTS.parent, env=environment, capture_output=True, text=True)
    assert printed in done.stdout + done.stderr


def test_the_limit_of_a_whole_test_is_scaled_and_exceeds_the_shared_deadline(pytestconfig):
    assert float(pytestconfig.getini("faulthandler_timeout")) == waiting.scaled(1200) > PATIENCE_S
