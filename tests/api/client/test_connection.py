"""Both SDKs against real validators, through a link that loses answers and a gateway that lies."""

import asyncio
import json
import os
import shutil
import socket
from dataclasses import replace
from pathlib import Path

import httpx
import pytest

from comity._ledger.tlog.trust import parse_trust_file
from comity.client import (
    ClientError,
    Misuse,
    NotFinal,
    NotFound,
    PayloadError,
    ProblemError,
    RejectedStatement,
    Retry,
    Unavailable,
    Unreachable,
    UntrueAnswer,
    connect,
    connect_async,
    intact,
)
from comity.verify import LedgerError
from tests.api.client.connection_support import AlteringTransport, connected, lose
from tests.support.browser.console import browsing
from tests.support.contracts import corridor as c
from tests.support.harnesses.connector_network import CN, EXAMPLES, KZ, TRADER, ConnectorNetwork
from tests.support.paths import ROOT
from tests.support.releases import installed_typescript
from tests.support.releases.history import RELEASES, Checkout

pytestmark = pytest.mark.processes
OFFICER, KZ_GATE, CN_GATE = "kz-kgd/officer", "kz/terminal/bakhty", "cn/terminal/baketu"
PHOTO = (EXAMPLES / "seal.jpg").read_bytes()


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    with ConnectorNetwork(tmp_path_factory.mktemp("world")).running() as running:
        yield running


def problem_response(status, name):
    problem = {"type": f"urn:comity:problem:{name}", "status": status}
    return httpx.Response(status, json=problem, headers={"content-type": "application/problem+json"})


def test_an_acceptance_with_goods_missing_says_so(world):
    mrn, seals = world.trip(1, "start", manned=True), [intact("HS00000001")]
    gate = connected(world, KZ_GATE).movement(mrn)
    with pytest.raises(RejectedStatement, match=rf"{mrn} is started; {KZ_GATE} can now send .*escort\.reach_border"):
        gate.seal(seals=[{"id": "HS2", "class": "H"}], photo=PHOTO)
    gate.reach_border()
    offered = gate.offer(mass_g=c.MASS, seals=seals, photo=PHOTO)
    assert (offered.state, offered.record.open_findings, offered.record.seals[0].class_) == ("offered", [], "H")
    assert world.client(KZ_GATE).attachment(offered.statement.payload["photo_sha256"].hex()) == PHOTO
    result = connected(world, CN_GATE).movement(mrn).accept(mass_g=c.MASS - 9_000_000, seals=seals)
    (finding,) = result.record.open_findings
    assert (result.state, result.record.state, result.later) == ("disputed", "disputed", ())
    assert (finding.kind, finding.expected - finding.seen) == ("mass", 9_000_000)
    world.seen_everywhere(result.index)
    certificate = connected(world, "kz/carrier/steppe").movement(mrn).certificate()
    assert (certificate.in_order, certificate.adverse) == (False, True)


def test_a_wrong_key_is_rejected_and_a_wrong_trust_file_is_named_before_signing(world):
    ucr = world.lodged()[0]
    with connected(world, OFFICER, key=world.key(KZ_GATE)) as officer, pytest.raises(RejectedStatement):
        officer.declaration(ucr).register()
    assert officer.unconfirmed == ()
    with (
        connected(world, OFFICER, trust=world.trust(CN)) as officer,
        pytest.raises(Misuse, match="a gateway of kz-kgd, but you connect as a participant of cn-gacc"),
    ):
        officer.declaration(ucr).register()
    with connected(world, OFFICER, trust=world.trust(CN)) as officer, pytest.raises(Misuse, match="a gateway of"):
        officer.movement("26KZ000009000900J4").start()
    with connected(world, OFFICER) as officer:
        assert officer.declaration(ucr).register().state == "registered"


def test_the_trust_file_of_a_rehearsal_is_named(world):
    trust = parse_trust_file(world.trust(KZ).read_bytes())
    rehearsal = replace(trust, genesis=replace(trust.genesis, time_ms=1)).encode()
    with (
        connected(world, OFFICER, trust=rehearsal, retry=Retry(attempts=1)) as officer,
        pytest.raises(Unavailable, match="the trust file and the gateway belong to the same ledger"),
    ):
        officer.declaration(world.lodged()[0]).register()


def test_a_statement_is_sent_although_the_ledger_has_no_state_to_prove_yet(world):
    class NoBlockYet(AlteringTransport):
        def handle_request(self, request):
            if request.url.path.endswith("/status-proof") and not self.submitted:
                return problem_response(503, "state-not-final")
            return super().handle_request(request)

    officer = connected(world, OFFICER, transport=NoBlockYet("nothing", bytes), retry=Retry(attempts=2))
    assert officer.declaration(world.lodged()[0]).register().record.status == "registered"


@pytest.mark.parametrize("alter", [lose, lambda _: b"nonsense"])
@pytest.mark.parametrize("ending", ["/proof", "/status-proof"])
def test_an_error_after_the_statement_is_recorded_says_so(world, ending, alter):
    link = AlteringTransport(ending, bytes)
    declaration = connected(world, OFFICER, transport=link, retry=Retry(1)).declaration(world.lodged()[0])
    declaration.register()
    link.alter = alter
    with pytest.raises(ClientError) as raised:
        declaration.note(kind="remark", note="once", idempotency_key="1")
    assert f"recorded at index {raised.value.receipt.index}, so do not sign it again" in str(raised.value)
    link.alter = bytes
    result = declaration.note(kind="remark", note="once", idempotency_key="1")
    assert (result.index, len(result.record.notes)) == (raised.value.receipt.index, 1)


def test_the_address_of_the_console_works_and_a_rejection_has_its_advice(world):
    gate = connected(world, KZ_GATE, url=f"{world.urls[KZ]}/console/")
    with pytest.raises(RejectedStatement, match="The registrar gives the roles"):
        gate.declaration(world.lodged()[0]).register()


def test_a_request_to_a_silent_gateway_is_limited_by_the_timeout(world):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        url = f"http://127.0.0.1:{silent.getsockname()[1]}"
        with connected(world, OFFICER, url=url, timeout_s=0.5) as officer, pytest.raises(Unreachable):
            officer.declaration("KZ-NONE").register()
    assert len(officer.unconfirmed) == 1


def test_a_statement_is_final_even_if_its_signer_may_not_read_the_record(world):
    class Hiding(httpx.HTTPTransport):
        def handle_request(self, request):
            if request.url.path.endswith("/status-proof"):
                return problem_response(404, "not-found")
            return super().handle_request(request)

    officer = connected(world, OFFICER, transport=Hiding())
    result = officer.declaration(world.lodged()[0]).register()
    assert officer.unconfirmed == ()
    with pytest.raises(NotFound, match=f"recorded at index {result.index}"):
        _ = result.record


def test_a_call_that_is_repeated_after_lost_answers_signs_nothing_new(world):
    ucr, link = world.lodged()[0], AlteringTransport("/statements", lose)
    officer = connected(world, OFFICER, transport=link, retry=Retry(attempts=2))
    with pytest.raises(Unreachable):
        officer.declaration(ucr).note(kind="remark", note="once")
    (waiting,) = officer.unconfirmed
    link.alter = bytes
    assert officer.declaration(ucr).note(kind="remark", note="once").statement == waiting
    assert (set(link.submitted), officer.unconfirmed) == ({waiting.raw}, ())
    assert len(officer.declaration(ucr).note(kind="remark", note="once").record.notes) == 2


async def test_a_cancelled_call_is_not_signed_again(world):
    ucr, arrived = (await asyncio.to_thread(world.lodged))[0], asyncio.Event()

    class Stalling(httpx.AsyncHTTPTransport):
        async def handle_async_request(self, request):
            response = await super().handle_async_request(request)
            if not arrived.is_set():
                arrived.set()
                await asyncio.wait([call])
                lose(response)
            return response

    async with connected(world, OFFICER, connect_async, transport=Stalling()) as officer:
        call = asyncio.create_task(officer.declaration(ucr).register())
        await arrived.wait()
        call.cancel()
        await asyncio.wait([call])
        assert (await officer.declaration(ucr).register()).record.status == "registered"


def test_a_statement_signed_offline_reports_what_came_after_it(world):
    ucr, number, _ = world.lodged()
    statement = connected(world, OFFICER, url="http://127.0.0.1:1").declaration(ucr).sign.register()
    officer = connected(world, OFFICER)
    officer.send(statement.raw)
    officer.declaration(ucr).accept(number=number)
    again = officer.send(statement)
    assert (again.state, again.record.status) == ("registered", "accepted")
    assert [each.kind for each in again.later] == ["declaration.accept"]


def test_the_proof_of_another_statement_is_refused(world):
    ucr = world.lodged()[0]
    other = connected(world, OFFICER).declaration(ucr).note(kind="remark", note="other").proof
    lied_to = connected(world, OFFICER, transport=AlteringTransport("/proof", lambda _: other)).declaration(ucr)
    with pytest.raises(UntrueAnswer):
        lied_to.register()
    with pytest.raises(UntrueAnswer):
        next(lied_to.events())


@pytest.mark.parametrize(("ending", "serial"), [("/status-proof", 3), ("/certificate", 5)])
def test_an_altered_or_stale_file_is_refused(world, ending, serial):
    mrn, seen = world.trip(serial, "plan"), []
    link = AlteringTransport(ending, lambda body: seen.append(body) or body)
    officer = connected(world, OFFICER, transport=link, timeout_s=0.5)
    read = officer.movement(mrn).get if ending == "/status-proof" else officer.movement(mrn).certificate
    read()
    link.alter = lambda body: body.replace(b"fleet/BKT", b"fleet/XXX")
    with pytest.raises(UntrueAnswer, match="does not verify"):
        read()
    refusal = connected(world, OFFICER).movement(mrn).refuse_start(reason="cancelled")
    next(officer.events(first=refusal.index))
    link.alter = lambda _: seen[0]
    with pytest.raises(NotFinal, match="is behind"):
        read()


def test_lists_and_figures_are_typed(world):
    ucrs = {world.lodged()[0] for _ in range(2)}
    officer = connected(world, OFFICER)
    assert ucrs <= {each.ucr for each in officer.declarations(status="lodged", declarant=TRADER)}
    assert ucrs <= {each.subject for each in officer.work(contract="declaration")}
    assert [each.subject for each in officer.find(min(ucrs))] == [min(ucrs)]
    assert [each.id for each in officer.participants(role="truck")] == ["kz/truck/t-001", "kz/truck/t-002"]
    assert officer.enrolment(KZ_GATE).get().keys[0].state == "active"
    assert list(officer.documents(kind="phytosanitary")) == []
    with pytest.raises(ProblemError, match="did you mean phytosanitary"):
        list(officer.documents(kind="phytosanitry"))
    assert officer.trade(first="2020-01", last="2020-02").from_ == "2020-01"
    assert officer.mirror(first="2020-01", last="2020-02").figures == []
    assert officer.dwell_times(first="2020-01-01", last="2020-01-02").to == "2020-01-02"
    assert officer.traffic(first="2020-01-01", last="2020-01-02").trucks == 0
    with pytest.raises(NotFound):
        officer.declaration("KZ-NONE").get()


def test_bad_arguments_are_refused_before_anything_is_sent(world):
    link = AlteringTransport("", bytes)
    gate = connected(world, KZ_GATE, transport=link).movement(c.MRN)
    with pytest.raises(PayloadError, match=r"mass_g: expected an integer, got a float: convert it to the field's unit"):
        gate.load(containers=[], mass_g=45e6)
    with pytest.raises(PayloadError, match="photo: expected a JPEG"):
        gate.reach_border(photo=b"text")
    with pytest.raises(PayloadError, match=r"mas_g: unknown field: .* mass_g"):
        gate.load(containers=[], mas_g=1)
    with pytest.raises(PayloadError, match="containers: expected the field"):
        gate.sign.load()
    officer = connected(world, OFFICER)
    with pytest.raises(Misuse, match="kinds: expected a list"):
        next(officer.events(kinds="escort.accept"))
    for misspelt in (officer.events(subject=c.MRN.lower(), until=1), officer.declaration("kz-1").events(until=1)):
        with pytest.raises(ProblemError, match=r"subject: .* would be one"):
            next(misspelt)
    with pytest.raises(Misuse, match="under_way"):
        officer.movements(under_way=False)
    assert link.submitted == []
    with pytest.raises(LedgerError, match="expected a trust file"):
        connect("", participant=KZ_GATE, key=world.key(KZ_GATE), trust=world.trust(KZ).with_suffix(".policy"))


def test_a_missing_value_selects_nothing(world):
    officer = connected(world, OFFICER, transport=httpx.MockTransport(lambda _: pytest.fail("a request was sent")))
    for name in ("movement", "declaration", "document", "enrolment", "trip", "proposal"):
        for subject in (None, "", " ", 7, "a" * 129):
            with pytest.raises(Misuse, match="subject: expected"):
                getattr(officer, name)(subject)
    for method, name, value in (
        (officer.movements, "carrier", ""),
        (officer.documents, "status", ""),
        (officer.find, "identifier", " "),
        (officer.traffic, "post", ""),
        (officer.events, "subject", ""),
        (officer.events, "kinds", []),
        (officer.events, "kinds", [""]),
    ):
        with pytest.raises(Misuse, match=f"{name}: expected a value"):
            next(method(**{name: value}))
    with pytest.raises(Misuse, match="expected a signed statement"):
        officer.send("text")
    for value in (0, -1, float("nan"), float("inf"), "5", None):
        with pytest.raises(Misuse, match="timeout_s: expected a positive"):
            connected(world, OFFICER, timeout_s=value)
        with pytest.raises(Misuse, match="attempts: expected a positive"):
            connected(world, OFFICER, retry=Retry(value))


def test_an_event_of_a_kind_that_was_not_asked_for_is_refused(world):
    class Unfiltered(httpx.HTTPTransport):
        def handle_request(self, request):
            request.url = request.url.copy_remove_param("kind")
            return super().handle_request(request)

    officer, ucr = connected(world, OFFICER, transport=Unfiltered()), world.lodged()[0]
    for kind in ("declaration.lodge", "declaration.*", "declaration"):
        assert next(officer.events(subject=ucr, kinds=[kind])).kind == "declaration.lodge"
    with pytest.raises(UntrueAnswer, match=r"expected a kind among declaration\.note"):
        next(officer.events(subject=ucr, kinds=["declaration.note"]))


@pytest.fixture(scope="module")
def package(tmp_path_factory):
    folder = tmp_path_factory.mktemp("typescript")
    installed_typescript.project(folder, tools=False)
    return folder


def options_of(world, who):
    return {"participant": who, "key": world.key(who).read_text(), "trust": world.trust(KZ).read_text()}


def run_typescript_tests(world, package, serial, tests, *options):
    mrn = world.trip(serial, "plan")
    given = {"url": world.urls[KZ], "options": options_of(world, OFFICER), "ucr": world.lodged()[0], "mrn": mrn}
    given["otherTrust"] = world.trust(CN).read_text()
    shutil.copy(tests / "failures.json", package)
    shutil.copy(tests / "connection.test.mjs", package)
    environment = os.environ | {"GIVEN": json.dumps(given)}
    installed_typescript.run(package, "node", *options, "connection.test.mjs", env=environment)


def test_the_typescript_package_resends_and_verifies(world, package):
    run_typescript_tests(world, package, 7, Path(__file__).parent)


def test_the_previous_typescript_package_passes_its_own_tests(world, tmp_path):
    earlier = Checkout(list(RELEASES.values())[-1], tmp_path / "release").folder
    (earlier / "node_modules").symlink_to(ROOT / "node_modules")
    package = tmp_path / "project"
    package.mkdir()
    installed_typescript.project(package, tools=False, checkout=earlier)
    (tests,) = (earlier / "tests").rglob("connection.test.mjs")
    # The changelog says that the verifier of 0.14.0 refuses a certificate with rows.
    run_typescript_tests(world, package, 711, tests.parent, "--test-skip-pattern=stale certificate")


def test_the_typescript_package_signs_in_a_browser(world, package):
    script = """async ([options, ucr]) => {
      const { connect } = await import("/package/client/typescript/index.js");
      const officer = await connect(location.origin, options);
      return (await officer.declaration(ucr).register()).record.status;
    }"""
    files = package / "node_modules/comity/dist"
    with browsing() as browser:
        page = browser.new_page()
        page.route("**/package/**", lambda route: route.fulfill(path=files / route.request.url.split("/package/")[1]))
        page.goto(f"{world.urls[KZ]}/v1/status")
        assert page.evaluate(script, [options_of(world, OFFICER), world.lodged()[0]]) == "registered"
