"""A command warns of the doubt that it raises, and asks the importing side whether the lot may go on."""

from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from comity._contracts.queries.signing_warnings import IN_DOUBT
from comity._ledger.statement import parse_statement
from comity._nodes.cli import lot_question, session
from comity._nodes.cli.declarations import inbound
from tests.support.commands import run_command
from tests.support.contracts.documents import PLANTS
from tests.support.contracts.tales import key_of
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.memory_post import CN, KZ
from tests.support.lots.checks import verdict
from tests.support.lots.lot import number
from tests.support.lots.mishaps import freeing_tasks
from tests.support.lots.objections import turn_back

HARMLESS = "a technical reason"


@pytest.fixture
def border(monkeypatch, tmp_path):
    """Yield a post, and a function that runs a command as one of its participants."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "key").touch()
    monkeypatch.setattr("comity._nodes.cli.connection._gateway_status", lambda: None)
    monkeypatch.setattr("comity._nodes.cli.connection.command_ledger", lambda _: None)
    with local_gateway("cn-gacc", IndexedPost()) as gateway:

        def run(who, *arguments, answer=None):
            def send(_client, raw):
                statement = parse_statement(raw)
                gateway.border.do(statement.kind, who, statement.sub, statement.payload)
                return SimpleNamespace(id=statement.id_hex, index=0)

            for module in (session, inbound):
                monkeypatch.setattr(module, "open_client", lambda *_: nullcontext(gateway.client(who)))
                monkeypatch.setattr(module, "private_key", lambda _: key_of(who))
                monkeypatch.setattr(module, "send_one", send)
            monkeypatch.setattr(lot_question, "_has_terminal", lambda: answer is not None)
            signer = ("--gateway", "http://127.0.0.1:1", "--as", who, "--key", "key")
            done = run_command(*arguments, *signer, input=answer)
            assert done.exit_code == 0, done.output
            return done

        yield gateway.border, run


@pytest.mark.parametrize(
    ("options", "answer", "expected"),
    [
        (["--lot", "go-on"], None, "yes"),
        (["--lot", "wait"], None, "not_yet"),
        ([], None, "not_yet"),
        ([], "\ngo-on\n", "yes"),
        ([], "\nwait\n", "not_yet"),
    ],
)
@pytest.mark.parametrize(("command", "stage"), [("refuse-handover", "offered"), ("send-back", "handed_over")])
def test_whoever_objects_answers_for_the_lot(border, command, stage, options, answer, expected):
    post, run = border
    ucr = post.declare(300)

    done = run(CN, "movement", command, post.trip(ucr, stage), "--reason-code", "health", *options, answer=answer)

    assert verdict(post, post.trip(ucr, "discharged")) == expected
    assert bool(freeing_tasks(post, ucr)) == (expected == "not_yet")
    assert ("comity inbound free" in done.stderr) == (not options and answer is None)


def test_a_refused_import_asks_too(border):
    post, run = border
    ucr = post.declare(300)
    mrn = post.trip(ucr, "handed_over")
    post.do("declaration.declare_import", CN, ucr, {"number": number(1)})
    post.do("declaration.assign_import", CN, ucr, {"number": number(1), "movements": [mrn]})

    run(CN, "inbound", "cancel", number(1), "--ucr", ucr, "--reason", "pests", "--refused", "--lot", "go-on")

    assert [verdict(post, each) for each in (mrn, post.trip(ucr, "discharged"))] == ["no", "yes"]


@pytest.mark.parametrize("is_released", [True, False])
def test_a_cancellation_names_the_trucks_that_lose_their_release(border, is_released):
    post, run = border
    ucr = post.declare(300)
    mrn = post.trip(ucr, "handed_over")
    post.do("declaration.declare_import", CN, ucr, {"number": number(1)})
    if is_released:
        post.do("declaration.release_import", CN, ucr, {"number": number(1)})

    done = run(CN, "inbound", "cancel", number(1), "--ucr", ucr, "--reason", "mistyped", "--not-refused")

    assert (f"these trucks lose their release: {mrn};" in done.stderr) == is_released


@pytest.mark.parametrize(("answer", "expected"), [(None, "not_yet"), ("go-on\n", "yes")])
def test_only_a_person_who_has_seen_the_other_objections_closes_them(border, answer, expected):
    post, run = border
    ucr = post.declare(300)
    earlier, mrn = turn_back(post, ucr), post.trip(ucr, "offered")

    done = run(CN, "movement", "refuse-handover", mrn, "--reason-code", "health", "--lot", "go-on", answer=answer)

    assert f"would also close this: goods of {earlier} were sent home" in done.stderr
    assert verdict(post, post.trip(ucr, "discharged")) == expected


@pytest.mark.parametrize(
    ("options", "is_warned"),
    [
        (["end", "--result", "returned", "--reason-code", "quota"], True),
        (["end", "--result", "returned", "--reason-code", "vehicle_fault"], False),
        (["amend", "--mass", "43t", "--reason", "It was mistyped."], True),
        (["amend", "--mass", "43t", "--reason-code", "data_error"], False),
    ],
)
def test_the_exporting_side_is_warned_and_not_asked(border, options, is_warned):
    post, run = border
    ucr = post.declare(300)

    done = run(KZ, "movement", options[0], post.trip(ucr, "at_border"), *options[1:], answer="go-on\n")

    assert (IN_DOUBT in done.stderr, HARMLESS in done.stderr) == (is_warned, is_warned)
    assert verdict(post, post.trip(ucr, "discharged")) == ("not_yet" if is_warned else "yes")


def test_no_reason_is_suggested_where_none_would_help():
    post = IndexedPost()
    ucr = post.declare(300)
    mrn = post.trip(ucr, "at_border")
    post.do("note", KZ, mrn, {"kind": "laboratory", "pending": True})
    ending = {"result": "returned", "reason_code": "quota"}

    with local_gateway("kz-kgd", post) as gateway:
        assert gateway.client(KZ)._trial("escort.end", mrn, ending)["warnings"] == [IN_DOUBT]


def test_an_agency_is_warned_of_a_withdrawal():
    post = IndexedPost()
    post.enrol(PLANTS, "agency", document_kinds=["phytosanitary"])
    spare = post.certificate(30, ucr=post.declare(300, hs="100199"))

    with local_gateway("kz-kgd", post) as gateway:
        trial = gateway.client(PLANTS)._trial("document.withdraw", spare, {"reason_code": "data_error"})

    assert trial["warnings"] == [IN_DOUBT]


def test_a_freeing_shows_every_truck_that_it_frees():
    post = IndexedPost()
    ucr = post.declare(3000)
    turn_back(post, ucr)
    trucks = [post.trip(ucr, "discharged") for _ in range(70)]

    with local_gateway("cn-gacc", post) as gateway:
        assert gateway.client(CN)._objections(ucr)["waiting"] == trucks
