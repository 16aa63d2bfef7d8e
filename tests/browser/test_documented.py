"""The command in docs/reference/proofs.md serves the page as a browser needs it."""

import http.client
import subprocess
import sys
from contextlib import closing

from comity._api.gateway.routes.pages.verify import pages
from tests.support.manual.documented_commands import documented_commands
from tests.support.paths import ROOT
from tests.support.ports import free_port
from tests.support.waiting import PATIENCE_S, wait_until


def test_the_page_is_served_by_the_command_that_the_document_gives() -> None:
    (words,) = documented_commands(ROOT / "docs" / "reference/proofs.md", "In the browser")
    port = free_port()
    command = [sys.executable, *(str(port) if word == "8090" else word for word in words[1:])]
    server = subprocess.Popen(command, cwd=ROOT, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        for name, content in pages().items():
            assert fetched(port, name) == (200, content)
    finally:
        server.terminate()
        server.wait(PATIENCE_S)


def fetched(port: int, name: str) -> tuple[int, bytes]:
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)) as connection:
        wait_until(lambda: connection.connect() or connection.sock, retry_on=ConnectionRefusedError)
        connection.request("GET", f"/{name}")
        answer = connection.getresponse()
        assert name.endswith(("html", "css", "txt")) or "javascript" in answer.headers["content-type"], name
        return answer.status, answer.read()
