"""Drivers for the posts of plate cameras. Each has its own module, whose `read` raises Unreadable."""

from collections.abc import Callable
from typing import Final

from comity._api.bridge.drivers.cameras import dahua, hikvision
from comity._api.bridge.drivers.cameras.capture import Capture

# A driver returns None for a post that only shows that the camera works, such as a heartbeat.
CAMERAS: Final[dict[str, Callable[[bytes], Capture | None]]] = {"hikvision": hikvision.read, "dahua": dahua.read}
