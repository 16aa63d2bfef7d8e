"""A program lodges and plans as the commands do, on a real network."""

import json
import time
from types import SimpleNamespace

import httpx
import pytest

from comity._api.client.sdk import plans
from comity._contracts.corridors.in_force import pilot_corridor
from comity.client import ClientError, Malformed, Misuse, PayloadError, Retry, connect_async
from comity.verify import verify
from tests.api.client.connection_support import AlteringTransport, command, connected, lose
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.harnesses.connector_network import CN, EXAMPLES, KZ, TRADER, ConnectorNetwork

pytestmark = pytest.mark.processes
OFFICER = "kz-kgd/officer"
CARRIER = "kz/carrier/steppe"


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    with ConnectorNetwork(tmp_path_factory.mktemp("world"), corridor=pilot_corridor().text()).running() as running:
        yield running


def priced(amount=987_654_321):
    return c.content(consignor="Тайный продавец", consignee="秘密买方", value={"amount": amount, "currency": "USD"})


def empty_truck(plate, **more):
    return {"vehicle": plate, "manned": True, "empty": True, "carrier": CARRIER, "tare_g": 15_000_000, **more}


def import_command(world, file, *words, status=0):
    signer = ("--as", TRADER, "--key", world.key(TRADER), "--policy", world.trust(KZ), "--submit", world.urls[KZ])
    return run_command(*map(str, ("import", file, *signer, *words)), status=status)


@pytest.mark.filterwarnings("error::UserWarning")
def test_a_dictionary_is_sealed_and_its_openings_are_saved_before_anything_is_sent(world, tmp_path):
    sent = []

    class Watched(httpx.HTTPTransport):
        def handle_request(self, request):
            if request.method != "GET":
                sent.append((len(list(tmp_path.glob("*.openings"))), request.read()))
            return super().handle_request(request)

    result = connected(world, TRADER, transport=Watched()).lodge(priced(), ucr="A/1", out=tmp_path)
    assert {saved for saved, _ in sent} == {1}
    for secret in ("продавец".encode(), "买方".encode(), (987_654_321).to_bytes(4, "big")):
        assert not any(secret in body for _, body in sent)
    assert world.client(OFFICER).open_content("A/1")["content"]["consignee"] == "秘密买方"
    (openings,) = tmp_path.glob("*.openings")
    assert openings.stat().st_mode & 0o077 == 0
    files = (
        "--openings",
        openings,
        "--statement",
        openings.with_suffix(".cose"),
        "--proof",
        openings.with_suffix(".tlog-proof"),
    )
    run_command(*map(str, ("disclosure", "new", "--field", "value", *files, "--out", tmp_path / "price")), status=0)
    assert verify(tmp_path / "price", world.trust(KZ)).authentic
    assert verify(openings.with_suffix(".tlog-proof"), world.trust(KZ)).authentic
    assert verify(result.proof, world.trust(KZ), statement=result.statement).authentic
    with pytest.raises(Misuse, match="statement"):
        verify(result.proof, world.trust(KZ))


def test_lodging_again_after_a_lost_answer_lodges_once_and_another_price_is_refused(world, tmp_path):
    with (
        connected(world, TRADER, transport=AlteringTransport("/statements", lose), retry=Retry(attempts=1)) as trader,
        pytest.raises(ClientError),
    ):
        trader.lodge(priced(), ucr="A-3", out=tmp_path)
    trader = connected(world, TRADER)
    lodged = next(trader.declaration("A-3").events())
    assert trader.lodge(priced(), ucr="A-3", out=tmp_path).index == lodged.index
    with pytest.raises(Misuse, match="differs in value"):
        trader.lodge(priced(1), ucr="A-3", out=tmp_path)


def test_nothing_is_lodged_if_a_field_is_bad_or_the_openings_cannot_be_saved(world, tmp_path):
    trader = connected(world, TRADER)
    (tmp_path / "file").touch()
    with pytest.raises(OSError, match="file"):
        trader.lodge(priced(), ucr="A-4", out=tmp_path / "file")
    with pytest.raises(PayloadError, match="amount"):
        trader.lodge(priced(7200.5), ucr="A-4", out=tmp_path)
    with pytest.raises(PayloadError, match=r"ucr.*consignor.*consignee.*origin.*goods\[0\].hs"):
        trader.lodge({"goods": [{}]}, out=tmp_path)
    with pytest.raises(Malformed, match="mass_unit"):
        trader.lodge(EXAMPLES / "invoice.csv", goods=[EXAMPLES / "pallet-list.csv"], ucr="A-4", out=tmp_path)
    assert world.kinds("A-4") == []


def test_a_long_list_of_goods_is_saved_and_compared(world, tmp_path):
    item = {"hs": "100199", "description": "wheat", "value": {"amount": 5, "currency": "USD"}}
    content = c.content(goods=[item] * 300)
    first, again = (connected(world, TRADER).lodge(content, ucr="A-5", out=tmp_path) for _ in range(2))
    assert (first.index, len(list(tmp_path.glob("*.goods")))) == (again.index, 1)


async def test_a_national_file_is_sealed_and_named_as_the_command_does_it(world, tmp_path):
    file = EXAMPLES / "wheat-r055.xml"
    async with connected(world, TRADER, connect_async) as trader:
        result = await trader.lodge(file, out=tmp_path)
        assert (await trader.lodge(file, out=tmp_path)).index == result.index
    (report,) = json.loads(import_command(world, file, "--out", tmp_path, "--json").stdout)["documents"]
    content = result.statement.payload["content"]
    assert (report["state"], report["subject"]) == ("already_lodged", result.record.ucr)
    assert {each["name"] for each in content["commitments"]} == set(report["commercial"])
    assert content["original"]["sha256"] in content["attachments"]


def test_the_next_file_of_the_same_name_gets_its_own_folder(world, tmp_path):
    sheet = tmp_path / "invoice.csv"
    fields = {"dispatch_country": "KZ", "destination_country": "CN", "consignor.name": "A", "consignee.name": "B"}
    words = [f"--set={name}={value}" for name, value in fields.items()]
    header = "description,hs_code,quantity,unit,net_weight_kg,gross_weight_kg,value,currency,origin"
    for number in (1, 2, 2):
        sheet.write_text(f"{header}\nOil,1512199002,1200,pcs,16560,17400,2150{number},USD,KZ\n")
        import_command(world, sheet, *words, "--ucr", f"OIL-{number}", "--out", tmp_path)
    assert set(tmp_path.rglob("*.openings")) == {tmp_path / "invoice.openings", tmp_path / "OIL-2/invoice.openings"}
    assert "give --out" in import_command(world, sheet, *words, status=2).stderr
    assert connected(world, TRADER).lodge(sheet, ucr="OIL-3", overrides=fields, out=tmp_path).state == "lodged"


def test_parties_and_prices_are_published_only_on_request(world, tmp_path):
    with connected(world, TRADER, outbox=tmp_path) as trader:
        handle = trader.declaration("OPEN-1")
        fields = {"home": KZ, "partner": CN, "content": priced()}
        for way in (handle, handle.sign, handle.queue):
            with pytest.raises(Misuse, match="consignor, consignee, value would be on the ledger unsealed"):
                way.lodge(**fields)
        with pytest.raises(Misuse, match="unsealed"):
            trader.submit("declaration.lodge", "OPEN-1", fields | {"in_the_open": "no"})
        assert trader.waiting == 0
        assert handle.lodge(**fields, in_the_open=True).statement.payload == fields


def test_the_price_of_an_import_is_published_only_on_request(world):
    sign = connected(world, OFFICER).declaration("OPEN-2").sign
    number, item = "39855301/280226/0000001", {"hs": "100199", "mass_g": 1_000}
    figures = {"goods": [item | {"value": {"amount": 1, "currency": "USD"}}]}
    with pytest.raises(Misuse, match=r"value would be .*`comity inbound`"):
        sign.declare_import(number=number, figures=figures)
    assert sign.declare_import(number=number, figures=figures, in_the_open=True).payload["figures"] == figures
    assert sign.declare_import(number=number, figures={"goods": [item]}).payload["figures"] == {"goods": [item]}


def test_a_plan_has_the_defaults_of_the_command_and_both_mention_an_open_trip(world):
    officer = connected(world, OFFICER)
    own = officer.plan(**empty_truck("417 klm 16"))
    words = f"movement plan --vehicle KZ/417KLM16 --manned --empty --carrier {CARRIER} --tare 15t --json"
    done = command(world, OFFICER, *words.split())
    assert own.record.mrn in done.stderr
    assert (
        next(officer.movement(json.loads(done.stdout)["subject"]).events()).statement.payload == own.statement.payload
    )
    assert officer.movement(c.make_mrn(1)).plan(**empty_truck("KZ/417KLM16")).statement.payload == own.statement.payload
    with pytest.warns(UserWarning, match=own.record.mrn):
        officer.plan(**empty_truck("KZ/417KLM16"))


def test_a_refusal_names_all_missing_fields(world):
    officer = connected(world, OFFICER)
    with pytest.raises(PayloadError, match=r"declarations.*vehicle, carrier, containers, truck or manned; give"):
        officer.plan()
    with pytest.raises(PayloadError, match=r"declarations.*exit_post.*limit_to_border_s"):
        officer.movement(c.MRN).sign.plan(vehicle="KZ/417KLM16")
    with pytest.raises(PayloadError, match="expected a list"):
        officer.plan(declarations="A-1")


def test_a_complete_plan_gets_no_defaults_and_asks_for_none(world):
    fields = c.plan(declarations=[], containers=[], empty=True, partner=CN)
    fields |= pilot_corridor().plan_fields("KZ/BAKHTY", "CNBKT")
    del fields["receiver"], fields["limit_to_destination_s"]
    officer = connected(world, OFFICER, transport=AlteringTransport("/parameters", lambda _: pytest.fail("it asked")))
    assert officer.movement(c.make_mrn(2)).plan(**fields).statement.payload == fields


async def test_the_same_key_gives_the_same_mrn_even_after_new_year(world, monkeypatch):
    fields = empty_truck("KZ/418KLM16", idempotency_key="order-1")
    first = connected(world, OFFICER).plan(**fields)
    next_year = SimpleNamespace(gmtime=lambda at_s=0: time.gmtime(at_s or time.time() + 366 * 86_400))
    monkeypatch.setattr(plans, "time", next_year)
    async with connected(world, OFFICER, connect_async) as officer:
        assert (await officer.plan(**fields)).index == first.index
        with pytest.raises(Misuse, match="other fields"):
            await officer.plan(**fields | {"vehicle": "KZ/419KLM16"})
        other = await officer.plan(**fields | {"idempotency_key": "order-2"})
    assert other.record.mrn[:2] != first.record.mrn[:2]


def test_another_file_of_a_document_is_no_repetition(world, tmp_path):
    def with_invoice(digest):
        return {**priced(), "documents": [{"kind": "invoice", "number": "7", "sha256": digest * 32}]}

    trader = connected(world, TRADER)
    first = trader.lodge(with_invoice(b"a"), ucr="A-77", out=tmp_path)
    assert trader.lodge(with_invoice(b"a"), ucr="A-77", out=tmp_path).index == first.index
    with pytest.raises(Misuse, match="the file of document 7"):
        trader.lodge(with_invoice(b"b"), ucr="A-77", out=tmp_path)
