"""`comity inbound` records returns, asks about refused goods, and frees a truck only when it is told to."""

import json
import re
from contextlib import nullcontext
from pathlib import Path

import click
import pytest

from comity._nodes.cli.declarations import inbound
from tests.nodes.cli.declarations.inbound_support import LedgerClient, results, run
from tests.support.commands import run_command
from tests.support.formats.decmessage import EXAMPLES, NUMBER
from tests.support.harnesses.memory_post import KZ, WHY, MemoryPost
from tests.support.lots.lot import Lot, number
from tests.support.lots.returns import return_file

RETURN = ("return.xml", "--number", NUMBER)
RECEIPTS = (str(EXAMPLES / "cn-receipts"),)


@pytest.fixture
def make_lot(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    run_command("keys", "new", "key")
    Path("return.xml").write_bytes(return_file())

    def make(trucks, post=None, tonnes=None):
        lot = Lot(trucks, tonnes, post=post or MemoryPost())
        client = LedgerClient(lot.post)
        monkeypatch.setattr(inbound, "open_client", lambda *_: nullcontext(client))
        return lot

    return make


@pytest.fixture
def lot(make_lot):
    """Both trucks are refused under the first number."""
    refused = make_lot(2)
    refused.declare(1, "cancel")
    refused.assign(1, 0, 1)
    return refused


def answer(done, word, mrn="", dropped=""):
    """Run the command that another one has printed for an answer."""
    command = re.search(f"{word}: +comity inbound (.*)", done.stderr)[1]
    return run(*command.replace("MRN...", mrn).replace("MRN", dropped).split())


@pytest.mark.parametrize("batches", [[RETURN + RECEIPTS], [RETURN, RECEIPTS], [RECEIPTS, RETURN]])
def test_a_return_refuses_the_only_truck_until_an_officer_frees_it(make_lot, batches):
    lot = make_lot(1)
    lot.declare(1, "release", tonnes=30)
    for files in batches:
        assert run("record", *files, "--ucr", lot.ucr).exit_code == 0
    assert (lot.view()["imports"][-1]["state"], lot.verdicts()) == ("cancelled", ["no"])
    run("assign", NUMBER, "--none")
    assert "recorded" not in results("record", *RETURN, *RECEIPTS)[1]
    assert lot.verdicts() == ["yes"]


def test_a_return_in_a_lot_asks_for_its_truck(make_lot):
    lot = make_lot(2)
    done = run("record", *RETURN, *RECEIPTS, "--ucr", lot.ucr)
    assert lot.verdicts() == ["not_yet", "not_yet"]
    answer(done, "name them", lot.trucks[1])
    assert (lot.verdicts(), lot.partners_tasks()) == (["yes", "no"], [])


def test_keeping_the_refused_trucks_warns_if_the_refusal_has_no_list(make_lot):
    lot = make_lot(2)
    run("record", *RETURN, *RECEIPTS, "--ucr", lot.ucr)
    first = run("assign", NUMBER, lot.trucks[1], "--keep-refused")
    assert "no list to keep" in first.stderr
    assert lot.verdicts() == ["yes", "no"]
    second = run("assign", NUMBER, lot.trucks[0], "--keep-refused")
    assert "no list to keep" not in second.stderr
    assert lot.verdicts() == ["no", "no"]


def test_nothing_is_signed_on_a_ledger_that_lacks_the_required_versions(make_lot):
    lot = make_lot(1, MemoryPost(9))
    done = run("record", *RETURN, "--ucr", lot.ucr)
    assert done.exit_code == 1
    assert "must first activate declaration 7" in done.stderr
    assert lot.view()["imports"] == []


def test_a_return_and_an_ordinary_file_cannot_share_a_number(make_lot):
    lot = make_lot(1)
    done = run("record", EXAMPLES / "cn-import.xml", "return.xml", *RECEIPTS, "--ucr", lot.ucr, "--without-values")
    assert (done.exit_code, lot.view()["imports"]) == (2, [])


@pytest.mark.parametrize("serial", [1, 2])
@pytest.mark.parametrize(("word", "verdict"), [("yes", "no"), ("no", "yes")])
def test_the_printed_answers_end_the_question_after_a_release(lot, serial, word, verdict):
    lot.declare(serial)
    done = run("release", number(serial), "--ucr", lot.ucr)
    assert "Do they stay refused?" in done.stderr
    done = answer(done, word, lot.trucks[0])
    if lot.partners_tasks():  # a reused number can need both ways of saying yes
        answer(done, word, lot.trucks[0])
    assert (lot.verdicts(), lot.partners_tasks()) == ([verdict] * 2, [])


@pytest.mark.parametrize("serial", [1, 2])
def test_a_printed_answer_frees_only_some_of_the_refused_trucks(lot, serial):
    lot.declare(serial)
    done = run("release", number(serial), "--ucr", lot.ucr)
    assert "With --none, all of these trucks are freed." in done.stderr
    answer(done, "only some", lot.trucks[1], dropped=lot.trucks[0])
    assert (lot.verdicts(), lot.partners_tasks()) == (["yes", "no"], [])


@pytest.mark.parametrize(("flag", "verdict"), [("--free", "yes"), ("--keep-refused", "no")])
def test_one_command_assigns_a_release_and_settles_every_refusal_of_its_truck(lot, flag, verdict):
    lot.declare(1, "cancel")
    lot.assign(1, 0)
    lot.declare(1, "release")
    assert run("assign", number(1), lot.trucks[0], "--latest", flag, "--ucr", lot.ucr).exit_code == 0
    assert (lot.verdicts(), lot.partners_tasks()) == ([verdict, "no"], [])


def test_a_script_that_names_a_refused_truck_frees_nobody_and_is_told_how_to(lot):
    lot.declare(2, "release")
    command = ("assign", number(2), lot.trucks[0], "--ucr", lot.ucr)
    question, _ = json.loads(run(*command, "--json").stdout)["questions"]
    assert ("--free" in question, lot.verdicts()) == (True, ["no", "no"])
    assert results(*command, "--free") == (0, ["already_recorded", "recorded"])
    assert lot.verdicts() == ["yes", "no"]


@pytest.mark.parametrize(("typed", "verdict"), [(True, "yes"), (False, "no")])
def test_an_officer_at_a_terminal_is_asked(lot, monkeypatch, typed, verdict):
    monkeypatch.setattr(inbound, "_has_terminal", lambda: True)
    monkeypatch.setattr(click, "confirm", lambda *_, **__: typed)
    lot.declare(2, "control")
    run("assign", number(2), lot.trucks[0], "--ucr", lot.ucr)
    lot.do("release", 2)
    assert lot.verdicts() == [verdict, "no"]


def test_freeing_on_the_cancellation_itself_signs_nothing(lot):
    assert run("assign", number(1), lot.trucks[0], "--free", "--ucr", lot.ucr).exit_code == 2
    assert lot.verdicts() == ["no", "no"]


@pytest.mark.parametrize("tonnes", [30, 300])
def test_whoever_releases_contradicting_figures_is_told_how_to_correct_them(make_lot, tonnes):
    lot = make_lot(1)
    lot.declare(1, tonnes=tonnes)
    done = run("release", number(1), "--ucr", lot.ucr)
    assert (done.exit_code, "--amend" in done.stderr) == (0, tonnes == 300)


def test_the_receipts_of_a_return_are_reported_as_no_decision(make_lot):
    lot = make_lot(1)
    run("record", *RETURN, "--ucr", lot.ucr)
    done = run("record", *RECEIPTS, "--ucr", lot.ucr)
    assert "but about a direct return" in done.output
    assert (done.exit_code, lot.verdicts()) == (0, ["no"])


def test_a_refusal_of_a_returned_trip_asks_to_free_the_next_truck(make_lot):
    lot = make_lot(0, tonnes=60)
    returned = lot.post.trip(lot.ucr, "started")
    lot.post.do("end", KZ, returned, {"result": "returned", **WHY})
    lot.trucks.append(lot.post.trip(lot.ucr, "discharged"))
    lot.declare(1, "cancel")

    done = run("assign", number(1), returned, "--ucr", lot.ucr)

    assert lot.verdicts() == ["not_yet"]
    assert f"comity inbound free {lot.ucr}" in done.stderr
