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
from comity._api.gateway.routes.pages.static import pages_of
from comity._api.protocol.problems import Problem, type_of
from comity._ledger.algorithms import ES256, PrivateKey
from tests.support.gateway.people import enrol, participant
from tests.support.harnesses.served_gateway import ServedGateway
from tests.support.ledger.loose_keys import spelled_loosely

REFERENCE = re.compile(r'(?:src=|href=|from ?|import[ (]|url\(|URL\()"([\w./-]+\.(?:js|css|svg|woff2))"')
TYPES = re.compile(r"/\*\*.*?\*/", re.DOTALL)  # only the type checker reads what these comments import
PERSON = "kz-kgd/officer-17"


async def test_the_page_and_all_that_it_refers_to_is_served(running: ServedGateway) -> None:
    seen, waiting = set(), ["/console/index.html"]
    while waiting:
        path = waiting.pop()
        if path in seen:
            continue
        seen.add(path)
        answer = await running.http.get(path)
        assert answer.status_code == 200, path
        if not path.endswith(("woff2", "leaflet.css")):  # the map uses none of Leaflet's images
            waiting += [urljoin(path, each) for each in REFERENCE.findall(TYPES.sub("", answer.text))]
    served = {f"/console/{name}" for name in pages_of("console")}
    assert served - seen == {"/console/vendor/LICENSES.txt"}, "a file that nothing refers to"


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
    assert "COUNTRY_NAMES = {};" in (await running.http.get("/console/country-names.js")).text
    names = {"zh": {"HK": '中国香港"; alert(1)'}}
    running.gateway.config = replace(running.gateway.config, country_names=names)
    script = (await running.http.get("/console/country-names.js")).text
    assert json.loads(script.removeprefix("export const COUNTRY_NAMES =").rstrip(";\n")) == names


async def test_the_console_gets_the_operators_own_spellings(running: ServedGateway, tmp_path) -> None:
    (tmp_path / "sheet-units.csv").write_text("code,standard\nbbl,BLL\n")
    running.gateway.code_tables = CodeTables(tmp_path)
    assert '"units": {"bbl": "BLL"}' in (await running.http.get("/console/spellings.js")).text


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
