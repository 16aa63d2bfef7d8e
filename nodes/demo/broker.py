"""Finds the MQTT broker, if one is installed."""

import os
import shutil


def mosquitto_program() -> str | None:
    """Return the path of mosquitto, or None. Debian installs it outside a normal user's PATH."""
    return shutil.which("mosquitto", path=os.environ.get("PATH", os.defpath) + os.pathsep + "/usr/sbin")
