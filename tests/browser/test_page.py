"""The whole page in headless Chromium: files dropped on it, good and tampered, and what it then shows."""

import base64
import json
import os
import queue
import shutil
import signal
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from io import BytesIO
from pathlib import Path
from typing import Any

import pytest
import segno

from comity._api.documents.assessment_text import answers
from comity._api.gateway.routes.pages.verify import MEDIA_TYPES, headers_of, pages
from comity._contracts.proofs.pass_code import encode_pass_code
from comity._ledger.evidence.bundle import Claim
from comity._ledger.tlog.proof_check import Verdict
from tests.support.browser.cases import POLICY, Case, good, spoilt, tampered, under_trust
from tests.support.ledger.bundles import BUNDLES
from tests.support.ledger.formats_document import crossing as crossing_pass
from tests.support.ledger.periods import three_periods
from tests.support.waiting import PATIENCE_S

HERE = Path(__file__).parent
PROGRAMS = ("chromium-headless-shell", "chromium", "chromium-browser", "google-chrome")


def chosen() -> tuple[Case, ...]:
    """Every good file, and of the tampered ones enough of each kind: `test_modules` has them all."""
    ledger, periods = three_periods()
    documents = [*periods[0].documents, *periods[2].documents, *ledger.documents(periods[0].keys)]
    some = (case for number, case in enumerate(tampered()) if number % 9 == 0)
    return (*good(), *some, *under_trust(documents, ledger.trust()), spoilt())


# One side is enough for it, and a pass that one side alone has signed holds by it.
FOREIGN_POLICY = base64.b64encode(POLICY.replace(b"group both all", b"group both any")).decode()


def brought() -> Case:
    a_pass = crossing_pass()
    return Case("a.pass", replace(a_pass, signatures=a_pass.signatures[:1]).encode())


def refused() -> tuple[Case, ...]:
    """Of which there is nothing to report, and something to say."""
    text = POLICY.decode()
    return (
        Case("little.policy", b"\xff\xfe" + text.encode("utf-16-le")),
        Case("big.policy", b"\xfe\xff" + text.encode("utf-16-be")),
        Case("marked.policy", b"\xef\xbb\xbf" + POLICY),
        Case("a.evidence", BUNDLES[Claim.TWO_ROOTS].encode()),
    )


def scanned() -> dict[str, Any]:
    """A picture of a pass's code."""
    a_pass = Case("a.pass", crossing_pass().encode())
    code, picture = encode_pass_code(a_pass.file), BytesIO()
    segno.make_qr(code).save(picture, kind="png", scale=4)
    return a_pass.as_json() | {"picture": base64.b64encode(picture.getvalue()).decode()}


@pytest.fixture(scope="module")
def chromium() -> str:
    found = next((path for name in PROGRAMS if (path := shutil.which(name))), None)
    if found is None:
        pytest.skip("no Chromium is installed: the page is not opened in a browser")
    return found


@contextmanager
def served(reports: queue.Queue[Any]) -> Iterator[str]:
    """The page as the gateway serves it, with its headers, and the harness beside it."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            name = self.path.lstrip("/")
            if name.startswith("verify/"):
                name = name.removeprefix("verify/")
                content, headers = pages()[name], headers_of(name)
            elif name == "cases.json":
                content, headers = json.dumps([case.as_json() for case in chosen()]).encode(), {}
            elif name == "brought.json":
                content, headers = json.dumps(brought().as_json() | {"foreign": FOREIGN_POLICY}).encode(), {}
            elif name == "refused.json":
                content, headers = json.dumps([case.as_json() for case in refused()]).encode(), {}
            elif name == "scanned.json":
                content, headers = json.dumps(scanned()).encode(), {}
            elif name in ("harness.html", "harness.js"):
                content, headers = (HERE / name).read_bytes(), {}
            else:
                self.send_error(404)
                return
            self.send_response(200)
            self.send_header("Content-Type", MEDIA_TYPES.get(name.rpartition(".")[2], "application/json"))
            for header, value in headers.items():
                self.send_header(header, value)
            self.end_headers()
            self.wfile.write(content)

        def do_POST(self) -> None:
            reports.put(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_: object) -> None:
            """Quiet."""

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    thread = threading.Thread(target=server.serve_forever, daemon=True)
    thread.start()
    yield f"http://127.0.0.1:{server.server_port}/"
    server.shutdown()
    thread.join()
    server.server_close()


@pytest.fixture(scope="module")
def shown(chromium: str, tmp_path_factory: pytest.TempPathFactory) -> dict[str, Any]:
    reports: queue.Queue[Any] = queue.Queue()
    profile = tmp_path_factory.mktemp("profile")
    with served(reports) as url:
        command = [
            chromium,
            "--headless",
            "--no-sandbox",
            "--disable-gpu",
            "--no-first-run",
            f"--user-data-dir={profile}",
        ]
        command += ["--disable-background-networking", "--remote-debugging-port=0", url + "harness.html"]
        with (profile / "log").open("wb") as log:
            # The program may be a script that starts the browser: what is ended is the whole of it.
            browser = subprocess.Popen(command, stdout=log, stderr=log, start_new_session=True)
            try:
                found: dict[str, Any] = reports.get(timeout=PATIENCE_S)
            except queue.Empty:
                pytest.fail("the page did not report: " + (profile / "log").read_text(errors="replace")[-2000:])
            finally:
                os.killpg(browser.pid, signal.SIGKILL)
                browser.wait(PATIENCE_S)
    assert "error" not in found, found["error"]
    return found


def test_the_browser_can_check_signatures(shown: dict[str, Any]) -> None:
    assert shown["before"] == ""


def test_valid_files_are_shown_as_valid_and_tampered_ones_are_not(shown: dict[str, Any]) -> None:
    held = 0
    for case, report in zip(chosen(), shown["reports"], strict=True):
        expected = case.expected()
        assert report["holds"] == expected.holds, (case.name, report, expected.checks)
        if "trouble" not in report:
            assert report["answers"] == [each.text for each in answers(expected.assessment)], case.name
        if expected.holds:
            held += 1
            assert report["isGreen"] == (expected.assessment.in_order == "yes"), case.name
            assert report["isFolded"]
            assert report["summary"], case.name
            assert all(verdict.endswith(": passes. ") for verdict in report["checks"])
            assert report["notChecked"] > 0
        elif "trouble" not in report:
            assert (report["isGreen"], report["isFolded"]) == (False, False)
            assert report["summary"] == ""
            first = next(check.name for check in expected.checks if check.verdict is not Verdict.HOLDS)
            assert any(": passes. " not in verdict for verdict in report["checks"]), first
    assert held >= len(good())


def test_a_policy_dropped_together_with_the_file_is_not_trusted(shown: dict[str, Any]) -> None:
    found = shown["broughtAlong"]
    # It would hold by that policy: what keeps it from being shown so is that nobody chose it.
    assert found["believed"]["authentic"] == ["Yes"]
    assert found["first"]["authentic"] == []
    assert "came together with the file" in found["first"]["trouble"]
    assert found["first"]["policy"].startswith("No trust file yet")
    assert found["second"]["authentic"] == []
    assert "is not the trust file in use" in found["second"]["trouble"]
    assert found["second"]["policy"].startswith("kz.policy")
    assert found["own"]["authentic"] == ["NO"]


def test_a_file_chosen_before_the_policy_is_verified_when_the_policy_comes(shown: dict[str, Any]) -> None:
    assert len(shown["broughtAlong"]["afterwards"]["authentic"]) == 1
    assert shown["broughtAlong"]["afterwards"]["trouble"] == ""


def test_a_policy_reformatted_by_an_editor_is_reported_with_advice(shown: dict[str, Any]) -> None:
    for name, says in (("little", "UTF-16"), ("big", "UTF-16"), ("marked", "byte order mark")):
        reports, trouble = shown["refusals"][f"{name}.policy"]
        assert (reports, says in trouble, "use the original file" in trouble) == (0, True, True), trouble


def test_evidence_is_recognised_and_the_command_to_check_it_is_named(shown: dict[str, Any]) -> None:
    reports, trouble = shown["refusals"]["a.evidence"]
    assert (reports, "comity evidence verify" in trouble) == (0, True), trouble


def test_a_pass_is_verified_from_its_code(shown: dict[str, Any]) -> None:
    assert (shown["fromCode"]["authentic"], shown["fromCode"]["trouble"]) == (["Yes"], "")


def test_direction_control_characters_are_not_rendered(shown: dict[str, Any]) -> None:
    assert [case.name for case in chosen()][-1] == "spoilt.crossing"
    assert [report.get("raw", False) for report in shown["reports"]] == [False] * len(chosen())


def test_nothing_is_wider_than_a_phone(shown: dict[str, Any]) -> None:
    assert not any(report.get("wide") for report in shown["reports"])


def test_the_policy_is_remembered_only_if_that_is_asked_for_and_forgotten_again(shown: dict[str, Any]) -> None:
    found = shown["remembered"]
    assert found["kept"].startswith("Saved on this device: signatures are checked")
    assert (found["after"].startswith("No trust file yet"), found["stored"]) == (True, None)


def test_the_page_speaks_four_languages(shown: dict[str, Any]) -> None:
    assert {code: title for code, (title, _) in shown["spoken"].items()} == {
        "en": "Verify",
        "ru": "Проверка",
        "kk": "Тексеру",
        "zh": "核验",
    }
    assert len({policy for _, policy in shown["spoken"].values()}) == 4
