"""Tells a carrier and customs why the connector has not planned a request.

### A request that is not planned

If the connector does not plan a carrier's request, `comity movement requests` and the console say why, and who can act.
Programs read `not_planned` in `/v1/records/trip`. Ask a gateway of the side of departure, because only that side's
connector reports there.

| cause | who can act |
| --- | --- |
| A declaration does not name the carrier, or does not exist. | Its declarant names the carrier. |
| A declaration is not released, or not recognised. | The customs service whose decision is missing. |
| The request fits no route or several, or lacks its containers or `manned`. | The carrier requests the trip again. |
| Its firms have several yards in one country, and it chooses none. | The carrier requests it again, with the yard. |
| The equipment is not known as the carrier's, or a yard is not listed. | An officer plans or declines it. |
| The vehicle has a plan that has not started. | The carrier starts that trip, or an officer cancels it. |
| No route is agreed, the receiver is not listed, or anything else. | An officer plans or declines it. |

A carrier sees only the kind of cause. Customs also see the full explanation, which can mention other firms' records. If
very many requests wait, the gateway shows only some of the causes, but `comity connect status` has them all.
"""

from collections.abc import Sequence
from typing import Any

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.files.storage.threads import in_storage_thread
from comity._api.gateway.routes.records.own_work import ROUTINE_REPORTS
from comity._api.messages import Message, catalogue, message_json
from comity._api.protocol.problems import Problem
from comity._api.protocol.routine import OTHER_CAUSE


async def add_why_not_planned(gateway: Gateway, caller: Principal, rows: Sequence[dict[str, Any]]) -> None:
    """Give `not_planned` to the rows of open requests that a connector has reported."""
    waiting = [row for row in rows if row["contract"] == "trip" and row["summary"]["state"] == "requested"]
    if not waiting:
        return
    try:
        reports = await in_storage_thread(gateway.notices.all, ROUTINE_REPORTS, gateway.access.now_s)
    except Problem:  # the requests themselves are still worth showing
        return
    reasons = {key: reason for report in reports for key, reason in report.content.get("unplanned", {}).items()}
    for row in waiting:
        if row["key"] in reasons:
            row["not_planned"] = _explanation(reasons[row["key"]], caller)


def _explanation(reason: dict[str, str], caller: Principal) -> dict[str, Any]:
    code = f"request.unplanned.{reason['cause']}"
    if code not in catalogue():  # from a connector of a later release
        code = f"request.unplanned.{OTHER_CAUSE}"
    message = Message(code, subject=reason["subject"])
    return {"text": str(message), **message_json(message), "detail": reason["detail"] if caller.sees_all else ""}
