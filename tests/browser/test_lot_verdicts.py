"""The command, the browser's verifier, the audit and the tables give each truck of a lot the same verdict."""

import json
from collections import Counter
from functools import partial
from types import SimpleNamespace

import pytest

from comity._contracts.audit.movement_review import MovementReviewer
from tests.support.browser.cases import Case
from tests.support.browser.modules import assert_same_answers, run
from tests.support.commands import run_command
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.signed_chain import POLICY, SignedChain
from tests.support.lots.checks import play, verdict
from tests.support.lots.lot import Lot
from tests.support.lots.mishaps import MISHAPS, LotWithMishap
from tests.support.lots.readers import readers_of
from tests.support.lots.second_attempts import Story
from tests.support.lots.stories import FEW_LOADS_KEPT, STORIES
from tests.support.lots.year import Year
from tests.support.releases.history import RELEASES, Checkout

VERIFY = """
import json, pathlib
from comity.verify import Context, verify_file
def answer(path):
    try:
        return verify_file(path.read_bytes(), "", Context(pathlib.Path("policy").read_bytes(), 0)).assessment.in_order
    except TypeError:
        return "fails"
pathlib.Path("answers").write_text(json.dumps([answer(each) for each in sorted(pathlib.Path().glob("*.crossing"))]))
"""


@pytest.fixture
def readers(tmp_path):
    with readers_of(IndexedPost(9, phytosanitary="10"), tmp_path) as found:
        yield found


class Comparison:
    def __init__(self, readers):
        self.readers = readers
        self.cases = []
        self.verdicts = {}
        self.records = {}

    def after_event(self, trucks):
        readers = self.readers
        readers.catch_up()
        expected = {mrn: verdict(readers.post, mrn) for mrn in trucks}
        cases = [Case(mrn, readers.certificate(mrn)) for mrn in trucks]
        assert {case.name: case.expected().assessment.in_order for case in cases} == expected
        assert readers.tabled_verdicts() == expected
        adverse = {mrn for mrn in trucks if expected[mrn] == "no"}
        assert {mrn for mrn in adverse if self.verdicts.get(mrn) != "no"} <= self.listed_by_audit() <= adverse
        self.cases += cases
        self.verdicts = expected

    def listed_by_audit(self):
        """Return the trucks that the audit of the period since the last event lists."""
        records = dict(self.readers.post.state.records)
        reviewer = MovementReviewer()
        reviewer.in_period(self.records, [key for key in records if records[key] != self.records.get(key)])
        self.records = records
        state = SimpleNamespace(get=records.get, records=lambda: ((key.encode(), raw) for key, raw in records.items()))
        return {each.mrn for each in reviewer.of_period(state).worst}

    def finish(self, node, folder):
        assert_same_answers(self.cases, run(node, self.cases, folder))
        (folder / "policy").write_bytes(POLICY)
        post = self.readers.post
        SignedChain.export_for_audit(SimpleNamespace(chain=post.chain, time_ms=post.now_ms), folder / "audited")
        audit = run_command("audit", folder / "audited", "--policy", folder / "policy", "--jobs", 1, "--json")
        assert json.loads(audit.stdout)["movements"]["verdicts"] == Counter(self.verdicts.values())


@pytest.mark.parametrize("story", STORIES)
def test_all_readers_agree_after_each_step_of_a_story(story, readers, node, tmp_path, monkeypatch):
    monkeypatch.setattr(*FEW_LOADS_KEPT)
    comparison = Comparison(readers)
    for trucks, _ in story(readers.post):
        comparison.after_event(trucks)
    comparison.finish(node, tmp_path)


@pytest.mark.parametrize("seed", [3, 4])
def test_all_readers_agree_after_each_event_of_a_year(seed, readers, node, tmp_path):
    comparison = Comparison(readers)
    year = Year(readers.post, seed, has_new_versions=True)
    assert not play(year, after_event=lambda: comparison.after_event([truck.mrn for truck in year.trucks]))
    comparison.finish(node, tmp_path)


@pytest.mark.parametrize("first", range(0, 500, 50))
def test_both_verifiers_agree_on_second_attempts(first, node, tmp_path):
    cases = []
    for seed in range(first, first + 50):
        folder = tmp_path / str(seed)
        folder.mkdir()
        with readers_of(IndexedPost(), folder) as readers:
            story = Story(readers.post, seed)
            story.play(after_action=partial(add_changed_cases, story, readers, {}, cases))
            for load in story.loads:
                remarks = Case("", readers.certificate(load.trip.mrn)).expected().assessment.remarks
                # A refusal that did not name the truck shows as a resolved cancellation.
                shows_lifting = {("lifted_refusal", False), ("import", True)} & {(e.topic, e.resolved) for e in remarks}
                # Rows show nothing of the truck that had the load before, so the later one shows only its freeing.
                is_second_attempt = len(load.trips) > 1
                shows_freeing = is_second_attempt and ("objection", "freed") in {(e.topic, e.value) for e in remarks}
                assert shows_lifting or shows_freeing or not load.was_freed or story.refusals_of(load), seed
    assert_same_answers(cases, run(node, cases, tmp_path))


@pytest.mark.parametrize("seeds", [(1, 8, 24), range(4 * len(MISHAPS))], ids=["few", "many"])
def test_both_verifiers_agree_on_lots_with_a_mishap(seeds, node, tmp_path):
    cases = []
    for seed in seeds:
        folder = tmp_path / str(seed)
        folder.mkdir()
        with readers_of(IndexedPost(phytosanitary="10"), folder) as readers:
            lot = LotWithMishap(readers.post, seed)
            lot.play(after_step=partial(add_cases_of_lot, lot, readers, cases))
    assert_same_answers(cases, run(node, cases, tmp_path))


def add_cases_of_lot(lot, readers, cases):
    readers.catch_up()
    tabled = readers.tabled_verdicts()
    for mrn in tabled:
        cases.append(Case(mrn, readers.certificate(mrn)))
        assert cases[-1].expected().assessment.in_order == verdict(readers.post, mrn) == tabled[mrn]


def add_changed_cases(story, readers, known, cases):
    """Add the certificate of each truck whose verdict, stage or imports have changed."""
    readers.catch_up()
    for trip, answer in story.verdicts().items():
        facts = (answer, trip.stage, trip.ucr, readers.post.declaration(trip.ucr).all_imports)
        if known.get(trip.mrn) != facts:
            known[trip.mrn] = facts
            cases.append(Case(trip.mrn, readers.certificate(trip.mrn)))
            assert cases[-1].expected().assessment.in_order == answer


def test_the_verifiers_of_0_8_0_never_call_an_assigned_refusal_in_order(readers, node, tmp_path):
    release = Checkout(RELEASES["0.8.0"], tmp_path / "release")
    lot = Lot(post=readers.post)
    cases = []

    def keep_certificate():
        readers.catch_up()
        cases.append(Case(f"{len(cases)}.crossing", readers.certificate(lot.trucks[0])))
        (release.folder / cases[-1].name).write_bytes(cases[-1].file)

    lot.declare(1)
    keep_certificate()
    lot.do("cancel", 1)
    lot.assign(1, 0)
    lot.declare(2, "release")
    keep_certificate()
    lot.declare(1)
    keep_certificate()
    reports = run(node, cases, tmp_path, release.folder / "tests/browser/run.mjs")
    assert [each["assessment"]["in_order"] for each in reports] == ["yes", "no", "no"]
    (release.folder / "policy").write_bytes(POLICY)
    release.python("-c", VERIFY)
    assert json.loads((release.folder / "answers").read_text()) == ["yes", "fails", "fails"]
