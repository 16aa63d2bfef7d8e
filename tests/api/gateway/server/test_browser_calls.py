"""A page of another site reads the event stream in Chromium, with the code in docs/reference/nodes.md."""

import asyncio
import json
import re
import threading
from dataclasses import replace
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from comity._api.gateway.server import serve
from tests.support.browser.console import browsing
from tests.support.gateway.fake_validator import signed_statement
from tests.support.harnesses import served_gateway

PAGE = Path(__file__).parents[4] / "docs" / "reference/nodes.md"


@pytest.fixture
def portal_port(tmp_path, monkeypatch):
    """Serves an empty page. The gateway of `running` allows it as 127.0.0.1, and not as localhost."""
    (tmp_path / "site").mkdir()
    (tmp_path / "site" / "index.html").write_text("<title>portal</title>")
    with ThreadingHTTPServer(
        ("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=tmp_path / "site")
    ) as server:
        origins = (f"http://127.0.0.1:{server.server_port}",)

        def serve_gateway(config, **more):
            return serve.serve_gateway(replace(config, cors_origins=origins), **more)

        monkeypatch.setattr(served_gateway, "serve_gateway", serve_gateway)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server.server_port
        server.shutdown()


@pytest.mark.processes
async def test_a_listed_origin_reads_the_events_and_another_cannot(portal_port, running):
    statement = signed_statement()
    running.ledger.append(statement.raw)
    running.ledger.finalise()
    documented = re.search(r"```js\n(.*?)```", PAGE.read_text(encoding="utf-8"), re.DOTALL)[1]
    values = json.dumps([running.url, running.token("kz-kgd/officer"), 0])
    reader = f"async (show) => {{ const [gateway, token, next] = {values}; {documented} }}"
    script = f"new Promise((done) => ({reader})((event) => done(event.id)).catch((error) => done(error.name)))"

    def read_from_both():
        with browsing() as browser:
            page, results = browser.new_page(), []
            for host in ("127.0.0.1", "localhost"):
                page.goto(f"http://{host}:{portal_port}/")
                results.append(page.evaluate(script))
            return results

    assert await asyncio.to_thread(read_from_both) == [statement.id_hex, "TypeError"]
