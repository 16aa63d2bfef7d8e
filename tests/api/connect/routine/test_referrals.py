"""The clerk reports a step that an officer has taken, also after a restart."""

from contextlib import closing
from unittest import mock

import pytest

from comity._api.client.receipt import Receipt
from comity._api.connect.config import Routine, RoutineRule
from comity._api.connect.followers.agenda import Agenda
from comity._api.connect.followers.events import RecordEvent
from comity._api.connect.routine import clerk
from comity._api.connect.store import Store
from tests.support.harnesses.lane_on_contracts import LanePost
from tests.support.harnesses.memory_post import KZ, KZ_SYSTEM


@pytest.mark.parametrize(("first_ran_s", "count"), [(-60, 1), (60, 0)])
def test_a_step_is_reported_once_unless_it_is_older_than_the_connector(tmp_path, monkeypatch, first_ran_s, count):
    p, routine = LanePost(), Routine({"start": RoutineRule(needs_attested_tare=False)})
    mrn = p.trip(p.declare(), "sealed")
    p.do("start", KZ, mrn)
    session = mock.Mock(me=p.participant(KZ_SYSTEM), ledger=mock.Mock(genesis_sha256=bytes(32)))

    def sign(_, intent, __):
        return mock.Mock(statement=mock.Mock(kind=intent.kind, sub=intent.subject, payload=intent.payload))

    monkeypatch.setattr(clerk.Signer, "sign", sign)
    monkeypatch.setattr(clerk, "send_in_order", mock.Mock(return_value=[mock.Mock(Receipt, index=1)]))
    with closing(Store(tmp_path)) as store:
        monkeypatch.setattr(store, "get", p.state.get)
        with mock.patch("time.time", return_value=p.now_ms / 1000 + first_ran_s):
            clerk.RoutineClerk(routine, session, store, id)
        Agenda(store).follow([RecordEvent("escort.start", mrn, "", 1, p.now_ms, state="started")])
        restarted = clerk.RoutineClerk(routine, session, store, id)
        assert restarted.step() + restarted.step() == count
