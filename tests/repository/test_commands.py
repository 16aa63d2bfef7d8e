"""A test of a command shows the command's output when it fails."""

import pytest

from tests.support.commands import assert_refused, run_command


def test_the_expected_refusal_passes():
    assert_refused(run_command("absent"), "No such command", status=2)


@pytest.mark.parametrize(("text", "status"), [("another message", 2), ("absent", 1)])
def test_any_other_result_fails_with_the_output(text, status):
    with pytest.raises(AssertionError, match="No such command"):
        assert_refused(run_command("absent"), text, status)
