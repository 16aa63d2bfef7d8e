"""The verification page is served completely, is public, and may load only its own files."""

import re
from urllib.parse import urljoin

from comity._api.gateway.routes.pages.verify import MEDIA_TYPES, pages, served_files
from comity._api.protocol.problems import type_of
from tests.support.harnesses.served_gateway import ServedGateway
from tests.tools.docgen.verify_tables import tables_js


async def test_the_page_and_all_that_it_refers_to_is_served_with_its_type(running: ServedGateway) -> None:
    seen, waiting = set(), ["index.html"]
    while waiting:
        name = waiting.pop()
        if name in seen:
            continue
        seen.add(name)
        answer = await running.http.get(f"/verify/{name}")
        assert (answer.status_code, answer.headers["content-type"]) == (200, MEDIA_TYPES[name.rpartition(".")[2]])
        assert ("immutable" in answer.headers["cache-control"]) == (name != "index.html")
        waiting += re.findall(r'(?:src|<link [^>]*href)="([^"]+)"', answer.text) if name.endswith("html") else []
        waiting += [urljoin(name, each) for each in re.findall(r'(?:from |new URL\()"\./([^"]+)"', answer.text)]
    names = {name.rpartition("/verify/")[2] for name in seen}
    assert names | {"vendor/LICENSES.txt"} == set(pages()), "a file that nothing refers to, or one that is missing"
    root = await running.http.get("/verify/")
    assert root.content == (await running.http.get("/verify/index.html")).content
    moved = await running.http.get("/verify")
    assert (moved.status_code, moved.headers["location"]) == (308, "verify/")


async def test_the_page_may_load_only_its_own_files(running: ServedGateway) -> None:
    answer = await running.http.get("/verify/")
    for policy in (
        answer.headers["content-security-policy"],
        re.findall(r'content="(default-src[^"]+)"', answer.text)[0],
    ):
        assert policy.startswith("default-src 'none'; script-src 'self'; style-src 'self';")
        assert "unsafe" not in policy
        assert "; connect-src 'self';" in policy, "it may speak only to the gateway that serves it"
    assert answer.headers["x-content-type-options"] == "nosniff"
    for name, content in pages().items():
        text = content.decode()
        assert name.startswith("vendor/") or not re.search(r"https?://|innerHTML", text), name
        assert not re.search(r"XMLHttpRequest|WebSocket|eval\(|sendBeacon", text), name
        assert ("fetch(" in text) == (name == "freshness.js"), name


async def test_only_the_reader_of_codes_may_run_webassembly_and_it_may_connect_nowhere(running: ServedGateway) -> None:
    policies = {
        name: (await running.http.get(f"/verify/{name}")).headers["content-security-policy"] for name in served_files()
    }

    assert [name.split("/")[-1] for name, policy in policies.items() if "unsafe" in policy] == ["scanner_worker.js"] * 2
    assert policies["scanner_worker.js"] == "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'"


async def test_files_outside_the_page_are_not_served(running: ServedGateway) -> None:
    for name in ("package.json", "../http.py", "..%2fhttp.py", "nothing.js", "tables.js/"):
        answer = await running.http.get(f"/verify/{name}")
        assert (answer.status_code, answer.json()["type"]) == (404, type_of("not_found")), name


async def test_an_unchanged_file_is_not_sent_again(running: ServedGateway) -> None:
    first = await running.http.get("/verify/checks.js")
    again = await running.http.get("/verify/checks.js", headers={"if-none-match": first.headers["etag"]})
    assert (again.status_code, again.content) == (304, b"")


def test_the_tables_are_those_of_the_contracts() -> None:
    assert pages()["tables.js"].decode() == tables_js()
