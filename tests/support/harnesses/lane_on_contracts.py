"""A real lane on the real contracts, with the gateway's own rules for look-up and access.

Its devices and its link are fake. `EXIT`, `ENTRY` and `YARD` are the steps that such lanes sign. They stand
where a Kazakh export meets them, so a truck from China needs the other `side`, "kz" or "cn".

    from tests.support.lanes.single_trucks import drives_in, trip

    async def test_the_barrier_stays_shut_for_a_light_truck(tmp_path):
        post = LanePost()
        lane = LaneOnContracts(post, tmp_path, EXIT)
        mrn = trip(post, "started")

        has_opened = await drives_in(lane, mrn, tonnes=35)

        assert not has_opened
        assert lane.why() == "finding mass"
"""

import asyncio
import json
from collections import defaultdict
from dataclasses import replace
from functools import lru_cache
from types import SimpleNamespace

from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.devices.message import READING_FIELDS
from comity._api.bridge.lane.devices.parsing import ReaderConfig, read
from comity._api.bridge.lane.shell.lane import Lane
from comity._api.client.exchange import RejectedStatement, Unreachable, error_of
from comity._api.gateway.access.access import named_by_movement, principal_of
from comity._contracts.catalogue import newest_versions
from comity._contracts.escort.lane_steps import is_for_figures
from comity._contracts.escort.record import decode_movement
from comity._contracts.escort_views.movement import movement_view
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.payloads import validate_payload
from comity._contracts.proofs.expected_trucks import is_on_open_route, plate_rows
from comity._contracts.proofs.pass_facts import pass_facts
from comity._contracts.queries.governed_settings import contracts_view
from comity._contracts.queries.mentions import mentions
from tests.support.contracts import customs
from tests.support.harnesses.memory_post import MemoryPost
from tests.support.harnesses.scripted_lane import JPEG, Barrier
from tests.support.lanes.trucks import CAMERAS, camera_text
from tests.support.ledger.corridor import ORIGIN
from tests.support.proofs.proving import POLICY, Proven

YARD, EXIT, ENTRY = ("load", "seal"), ("reach_border", "offer"), ("accept",)
OPEN = ("state", "open")  # the entry of the index that lists the open movements
READERS = {
    "plate": ReaderConfig("front", "vehicle", "value.0"),
    "trailer": ReaderConfig("rear", "vehicle", "value.0", of_trailer=True),
    "containers": ReaderConfig("containers", "containers", "value"),
    "seals": ReaderConfig("seals", "seals", "value"),
}


_decoded = lru_cache(512)(decode_movement)
_view = lru_cache(512)(lambda raw: movement_view(_decoded(raw)))
_viewers = lru_cache(512)(lambda raw: named_by_movement(_decoded(raw)))


class LanePost(MemoryPost):
    """The contracts, with the index of identifiers that validators keep."""

    statement_ms = 10  # how far each statement advances the clock

    def __init__(self, escort=None, **options):
        self.mentions = defaultdict(dict)
        self.is_down = False
        self._decoded = {}
        super().__init__(escort or newest_versions()["escort"], **options)

    def send(self, kind, who, subject, payload, **more):
        now_ms = self.now_ms
        outcome = super().send(kind, who, subject, payload, **more)
        self.now_ms = now_ms + self.statement_ms
        if outcome is Outcome.ACCEPTED and kind.startswith("escort."):
            for each in (*mentions(kind, subject, payload), OPEN):
                self.mentions[each][subject] = None
        return outcome

    def open_movements(self):
        planned = self.mentions[OPEN]
        for mrn in [each for each in planned if self.movement(each).state in ("discharged", "refused")]:
            del planned[mrn]
        return [*map(self.movement, planned)]

    def movement(self, mrn):
        raw = self.state.get(f"escort/{mrn}")
        if self._decoded.get(mrn, (None,))[0] != raw:
            self._decoded[mrn] = raw, _decoded(raw)
        return self._decoded[mrn][1]


class PostLink:
    """One terminal's gateway and outbox."""

    def __init__(self, ledger, participant):
        self._ledger, self.participant, self.queue, self.said = ledger, participant, [], []
        self._principal = principal_of(ledger.participant(participant), b"")

    @property
    def ledger(self):
        if self._ledger.is_down:
            raise Unreachable("no answer")
        return self._ledger

    @property
    def waiting(self):
        return len(self.queue)

    def sign(self, kind, subject, payload, **_):
        validate_payload(kind, payload)
        self.queue.append(SimpleNamespace(kind=kind, sub=subject, payload=payload, signed_ms=self._ledger.now_ms))

    def waits(self, kind, subject):
        return any((each.kind, each.sub) == (kind, subject) for each in self.queue)

    async def send_async(self, _):
        ledger, refusals, who = self.ledger, [], self.participant
        while self.queue:
            each = self.queue.pop(0)
            age_s = (ledger.now_ms - each.signed_ms) // 1000
            outcome = ledger.send(each.kind, who, each.sub, each.payload, age_s=age_s, key=ledger._keys.get(who))
            if not is_for_figures(each.payload):
                self.said.append(each.kind.removeprefix("escort."))
            if outcome is not Outcome.ACCEPTED:
                error = RejectedStatement(outcome.fact, {"outcome": outcome.fact, "outcome_code": int(outcome)})
                refusals.append(SimpleNamespace(statement=each, error=error))
        return SimpleNamespace(refusals=refusals, last_error=None)

    async def _report_lane(self, _):
        return {"orders": [], "wanted_photos": []}

    def trying_once(self):
        return self

    async def put_attachment(self, *_):
        return True

    def _sees(self, mrn):
        return _viewers(self.ledger.state.get(f"escort/{mrn}")).include(self._principal)

    async def movement(self, mrn):
        if not self._sees(mrn):
            raise error_of({"type": "urn:comity:problem:not-found", "status": 404})
        return {"record": _view(self.ledger.state.get(f"escort/{mrn}"))}

    async def governance(self):
        return {"contracts": contracts_view(self.ledger.state.records)}

    async def status_proof(self, _, mrn):
        key = f"escort/{mrn}"
        return Proven({key: self.ledger.state.get(key)}).status(key).encode()

    async def _for_lanes(self, _):
        ledger, own = self.ledger, self.ledger.participant(self.participant)
        for row in plate_rows(each for each in ledger.open_movements() if is_on_open_route(own, each)):
            yield row

    async def find(self, text, *, kind):
        for mrn in filter(self._sees, reversed(self.ledger.mentions[kind, text])):
            yield {"contract": "escort", "subject": mrn, "state": self.ledger.movement(mrn).state}


class LaneOnContracts:
    """A lane with all four readers, a camera, a scale and a barrier. `cameras` is a key of `CAMERAS`."""

    def __init__(self, ledger, folder, signs, name="", side="", cameras=None, **rules):
        self.ledger, self.barrier, self.alert, self._opened_before = ledger, Barrier(), None, 0
        name, side = name or signs[-1], side or ("cn" if signs[0] in ("accept", "arrive", "weigh_out") else "kz")
        self.side = side
        self.cameras = cameras
        self.who = ledger.enrol(f"{side}/lane/{name}", "terminal")
        customs.lane(ledger, self.who, *signs)
        self.link, self.folder = PostLink(ledger, self.who), folder / name
        self.folder.mkdir()
        usual = {"settle_s": 0, "reads_trailers": True, "devices": ("containers", "seals", "weighbridge")}
        self.rules = LaneRules("1", signs, **{**usual, **rules})
        self.side_exit, self.alerts_beside = self.rules.side_exit and Barrier(), {}
        self.start()

    def start(self):
        parts = self.link, self.link, self.barrier, self.folder, POLICY
        self.lane = Lane(self.rules, *parts, lambda _: None, self._tell, lambda: self.ledger.now_ms, self.side_exit)

    async def _tell(self, lane, alert):
        if lane == self.rules.name:
            self.alert = alert
        else:
            self.alerts_beside[lane] = alert and alert.why

    def _as_sent(self, part, text):
        return camera_text(text, self.cameras, self.side) if self.cameras and part in ("plate", "trailer") else text

    def _post(self, reader, document):
        if self.cameras:
            country, *more = CAMERAS[self.cameras][1][self.side]
            reader = replace(reader, country=country, more_countries=tuple(more))
        self.take(read(reader, json.dumps(document).encode()))

    def take(self, reading):
        self.lane.take(reading)

    def see(self, **marks):
        for name, values in marks.items():
            if values:
                self._post(READERS[name], {"value": [self._as_sent(name, value) for value in values]})

    def hear(self, device, **fields):
        """Send the lane's own message."""
        reader = ReaderConfig(device, "message", reads=tuple(fields.keys() & READING_FIELDS.keys()))
        self._post(reader, {"device": device, **{name: self._as_sent(name, value) for name, value in fields.items()}})

    def enter(self, mass_g, tare_g=None, **marks):
        self.see(**marks)
        self.lane.take(read(ReaderConfig("camera", "photo"), JPEG))
        if mass_g:
            self.lane.weighed(mass_g, tare_g)

    async def work(self):
        """Let the lane do all that it can at this instant. Return whether it has opened for the truck in it."""
        for _ in range(6):
            await self.lane.step()
            if not self.link.waiting:
                break
        return self.barrier.opened > self._opened_before

    async def finish_background_work(self):
        await asyncio.gather(*(task for task, _ in self.lane._tasks.values()))

    def leave(self):
        self.lane.weighed(0)
        self._opened_before, self.alert = self.barrier.opened, None

    def open_alarms(self):
        return [*self.alerts_beside.values()].count("alarm")

    def why(self):
        return self.alert and " ".join(filter(None, (self.alert.why, self.alert.detail, *self.alert.missing)))


class PassPost(LanePost):
    def __init__(self, escort=None):
        self.is_cut, self.recorded = False, set()
        super().__init__(escort)
        self.govern("pass_minutes", 180)

    def send(self, *arguments, **more):
        assert not self.is_cut
        return super().send(*arguments, **more)

    def facts(self, mrn, form=3):
        now = {"size": self.height, "root": bytes(32), "as_of_s": self.now_ms // 1000}
        return pass_facts(self.state.get, mrn, origin=ORIGIN, form=form, **now)
