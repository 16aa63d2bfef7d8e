"""Dahua's ITSAPI: JSON posted to `/NotificationInfo/TollgateInfo`, with its pictures in base64.

The camera also posts `KeepAlive` and `DeviceInfo`, which have no `Picture`.
"""

import base64
import json
from contextlib import suppress
from typing import Any

from comity._api.bridge.drivers.cameras.capture import Capture
from comity._api.bridge.report import Unreadable, decode_as

PATH_PREFIX = "NotificationInfo"
_PICTURES = ("NormalPic", "VehiclePic", "CutoutPic")
_DIRECTIONS = {"Obverse": "forward", "Reverse": "reverse"}


def read(payload: bytes) -> Capture | None:
    picture = _part(_parse_json(payload), "Picture")
    if not picture:
        return None
    plate = _part(picture, "Plate")
    number = plate.get("PlateNumber") if plate.get("IsExist") is not False else ""
    photos = []
    for name in _PICTURES:
        content = _part(picture, name).get("Content")
        if isinstance(content, str) and content:
            with suppress(ValueError):
                photos.append(base64.b64decode(content))
    snap = _part(picture, "SnapInfo")
    time, direction = snap.get("AccurateTime") or snap.get("SnapTime") or "", str(snap.get("Direction"))
    return Capture(number if isinstance(number, str) else "", tuple(photos), str(time), _DIRECTIONS.get(direction, ""))


def _parse_json(payload: bytes) -> dict[str, Any]:
    with suppress(ValueError, RecursionError, Unreadable):
        message = json.loads(decode_as(payload, ("utf-8", "gb18030")), strict=False)
        if isinstance(message, dict):
            return message
    raise Unreadable("expected a JSON object")


def _part(message: dict[str, Any], name: str) -> dict[str, Any]:
    value = message.get(name)
    return value if isinstance(value, dict) else {}
