"""Drives Firefox through Marionette, its own WebDriver protocol. Playwright needs a patched Firefox."""

import base64
import json
import shutil
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from tests.support.paths import ROOT
from tests.support.waiting import PATIENCE_MS, PATIENCE_S, wait_until

# `.ci/install-tools firefox-115 firefox-esr` installs them.
PROGRAMS = {"115": (str(ROOT / "build/firefox-115/bin/FirefoxApp/firefox"),), "current": ("firefox-esr", "firefox")}
# With port 0, Firefox chooses a free one and writes it into the profile.
PREFERENCES = {"marionette.port": 0, "intl.accept_languages": "en", "ui.prefersReducedMotion": 1}


class Firefox:
    """One window. A selector waits until something matches it."""

    def __init__(self, connection: socket.socket) -> None:
        self._stream = connection.makefile("rwb")
        self._receive()  # the greeting
        self._call("NewSession", timeouts={"implicit": PATIENCE_MS, "script": PATIENCE_MS})

    def _receive(self) -> Any:
        length = b"".join(iter(lambda: self._stream.read(1) or b":", b":"))
        return json.loads(self._stream.read(int(length)))

    def _call(self, command: str, **parameters: Any) -> Any:
        message = json.dumps([0, 1, f"WebDriver:{command}", parameters]).encode()
        self._stream.write(b"%d:%s" % (len(message), message))
        self._stream.flush()
        _, _, error, result = self._receive()
        if error:
            raise AssertionError(f"{command} {parameters}: {error['message']}")
        return result.get("value")

    def find(self, selector: str) -> str:
        (element,) = self._call("FindElement", using="css selector", value=selector).values()
        return str(element)

    def open(self, url: str) -> None:
        self._call("Navigate", url=url)

    def reload(self) -> None:
        self._call("Refresh")

    def click(self, selector: str) -> None:
        self._call("ElementClick", id=self.find(selector))

    def type(self, selector: str, text: str) -> None:
        """Type into a field. For a file input, the text is the file's path."""
        self._call("ElementSendKeys", id=self.find(selector), text=text)

    def text(self, selector: str) -> str:
        return str(self._call("GetElementText", id=self.find(selector)))

    def evaluate(self, body: str, *arguments: Any) -> Any:
        """Run the body of a function in the page, and return its result."""
        return self._call("ExecuteScript", script=body, args=arguments, sandbox=None)

    def style(self, selector: str, name: str) -> str:
        return str(self._call("GetElementCSSValue", id=self.find(selector), propertyName=name))

    def screenshot(self) -> bytes:
        return base64.b64decode(self._call("TakeScreenshot", full=False))


@contextmanager
def firefox(profile: Path, version: str, preferences: dict[str, Any] | None = None) -> Iterator[Firefox]:
    program = next((path for name in PROGRAMS[version] if (path := shutil.which(name))), None)
    if program is None:
        pytest.skip(f"Firefox ({version}) is not installed")
    settings = PREFERENCES | (preferences or {})
    profile.mkdir()
    (profile / "user.js").write_text("".join(f"user_pref({json.dumps(pair)[1:-1]});\n" for pair in settings.items()))
    command = [program, "--headless", "--marionette", "--no-remote", "--profile", str(profile)]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            port = profile / "MarionetteActivePort"
            wait_until(lambda: port.exists() and port.read_text(), "Firefox's port")
            with socket.create_connection(("127.0.0.1", int(port.read_text())), 2 * PATIENCE_S) as connection:
                yield Firefox(connection)
        finally:
            process.terminate()
