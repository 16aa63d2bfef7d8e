"""Lists and closes the lanes' alarms, through a gateway or in a lane's own data folder."""

import secrets
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from itertools import filterfalse
from typing import Any, Final

from comity._api.bridge.config import LaneConfig
from comity._api.bridge.lane.core.alarm_closing import is_mrn
from comity._api.bridge.lane.core.alarms import alert_of
from comity._api.bridge.lane.shell.alarm_closures import AlarmClosure, AlarmClosures
from comity._api.bridge.lane.shell.pass_store import PassStore
from comity._api.bridge.lane_data import refuse_root, saved_state, user_name, using_data
from comity._api.bridge.output import BridgeOutput
from comity._api.bridge.startup import is_running
from comity._api.client.errors import ProblemError
from comity._api.client.http import Client
from comity._api.runtime.failures import RefusedError, UnavailableError, UsageError
from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn
from comity._contracts.kernel.identify import normalise_identifier
from comity._contracts.kernel.typed_plates import typed_vehicle
from comity._contracts.registry.terminal_steps import CUSTOMS_STEPS

# A gateway drops an order that its lane has not fetched within ten seconds.
_CONFIRMATION_S: Final = 15.0
_POLL_S: Final = 0.5

# It signs a statement of a kind, a subject and a payload, and then reports the given text.
type Send = Callable[[str, str, Mapping[str, Any], str], None]


def mrn_or_plate(text: str) -> str:
    with suppress(IdentifierError):
        return normalise_identifier(parse_mrn, text)
    with suppress(IdentifierError):
        return typed_vehicle(text)
    raise UsageError(f"--truck: expected an MRN with a right check digit, or a plate such as KZ/778ABC18, got {text!r}")


def _row(terminal: str, lane: str, alert: dict[str, Any]) -> dict[str, Any]:
    return {
        "alarm": alert["since_ms"],
        "terminal": terminal,
        "lane": lane,
        "detail": alert["detail"],
        "plate": next(iter(alert["there"]), "").removeprefix("vehicle "),
        "movement": alert["movement"],
    }


def _require_open(rows: list[dict[str, Any]], alarm: int) -> dict[str, Any]:
    found = [row for row in rows if row["alarm"] == alarm]
    if not found:
        raise RefusedError(f"alarm {alarm} is not open; `comity bridge alarms` lists those that are")
    if len(found) > 1:
        raise RefusedError(f"several lanes have an alarm {alarm}: close it in the console, or with its lane's file")
    return found[0]


def alarms_on_disk(config: LaneConfig, output: BridgeOutput) -> list[dict[str, Any]]:
    closures = AlarmClosures(config.data)
    with using_data(config):
        state = saved_state(config, output.trouble, must_be_intact=True)
        still_open = [alarm for alarm in state.alarms if closures.find(alarm.heard_ms) is None]
    return [_row(config.participant, config.rules.name, alert_of(alarm).document()) for alarm in still_open]


def _known_names(config: LaneConfig, truck: str, output: BridgeOutput) -> list[str]:
    """Return the names of a truck that the lane expects, or has waiting or aside, beginning with a plate."""
    with using_data(config):
        state = saved_state(config, output.trouble)
        store = PassStore(config.data, int(time.time()), lambda _: None)
    trips: list[tuple[str, ...]] = []
    for mrn, expected in store.trucks.items():
        # A stored pass may be that of a trip which has already crossed.
        if (facts := expected.facts) and not state.memory_of(mrn).opened_ticket:
            trips.append((facts.vehicle, facts.baseline.trailer if facts.baseline else "", *facts.containers, mrn))
    visits = filter(None, (state.waiting, *(each.visit for each in state.aside)))
    trips += [(visit.vehicle, *visit.identity.plates, visit.movement) for visit in visits if visit.vehicle]
    names = [name for trip in trips if truck in trip for name in trip if name]
    is_known_plate = "/" in truck and (names or truck in store.plates)
    return [*dict.fromkeys([truck, *names] if is_known_plate else names)]


def close_on_disk(
    config: LaneConfig, alarm: int, truck: str, reason: str, output: BridgeOutput, *, is_confirmed: bool
) -> None:
    refuse_root(config)
    row = _require_open(alarms_on_disk(config, output), alarm)
    names = _known_names(config, truck, output) if truck else []
    if truck and not names:
        if "/" not in truck or not is_confirmed:  # a wrong name would close the alarm, and stop nothing
            advice = "check it, or confirm it with --unexpected" if "/" in truck else "give the truck's plate"
            raise RefusedError(f"the lane does not expect {truck}, so the alarm stays open: {advice}")
        names = [truck]
    closure = AlarmClosure(
        order_id=secrets.token_hex(8),
        heard_ms=alarm,
        truck=next(iter(names), ""),
        other_names=tuple(names[1:]),
        user=user_name(),
        reason=reason,
        closed_ms=time.time_ns() // 1_000_000,
    )
    with using_data(config):
        AlarmClosures(config.data).add(closure)
    _report_closed(row, closure.truck, output)
    if names:
        output.result(f"held at this lane: {', '.join(names)}")
        for line in _advice_for_other_lanes(config, alarm, names):
            output.trouble(line)
    if not is_running(config):
        output.trouble("warning: the lane is not running, and learns of this when it starts")


def alarms_at_gateway(client: Client) -> list[dict[str, Any]]:
    alerts = (alert for alert in client._gates({})["gates"] if alert["why"] == "alarm")
    # Each alarm of a lane is stored under a name of its own, which follows the lane's.
    return [_row(alert["terminal"], alert["lane"].rpartition(": ")[0], alert) for alert in alerts]


def _send_order(client: Client, order: dict[str, Any]) -> dict[str, Any]:
    try:
        return client._order_lane(order)
    except ProblemError as error:
        if "truck" not in order or error.code not in ("not_found", "bad_identifier"):
            raise
        may_confirm = error.code == "not_found" and not order.get("unexpected")
        advice = "check it, or confirm it with --unexpected" if may_confirm else "check it, or give the truck's plate"
        raise RefusedError(f"{error.detail}, so the alarm stays open: {advice}") from error


def _await_result(client: Client, order_id: str) -> str | None:
    for _ in range(round(_CONFIRMATION_S / _POLL_S)):
        for lane in client._live_lanes()["lanes"]:
            if order_id in lane["results"]:
                return str(lane["results"][order_id])
        time.sleep(_POLL_S)
    return None


def _report_closed(row: dict[str, Any], truck: str, output: BridgeOutput) -> None:
    output.result(f"lane {row['lane']}: alarm {row['alarm']} is closed, for {truck or 'no truck'}")
    if not row["movement"]:
        doubt = "the lane has not matched this alarm to a trip, so its next truck may get the finding too"
        output.trouble(f"warning: {doubt}: check that truck, and then run `comity movement answer`")


def _advice_for_other_lanes(config: LaneConfig, alarm: int, names: list[str]) -> Iterator[str]:
    yield "warning: no other lane knows of this hold yet. On the machine of each, with its own file, run now:"
    for name in filterfalse(is_mrn, names):
        yield f'  comity bridge stop {name} lane.toml --without-pass --reason "Alarm {alarm}"'
    yield "Also stop any plate or container of this truck that is missing above, since its trailer can change tractor."
    if not CUSTOMS_STEPS.isdisjoint(config.rules.signs):
        yield "This lane passes the hold on once it reaches a gateway. Your stops stay until `comity bridge lift`."
    else:
        yield "A yard cannot pass its hold on. Once a gateway answers, hold the truck with `comity movement hold`."


def close_at_gateway(client: Client, alarm: int, choices: dict[str, Any], send: Send, output: BridgeOutput) -> None:
    row = _require_open(alarms_at_gateway(client), alarm)
    order = {"terminal": row["terminal"], "lane": row["lane"], "visit": alarm, "order": "close_alarm"}
    receipt = _send_order(client, order | choices)
    truck = receipt.get("truck") or {"name": "", "held": []}
    if truck["held"]:
        output.result(f"held at this side's lanes: {', '.join(truck['held'])}")
    result = _await_result(client, receipt["id"])
    if result is None:
        raise UnavailableError("the lane has not confirmed the order: run this command on its machine, with its file")
    if result != "done":
        raise RefusedError(f"the lane no longer has alarm {alarm}, so it has recorded no finding")
    _report_closed(row, truck["name"], output)
    if choices.get("harmless"):
        for trip in truck["trips"]:
            _release(client, row, truck, trip["mrn"], choices["reason"], send)
            if trip["held"]:
                output.trouble(f"warning: {trip['mrn']} was held before, and stays so until `comity movement resume`")


def _release(client: Client, row: dict[str, Any], truck: dict[str, Any], mrn: str, reason: str, send: Send) -> None:
    """Dismiss a harmless alarm's finding, and approve the truck in the place of a system that the lane requires."""
    if numbers := _await_finding(client, row, mrn, truck["finding"]):
        # A confirmed finding would stay on the certificate as a fault of the crossing.
        answer = {"findings": numbers, "verdict": "misread", "reason_code": "checked", "reason": reason}
        send("escort.answer", mrn, answer, "the finding is dismissed, which a second officer must agree to")
    if systems := truck["stands_in_for"]:
        approval = {"lane": row["terminal"], "stands_in_for": systems}
        send("escort.read", mrn, approval, f"approved in the place of {', '.join(systems)}")


def _await_finding(client: Client, row: dict[str, Any], mrn: str, text: str) -> list[int]:
    """Return the numbers of the alarm's open findings, or none if an officer has confirmed it already."""
    for _ in range(round(_CONFIRMATION_S / _POLL_S)):
        findings = client.record("escort", mrn)["record"]["finding_details"]
        own = [each for each in findings if (each["by"], each["seen"]) == (row["terminal"], text)]
        numbers = [each["number"] for each in own if each["open"]]
        if numbers or any(each["verdict"] == "confirmed" and each["answered_ms"] >= row["alarm"] for each in own):
            break
        time.sleep(_POLL_S)
    else:
        advice = f"once it has, run `comity movement answer {mrn}`"
        raise UnavailableError(f"the ledger does not have the finding yet, so the truck stays stopped: {advice}")
    return numbers
