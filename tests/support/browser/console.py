"""Opens the console in the system's Chromium, through Playwright, and does what its users do."""

import re
import shutil
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from urllib.parse import urlencode, urlsplit

import pytest
from playwright.sync_api import Browser, BrowserContext, Page, Route, expect, sync_playwright

from comity._api.gateway.routes.pages.static import MEDIA_TYPES, pages_of
from tests.support.harnesses.demo_network import KZ, RunningDemo
from tests.support.paths import ROOT
from tests.support.waiting import PATIENCE_MS, wait_until

PROGRAMS = ("chromium-headless-shell", "chromium", "chromium-browser", "google-chrome")
LANGUAGES = ("en", "ru", "kk", "zh")
DESKTOP = {"width": 1440, "height": 900}
PHONE = {"width": 390, "height": 844}
AXE = ROOT / "node_modules/axe-core/axe.min.js"

expect.set_options(timeout=PATIENCE_MS)


def chromium() -> str:
    found = next((path for name in PROGRAMS if (path := shutil.which(name))), None)
    if found is None:
        pytest.skip("no Chromium is installed: the page is not opened in a browser")
    return found


@contextmanager
def browsing(*options: str) -> Iterator[Browser]:
    program = chromium()
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=program, args=["--disable-gpu", *options])
        yield browser
        browser.close()


class Computers:
    """Browser profiles that share nothing. `problems` collects script errors and requests to other hosts."""

    def __init__(self, browser: Browser) -> None:
        self._browser = browser
        self._contexts: list[BrowserContext] = []
        self.problems: list[str] = []

    def open(self, url: str, language: str = "en", **options: Any) -> Page:
        """Open a page on a new computer. `options` are those of Playwright's `new_context`."""
        # Without a graphics card, an animation keeps a processor busy for as long as a screen loads.
        defaults = {"viewport": DESKTOP, "locale": language, "reduced_motion": "reduce"}
        context = self._browser.new_context(**{**defaults, **options})
        context.set_default_timeout(PATIENCE_MS)
        context.on("weberror", lambda error: self.problems.append(error.error.stack or error.error.message))
        context.on("console", self._note_policy_violation)
        context.on("request", self._note_other_host)
        self._contexts.append(context)
        page = context.new_page()
        page.goto(url)
        return page

    def enter(
        self,
        corridor: RunningDemo,
        role: str = "customs.officer",
        authority: str = KZ,
        link: dict[str, str] | None = None,
        **options: Any,
    ) -> Page:
        """Sign in by the demonstration's link. `link` adds to it, such as `as`, an existing participant."""
        page = self.open(f"{corridor.running.console(authority)}#{urlencode({'try': role, **(link or {})})}", **options)
        page.click("#try")
        settled(page)
        return page

    def _note_policy_violation(self, message: Any) -> None:
        if re.search("Content Security Policy|Trusted", message.text):
            self.problems.append(message.text)

    def _note_other_host(self, request: Any) -> None:
        if urlsplit(request.url).hostname not in (None, "127.0.0.1", "localhost"):
            self.problems.append(f"request to {request.url}")

    def close(self) -> None:
        for context in self._contexts:
            context.close()


def settled(page: Page) -> None:
    """Wait until a screen of the workspace has loaded."""
    expect(page.locator("main[data-screen] h1")).to_be_visible()
    expect(page.locator(".loading")).to_have_count(0)


def go(page: Page, address: str) -> None:
    """Follow a link such as `#/help`."""
    page.evaluate(
        "(to) => new Promise((done) => { location.hash = to; setTimeout(() => requestAnimationFrame(done)); })",
        address,
    )
    settled(page)


_ARE_CACHED = """async (keys) => {
  const { recall } = await import("./core/data.js");
  return keys.every((key) => recall(key) && !recall(key).isPartial);
}"""


def wait_until_cached(page: Page, *keys: str) -> None:
    """Wait until the console has loaded this data in advance."""
    wait_until(lambda: page.evaluate(_ARE_CACHED, list(keys)), f"{keys} in the cache")


def speak(page: Page, language: str) -> None:
    # The control is set directly, so that it also works behind a dialog.
    page.select_option("#language", language, force=True)
    expect(page.locator("html")).to_have_attribute("lang", language)


_LAST_RESULT = """async () => {
  const { outbox } = await import("./core/outbox.js");
  const { get, subjectPath } = await import("./core/gateway.js");
  const [{ kind, subject, outcome }] = outbox.value;
  if (outcome) return outcome;
  return (await get(`v1/view/${kind.split(".")[0]}/${subjectPath(subject)}`)).summary.state;
}"""


def confirm(page: Page, until: str = "final") -> None:
    """Sign the open review, and wait for its statements to reach a state. The ledger must do what was predicted.

    If the review asks about a lot, and the test has not answered, its trucks wait.
    """
    prediction = page.locator(".prediction")
    is_settled = until in ("final", "refused")
    if is_settled:
        expect(prediction).not_to_have_attribute("data-result", "pending")
    predicted = prediction.get_attribute("data-outcome") or prediction.get_attribute("data-state")
    for unanswered in page.locator(".lot-question:not(:has(:checked)) [value=wait]").element_handles():
        unanswered.check()
    page.click("[data-sign]")
    expect(page.locator(".progress")).to_have_attribute("data-state", until)
    if is_settled:
        assert page.evaluate(_LAST_RESULT) == predicted


def sign(page: Page, until: str = "final") -> None:
    """Review the open form, and confirm it."""
    page.click("[data-review]")
    confirm(page, until)


def lock_and_unlock(page: Page, pin: str = "") -> None:
    """Lock the console, as it does by itself after a while, and unlock it again."""
    page.evaluate("import('./core/session.js').then(({ lockDesk }) => lockDesk())")
    if pin:
        page.fill("[name=pin]", pin)
    page.click("#unlock")


def upload(page: Page, selector: str, name: str, data: bytes) -> None:
    page.set_input_files(selector, {"name": name, "mimeType": "application/octet-stream", "buffer": data})


def replace_file(page: Page, name: str, data: bytes) -> None:
    """Drop a file on a declaration's form, in place of any earlier one."""
    expect(page.locator("#import")).to_be_attached()
    is_asked = page.locator(".file-reading, .lodge .notice.tone-success").count() > 0
    upload(page, "#import", name, data)
    if is_asked:
        page.click("#replace-files")


def paste(page: Page, selector: str, text: str) -> None:
    """Paste text into a field, without the system's clipboard, which all browsers of a machine share."""
    page.focus(selector)
    page.locator(selector).evaluate(
        """(field, text) => {
          const clipboardData = new DataTransfer();
          clipboardData.setData("text/plain", text);
          field.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }));
        }""",
        text,
    )


def downloaded(page: Page, selector: str) -> bytes:
    """Click, and return the file that the browser saves."""
    with page.expect_download() as saving:
        page.click(selector)
    return Path(saving.value.path()).read_bytes()


def accessibility_faults(page: Page) -> list[str]:
    """Run axe on the page in both themes."""
    if not AXE.exists():
        pytest.skip("axe is not installed: run make web-tools")
    if not page.evaluate("'axe' in window"):
        page.evaluate(AXE.read_text())
    faults = []
    for scheme, options in (("dark", {"runOnly": ["color-contrast", "link-in-text-block"]}), ("light", {})):
        page.emulate_media(color_scheme=scheme)
        found = page.evaluate(
            "(given) => axe.run({ ...given, preload: false, resultTypes: ['violations'] }).then((r) => r.violations)",
            options,
        )
        faults += [f"{scheme}: {each['id']}: {node['html'][:160]}" for each in found for node in each["nodes"]]
    return faults


def overflows(page: Page) -> bool:
    """Whether the page is wider than the window."""
    return bool(page.evaluate("document.documentElement.scrollWidth > innerWidth"))


def give_reason(page: Page, code: str, remark: str = "") -> None:
    page.select_option("[name='reason#code']", code)
    if remark:
        page.fill("[name=reason]", remark)


def stored(page: Page, store: str) -> list[str]:
    """The keys in one of the browser's stores."""
    keys: list[str] = page.evaluate("(name) => import('./core/store.js').then(({ readKeys }) => readKeys(name))", store)
    return keys


_CALL = """async (calls) => {
  const { setLanguage } = await import("./core/i18n.js");
  const answers = [];
  for (const [language, module, name, ...values] of calls) {
    if (document.documentElement.lang !== language) setLanguage(language);
    document.documentElement.lang = language;
    answers.push(await (await import(`./${module}.js`))[name](...values));
  }
  return answers;
}"""


def without_gateway(computers: Computers) -> Callable[[list[list[Any]]], list[Any]]:
    """Load the console from its files. The result runs calls given as language, module, function and arguments."""
    page = page_without_gateway(computers)
    return lambda calls: page.evaluate(_CALL, calls)


def serve_source(route: Route) -> None:
    """Answer with a file of a page as it is written, and not as part of a gateway's bundle."""
    folder, _, name = urlsplit(route.request.url).path[1:].partition("/")
    content = pages_of(folder).get(name) if folder in ("console", "verify") else None
    if content is None:
        route.abort()
    else:
        route.fulfill(body=content, content_type=MEDIA_TYPES[name.rpartition(".")[2]])


def page_without_gateway(computers: Computers) -> Page:
    """Open the console from its files."""
    page = computers.open("about:blank")
    page.route("**/*", serve_source)
    page.goto("http://localhost/console/index.html")
    expect(page.locator("h1")).to_be_visible()
    return page
