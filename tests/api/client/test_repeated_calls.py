"""A call is repeated while its first statement is still queued, because the gateway answers reads but takes nothing."""

from contextlib import nullcontext
from types import SimpleNamespace
from unittest.mock import Mock

import httpx
import pytest

from comity._api.client.sdk import lodging, plans
from comity.client import RejectedStatement, Retry, Unreachable, connect
from tests.support.access.story import SEALED_TO
from tests.support.contracts import corridor as c
from tests.support.contracts.tales import key_of
from tests.support.ledger.periods import Periods

OFFICER = "kz-kgd/officer"
READS = SimpleNamespace(
    participant=lambda _: {"record": {"country": "KZ", "authority": "kz-kgd"}},
    find=lambda *_, **__: [],
    call=lambda method: method(),
    exclusively=nullcontext,
    put_attachment=lambda *_: None,
)


def refuse(_):
    raise httpx.ConnectError("down")


def stalled(**options):
    connection = connect(
        "http://gateway.invalid",
        participant=OFFICER,
        key=key_of(OFFICER),
        trust=Periods().trust_file(),
        transport=httpx.MockTransport(refuse),
        retry=Retry(attempts=1),
        timeout_s=1,
        **options,
    )
    connection._with_client = lambda work, deadline_s: work(SimpleNamespace(**vars(READS), deadline_s=deadline_s))
    connection._read = lambda *_: (SimpleNamespace(authority="kz-kgd"), 1)
    return connection


@pytest.mark.filterwarnings("error::UserWarning")
@pytest.mark.parametrize("has_folder", [False, True])
def test_a_repeated_plan_without_a_key_is_the_same_trip_or_is_warned_of(monkeypatch, tmp_path, has_folder):
    monkeypatch.setattr(plans, "complete_movement", lambda *_: None)
    with stalled(outbox=tmp_path if has_folder else None) as officer:
        with pytest.raises(Unreachable):
            officer.plan(**c.plan())
        (first,) = officer.unconfirmed
        with pytest.raises(UserWarning if has_folder else Unreachable, match=first.sub):
            officer.plan(**c.plan())
        assert [each.sub for each in officer.unconfirmed] == [first.sub]
        with pytest.raises(Unreachable):
            officer.plan(**c.plan(vehicle="KZ/999ABC18"))
        assert len(officer.unconfirmed) == 2


def test_a_repeated_lodging_waits_for_the_first_and_seals_anew_only_if_that_is_refused(monkeypatch, tmp_path):
    monkeypatch.setattr(lodging, "authority_countries", lambda _: {"kz-kgd": "KZ", "cn-gacc": "CN"})
    monkeypatch.setattr(lodging, "record_if_any", lambda *_: None)
    monkeypatch.setattr(lodging, "proven_envelope_keys", lambda *_, **__: SEALED_TO)
    with stalled() as trader:
        for _ in range(2):
            with pytest.raises(Unreachable):
                trader.lodge(c.content(), ucr="A-1", out=tmp_path)
        assert len(trader.unconfirmed) == len(list(tmp_path.glob("*.openings"))) == 1

        trader._send = Mock(side_effect=[RejectedStatement("rejected", {}), Unreachable("down")])
        with pytest.raises(Unreachable):
            trader.lodge(c.content(), ucr="A-1", out=tmp_path)
        assert len(list(tmp_path.glob("*.openings"))) == 2
