"""Compares the verdicts of a year with its world, after every event."""

from comity._api.connect.config import ROUTINE_STEPS, Routine, RoutineRule
from comity._api.connect.errors import NotRoutineError
from comity._api.connect.routine.decision import RoutineJudge
from comity._contracts.verdict.movement import summarise_in_state
from comity._contracts.verdict.remark import verdict_of
from tests.support.harnesses.memory_post import MemoryPost, T
from tests.support.lots.careless_buyers import CarelessYear
from tests.support.lots.world import REFUSED
from tests.support.lots.year import Year

EVENTS = 60
IMPORT_WEIGHTS = {
    "send_truck": 3,
    "declare_import": 1,
    "decide_import": 4,
    "assign_import": 2,
    "answer_question": 2,
    "declare_again": 3,
    "reuse_number": 2,
    "return_goods": 0.2,
}


def verdict(post, mrn):
    return verdict_of(summarise_in_state(post.movement(mrn), post.state).remarks)


def own_verdict(post, mrn):
    """Return the verdict without the doubt about other trucks' goods, which `mishaps` has a model of."""
    remarks = summarise_in_state(post.movement(mrn), post.state).remarks
    return verdict_of([each for each in remarks if each.topic != "objection"])


def routine_obstacle(post, mrn):
    """Return why Kazakhstan's connector leaves a truck's next step to an officer, or None."""
    rules = Routine(dict.fromkeys(ROUTINE_STEPS, RoutineRule(needs_attested_tare=False)))
    judge = RoutineJudge(rules, "kz-kgd", {"kz-kgd": "KZ", "cn-gacc": "CN"}, post.state, post.now_ms)
    try:
        assert judge.next_step(f"escort/{mrn}", post.movement(mrn)) is not None
    except NotRoutineError as error:
        return str(error)
    return None


def broken_promises(year, truck):
    post = year.post
    summary = summarise_in_state(post.movement(truck.mrn), post.state)
    answer = own_verdict(post, truck.mrn)
    faults = list(truck.faults())
    if answer == "yes":
        yield from (f"yes with {fault}" for fault in faults)
    if answer == "no" and not (faults or truck.has_flooded_papers()):
        if not truck.misleading_exports():
            yield f"no without a fault of its own ({summary.adverse[0].topic})"
        # Until every load is decided, a release under a new number looks like that of another truck.
        decided = [export for export in truck.misleading_exports() if export.is_decided]
        if year.has_new_versions and not all(_asks_about_imports(post, export) for export in decided):
            yield "a false no in nobody's queue"
    is_named_as_refused = any(each.is_assigned for each in truck.imports("refused", "returned"))
    if answer != "no" and is_named_as_refused:
        yield "an assigned refusal is not a no"
    if answer == "not_yet" and not truck.is_undecided():
        yield "not yet with nothing to wait for"
    if answer == "not_shown" and not truck.has_flooded_papers():
        yield "not shown with a whole record"
    if summary.masses_g != {"crossed": sum(truck.tonnes.values()) * T}:
        yield "a false account"
    if answer == "not_yet" and year.has_new_versions and not _has_task(post, truck):
        yield "not yet in nobody's queue"


def _asks_about_imports(post, export):
    """Until an officer has said whose goods were destroyed, a release cannot be told from that truck's."""
    tasks = post.tasks("declaration", post.declaration(export.ucr))
    return any(task.event in ("assign_import", "cancel_import") for task in tasks)


def _has_task(post, truck):
    tasks = list(post.tasks("escort", post.movement(truck.mrn)))
    for export in truck.tonnes:
        tasks += post.tasks("declaration", post.declaration(export.ucr))
    return any(task.event != "clear" for task in tasks)


def _has_own_obstacle(truck):
    """A cancellation that names no truck may be about this one."""
    return truck.has_flooded_papers() or any(
        export.asks_invalidation or export.pending_note or export.unassigned("deleted", *REFUSED)
        for export in truck.tonnes
    )


def play(year, *, activation=None, after_event=lambda: None):
    """Return each promise that the year breaks, with the story up to that point. `activation` is an event's number."""
    broken = {}

    def report(promise, truck):
        broken.setdefault(promise, "\n".join((*year.log, f"{truck.mrn}: {promise}")))

    def check_start(truck):
        if not _has_own_obstacle(truck) and routine_obstacle(year.post, truck.mrn):
            report("another truck's news stops a routine start", truck)

    def check():
        for truck in year.trucks:
            for promise in broken_promises(year, truck):
                report(promise, truck)
        after_event()

    year.before_start = check_start
    for number in range(EVENTS):
        before = year.post.now_ms
        if number == activation:
            year.post.under("declaration", 5).under("escort", 9)
            year.has_new_versions = True
            year.replaces_declarations = True
        year.act()
        if year.post.now_ms != before or number == activation:
            check()
    if year.has_new_versions:
        year.work_the_queues()
        check()
        for truck in year.trucks:
            if own_verdict(year.post, truck.mrn) == "not_yet":
                report("not yet after every task is done", truck)
            if own_verdict(year.post, truck.mrn) == "not_shown" and not truck.has_flooded_papers():
                report("not shown after every task is done", truck)
        year.release_the_rest()
        check()
        year.work_the_queues()
        check()
        for truck in year.trucks:
            is_in_order = not any(truck.faults()) and not truck.has_flooded_papers()
            if is_in_order and own_verdict(year.post, truck.mrn) != "yes":
                report("no yes after every import is decided and every task is done", truck)
    return broken


def play_seed(seed):
    """Odd seeds begin under the contracts of 0.8.0, and activate the new ones on the way."""
    if seed % 2 == 0:
        return play(Year(MemoryPost(9, phytosanitary="10"), seed, has_new_versions=True))
    year = Year(MemoryPost(8, phytosanitary="10"), seed, has_new_versions=False)
    return play(year, activation=seed % EVENTS)


def play_one_export(seed):
    """Play only trucks and imports, because a whole year seldom refuses, assigns, reuses and releases one number."""
    year = Year(MemoryPost(9, phytosanitary="10"), seed, has_new_versions=True)
    year.weights = IMPORT_WEIGHTS
    return play(year)


def play_careless_buyers(seed):
    year = CarelessYear(MemoryPost(9, phytosanitary="10"), seed)
    year.weights = IMPORT_WEIGHTS | {"retype_import": 2, "store_goods": 1, "declare_destruction": 1}
    if seed % 2:  # many small exports, because a single truck has rules of its own
        year.weights |= {"declare_export": 3}
    return play(year)


def play_without_activation(seed):
    year = Year(MemoryPost(8, phytosanitary="10"), seed, has_new_versions=False)
    year.replaces_declarations = True
    return play(year)
