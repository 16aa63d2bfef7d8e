"""Decides whether a record's next step is routine. It reads only the verified state, and signs nothing.

## Routine steps

A connector with a `customs.system` key can take four steps for its authority. It takes a step only if its configuration
file has a section for that step:

```toml
[routine]
secret_file = "routine.secret"        # from `comity connect secret`; needed for officer_percent
cancels_unused_plans = true

[routine.plan]
carriers = ["kz/zhetysu-trans"]       # any step can be limited to carriers, posts and goods
receivers = ["cn/baketu-logistics"]   # whom a carrier may make liable, besides itself

[routine.plan.trucks]                 # the computers of each carrier's unmanned trucks
"kz/zhetysu-trans" = ["kz/truck/t-9*"]

[routine.plan.yards]                  # by declarant, carrier or receiver
"kz/zhetysu-trans" = ["KZ/ELEVATOR-7@46700000,82700000", "CN/MILL-2@46740000,82950000"]

[routine.start]
posts = ["KZ/BAKHTY"]                 # the post of exit or of entry
officer_percent = 5

[routine.unload]
goods = ["10", "1101"]                # every tariff code must begin with one of these

[routine.clear]
```

| step | is taken when |
| --- | --- |
| `plan` | a carrier has requested a trip for [its own truck](#whose-truck-it-is), and one route of the corridor fits |
| `start` | the vehicle has weighed in on this trip, and any load is weighed and sealed |
| `unload` | terminals at the destination have read every seal intact, and have weighed the right net mass |
| `clear` | all goods of a declaration have left, on at most 64 trucks, which were all in order |

The connector does not `clear` an export while the importing side has an open task about
[an import whose figures contradict it](docs/reference/verdicts.md#imports). An officer still can.

The connector plans a carrier's request only if its declarations are released and recognised, and name that firm as
carrier or declarant. A declaration has one carrier at a time, so a declarant who uses several
[names each in turn](docs/guides/permits.md#name-each-carrier-in-turn). With `needs_named_carrier = false`, any carrier
may take goods whose declaration has none.

A yard [signs only for plans that name its place](docs/reference/terminals.md#what-a-yard-may-send). So in the setting
`yards`, list for each firm the places in both countries at which it loads and unloads. A request chooses among those of
its declarants, its carrier and its receiver, as with `--yard KZ/ELEVATOR-7`. It need not choose in a country where they
have only one. If they have several and it chooses none, an officer plans it. `comity connect check` fails for a yard
that is listed for no firm.

The connector's plans name no customs guarantee. They state no tare either, because the yard weighs the empty truck. As
an exception, they state an attested tare near or above 22 t, because the yard would otherwise take that vehicle for a
loaded one.

To record the unloading, the connector needs the net mass at the destination. That comes from a lane's `weigh_out`, or
from a terminal's `read` with `mass_g` and `tare_g` after the arrival.

A carrier may request a vehicle's next trip before its last plan on this side has started. The request waits until that
start, and is then planned. So if a request was sent twice by mistake, withdraw or decline the second.

The connector leaves anything unusual to the officers' queue, such as an open finding, an obstacle, an adverse fact, an
unanswered request or a step that an officer has undone. `comity connect status` says why. If the cause ends, the step
is taken within ten seconds. A release, a recognition and `discharge` are never routine steps.

If a bug keeps the connector from handling a record, it leaves that one to officers. If the connector cannot even read a
trip, it cannot rule out conflicts. Officers must then plan that vehicle's trips, and start every truck that shares a
vehicle, a container or a declaration with the unreadable trip. They also start a truck whose holds the gateway cannot
look up.

An officer must also start these trucks:

- one whose tare is not [attested](docs/reference/readings.md#the-register-of-vehicles). With
  `needs_attested_tare = false` in `[routine.start]`, an officer is needed only if the tare is implausible. It is
  implausible above 22 t, plus 5 t for each container. Without containers, it is also implausible if it is 2 t above or
  3 t below the lightest tare that this tractor and trailer have had. With that setting, a carrier can hide tonnes of
  goods by naming a new trailer;
- one that has loaded after a refused trip of its export was given up, until the importing side
  [closes the objections](docs/reference/declarations.md#freeing-trucks);
- one with a new container of [unusual tare](docs/reference/readings.md#containers);
- one that customs *kept back* under an earlier plan, so that its carrier cannot evade a check with a new request. A
  truck counts as kept back if that plan never started, and has an open finding, a step that an officer undid, or an
  officer's cancellation. A cancellation does not count if its reason is `trader_request`, `data_error`,
  `equipment_fault`, `vehicle_fault` or `outage`.

For availability, you can run several copies of the connector, each with its own `data` and the same sections. The
ledger takes each step once.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from comity._api.connect.config import Routine, RoutineRule
from comity._api.connect.errors import NotDueError, NotRoutineError
from comity._api.connect.followers.records import Intent
from comity._api.connect.routine.evidence import check_ready_to_start, check_tare, unloading_of
from comity._api.connect.routine.operators import LastStartOf, check_operator
from comity._api.connect.routine.plans import (
    check_plates,
    mrn_of,
    plan_of,
    requested_declaration,
    route_of,
    with_heavy_tare,
)
from comity._api.connect.routine.sampling import is_selected, replaced_by
from comity._api.connect.routine.unplanned import NotPlannedError, PlanNotDueError
from comity._api.connect.routine.unused_plans import CANCELLATION, due_ms, is_untouched, may_replace, request_of
from comity._api.documents.assessment_text import remark_text
from comity._contracts.corridors.in_force import corridor_in_state
from comity._contracts.declaration.additions import UNDER_CONTROL
from comity._contracts.declaration.consignment import remaining_g
from comity._contracts.declaration.import_conflicts import has_unconfirmed_conflict
from comity._contracts.declaration.import_decisions import Concern, decisions_on
from comity._contracts.declaration.objections import load_freeing
from comity._contracts.declaration.record import Declaration, load_declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import ARRIVED, DISCHARGED, Movement, load_movement
from comity._contracts.escort.rules.draft import RecordContext
from comity._contracts.escort.rules.queries import step_obstacles
from comity._contracts.escort.trip_request import Trip
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import read_parameters
from comity._contracts.kernel.trip_references import reference_of
from comity._contracts.kernel.working_set import StateView, WorkingSet
from comity._contracts.queries.trial import predict
from comity._contracts.queries.work import work_of
from comity._contracts.standing.exports import declared_items
from comity._contracts.verdict.movement import summarise
from comity._contracts.verdict.remark import Severity
from comity._contracts.verdict.standings import whole_state
from comity._ledger.statement import Statement

_NOTE = {"note": "Routine step."}
_UNLOADING_S = 4 * 3600
_AWAITED_BY_CLEARANCE_ONLY = ("dismissal", "import_procedure", "objection")


@dataclass(frozen=True)
class RoutineJudge:
    """Judges one state of the ledger. `selected` has the trucks that were selected for an officer and never started."""

    routine: Routine
    authority: str
    countries: Mapping[str, str]  # by authority
    state: StateView
    now_ms: int
    selected: Sequence[Movement] = ()
    kept_back: Sequence[Movement] = ()  # by a finding or an officer, before their start
    unstarted: Sequence[Movement] = ()
    requests: Sequence[Trip] = ()  # for the vehicles of `unstarted`
    participant: str = ""  # who signs
    last_start: LastStartOf = lambda _name: None

    @cached_property
    def _working(self) -> WorkingSet:
        return WorkingSet(self.state)

    def next_step(self, key: str, record: Trip | Movement | Declaration) -> Intent | None:
        """Return what to sign, or None if no step that is turned on is due. Raises NotRoutineError."""
        contract, _, subject = key.partition("/")
        if isinstance(record, Movement) and self._is_to_cancel(record):
            return Intent("escort.end", subject, f"routine cancel {subject}".encode(), CANCELLATION)
        tasks = [each for each in work_of(contract, record, self._working).tasks if each.by == self.authority]
        awaited = [each.events[0] for each in tasks if each.code != "second_answer"]
        step = next((each for each in awaited if each in self.routine.rules), None)
        if step is None:
            return None
        if others := [each for each in awaited if each != step]:
            raise NotRoutineError(f"it also waits for `{others[0]}`")
        rule, seed = self.routine.rules[step], f"routine {step} {subject}".encode()
        if is_selected(self.routine, step, subject):
            raise NotRoutineError("it is in the officers' share")
        if isinstance(record, Trip):
            return Intent("escort.plan", mrn_of(record, self.countries[self.authority]), seed, self._plan(record, rule))
        if isinstance(record, Declaration):
            return Intent("declaration.clear", subject, seed, self._clearance(record, rule))
        self._check_movement(record, rule)
        if step == "unload":
            return Intent("escort.unload", subject, seed, unloading_of(record, self._working))
        check_ready_to_start(record)
        self._check_refused_goods(record)
        context = RecordContext(self._working, read_parameters(self.state.get), self.now_ms, record)
        check_tare(context, must_be_attested=rule.needs_attested_tare)
        self._check_obstacles(self._working, record)
        if other := replaced_by(record, self.selected, self.unstarted, self._working):
            raise NotRoutineError(f"it may be going in place of {other}, which was in the officers' share")
        if other := replaced_by(record, self.kept_back, self.unstarted, self._working):
            raise NotRoutineError(f"its vehicle, a container or its goods were kept back on {other}")
        planned = (request_of(plan, self._working) for plan in self.unstarted if plan.vehicle == record.vehicle)
        for request in (*self.requests, *filter(None, planned)):
            if may_replace(request, record, self._working):
                raise NotRoutineError(
                    f"it lay unused when {reference_of(request.subject)} asked for other goods on its vehicle"
                )
        if self._is_stale(record):
            raise NotRoutineError("its plan is older than `plan_lapse_s`, and may have been meant for another load")
        return Intent("escort.start", subject, seed, _NOTE)

    def is_late(self, record: Trip | Movement | Declaration) -> bool:
        """Return whether a step has not been due for so long that an officer should look."""
        has_arrived = isinstance(record, Movement) and record.state == ARRIVED
        limit_s = _UNLOADING_S if has_arrived else read_parameters(self.state.get).plan_lapse_s
        return self.now_ms - record.since_ms >= limit_s * 1000

    def _is_to_cancel(self, record: Movement) -> bool:
        if not self.routine.cancels_unused_plans or not is_untouched(record, self.participant):
            return False
        request = request_of(record, self._working)
        # The same key also signs plans that come from the national system.
        if request is None or mrn_of(request, self.countries[self.authority]) != record.plan.mrn:
            return False
        return self._is_stale(record)

    def _is_stale(self, record: Movement) -> bool:
        age_ms = self.now_ms - due_ms(record, request_of(record, self._working))
        return age_ms > read_parameters(self.state.get).plan_lapse_s * 1000

    def check_result(self, statement: Statement, height: int) -> None:
        """Execute the step on a copy. Raise NotRoutineError unless the contract takes it and finds nothing."""

        def observe(working: WorkingSet, record: Any) -> None:
            if statement.kind == "escort.plan" and record is not None:
                # A permit for one trip needs its MRN first, and a shuttle may still be on its last trip.
                self._check_obstacles(working, record, "document", "in_use")
                self._check_obstacles(working, record, "document", error=NotDueError)

        (result,) = predict(self.state, self.now_ms, height, [statement], observe=observe)
        if (statement.kind, result.outcome) == ("escort.plan", Outcome.CONTAINER_IN_OTHER_MOVEMENT):
            raise NotDueError("one of its containers is still on another trip")
        if result.outcome is not Outcome.ACCEPTED:
            raise NotRoutineError(f"the ledger would reject it: {result.outcome.fact} {result.detail or ''}".strip())
        if isinstance(result.record, Movement):
            for finding in timeline_of(result.record).open_findings():
                raise NotRoutineError(f"it would get a finding: {finding.text()}")
            if statement.kind == "escort.unload" and result.record.state != DISCHARGED:
                raise NotRoutineError("the unloading would not discharge it")

    def _plan(self, request: Trip, rule: RoutineRule) -> dict[str, Any]:
        terms = request.view()["terms"]
        ucrs = terms.get("declarations", ())
        declarations = [requested_declaration(ucr, request.carrier, self._working, rule) for ucr in ucrs]
        route = route_of(terms, corridor_in_state(self.state.get), self.countries[self.authority])
        _check_limits(rule, request.carrier, (route["exit_post"], route["entry_post"]), declarations)
        check_plates(terms, self._working)
        # This comes before anything that depends on the vehicle's other trips, which a stranger must not learn.
        check_operator(request, declarations, self._working, self.last_start, rule)
        # A lane finds a movement by its plate, so with two plans it could record one load on the other.
        for other in self.unstarted:
            if (other.plan.departure, other.vehicle) == (self.authority, terms["vehicle"]):
                error = NotPlannedError if may_replace(request, other, self._working) else PlanNotDueError
                raise error("earlier_plan", detail=f"its vehicle has the plan {other.plan.mrn}, which has not started")
        partner = next(name for name, country in self.countries.items() if route["entry_post"].startswith(country))
        plan = plan_of(request, declarations, route, partner, rule)
        return with_heavy_tare(plan, self._working, self.authority, read_parameters(self.state.get).empty_tolerance_g)

    def _clearance(self, record: Declaration, rule: RoutineRule) -> dict[str, Any]:
        count = record.consignment
        if (remaining_g(record) or 0) > record.content.gross_mass_g // 10:  # the contract judges a smaller rest
            raise NotDueError("some of its goods are still to come")
        if count is None or count.gone_earlier[0] or count.breached[0]:
            raise NotRoutineError("it has a breach, or more trucks than its record lists")
        for mrn, _ in count.gone:
            if movement := load_movement(self._working, mrn):
                self._check_movement(movement, rule)
        if has_unconfirmed_conflict(record):
            raise NotDueError("the importing side has yet to correct or confirm figures that contradict it")
        return {"version": record.version, **_NOTE}

    def _declarations(self, ucrs: Sequence[str]) -> list[Declaration]:
        found = [load_declaration(self._working, ucr) for ucr in ucrs]
        if None in found:
            raise NotRoutineError(f"there is no declaration {ucrs[found.index(None)]}")
        return [*filter(None, found)]

    def _check_movement(self, record: Movement, rule: RoutineRule) -> None:
        plan, timeline = record.plan, timeline_of(record)
        declarations = self._declarations([ucr for ucr, _ in plan.declarations])
        _check_limits(rule, plan.carrier, (plan.exit_post, plan.entry_post), declarations)
        for each in summarise(record, declarations, whole_state(self.state)).remarks:
            # Only the clearance waits for a second source, a procedure, a freeing, or another truck's examination.
            is_examination = (each.topic, each.value) == ("unassigned_import", UNDER_CONTROL)
            can_wait = (each.topic in _AWAITED_BY_CLEARANCE_ONLY or is_examination) and record.state != DISCHARGED
            is_passable = each.topic == "movement" or can_wait
            is_open = each.severity is Severity.PENDING and not is_passable
            if each.stands or is_open or each.severity is Severity.NOT_SHOWN:
                raise NotRoutineError(remark_text(each))
        if any(each.void for each in timeline.steps):
            raise NotRoutineError(f"an officer has undone a step of {plan.mrn}")

    def _check_refused_goods(self, record: Movement) -> None:
        """The verdict doubts a truck only from its handover on, but refused goods should not set off unseen."""
        predecessors = timeline_of(record).supplement.additions.predecessors
        for export in self._declarations([ucr for ucr, _ in record.plan.declarations]):
            freeing = load_freeing(self._working, export.ucr)
            for refusal, concern in decisions_on(export, record.plan.mrn, predecessors):
                if concern == Concern.RELOADED and not freeing.has_closed(freeing.last_refusal):
                    raise NotRoutineError(f"it may have loaded the goods that {refusal.number} refuses")

    def _check_obstacles(
        self, working: WorkingSet, record: Movement, *ignored: str, error: type[NotRoutineError] = NotRoutineError
    ) -> None:
        for obstacle, _ in step_obstacles(working, read_parameters(self.state.get), self.now_ms, record):
            if obstacle.kind not in ignored:
                raise error(f"it has an obstacle: {obstacle.kind} {obstacle.subject}".strip())


def _check_limits(rule: RoutineRule, carrier: str, places: Sequence[str], declarations: Sequence[Declaration]) -> None:
    if rule.carriers and carrier not in rule.carriers:
        raise NotRoutineError(f"`carriers` does not list {carrier}")
    if rule.posts and all(each.partition("@")[0] not in rule.posts for each in places):
        raise NotRoutineError("`posts` lists neither of its posts")
    for each in declarations if rule.goods else ():
        codes = [code for code, _ in declared_items(each)]
        if not codes or not all(code.startswith(rule.goods) for code in codes):
            raise NotRoutineError(f"`goods` does not cover {each.ucr}")
