"""Serving the console, the redirect to it, and enrolment requests."""

import json
import re
from dataclasses import replace
from urllib.parse import urljoin

import pytest

from comity._api.documents.formats.codes import CodeTables
from comity._api.gateway import enrolments
from comity._api.gateway.enrolments import EnrolmentQueue
from comity._api.gateway.models.records import EnrolmentRequests
from comity._api.gateway.routes.pages.console import served_files
from comity._api.gateway.routes.pages.static import pages_of, under
from comity._api.protocol.problems import Problem, type_of
from comity._ledger.algorithms import ES256, PrivateKey
from tests.support.gateway.people import enrol, participant
from tests.support.harnesses.served_gateway import ServedGateway
from tests.support.ledger.loose_keys import spelled_loosely

REFERENCE = re.compile(r'(?:src=|href=|from ?|import[ (]|url\(|URL\()"([\w./-]+\.(?:js|css|svg|woff2))"')
TYPES = re.compile(r"/\*\*.*?\*/", re.DOTALL)  # only the type checker reads what these comments import
PERSON = "kz-kgd/officer-17"


async def script_of(running: ServedGateway) -> str:
    """Return the address of the script that the page names now."""
    return "/console/" + re.findall(r'type="module" src="([^"]+)"', (await running.http.get("/console/")).text)[0]


def test_the_page_refers_to_every_file() -> None:
    files, names = (
        under("/console", pages_of("console")) | under("/verify", pages_of("verify")),
        ["/console/index.html"],
    )
    for name in names:
        if not name.endswith(("woff2", "leaflet.css")):  # the map uses none of Leaflet's images
            found = REFERENCE.findall(TYPES.sub("", files[name].decode()))
            names += {urljoin(name, each) for each in found}.difference(names)
    assert set(under("/console", pages_of("console"))).difference(names) == {"/console/vendor/LICENSES.txt"}


async def test_a_browser_keeps_all_but_the_page_and_gets_few_compressed_files(running: ServedGateway) -> None:
    page = await running.http.get("/console/")
    answers = [await running.http.get(f"/console/{name}") for name in REFERENCE.findall(page.text)]

    assert page.headers["cache-control"] == "no-cache"
    assert {each.headers["cache-control"] for each in answers} == {"public, max-age=31536000, immutable"}
    assert {each.headers["content-encoding"] for each in answers} == {"gzip"}
    assert 10 < len(answers) < 60


async def test_a_client_that_cannot_decompress_gets_plain_files_under_another_tag(running: ServedGateway) -> None:
    script = await script_of(running)
    packed, plain = await running.http.get(script), await running.http.get(script, headers={"accept-encoding": ""})

    assert "content-encoding" not in plain.headers
    assert plain.content == packed.content
    assert plain.headers["etag"] != packed.headers["etag"]
    assert plain.headers["vary"] == "Accept-Encoding"


@pytest.mark.parametrize(("folder", "name"), [("console", "core/html.js"), ("verify", "cbor.js")])
def test_a_change_of_one_file_moves_all_files(monkeypatch: pytest.MonkeyPatch, folder: str, name: str) -> None:
    before = served_files({}, CodeTables())
    monkeypatch.setitem(pages_of(folder), name, pages_of(folder)[name] + b"void 0;\n")
    after = served_files({}, CodeTables())

    assert [each for each in before if each.startswith("v-") and each in after] == []


async def test_a_file_of_another_release_is_refused_and_the_refusal_is_not_kept(running: ServedGateway) -> None:
    answer = await running.http.get("/console/v-0123456789abcdef/console/main.js")
    assert answer.status_code == 404
    assert "immutable" not in answer.headers.get("cache-control", "")


async def test_the_page_may_call_only_its_own_gateway_and_cannot_inject_markup(running: ServedGateway) -> None:
    policy = (await running.http.get("/console/")).headers["content-security-policy"]
    assert policy.startswith("default-src 'none'; script-src 'self'; style-src 'self';")
    assert "connect-src 'self'" in policy
    assert "require-trusted-types-for 'script'" in policy
    assert "unsafe" not in policy
    forbidden = re.compile(r"https?://(?!www\.w3\.org/2000/svg)|innerHTML|eval\(|document\.cookie")
    own = {name: content for name, content in pages_of("console").items() if not name.startswith("vendor/")}
    assert [name for name, content in own.items() if forbidden.search(content.decode())] == []


async def test_the_root_path_redirects_a_browser_to_the_console(running: ServedGateway) -> None:
    answer = await running.http.get("/", headers={"accept": "text/html,*/*;q=0.8"})
    assert (answer.status_code, answer.headers["location"]) == (307, "console/")
    program = await running.http.get("/")
    assert (program.status_code, "/openapi.json" in program.json()["detail"]) == (404, True)


async def test_the_console_gets_the_authoritys_own_names_of_countries(running: ServedGateway) -> None:
    assert "COUNTRY_NAMES = {};" in (await running.http.get(await script_of(running))).text
    names = {"zh": {"HK": '中国香港"; alert(1)'}}
    running.gateway.config = replace(running.gateway.config, country_names=names)
    script = (await running.http.get(await script_of(running))).text
    assert json.loads(re.findall(r"const COUNTRY_NAMES = (.*);", script)[0]) == names


async def test_the_console_gets_the_operators_own_spellings(running: ServedGateway, tmp_path) -> None:
    (tmp_path / "sheet-units.csv").write_text("code,standard\nbbl,BLL\n")
    running.gateway.code_tables = CodeTables(tmp_path)
    assert '"units": {"bbl": "BLL"}' in (await running.http.get(await script_of(running))).text


async def test_an_operator_can_disable_the_console(running: ServedGateway) -> None:
    running.gateway.config = replace(running.gateway.config, console=False)
    assert (await running.http.get("/console/")).json()["type"] == type_of("not_found")
    assert (await running.http.get("/", headers={"accept": "text/html"})).status_code == 404


def request(made: PrivateKey, **changes: object) -> dict[str, object]:
    return {"participant": PERSON, "key": made.public.cose_key.hex(), "roles": ["customs.officer"], **changes}


async def test_an_enrolment_request_is_shown_only_to_the_registrar_until_the_key_is_enrolled(
    running: ServedGateway,
) -> None:
    key = PrivateKey.generate(ES256)
    answer = await running.http.post("/v1/enrolments", json=request(key, description="A. Omarova"))
    assert answer.json() == {"thumbprint": key.public.kid.hex()}
    registrar = PrivateKey.generate(ES256)
    running.people["kz-kgd/registrar"] = registrar
    enrol(running.ledger, participant("kz-kgd/registrar", registrar, ("customs.registrar",)))
    for who, status in (("kz-kgd/registrar", 200), ("kz-kgd/officer", 404), ("kz/truck/t-001", 404)):
        found = await running.http.get("/v1/enrolments", headers=running.auth(who))
        assert found.status_code == status, who
    page = EnrolmentRequests.model_validate(
        (await running.http.get("/v1/enrolments", headers=running.auth("kz-kgd/registrar"))).json()
    )
    assert [(each.participant, each.thumbprint, each.description) for each in page.asked] == [
        (PERSON, key.public.kid.hex(), "A. Omarova")
    ]
    enrol(running.ledger, participant(PERSON, key, ("customs.officer",)))
    found = await running.http.get("/v1/enrolments", headers=running.auth("kz-kgd/registrar"))
    assert found.json() == {"asked": []}
    # Somebody who has a key asks for another: it is added, not enrolled.
    await running.http.post("/v1/enrolments", json=request(PrivateKey.generate(ES256)))
    found = await running.http.get("/v1/enrolments", headers=running.auth("kz-kgd/registrar"))
    assert [(each["participant"], each["enrolled"]) for each in found.json()["asked"]] == [(PERSON, True)]


async def test_an_invalid_enrolment_request_is_refused(running: ServedGateway) -> None:
    key = PrivateKey.generate(ES256)
    refused: list[object] = [
        request(key, participant="Not An Id"),
        request(key, key="00"),
        request(key, key=spelled_loosely(key.public).hex()),
        request(key, roles=[]),
        request(key, roles=["king"]),
        request(key, more=1),
        [],
    ]
    for wrong in refused:
        answer = await running.http.post("/v1/enrolments", json=wrong)
        assert answer.status_code == 400, wrong


def test_a_flood_fills_only_its_own_quota_and_all_requests_expire(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(enrolments, "MAX_REQUESTS_PER_ADDRESS", 2)
    now_s = 1000.0
    waiting = EnrolmentQueue(lambda: now_s)
    keys = [PrivateKey.generate(ES256).public for _ in range(4)]
    for key in keys[:2]:
        waiting.ask(PERSON, key, ("auditor",), None, "a")
    waiting.ask(PERSON, keys[0], ("auditor",), "again", "a")
    with pytest.raises(Problem, match="overloaded"):
        waiting.ask(PERSON, keys[2], ("auditor",), None, "a")
    waiting.ask(PERSON, keys[3], ("auditor",), None, "b")
    assert len(waiting.waiting()) == 3
    now_s += enrolments.TTL_S
    assert waiting.waiting() == []
