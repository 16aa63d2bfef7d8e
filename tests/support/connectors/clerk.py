"""A real clerk on the contracts, without a network."""

from contextlib import closing, contextmanager
from unittest import mock

from comity._api.client.receipt import Receipt
from comity._api.connect.config import ROUTINE_STEPS, Routine, RoutineRule
from comity._api.connect.followers.agenda import Agenda
from comity._api.connect.followers.trip_index import LastStart, TripIndex
from comity._api.connect.routine import clerk
from comity._api.connect.store import Store
from comity._contracts.corridors.in_force import pilot_corridor
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import GATE, KZ_SYSTEM, STEPPE, MemoryPost, bolt, grams

SEEDS, WHEAT = "120600", "100199"
PLATE = "CN/新G12345"


def fleet_of(carrier):
    """Return a judge's `last_start` for which all equipment is this carrier's."""
    return lambda _name: LastStart(0, "", carrier)


class MemoryMeta(dict):
    """As much of a connector's store as `TripIndex` needs for trips whose start is never undone."""

    meta = dict.get
    set_meta = dict.__setitem__


class ClerkPost(MemoryPost):
    """The contracts with a real clerk, which is given each changed record as its follower would."""

    def __init__(self, store, restarts, escort):
        super().__init__(escort)
        self.routine = Routine(
            dict.fromkeys(ROUTINE_STEPS, RoutineRule(needs_named_carrier=False, needs_attested_tare=False)), b"s", True
        )
        self.system = KZ_SYSTEM
        self.store = store
        self._restarts = restarts
        self._clerk = None
        self.knows_fleet = True  # most tests are about other rules, so all equipment counts as the usual carrier's
        self.follows_starts = True

    @property
    def client(self):
        return self._session.ledger.client

    def restart(self):
        self._clerk = None

    def connect(self):
        """Run the clerk until it is idle, and return why it has left each record to officers."""
        self.wait(11)
        if self._restarts or self._clerk is None:
            self._session = mock.Mock(me=self.participant(self.system))
            self._session.ledger.genesis = c.genesis()
            self._session.ledger.genesis_sha256 = bytes(32)
            self._session.ledger.client._obstacles.return_value = {"obstacles": []}
            self._clerk = clerk.RoutineClerk(self.routine, self._session, self.store, id)
            self._followed = {}
            if self.knows_fleet:
                self._clerk._trips = mock.Mock(wraps=self._clerk._trips, last_start=fleet_of(STEPPE))
        agenda = Agenda(self.store)
        while True:
            for key, _ in self.state.records.items() - self._followed.items():
                if key.startswith(("objections/", "freeing/", "declaration/", "document/", "escort/2")):
                    agenda.watch_lots(
                        key.partition("/")[2] for key in self.state.records if key.startswith("objections/")
                    )
                if key.startswith(("trip/", "escort/2")):
                    agenda.put(key)
                if key.startswith("escort/2") and self.follows_starts:
                    TripIndex(self.store).add(self.movement(key.partition("/")[2]))
            self._followed = dict(self.state.records)
            if not self._clerk.step():
                _, left = self._session.ledger.client._report_routine.call_args.args
                return {key.partition("/")[2]: agenda.reasons()[key] for key in left}

    def request(self, hs=SEEDS, ucr=None, **terms):
        """Return the MRN of the latest plan."""
        self.govern("corridor", pilot_corridor().text())
        usual = {
            "departure": "kz-kgd",
            "vehicle": PLATE,
            "manned": True,
            "declarations": [ucr or self.declare(90, hs=hs)],
        }
        self.reference = f"TRIP-{self.height}"
        self.do("trip.request", STEPPE, self.reference, usual | terms)
        self.connect()
        return self.last_statement.sub

    def weigh_in(self, mrn, tare=15):
        self.do("read", GATE, mrn, {"tare_g": grams(tare), "passage": {"step": "weigh_in", "ticket": 1}})

    def load(self, mrn, tare=15):
        """Return why the truck is left to an officer, or else its state."""
        containers = list(self.movement(mrn).plan.containers)
        self.do("load", GATE, mrn, {"containers": containers, "mass_g": grams(tare + 20)})
        self.do("seal", GATE, mrn, {"seals": [bolt(f"HS{self.height}", *containers)], "photo_sha256": c.PHOTO})
        return self.connect().get(mrn, self.movement(mrn).state)

    def depart(self, mrn, tare=15):
        self.weigh_in(mrn, tare)
        return self.load(mrn, tare)


@contextmanager
def post_with_clerk(tmp_path, monkeypatch, *, restarts=False, escort=8):
    def sign(_, intent, __):
        statement = c.fake_statement(intent.kind, post.system, intent.subject, intent.payload, post.now_ms // 1000)
        signed.append(statement)
        return mock.Mock(statement=statement)

    def send(*_):
        post.do(signed[-1].kind, post.system, signed[-1].sub, signed[-1].payload)
        return [mock.Mock(Receipt, index=1)]

    def now_s():
        return post.now_ms / 1000

    signed = []
    with closing(Store(tmp_path, durable=False)) as store:
        post = ClerkPost(store, restarts, escort)
        monkeypatch.setattr(store, "get", post.state.get)
        monkeypatch.setattr(clerk.Signer, "sign", sign)
        monkeypatch.setattr(clerk, "send_in_order", send)
        monkeypatch.setattr(clerk, "time", mock.Mock(time=now_s, monotonic=now_s))
        yield post
