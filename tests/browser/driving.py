"""Drives a headless Chromium: opens pages, clicks, types and inspects them.

It speaks the DevTools protocol over two file descriptors, so no port is open. Each page has its own profile, like
separate computers. Requests and page errors are recorded.
"""

from __future__ import annotations

import base64
import json
import os
import shutil
import signal
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

PROGRAMS = ("chromium-headless-shell", "chromium", "chromium-browser", "google-chrome")
OPTIONS = (
    "--headless",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--remote-debugging-pipe",
)
# A machine that does eight other things is slow, not wrong.
PATIENCE_S = 120.0
LOOK_S = 0.05
KEYS = {"Enter": (13, "\r"), "Escape": (27, ""), "Tab": (9, "")}


def chromium() -> str:
    found = next((path for name in PROGRAMS if (path := shutil.which(name))), None)
    if found is None:
        pytest.skip("no Chromium is installed: the page is not opened in a browser")
    return found


class Browser:
    """One Chromium process. `page` opens a page in a new profile."""

    def __init__(self, profile: Path) -> None:
        sandbox = ("--no-sandbox",) if os.geteuid() == 0 else ()
        self._down, ours = os.pipe()
        theirs, up = os.pipe()
        command = f'exec "$@" 3<&{self._down} 4>&{up}'
        with (profile.parent / "chromium.log").open("wb") as log:
            self._process = subprocess.Popen(
                [
                    "bash",
                    "-c",
                    command,
                    "-",
                    chromium(),
                    *OPTIONS,
                    *sandbox,
                    f"--user-data-dir={profile}",
                    "about:blank",
                ],
                pass_fds=(self._down, up),
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        os.close(self._down)
        os.close(up)
        self._out, self._in = os.fdopen(ours, "wb", 0), os.fdopen(theirs, "rb", 0)
        self._count = 0
        self._answers: dict[int, dict[str, Any]] = {}
        self._answered = threading.Condition()
        self._pages: dict[str, Page] = {}
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def _read(self) -> None:
        text = b""
        while chunk := self._in.read(1 << 16):
            text += chunk
            *messages, text = text.split(b"\0")
            for raw in messages:
                message = json.loads(raw)
                if "id" in message:
                    with self._answered:
                        self._answers[message["id"]] = message
                        self._answered.notify_all()
                elif (page := self._pages.get(message.get("sessionId", ""))) is not None:
                    page.told(message["method"], message["params"])

    def ask(self, method: str, session: str | None = None, **parameters: Any) -> dict[str, Any]:
        with self._answered:
            self._count += 1
            number = self._count
            message = {"id": number, "method": method, "params": parameters}
            if session is not None:
                message["sessionId"] = session
            self._out.write(json.dumps(message).encode() + b"\0")
            if not self._answered.wait_for(lambda: number in self._answers, PATIENCE_S):
                raise TimeoutError(f"{method}: the browser does not answer")
            answer = self._answers.pop(number)
        if "error" in answer:
            raise RuntimeError(f"{method}: {answer['error']}")
        result: dict[str, Any] = answer["result"]
        return result

    def page(self, url: str, width: int = 1280, height: int = 720, language: str = "en") -> Page:
        context = self.ask("Target.createBrowserContext")["browserContextId"]
        target = self.ask("Target.createTarget", url="about:blank", browserContextId=context)["targetId"]
        session = self.ask("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        page = Page(self, session)
        self._pages[session] = page
        for domain in ("Page", "Runtime", "Network", "Log"):
            page.ask(f"{domain}.enable")
        page.ask("Emulation.setLocaleOverride", locale=language)
        page.ask("Page.addScriptToEvaluateOnNewDocument", source=_LANGUAGE % json.dumps(language))
        page.size(width, height)
        page.go(url)
        return page

    def close(self) -> None:
        self._out.close()
        try:
            self._process.wait(5)
        except subprocess.TimeoutExpired:
            os.killpg(self._process.pid, signal.SIGKILL)
            self._process.wait(30)
        self._reader.join(5)
        self._in.close()


_LANGUAGE = "Object.defineProperty(Navigator.prototype, 'language', { get: () => %s });"


class Page:
    """One user's browser page."""

    def __init__(self, browser: Browser, session: str) -> None:
        self._browser = browser
        self._session = session
        self.requests: list[str] = []
        self.errors: list[str] = []

    def ask(self, method: str, **parameters: Any) -> dict[str, Any]:
        return self._browser.ask(method, self._session, **parameters)

    def told(self, method: str, params: dict[str, Any]) -> None:
        if method == "Network.requestWillBeSent":
            self.requests.append(params["request"]["url"])
        elif method == "Runtime.exceptionThrown":
            details = params["exceptionDetails"]
            self.errors.append(details.get("exception", {}).get("description", details["text"]))
        elif method == "Log.entryAdded" and params["entry"]["source"] == "security":
            self.errors.append(params["entry"]["text"])

    def size(self, width: int, height: int) -> None:
        phone = width < 600
        self.ask("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=phone)

    def go(self, url: str) -> None:
        self.ask("Page.navigate", url=url)

    def run(self, script: str) -> Any:
        """The value of an expression, awaited."""
        found = self.ask("Runtime.evaluate", expression=script, awaitPromise=True, returnByValue=True, userGesture=True)
        if "exceptionDetails" in found:
            raise RuntimeError(found["exceptionDetails"].get("exception", {}).get("description", script))
        return found["result"].get("value")

    def until(self, condition: str, within_s: float = PATIENCE_S) -> None:
        """Wait until an expression is true."""
        ends_s = time.monotonic() + within_s
        why: RuntimeError | None
        while True:
            try:
                value = self.run(f"Boolean({condition})")
            except RuntimeError as error:  # between two documents
                value, why = False, error
            else:
                why = None
            if value:
                return
            if time.monotonic() > ends_s:
                raise AssertionError(
                    f"not within {within_s} s: {condition}; {why}; errors {self.errors}; {self.text()}"
                )
            time.sleep(LOOK_S)

    def text(self, selector: str = "body") -> str:
        return str(self.run(f"document.querySelector({json.dumps(selector)})?.innerText ?? ''"))

    def until_text(self, text: str, selector: str = "body", within_s: float = PATIENCE_S) -> None:
        self.until(f"document.querySelector({json.dumps(selector)})?.innerText.includes({json.dumps(text)})", within_s)

    def click(self, selector: str, within_s: float = PATIENCE_S) -> None:
        """With the mouse, where the element is: what lies over it would be hit."""
        found = f"document.querySelector({json.dumps(selector)})"
        self.until(f"!!{found} && !{found}.disabled", within_s)
        place = self.run(
            f"(() => {{ const e = {found}; e.scrollIntoView({{ block: 'center', behavior: 'instant' }});"
            "const { left, top, width, height } = e.getBoundingClientRect();"
            "return [left + Math.min(width / 2, 40), top + height / 2]; })()"
        )
        for kind in ("mousePressed", "mouseReleased"):
            self.ask("Input.dispatchMouseEvent", type=kind, x=place[0], y=place[1], button="left", clickCount=1)

    def type(self, selector: str, text: str) -> None:
        """Put into a field what a person types into it, in the place of what was there."""
        found = f"document.querySelector({json.dumps(selector)})"
        self.until(f"!!{found}")
        self.run(f"{found}.focus(); {found}.select?.()")
        self.ask("Input.insertText", text=text)

    def press(self, key: str) -> None:
        code, text = KEYS[key] if key in KEYS else (ord(key.upper()), key)
        common = {"key": key, "windowsVirtualKeyCode": code}
        self.ask("Input.dispatchKeyEvent", type="keyDown", text=text, **common)
        self.ask("Input.dispatchKeyEvent", type="keyUp", **common)

    def picture(self, file: Path, *, whole: bool = False) -> None:
        """What is seen; `whole`: also what one would scroll to."""
        what: dict[str, Any] = {}
        if whole:
            size = self.ask("Page.getLayoutMetrics")["cssContentSize"]
            clip = {"x": 0, "y": 0, "width": size["width"], "height": size["height"], "scale": 1}
            what = {"captureBeyondViewport": True, "clip": clip}
        file.write_bytes(base64.b64decode(self.ask("Page.captureScreenshot", format="png", **what)["data"]))


@contextmanager
def browsing(folder: Path) -> Iterator[Browser]:
    browser = Browser(folder / "profile")
    try:
        yield browser
    finally:
        browser.close()
