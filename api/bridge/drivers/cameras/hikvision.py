"""Hikvision's ISAPI event ("HTTP listening"): an XML `EventNotificationAlert`, alone or multipart with its pictures."""

from xml.etree import ElementTree

from comity._api.bridge.drivers.bodies import JPEG_START, multipart_parts, parse_xml
from comity._api.bridge.drivers.cameras.capture import Capture
from comity._api.bridge.report import MAX_MESSAGE_BYTES, Unreadable

# The order of the parts varies between models, so pictures are chosen by name. Others, such as faces, are not kept.
_PICTURES = ("detectionPicture", "vehiclePicture", "licensePlatePicture")


def read(payload: bytes) -> Capture | None:
    parts = multipart_parts(payload)
    document = next((content for _, content in parts if not content.startswith(JPEG_START)), None)
    if document is None:
        raise Unreadable("expected an XML part with an EventNotificationAlert")
    event = _parse_xml(document)

    def text(name: str) -> str:
        return event.findtext(f".//{{*}}{name}", "").strip()

    if text("isDataRetransmission") == "true" or text("alarmDataType") == "1":
        return None  # stored during an outage: that vehicle is not the one in the lane now
    if text("eventType").upper() != "ANPR":
        return Capture("", (), text("dateTime"), is_heartbeat=True) if text("dateTime") else None
    pictures = [(name, content) for name, content in parts if content.startswith(JPEG_START)]
    photos = [content for wanted in _PICTURES for name, content in pictures if wanted in name]
    if not photos and pictures:  # some models name each part by its picture's id
        photos = [max((content for _, content in pictures), key=len)]
    return Capture(text("ANPR/{*}licensePlate"), tuple(photos), text("dateTime"), text("ANPR/{*}direction").lower())


def _parse_xml(document: bytes) -> ElementTree.Element:
    if len(document) > MAX_MESSAGE_BYTES:
        raise Unreadable(f"has an XML part of more than {MAX_MESSAGE_BYTES} bytes")
    event = parse_xml(document, ": set the camera's parameter format to XML")
    if not event.tag.endswith("EventNotificationAlert"):
        raise Unreadable("expected an EventNotificationAlert")
    return event
