"""After every statement of a random history, each trip's rows give the verdict that the whole state gives."""

import pytest

from comity._api.documents.certificates.builder import Contents, related_states
from comity._contracts.declaration import consignment
from comity._contracts.verdict.movement import summarise_in_state, summarise_shown
from comity._contracts.verdict.remark import verdict_of
from comity._contracts.verdict.remarks import of_movement
from tests.support.border_model.checks import end_truthfully
from tests.support.border_model.day import RandomDay
from tests.support.contracts.documents import PLANTS
from tests.support.contracts.freight import a_moment, on_paper
from tests.support.harnesses.memory_post import CN, KZ, KZ_SYSTEM, WHY, MemoryPost, T
from tests.support.lots import checks, mishaps, second_attempts, stories
from tests.support.lots.lot import number
from tests.support.lots.year import Year
from tests.support.proofs.standings import whole_records

_ROUTINE = ("plan", "seal", "start", "reach_border", "offer", "arrive")
# Every topic that a declaration or a document can give a truck. `lifted_refusal` needs statements, or a display row.
_SHARED_TOPICS = {
    *("declaration", "recognition", "later_recognition", "request", "note", "objection", "breach"),
    *("import", "unassigned_import", "import_procedure", "figures", "import_total"),
    *("document", "later_approval", "approval_note", "set_aside", "use", "inspection", "inspection_finding"),
}


def kinds(remarks):
    return {(each.topic, each.value, each.resolved) for each in remarks if each.topic != "lifted_refusal"}


class Comparison:
    """Compares after each statement of any `MemoryPost`, which it puts under the contract `standing`."""

    def __init__(self, monkeypatch):
        self.topics = set()
        self.trips = {}  # what each was last compared with
        send = MemoryPost.send

        def send_and_compare(post, kind, *more, **options):
            post.ledger.under("standing", 1)
            outcome = send(post, kind, *more, **options)
            if kind.removeprefix("escort.") not in _ROUTINE:
                for key in [each for each in post.state.records if each.startswith("escort/")]:
                    self._compare(post.movement(key.removeprefix("escort/")), post.state)
            return outcome

        monkeypatch.setattr(MemoryPost, "send", send_and_compare)
        # The models' own checks have their own tests.
        monkeypatch.setattr(checks, "broken_promises", lambda *_: ())
        monkeypatch.setattr(checks, "routine_obstacle", lambda *_: None)

    def _compare(self, movement, state):
        mrn = movement.plan.mrn
        printed = related_states(movement, state, Contents.DISPLAYS)
        inputs = (state.get(f"escort/{mrn}"), printed, whole_records(movement, state))
        if self.trips.get(mrn) == inputs:
            return
        self.trips[mrn] = inputs
        truth = summarise_in_state(movement, state).remarks
        self.topics |= {each.topic for each in set(truth) - set(of_movement(movement))}
        assert kinds(summarise_shown(movement, printed).remarks) == kinds(truth)
        standings = related_states(movement, state, Contents.STANDINGS)
        assert verdict_of(summarise_shown(movement, standings).remarks) == verdict_of(truth)
        for dropped in standings if verdict_of(truth) != "yes" else ():
            rest = {key: raw for key, raw in printed.items() if key != dropped}
            assert verdict_of(summarise_shown(movement, rest).remarks) != "yes", dropped
        shown = b"".join(filter(None, printed.values()))
        others = (key[7:] for key in state.records if key.startswith("escort/") and key[7:] != mrn)
        assert [other for other in others if other.encode() in shown] == []


def day(escort, seed):
    made = RandomDay(escort, seed)
    for _ in range(45):
        made.act()
    end_truthfully(made)


def year(seed):
    made = Year(MemoryPost(phytosanitary="10"), seed, has_new_versions=True)
    for _ in range(60):
        made.act()


def rare_events(seed):
    """Play what the models seldom reach, such as an overdraft, inspections and a narrower replacement."""
    post = MemoryPost(phytosanitary="10")
    health, exports = post.certificate(30), (post.wheat(30), post.wheat(30))
    first, crossed_ms = on_paper(post, exports[0]), a_moment(post)
    second = post.trip(exports[1], "at_border")
    post.rule(first, "delivered", handed_over_ms=crossed_ms, goods_g=30 * T)
    for event in ("turn_back", "discharge") if seed % 2 else ():
        post.do(event, KZ, second, WHY)
    post.inspect(first, "I-1", "scan", ("differs", "inconclusive")[seed // 2 % 2], findings=[{"code": "other"}])
    post.do("document.withdraw", PLANTS, health, {"reason_code": "health"})
    post.certificate(90, "2", replaces=health, **({}, {"ucr": exports[0]}, {"ucr": exports[1]})[seed % 3])
    post.do("document.withdraw", KZ_SYSTEM, "inspection/KZ/I-1", WHY)
    post.say("declaration.invalidate", KZ, exports[1], {"reason": "not exported"})
    for serial in (1, 2):
        figures = {"goods": [{"hs": "100199", "mass_g": 30 * T}]}
        post.do("declaration.declare_import", CN, exports[0], {"number": number(serial), "figures": figures})
        post.do("declaration.release_import", CN, exports[0], {"number": number(serial), "guarantee": True})


PLAYS = {
    "rare events": rare_events,
    "years": year,
    "years under earlier contracts": checks.play_seed,
    "careless buyers": checks.play_careless_buyers,
    "mishaps": lambda seed: mishaps.LotWithMishap(MemoryPost(phytosanitary="10"), 5 * seed).play(),
    "second attempts": lambda seed: second_attempts.Story(MemoryPost(), seed).play(),
    "days": lambda seed: day(12, seed),
    "days under escort 5 and 7": lambda seed: day(5 + 2 * (seed % 2), seed),
}


@pytest.mark.parametrize("name", PLAYS)
def test_the_rows_of_one_history_give_the_verdicts_of_the_whole_state(monkeypatch, name):
    comparison = Comparison(monkeypatch)
    PLAYS[name](1)
    assert comparison.trips


def test_many_histories_reach_every_shared_topic(monkeypatch):
    comparison = Comparison(monkeypatch)
    for play in PLAYS.values():
        for seed in range(12):
            play(seed)
    monkeypatch.setattr(consignment, "MAX_GONE_KEPT", stories.FEW_LOADS_KEPT[1])
    for story in stories.STORIES:
        list(story(MemoryPost(9, phytosanitary="10")))
    assert _SHARED_TOPICS - comparison.topics == set()
