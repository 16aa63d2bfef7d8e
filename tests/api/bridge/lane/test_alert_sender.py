"""When a lane sends the alert about its vehicle again."""

from comity._api.bridge.alerts import LaneAlert
from comity._api.bridge.lane.shell.alert_sender import AlertSender


def barrier_alert(detail, movement):
    return LaneAlert(0, "barrier", detail, movement, there=())


async def published(alerts_by_second):
    """Return the second, movement and detail of each alert that a sender publishes."""
    sent = []

    async def publish(lane, alert):
        sent.append((second, alert.movement, alert.detail))

    sender = AlertSender("2", publish)
    for second, alert in alerts_by_second.items():
        await sender.send(sender.due({"": alert}, second * 1000), second * 1000)
    return sent


async def test_a_changed_cause_is_sent_within_seconds_and_an_unchanged_one_every_half_minute():
    alerts = {second: barrier_alert("refused", "first") for second in range(1, 40)}
    alerts[1] = barrier_alert("not connected", "first")

    assert await published(alerts) == [(1, "first", "not connected"), (6, "first", "refused"), (36, "first", "refused")]


async def test_the_next_vehicle_is_reported_at_once_although_its_cause_is_the_same():
    alerts = {1: barrier_alert("refused", "first"), 2: barrier_alert("refused", "second")}

    assert await published(alerts) == [(1, "first", "refused"), (2, "second", "refused")]
