"""Guards docs/explanations/privacy.md: whichever way a value is lodged, amended or corrected, it stays sealed.

Each sealed value has a marker. `tests/api/access/test_table.py` searches every reader's answers for such markers.
"""

import re
from dataclasses import replace

import httpx
import pytest

from tests.api.client.connection_support import command
from tests.api.lodging.checks import CHECKS
from tests.api.lodging.ways import (
    AMEND,
    CALLERS,
    CORRECT,
    END_CONTROL,
    LODGE,
    OFFICER,
    WAYS,
    connector_of,
    run_connector,
    send,
)
from tests.support.formats.lodged_files import JSON, Goods
from tests.support.harnesses.connector_network import CN, EXAMPLES, KZ
from tests.support.ports import free_port
from tests.support.waiting import PATIENCE_S, wait_until

pytestmark = pytest.mark.processes
# The word in every sealed text, the price as people write it, and the price in CBOR.
MARKER = re.compile(b"(?i:canary)|98765432|987654\\.|" + re.escape(b"\x1a" + (98_765_432).to_bytes(4, "big")))
SEALED_BY_WCO = {"description": "Canarygoods durum", "invoice": "CANARY"}
# A connector finds a file's declaration by itself, and only these formats can name it. Officers' files correct nothing.
_CONNECTOR_AMENDS = (JSON, "wco", "cn-decmessage")


def statements(world, **filters):
    return list(world.client(OFFICER).events(until=world.size(), **filters))


def leaks(world, folder, first):
    """Return the statements from an index on, and the logs, reasons and metrics, that have a marker."""
    places = {f"{each.kind} at {each.index}": each.raw for each in statements(world, first=first)}
    nodes = (*world.network.validators, *world.network.gateways)
    files = [*(world.folder / each.name for each in nodes), *folder.rglob("*.log"), *folder.rglob("*.reason.json")]
    places |= {str(path): path.read_bytes() for path in files}
    for address in world.metrics:
        metrics = httpx.get(f"http://{address}/metrics", trust_env=False, timeout=PATIENCE_S)
        places[f"metrics at {address}"] = metrics.raise_for_status().content
    return {place: found[0] for place, data in places.items() if (found := MARKER.search(data))}


def lodged_for(world, folder, event, form="wco", **values):
    """Return goods whose declaration has a status that allows the event."""
    ucr, number, _ = world.numbers()
    goods = Goods(ucr, **values)
    (told,) = send(world, folder / ucr, "python", LODGE, form, [goods])
    assert told.is_signed, told.text
    steps = [("register", {}), ("accept", {"number": number})]
    steps += [("release", {"version": 1})] if event is CORRECT else []
    steps += [("control", {"control": "physical", "version": 1})] if event is END_CONTROL else []
    for name, payload in steps:
        world.client(OFFICER).submit(world.sign(f"declaration.{name}", OFFICER, ucr, payload), wait="final")
    return goods


def events_of(caller, form):
    if form == JSON:
        return (AMEND, CORRECT, END_CONTROL)
    if caller == "connector":
        return (AMEND,) if form in _CONNECTOR_AMENDS else ()
    # Customs may not add a readable citation to sealed documents.
    return (AMEND,) if form == "comity-crossing" else (AMEND, CORRECT)


@pytest.mark.parametrize("caller", CALLERS)
def test_no_caller_publishes_a_sealed_value(world, tmp_path, caller):
    check_every_event(world, tmp_path, caller, JSON)


@pytest.mark.parametrize(("caller", "form"), [way for way in WAYS if way[1] != JSON])
def test_no_file_publishes_a_sealed_value(world, tmp_path, caller, form):
    check_every_event(world, tmp_path, caller, form)


def check_every_event(world, tmp_path, caller, form):
    first = world.size()
    new = Goods(world.numbers()[0], **(SEALED_BY_WCO if form == "wco" else {}))
    told = send(world, tmp_path, caller, LODGE, form, [new])
    for event in events_of(caller, form):
        goods = replace(lodged_for(world, tmp_path, event, **SEALED_BY_WCO), gross_kg=22_000)
        told += send(world, tmp_path, caller, event, form, [goods])
        assert statements(world, subject=goods.ucr)[-1].kind == event.kind, told[-1].text
    assert all(each.is_signed for each in told), told
    assert leaks(world, tmp_path, first) == {}


@pytest.mark.parametrize("caller", CALLERS)
def test_an_amendment_seals_no_more_than_the_present_version(world, tmp_path, caller):
    goods = lodged_for(world, tmp_path, AMEND, JSON)
    send(world, tmp_path, caller, AMEND, JSON, [replace(goods, gross_kg=22_000)])
    assert world.record(goods.ucr)["amendment"]["content"]["goods"][0]["description"] == goods.description


@pytest.mark.parametrize("form", [form for caller, form in WAYS if caller == "connector"])
def test_a_connector_quotes_no_value_of_a_mistake(world, tmp_path, form):
    batch = [Goods(world.numbers()[0], **check.mistake) for check in CHECKS.values() if check.expected(form)]
    if form not in (JSON, "comity-crossing"):
        batch.append(Goods(world.numbers()[0], value="987654.32.canary"))
    told = send(world, tmp_path, "connector", LODGE, form, batch)
    assert not all(each.is_signed for each in told) or form == "comity-crossing"
    # One mistake is to publish a party, so the statements are left out.
    assert leaks(world, tmp_path, world.size()) == {}


def test_an_import_that_contradicts_itself_is_logged_without_its_prices(world, tmp_path):
    first = world.size()
    goods = lodged_for(world, tmp_path, CORRECT, **SEALED_BY_WCO)
    head = f"<EntryId>{world.numbers()[2]}</EntryId><NoteS>UCR:{goods.ucr}</NoteS><PackNo>"
    text = (EXAMPLES / "cn-import.xml").read_text(encoding="utf-8").replace("<PackNo>", head)
    text = text.replace(">8745<", ">987654.32<").replace("<GNo>", "<DeclPrice>987654.11</DeclPrice><GNo>")
    port = free_port()
    connector = connector_of(world, tmp_path, f"{CN}/system", f'metrics = "127.0.0.1:{port}"')
    connector.drop("import.xml", text.replace("ULGI ASTYK", "CANARY").encode())
    assert "quantity times price" in run_connector(connector)
    wait_until(lambda: world.record(goods.ucr)["imports"], "the import")
    with connector.in_background():
        wait_until(lambda: b"comity_connect_" in _metrics(port), "the connector's metrics")
        assert not MARKER.search(_metrics(port))
    assert leaks(world, tmp_path, first) == {}


def _metrics(port):
    try:
        return httpx.get(f"http://127.0.0.1:{port}/metrics", trust_env=False, timeout=PATIENCE_S).content
    except httpx.TransportError:
        return b""


def test_the_archive_has_a_marker_only_where_the_declarant_left_it_open(world, tmp_path):
    def exported():
        command(world, f"{KZ}/system", "export", tmp_path / "archive", "--policy", world.trust(KZ), status=0)
        data = b"".join(path.read_bytes() for path in (tmp_path / "archive").rglob("*") if path.is_file())
        return {each.lower() for each in re.findall(b"(?i)canary(?:seller|goods)", data)}

    goods = lodged_for(world, tmp_path, AMEND, **SEALED_BY_WCO)
    send(world, tmp_path, "console", AMEND, JSON, [replace(goods, gross_kg=22_000)])
    assert exported() == set()
    send(world, tmp_path, "console", LODGE, JSON, [Goods(world.numbers()[0], description="Canaryseller Agro wheat")])
    assert exported() == set()
    send(world, tmp_path, "console", LODGE, JSON, [Goods(world.numbers()[0], description="Canarygoods wheat")])
    assert exported() == {b"canarygoods"}
