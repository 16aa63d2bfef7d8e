"""An error in what an archive's index derives from one record costs that record, and every answer names it."""

import json
from contextlib import contextmanager

import pytest

from comity._contracts.queries.archive_index import figures, set_aside, terms
from comity._contracts.queries.figures import shares
from comity._ledger.archive.checked_store import CheckedStore
from comity._ledger.store.interface import StoreUnavailable
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.harnesses.signed_chain import POLICY
from tests.support.odd_records import histories as h
from tests.support.plugins.contained_errors import PlantedError, expected
from tests.support.tables.set_aside import DECLARATION, MOVEMENT, two_trips

DAYS = ("--from", "2026-12-01", "--to", "2026-12-31")
QUESTIONS = {
    "trade": ("trade", "--from", "2026-12", "--to", "2026-12"),
    "traffic": ("traffic", *DAYS),
    "dwell": ("dwell", *DAYS),
    "find": ("find", "kz/declarant/agro", "--archive"),
}


def after_it_has_written(owner, name, concerns_record, error):
    """Return what to patch so that a function raises an error for one record, once it has done all its work."""
    function = getattr(owner, name)

    def broken(*arguments):
        result = function(*arguments)
        if concerns_record(*arguments):
            raise error
        return result

    return owner, name, broken


@contextmanager
def planted(place, error=PlantedError):
    patches = {
        "declaration": (figures.Figures, "_replace", lambda _, key, share: key == DECLARATION and share),
        "movement": (figures.Figures, "_replace", lambda _, key, share: key == MOVEMENT and share),
        "dwell": (figures.Figures, "_measure", lambda _, statement, *__: statement.sub == h.MRN),
        "terms": (terms, "search_terms", lambda _, subject, *__: subject == h.UCR),
    }
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(*after_it_has_written(*patches[place], error))
        yield


def count_in(question, answer):
    """Return how many declarations or trips an answer has."""
    if question == "trade":
        return sum(each["declarations"] for each in answer["figures"])
    if question == "dwell":
        return max(each["all"]["count"] for each in answer["figures"] if each["interval"] == "border")
    if question == "find":
        return sum(each["contract"] == "declaration" for each in answer["found"])
    return answer["trucks"]


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("two-trips")
    two_trips().export(folder / "archive")
    (folder / "a.policy").write_bytes(POLICY)
    return folder


@pytest.fixture
def ask(folder, tmp_path):
    def ask(question, *options, status=0):
        common = (folder / "archive", "--policy", folder / "a.policy", "--index", tmp_path, "--allow-partial", "--json")
        result = run_command(*QUESTIONS[question], *common, *options, status=status)
        return (None if status else json.loads(result.stdout)), result.stderr

    return ask


@pytest.mark.parametrize(
    ("place", "question", "record"),
    [
        ("declaration", "trade", DECLARATION),
        ("movement", "traffic", MOVEMENT),
        ("dwell", "dwell", MOVEMENT),
        ("terms", "find", DECLARATION),
    ],
)
def test_a_planted_error_costs_one_record_until_the_next_release(ask, monkeypatch, place, question, record):
    whole, _ = ask(question, "--no-index")
    assert (count_in(question, whole), "set_aside" in whole) == (2, False)
    with planted(place):
        ask(question)
    answer, warnings = ask(question)  # from the stored index
    assert (count_in(question, answer), answer["set_aside"]) == (1, [record])
    assert f"warning: this answer may lack {record}" in warnings

    monkeypatch.setattr(set_aside, "current_release", lambda: "99.0.0")
    answer, warnings = ask(question)
    assert answer == whole
    assert "building the index anew" in warnings


@pytest.mark.parametrize(("place", "question"), [("declaration", "trade"), ("movement", "traffic"), ("dwell", "dwell")])
def test_a_record_that_was_counted_is_set_aside_and_comes_back_when_it_changes(ask, place, question):
    marks = two_trips().marks
    ask(question, "--size", marks["escort.start"])
    with planted(place):
        answer, _ = ask(question, "--size", marks["declaration.declare_import"])
    assert (count_in(question, answer), len(answer["set_aside"])) == (1, 1)
    assert ask(question)[0] == ask(question, "--no-index")[0]


@pytest.mark.parametrize("share", [{b"t\x00": (0.5,)}, {b"t\x00": (object(),)}])
def test_a_share_that_cannot_be_stored_exactly_is_set_aside(ask, monkeypatch, share):
    monkeypatch.setattr(figures, "_movement_share", lambda _: share)
    with expected(TypeError):
        assert ask("traffic")[0]["set_aside"] == [MOVEMENT, f"escort/{c.make_mrn(2)}"]


def test_the_bound_on_a_share_is_that_of_the_validators(ask, monkeypatch):
    monkeypatch.setattr(shares, "MAX_SHARE", 1)
    with expected(shares.ShareOutOfRange):
        answer, _ = ask("trade")
    assert (answer["figures"], DECLARATION in answer["set_aside"]) == ([], True)


def test_a_term_that_could_not_be_read_back_is_set_aside(ask, monkeypatch):
    def search_terms(kind, subject, *rest):
        return {("name", "a\x00b"): None} if subject == h.UCR else original(kind, subject, *rest)

    original = terms.search_terms
    monkeypatch.setattr(terms, "search_terms", search_terms)
    with expected(ValueError):
        assert ask("find")[0]["set_aside"] == [DECLARATION]


@pytest.mark.parametrize("place", ["movement", "dwell", "terms"])
def test_a_failure_of_the_store_ends_the_command_and_sets_nothing_aside(ask, place):
    with expected(Exception), planted(place, StoreUnavailable("the disk is full")):
        assert "the disk is full" in ask("traffic", status=3)[1]
    assert ask("traffic")[0] == ask("traffic", "--no-index")[0]


def test_undone_writes_leave_the_store_as_it_was():
    def write_and_fail():
        with store.undone_on_error():
            for key in (b"committed", b"pending", b"deleted", b"new", b"new"):
                store.put(key, b"undone")
            raise PlantedError

    store = CheckedStore(None, b"secret")
    store.put(b"committed", b"1")
    store.put(b"deleted", b"2")
    store.commit()
    store.put(b"pending", b"3")
    store.put(b"deleted", None)
    with pytest.raises(PlantedError):
        write_and_fail()
    store.commit()
    assert dict(store.iterate(b"", b"\xff")) == {b"committed": b"1", b"pending": b"3"}
    store.close()
