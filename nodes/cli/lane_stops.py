"""Says why lanes keep trucks waiting. The ledger does not know that, and only their own customs may ask."""

from collections.abc import Mapping
from typing import Any

from comity._nodes.cli.session import Session


def lane_stops(session: Session) -> dict[str, str]:
    """Return what stops each truck at a lane of this side, by MRN, or nothing if the gateway does not say."""
    from comity._api.client.errors import ClientError

    try:
        lanes = session.client._live_lanes()["lanes"]
    except ClientError:
        return {}
    return {each["movement"]: _cause(lane["lane"], each) for lane in lanes for each in lane["trucks"] if each["why"]}


def _cause(lane: str, truck: Mapping[str, Any]) -> str:
    return ", ".join(filter(None, (f"lane {lane}", truck["why"].replace("_", " "), truck["detail"])))
