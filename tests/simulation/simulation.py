"""One simulation of the whole network from one seed: a period of faults, a quiet period, and final checks.

    python -m tests.simulation --seed 7                one run
    python -m tests.simulation --seeds 300             that many random seeds
    python -m tests.simulation --minutes 30            as many as fit in the time

Real: consensus, ordering, execution, contracts, the ledger and its state, cosigning, finality, divergence, the service
to gateways, the protocol buffers and every signature. Simulated: time, threads, disks, the network and the users.

The oracle checks every step. At the end the network heals, and within `HEALING_BOUND_US` a fresh statement of each
authority must be final on every validator. The production network must then do so again, while one validator of each
side is down.
"""

import contextlib
import dataclasses
import gc
import logging
import random
import sys
import traceback
import warnings
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Any

import structlog

from tests.simulation.border_link import BorderLink, LinkSpeed
from tests.simulation.bulk import BulkSender
from tests.simulation.clients import Errand, SimulatedClient
from tests.simulation.corridor import PRODUCTION, SimulatedCorridor, corridor
from tests.simulation.faults import KINDS, SEASONS, Faults
from tests.simulation.links import LinkFaultRates, Links
from tests.simulation.loss import Loss
from tests.simulation.memo import forget, remembering
from tests.simulation.node import Node
from tests.simulation.old_entries import OldEntries
from tests.simulation.operators import SimulatedOperators
from tests.simulation.oracle import Oracle
from tests.simulation.shift import Shift
from tests.simulation.watching import watching
from tests.simulation.world import MS, S, Violation, VirtualWorld
from tests.support.contracts.planted_errors import planted_errors

SHAPES = (
    "kz-kgd:2 cn-gacc:2",
    "kz-kgd:2 cn-gacc:2",
    "kz-kgd:2 cn-gacc:2",
    "kz-kgd:3 cn-gacc:2",
    "kz-kgd:2 cn-gacc:1",
    "kz-kgd:1 cn-gacc:1",
    "kz-kgd:1 cn-gacc:1 ru-fts:1",
    "kz-kgd:2 cn-gacc:2 arbiter:1",
)
# Connections, an election or two, the patience of clients and of whoever was lied to: measured in virtual time.
HEALING_BOUND_US = 45 * S
SETTLE_US = 8 * S
# So long clients go on after the healing, while those who were away come back.
CALM_US = 2 * S
# The part of the runs in which somebody lies, where an authority has a validator to spare.
LIARS = 0.35
# The part in which the network is bad from the first moment to the last.
STORMY = 0.15
# The part in which one sort of trouble prevails, and the one that ends in silence.
SEASONAL = 0.25
SILENT = 0.3
# The part in which the membership changes.
CHANGING = 0.4
# With `slow_links`: the share of runs with a slow link, and the share of those that have a season made for it.
SLOW_LINKS = 0.35
LINK_SEASONS = 0.3
# A megabyte of declarations. An authority sends about this many in a run, since each costs real time.
BURST = 40
_STOPPED = "stopped for the last check"


@dataclass
class SimulationResult:
    seed: int
    trace_hash: str
    virtual_us: int
    steps: int
    blocks: int
    answers: int
    faults: dict[str, int]
    violation: Violation | None
    trace: list[str]
    events: list[dict[str, Any]] = field(default_factory=list)
    shape: str = ""
    # The name of the season, if it had one.
    season: str | None = None
    # Of the people at work, how many statements of each kind were accepted.
    accepted: dict[str, int] = field(default_factory=dict)


class Simulation:
    def __init__(
        self,
        seed: int,
        *,
        shape: str | None = None,
        trouble_us: int | None = None,
        liar: str | None = None,
        tail_entries: int | None = None,
        stormy: bool = False,
        season: str | None = None,
        silent: bool | None = None,
        changing: bool | None = None,
        at_work: bool = False,
        slow_links: bool = False,
        production_every: int = 0,
        border_link: LinkSpeed | None = None,
        round_trip_us: int | None = None,
    ) -> None:
        """`border_link` joins the parties by that link, and `round_trip_us` by one whose rate and jitter the seed
        draws. With `slow_links`, the seed decides whether there is a link. The seeds that are multiples of
        `production_every` run the production network.
        """
        if production_every and seed % production_every == 0:
            shape = PRODUCTION
        border_link, season = _draw_link(seed, border_link, season, round_trip_us, slow_links=slow_links)
        self.world = VirtualWorld(seed)
        rng = self.world.rng
        self.corridor: SimulatedCorridor = corridor(shape or rng.choice(SHAPES))
        self.links = Links(self.world)
        self.links.border_link = None if border_link is None else BorderLink(self.world, border_link)
        tick_ms, timeout_ticks = rng.choice(((50, 20), (50, 10), (100, 10)))
        changes: dict[str, Any] = {
            "tick_ms": tick_ms,
            "election_timeout_ticks": timeout_ticks,
            "inline_max_bytes": rng.choice((0, 16 * 1024)),
            "block_interval_ms": rng.choice((5, 30, 100)),
            "blocks_in_flight": rng.choice((1, 4)),
            "order_tail_entries": tail_entries or rng.choice((16, 40, 100_000)),
            "block_max_statements": rng.choice((2, 400)),
        }
        if season is None and rng.random() < SEASONAL:
            season = rng.choice(sorted(name for name, each in SEASONS.items() if each.is_drawn))
        self.season_name, self.season = season, SEASONS[season] if season is not None else None
        # Whether nobody wants anything any more once the trouble is over: what is there must be settled all the same.
        self.silent = silent if silent is not None else rng.random() < SILENT
        if self.season is not None:
            changes |= self.season.tuning
        self.nodes: dict[str, Node] = {}
        for name, config in self.corridor.configs.items():
            config = dataclasses.replace(config, tuning=dataclasses.replace(config.tuning, **changes))
            self.nodes[name] = Node(self.world, self.links, self.corridor, config)
        self.oracle = Oracle(self.world, self.corridor, self.nodes)
        self.links.on_sent = self.oracle.sent
        self.links.on_received = self.oracle.received
        for node in self.nodes.values():
            node.on_started = self._started
            node.on_crashed = self.oracle.crashed
        self.clients = [
            SimulatedClient(
                self.world,
                self.corridor,
                self.oracle,
                authority,
                [node for node in self.nodes.values() if node.authority == authority],
            )
            for authority in self.corridor.authorities
        ]
        # People who tell whole crossings, beside the clients that send one statement after the other.
        self.shift = Shift(self.world, self.corridor, self.oracle, self.clients[0].nodes) if at_work else None
        self.bulk = {client.authority: BulkSender(client) for client in self.clients}
        self.steady = self.season is not None and self.season.steady
        if self.steady:
            # The declarations may need longer than the bound for settling; a fresh statement must pass them anyway.
            changing = self.silent = False
        self.operators: SimulatedOperators | None = None
        seasonal = self.season.changes if self.season is not None else ()
        if seasonal or (changing if changing is not None else rng.random() < CHANGING):
            pace_us = rng.choice((150, 400, 1000)) * MS
            self.operators = SimulatedOperators(self.world, self.corridor, self.oracle, self.nodes, pace_us=pace_us)
            self.operators.kinds = seasonal or self.operators.kinds
        self.loss: Loss | None = None
        if self.operators is not None and self.season is not None and self.season.burns:
            self.loss = Loss(self.world, self.links, self.oracle, self.nodes, self.operators)
        pace_us = rng.choice((250, 700, 1500)) * MS
        kinds: tuple[str, ...] = KINDS
        if self.season is not None:
            pace_us, kinds = self.season.pace_us, self.season.kinds
            for client in self.clients:
                client.reads = self.season.reads
                client.odd_share = self.season.odd_share
            self.links.weather = self.links.climate = self.season.climate
        if border_link is not None and not self.steady:
            kinds = (*kinds, *("burst",) * (1 + len(kinds) // 10))
        self.faults = Faults(self.world, self.links, self.nodes, pace_us=pace_us, kinds=kinds)
        self.faults.burst = self._burst
        self.faults.is_removed = self.oracle.is_removed
        self.faults.in_force = self.oracle.in_force_at
        self.faults.may_lose = self.operators.may_lose if self.operators is not None else self._may_lose
        self.trouble_us = trouble_us if trouble_us is not None else rng.choice((3, 5, 10)) * S
        if border_link is not None and trouble_us is None:
            self.trouble_us += 10 * border_link.round_trip_us  # the first election alone takes about as long
        from tests.simulation.liars import SHAPES as LIARS_SHAPES
        from tests.simulation.liars import tell_lies

        if stormy or (self.season is None and rng.random() < STORMY):
            # All the time, so that what is late meets what came after it.
            self.links.weather = self.links.climate = LinkFaultRates(
                overtake=1.0, double=0.1, late=0.2, delay_us=20 * MS
            )
        # All who are left have to agree: one who does not keeps the network down, and is for people to find.
        may_lie = self.corridor.shape in LIARS_SHAPES and self.loss is None and not self.steady
        if may_lie and (liar is not None or rng.random() < LIARS):
            tell_lies(self, liar)
            # Who was lied to may be in doubt until something new becomes final.
            self.silent = False

    def _burst(self, authority: str) -> None:
        if authority in self.bulk and len(self.bulk[authority].errands) < BURST:
            self.bulk[authority].burst(BURST if self.steady else self.world.rng.choice((2, 6)))

    def _started(self, node: Node) -> None:
        self.oracle.started(node)
        if self.season is not None and self.season.small_appends and node.validator is not None:
            object.__setattr__(node.validator.ordering._node._raft.config, "max_append_bytes", 1)

    def _may_lose(self, name: str) -> bool:
        """Whether the network can do without this validator, beside those that it lacks already."""
        sound = {
            other.name
            for other in self.nodes.values()
            if other.name != name and not (other.lost or other.lies or _is_damaged(other))
        }
        return self._suffice(sound)

    def _suffice(self, names: set[str]) -> bool:
        """Whether these validators alone can make a statement final."""
        present = self.oracle.ordered.present
        lacking = self.corridor.sides_lacking_cosigners(present.incoming.of("voter"), names)
        return present.may_commit(names) and not lacking

    # --- one run ----------------------------------------------------------------------------------------------------

    def run(self) -> None:
        """Raises Violation."""
        world = self.world
        world.note(f"seed {world.seed} {self.corridor.shape}")
        if self.links.border_link is not None:
            world.note(f"{self.links.border_link.speed}")
            world.faults["slow link"] += 1
        self.oracle.leader_must_stay = self.steady
        for node in self.nodes.values():
            world.after(world.rng.randrange(200 * MS), node.start)
        old_entries, began_us = None, 0
        if self.season is not None and self.season.history:
            old_entries = OldEntries(world, self.links, self.nodes, self.clients, lambda: self.faults.over)
            old_entries.write_history(self.season.history)
            began_us = world.now_us
        for client in self.clients:
            client.begin()
        if self.shift is not None:
            self.shift.begin()
        if self.operators is not None:
            self.operators.begin()
        if self.loss is not None:
            self.loss.begin(self.trouble_us)
        if self.silent:
            # The last of what they wanted is done before the trouble is over: nothing new comes to carry it along.
            world.at(began_us + self.trouble_us // 2, self._rest)
        self.faults.begin()
        self.trouble_us += began_us
        world.run_until(self.trouble_us)
        self.faults.heal()
        if self.operators is not None:
            self.operators.finish()
        healed_us = world.now_us
        if self.silent:
            world.run_until(healed_us + HEALING_BOUND_US, lambda: world.now_us > healed_us + S and self._quiet())
            if not self._quiet():
                world.fail("what is accepted becomes final", self._standing([]))
        else:
            world.run_until(healed_us + CALM_US)
        self._rest()
        probes = self._require_progress("progress after healing")
        if old_entries is not None:
            old_entries.release()
        if self._lacking():
            world.run_until(world.now_us + HEALING_BOUND_US, lambda: not self._lacking())
        if self._lacking():
            world.fail("old entries arrive", self._standing(probes))
        if self.corridor.is_production and not self.steady:
            self._stop_one_of_each_side()
        world.run_until(world.now_us + SETTLE_US, self._agreed)
        self.oracle.conclude()
        if world.failure is not None:
            raise world.failure

    def _require_progress(self, invariant: str) -> list[Errand]:
        """Send a fresh statement from each side, and wait until all are final."""
        world = self.world
        probes = [self._probe(client) for client in self.clients]
        sent_us = world.now_us
        world.run_until(sent_us + HEALING_BOUND_US, lambda: world.now_us > sent_us and self._settled(probes))
        if not self._settled(probes):
            world.fail(invariant, self._standing(probes))
            raise world.failure or Violation(invariant, "")
        return probes

    def _stop_one_of_each_side(self) -> None:
        """A side is spared if a loss, a liar or a change of members has left it no validator to spare."""
        voters = self.oracle.ordered.present.incoming.of("voter")
        for side in self.corridor.authorities:
            sound = {node.name for node in self._well() if _sound(node) and not _is_damaged(node)}
            own = sorted(name for name in sound & voters if self.corridor.parties[name] == side)
            if spare := [name for name in own if self._suffice(sound - {name})]:
                node = self.nodes[self.world.rng.choice(spare)]
                node.crash(keep_unsynced=False)
                node.lost = _STOPPED  # so that no earlier fault restarts it
        stopped = [node for node in self.nodes.values() if node.lost == _STOPPED]
        if len(stopped) == len(self.corridor.authorities):
            self.world.faults["one of each side down"] += 1
        self._require_progress("finality with one of each side down")
        for node in stopped:
            node.lost = None
            node.start()
        self._require_progress("progress after healing")

    def _rest(self) -> None:
        """Nobody wants anything new."""
        for client in self.clients:
            client.resting = True
        if self.shift is not None:
            self.shift.resting = True

    def _probe(self, client: SimulatedClient) -> Errand:
        errand = client.fresh()
        errand.is_probe = True
        client.send([errand])
        return errand

    def _well(self) -> list[Node]:
        """The members of now that are sound."""
        members = self.oracle.ordered.present.incoming.roles
        return [node for name, node in self.nodes.items() if name in members and node.lost is None and not node.lies]

    def _membership_settled(self) -> bool:
        """What was begun is done, and whoever was removed has heard of it, if anybody is left from whom it can."""
        gone = [self.nodes[name] for name in self.oracle.ordered.removed]
        return (
            (self.operators is None or self.operators.settled)
            and self.oracle.ordered.present.outgoing is None
            and not any(_sound(node) and self._may_hear(node) for node in gone)
        )

    def _may_hear(self, removed: Node) -> bool:
        """Does it know a member of every authority that is there? It believes no fewer; else its operator stops it."""
        if removed.validator is None:
            return True
        there = {name for name in removed.validator.roster.known() if name != removed.name and _sound(self.nodes[name])}
        return {self.corridor.parties[name] for name in there} >= set(self.corridor.authorities)

    def _settled(self, probes: list[Errand]) -> bool:
        if any(probe.accepted_at is None for probe in probes) or not self._membership_settled():
            return False
        newest = max(probe.accepted_at or 0 for probe in probes)
        for node in self._well():
            final = node.validator.concluding.latest if node.validator is not None else None
            if final is None or final[0] <= newest:
                return False
        return True

    def _quiet(self) -> bool:
        """Everything that anybody has executed is executed and final everywhere."""
        if not self._membership_settled():
            return False
        sizes = {
            (node.validator.chain.size, node.validator.finality.final_size) if node.validator is not None else (-1, 0)
            for node in self._well()
        }
        return len(sizes) == 1 and all(size == final for size, final in sizes)

    def _lacking(self) -> bool:
        return any(node.validator is not None and node.validator.chain._gap is not None for node in self._well())

    def _agreed(self) -> bool:
        sizes = {node.validator.chain.size if node.validator is not None else -1 for node in self._well()}
        return len(sizes) == 1 and -1 not in sizes

    def _standing(self, probes: list[Errand]) -> str:
        """What everybody is waiting for, for whoever has to find out why."""
        parts = [f"probes {[probe.accepted_at for probe in probes]}", f"members {self.oracle.ordered.present}"]
        if not self._membership_settled():
            waiting = len(self.operators.pending) if self.operators is not None else 0
            parts.append(f"{waiting} changes pending, removed {self.oracle.ordered.removed}")
        for node in self._well():
            validator = node.validator
            if validator is None:
                parts.append(f"{node.name} down {node.exit_code}")
                continue
            parts.append(
                f"{node.name} term {validator.ordering.term} leader {validator.ordering.leader} "
                f"committed {validator.ordering.committed} applied {validator.execution.applied} "
                f"final {validator.finality.final_size}/{validator.chain.size} {validator.report.readiness()[1]}"
            )
        return "; ".join(parts)


def _draw_link(
    seed: int, border_link: LinkSpeed | None, season: str | None, round_trip_us: int | None, *, slow_links: bool
) -> tuple[LinkSpeed | None, str | None]:
    """Return the link and the season. These draws are apart from the others, so runs without a link stay the same."""
    rng = random.Random(f"line {seed}")
    if border_link is None and (
        (season is not None and SEASONS[season].on_link) or (slow_links and rng.random() < SLOW_LINKS) or round_trip_us
    ):
        border_link = LinkSpeed.draw(rng, round_trip_us)
        if season is None and rng.random() < LINK_SEASONS:
            season = rng.choice(sorted(name for name, each in SEASONS.items() if each.on_link))
    return border_link, season


def _is_damaged(node: Node) -> bool:
    return any(platter.flipped for platter in node.disk.platters.values())


def _sound(node: Node) -> bool:
    return node.present and node.lost is None and not node.lies


def _left_by_a_crash(error: BaseException | None) -> bool:
    """Whether Python raised this while it closed a coroutine that a simulated crash had interrupted."""
    messages = ("asynchronous generator is already running", "coroutine ignored GeneratorExit")
    return isinstance(error, RuntimeError) and any(message in str(error) for message in messages)


@contextlib.contextmanager
def quiet() -> Iterator[None]:
    """Without the logs of the validators, and without asking twice what has one answer."""
    before = structlog.get_config()
    structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(logging.CRITICAL))
    collecting = gc.isenabled()
    gc.disable()
    unraisable = sys.unraisablehook
    sys.unraisablehook = lambda left: None if _left_by_a_crash(left.exc_value) else unraisable(left)
    try:
        with warnings.catch_warnings(), remembering():
            # Of a node that crashed before it came to run what it had begun.
            warnings.filterwarnings("ignore", "coroutine .* was never awaited", RuntimeWarning)
            yield
    finally:
        sys.unraisablehook = unraisable
        structlog.configure(**before)
        if collecting:
            gc.enable()


def simulate(
    seed: int, *, prepare: Callable[[Simulation], None] | None = None, events: bool = False, **options: Any
) -> SimulationResult:
    """One run. `prepare` may change the simulation before it begins."""
    with quiet():
        try:
            return _run(seed, prepare, events, options)
        finally:
            _clear_up()


def _run(
    seed: int, prepare: Callable[[Simulation], None] | None, events: bool, options: dict[str, Any]
) -> SimulationResult:
    simulation = Simulation(seed, **options)
    if events:
        simulation.oracle.events = []
    if prepare is not None:
        prepare(simulation)
    violation: Violation | None = None
    with watching(simulation.oracle), planted_errors():
        try:
            simulation.run()
        except Violation as found:
            violation = found
        except Exception as error:
            # In words: not every exception survives the way between two processes.
            violation = Violation("nothing escapes", "".join(traceback.format_exception(error)))
    for node in simulation.nodes.values():
        if node.loop is not None:
            node.loop.kill()
    world = simulation.world
    return SimulationResult(
        seed,
        world.trace_hash(),
        world.now_us,
        world.steps,
        simulation.oracle.executed_blocks,
        len(simulation.oracle.answers),
        dict(sorted(world.faults.items())),
        violation,
        list(world.trace),
        simulation.oracle.events or [],
        simulation.corridor.shape,
        simulation.season_name,
        dict(simulation.shift.accepted) if simulation.shift is not None else {},
    )


def _clear_up() -> None:
    """Here, where nobody is told of coroutines that a crash left behind."""
    forget()
    gc.collect()
    # The modules and keys that all runs share: nobody has to look at them again.
    gc.freeze()
