"""Runs the command line in this process."""

from click.testing import CliRunner, Result

from comity._nodes.cli import comity

__all__ = ["Result", "assert_refused", "run_command"]


def run_command(*arguments, command=comity, input=None, status=None) -> Result:
    """Run `comity`, or another click `command`, with `input` as its standard input. Check its exit `status` if given.

    An unhandled exception is raised, so that a bug does not look like a refusal with status 1.
    """
    words = [str(argument) for argument in arguments]
    result = CliRunner(catch_exceptions=False).invoke(command, words, input=input)
    assert status in (None, result.exit_code), (
        f"{words}: expected status {status}, got {result.exit_code}\n{result.output}"
    )
    return result


def assert_refused(result, text, status=1):
    """Check that a command ended with this status and printed this text. A failure shows all that it printed."""
    assert result.exit_code == status, f"expected status {status}, got {result.exit_code}\n{result.output}"
    assert text in result.output, f"expected {text!r} in the output\n{result.output}"
