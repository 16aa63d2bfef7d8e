"""A user finds a command from the help, a suggestion or the shell, and writes quantities in one way."""

import re
import shlex
import subprocess
import sys
from pathlib import Path

import click
import pytest
from click.shell_completion import BashComplete

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.verdict.next_steps import _NEXT
from comity._nodes.cli import comity, units
from comity._nodes.cli.command_table import FIRST_COMMANDS, LOADED_ALONE
from comity._nodes.cli.contexts.names import VARIABLES
from comity._nodes.cli.help.suggestions import _TASKS
from comity._nodes.cli.next_commands import verbs
from comity._nodes.cli.questions.lists import movements
from comity._nodes.cli.text import local_time
from tests.support.commands import run_command


def commands(group=comity, prefix=""):
    context = click.Context(group)
    for name in group.list_commands(context):
        command = group.get_command(context, name)
        yield prefix + name, command
        if isinstance(command, click.Group):
            yield from commands(command, f"{prefix}{name} ")


def test_the_help_names_real_commands_and_cuts_no_summary():
    every = dict(commands())
    assert {*_TASKS, *(name for names in FIRST_COMMANDS.values() for name in names)} <= every.keys()
    for path, group in every.items():
        if isinstance(group, click.Group):
            assert {name for names in group.sections.values() for name in names} <= group.commands.keys()
            assert "..." not in run_command(path, "--help").stdout.partition("Options:")[2], path


@pytest.mark.parametrize(
    ("group", "typed", "meant"),
    [
        ("membership", "remove", "propose"),
        ("movement", "inspect", "read"),
        ("declaration", "withdraw", "request-invalidation"),
    ],
)
def test_a_task_under_another_name_is_among_the_suggestions(group, typed, meant):
    assert f"comity {group} {meant}: " in run_command(group, typed, status=2).stderr


def test_the_help_imports_no_command():
    program = "from comity._nodes.cli import comity; comity(['-h'], standalone_mode=False); print(*sys.modules)"
    loaded = subprocess.check_output([sys.executable, "-c", f"import sys; {program}"], text=True).split()
    assert not {"comity._ledger", "comity._contracts", "comity._api"} & set(loaded)


@pytest.mark.parametrize("words", [("queue",), *LOADED_ALONE], ids=" ".join)
def test_the_help_of_a_question_imports_no_rules_and_is_that_of_its_group(words):
    program = f"from comity._nodes.cli import comity; comity({[*words, '-h']}, standalone_mode=False)"
    script = f"import sys; {program}; print(*sys.modules)"
    printed = subprocess.check_output([sys.executable, "-c", script], text=True).split()
    command = comity
    for word in words:
        command = command.get_command(click.Context(command), word)

    is_list = words[-1] not in ("show", "history", "certificate")
    assert ("comity._contracts" if is_list else "comity._contracts.escort.rules") not in printed
    assert {each.opts[0] for each in command.params if isinstance(each, click.Option)} <= {
        word.rstrip(",") for word in printed
    }
    assert " ".join(command.help.split()[:6]) in " ".join(printed)


def test_exporting_an_archive_imports_no_national_format():
    program = "from comity._nodes.cli import comity; comity.get_command(None, 'export').make_context('export', ['out'])"
    loaded = subprocess.check_output([sys.executable, "-c", f"import sys; {program}; print(*sys.modules)"], text=True)
    assert "comity._api.documents.formats.r055" not in loaded.split()


def test_the_blocking_client_imports_no_rules_and_no_event_loop():
    script = "import sys, comity._api.client.http, comity._nodes.contexts; print(*sys.modules)"
    loaded = subprocess.check_output([sys.executable, "-c", script], text=True).split()
    assert not {"asyncio", "jwt", "comity._contracts.kernel.machine", "comity._nodes.config"} & set(loaded)


def test_the_list_of_movements_offers_the_contracts_states():
    (option,) = (each for each in movements.params if each.name == "state")
    assert list(option.type.choices) == [state for each in CONTRACTS["escort", 3].machines for state in each.states]


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("movment", "movement"),
        ("movement lsit", "movement list"),
        ("declaration recognize A", "declaration recognise"),
        ("keys revoke", "participant revoke"),
        ("truck stop 123ABC18", "movement hold"),
        ("certificate 123ABC18", "movement certificate"),
        ("track 123ABC18", "movement show"),
        ("crossing print", "crossing pdf"),
        ("declaration lodge a.xml", "import"),
    ],
)
def test_a_wrong_guess_is_answered_with_the_command(typed, meant):
    assert f"Did you mean:\n  comity {meant}: " in run_command(*typed.split(), status=2).stderr


@pytest.mark.parametrize(
    ("words", "typed", "expected"),
    [("", "mov", "movement"), ("movement", "sei", "seize"), ("movement answer X --verdict", "mis", "misread")],
)
def test_the_shell_completes(words, typed, expected):
    found = BashComplete(comity, {}, "comity", "_COMITY_COMPLETE").get_completions(words.split(), typed)
    assert [each.value for each in found] == [expected]


def test_bash_accepts_the_completion_script():
    script = run_command("completion", "bash", status=0).stdout
    assert "comity" in subprocess.check_output(["bash", "-ec", f"{script}\ncomplete -p"], text=True)


def test_every_decision_has_a_dry_run():
    questions = {"list", "show", "history", "holds", "requests", "certificate", "compare"}
    for path, command in commands():
        group, _, name = path.partition(" ")
        if group in ("movement", "declaration", "participant", "inbound") and name:
            assert any("--dry-run" in each.opts for each in command.params) == (name not in questions), path


def test_every_option_in_seconds_takes_a_duration():
    for path, command in commands():
        for option in command.params:
            if option.name.endswith("_s") and not option.name.startswith(("field_", "at_")):
                assert option.type("2min") == option.type("120") == 120, (path, option.name)


@pytest.mark.parametrize(("text", "grams"), [("45t", 45_000_000), ("33066.5 KG", 33_066_500), ("0.000001t", 1)])
def test_a_mass_is_exact(text, grams):
    assert units.mass_g(text) == units.mass_g(text, "kg") == grams


@pytest.mark.parametrize("text", ["45", "33,066kg", "1,5t", "45lb", "1e3kg", "0.0005kg", ""])
def test_a_doubtful_mass_is_refused(text):
    with pytest.raises(ValueError, match="with its unit"):
        units.mass_g(text)


def test_a_printed_time_can_be_typed_again():
    assert units.time_ms(local_time(1_795_312_800_000)) == 1_795_312_800_000


@pytest.mark.parametrize("line", ["help", "help import", "help movement list", "movement help hold"])
def test_help_works_as_a_command(line):
    expected = run_command(*line.replace("help", "").split(), "--help").stdout
    assert run_command(*line.split(), status=0).stdout == expected


def test_the_console_and_an_archive_can_be_found():
    assert run_command("console", "--gateway", "http://a:b@127.0.0.1:1/").stdout == "http://127.0.0.1:1/console/\n"
    assert "`comity export` downloads one" in run_command("traffic", status=2).stderr


def test_every_awaited_step_is_a_command_that_the_help_lists():
    listed = {path for path, command in commands() if not command.hidden}
    for events in (["resolve"], *(each[0] for each in _NEXT.values())):
        assert {f"movement {each.split()[0]}" for each in verbs({"contract": "escort"}, events)} <= listed


def test_all_advice_names_commands_that_exist():
    every, root = dict(commands()), Path(__file__).parents[3]
    for path in (
        *root.glob("nodes/cli/**/*.py"),
        *root.glob("api/messages/*.json"),
        root / "contracts/reference/advice.py",
    ):
        for first, second in re.findall(r"`comity ([a-z][a-z-]+)( [a-z][a-z-]+)?", path.read_text()):
            assert first + (second if isinstance(every.get(first), click.Group) else "") in every, path


@pytest.mark.parametrize("path", [name for names in FIRST_COMMANDS.values() for name in names])
def test_a_first_command_shows_an_example_that_it_can_parse(path):
    shown = run_command(*path.split(), "--help").stdout.rpartition("Example: ")[2]
    arguments = shlex.split(shown.partition(f"  comity {path} ")[2].replace("\\\n", ""))
    assert arguments
    command = comity
    for name in path.split():
        command = command.get_command(click.Context(command), name)
    context = click.Context(command)
    values, extra, _ = command.make_parser(context).parse_args(arguments)
    assert extra == []
    for parameter in command.params:
        value = values.get(parameter.name)
        if not isinstance(value, str | list | tuple):
            assert not parameter.required or parameter.opts[0] in VARIABLES, f"{parameter.name} is missing"
        elif not isinstance(parameter.type, click.Path | click.File):  # the example's files do not exist
            parameter.type_cast_value(context, value)


def test_the_help_of_every_option_says_more_than_its_name():
    empty = []
    for path, command in commands():
        for option in command.params:
            if isinstance(option, click.Option) and not option.hidden:
                text = option.help or ""
                first_sentence = text.partition(".")[0].lower()
                repeats_name = f"--{first_sentence.replace(' ', '-')}" in option.opts
                if repeats_name or len(text.split()) < 3:
                    empty.append(f"{path} {option.opts[0]}: {text}")
    assert empty == []


def test_the_help_begins_with_the_demo_and_down_says_how_to_end_it():
    assert run_command("--help").stdout.partition("Start here:\n")[2].splitlines()[0].endswith("demo, up")
    assert "Ctrl-C" in run_command("down", status=2).stderr
