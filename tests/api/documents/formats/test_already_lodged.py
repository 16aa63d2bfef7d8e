"""A derived UCR is private, and a file is still lodged once: across keys, and across the upgrade."""

from contextlib import closing
from functools import partial
from types import SimpleNamespace

import pytest
from nacl.public import PrivateKey as BoxKey

from comity._api.client.exchange import ProblemError
from comity._api.client.fingerprints import find_by_fingerprint
from comity._api.connect.followers.records import Intent
from comity._api.connect.inputs.exports import ExportPlanner
from comity._api.connect.inputs.identity import Identity
from comity._api.connect.links import Links
from comity._api.connect.store import Store
from comity._api.documents.formats.already_lodged import Candidate, Search
from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.interface import InputFile
from comity._api.documents.formats.lodging import seal_prepared
from comity._api.documents.formats.preparing import prepare
from comity._api.documents.formats.ucr import secret_of
from comity._contracts.declaration.record import content_of
from comity._contracts.queries.mentions import search_terms
from comity._ledger.algorithms import PrivateKey
from tests.support.formats.r055 import EXAMPLE_UCR, NUMBER, imported, many_items, wheat
from tests.support.paths import ROOT

KEYS = {name: bytes(BoxKey.generate().public_key) for name in ("kz-kgd", "cn-gacc")}
OLD, NEW = b"old key", b"new key"
OTHER_PLATE, OTHER_PRICE = ("000ABC18", "001ABC18"), ("8745.00", "9000.00")


class LodgedFile:
    """One lodged file, indexed as validators index it."""

    def __init__(self, data, secret, **options):
        self.result = imported(data, ucr_secret=secret, **options)
        self.ucr, self.payload = self.result.subject, seal_prepared(prepare(self.result.draft, None), KEYS).payload

    def find(self, identifier, kind):
        terms = search_terms("declaration.lodge", self.ucr, self.payload)
        return [{"subject": self.ucr}] if (kind, identifier) in terms else []

    def has(self, data, secret, *, opened=False, **facts):
        result = imported(data, ucr_secret=secret)
        candidate = Candidate(self.ucr, (self.result.payload if opened else self.payload)["content"], **facts)
        search = Search(result, secret)
        if self.ucr in search.subjects(partial(find_by_fingerprint, self)):
            search.consider(candidate)
        return bool(search.match or search.doubt)


@pytest.mark.parametrize("data", [wheat(), wheat(NUMBER)], ids=["draft", "registered"])
def test_the_ucr_depends_on_the_key_and_on_nothing_random(data):
    key = PrivateKey.generate()
    keys = (key, PrivateKey.from_pem(key.to_pem()), PrivateKey.generate())
    first, again, rival = (imported(data, ucr_secret=secret_of(each)).subject for each in keys)
    assert first == again
    assert first[:9] not in (rival[:9], imported(data).subject[:9])


@pytest.mark.parametrize("before", [b"", OLD, NEW], ids=["0.3.0", "earlier key", "same key"])
def test_a_file_is_found_whatever_it_was_lodged_with(before):
    draft, registered = LodgedFile(wheat(), before), LodgedFile(wheat(NUMBER), before)
    assert (draft.ucr == EXAMPLE_UCR) == (not before)
    assert all(draft.has(data, NEW) for data in (wheat(), wheat(NUMBER), wheat(OTHER_PRICE)))
    assert registered.has(wheat(NUMBER, (">33000<", ">32999<")), NEW)
    assert not draft.has(wheat(("CMR-604118", "CMR-604119")), NEW)
    assert not draft.has(wheat(OTHER_PLATE), NEW, opened=before == OLD)
    assert not draft.has(wheat(NUMBER), NEW, number="57301/161126/0009999")


def test_it_is_found_with_listed_goods_or_sealed_documents():
    assert LodgedFile(many_items(110), OLD).has(many_items(110), NEW)
    assert LodgedFile(wheat(), OLD, documents={"INV-412": bytes(32)}).has(wheat(), NEW)


def test_documents_under_their_national_codes_identify_a_consignment():
    result = imported((ROOT / "docs/examples/soy-r055.xml").read_bytes(), ucr_secret=NEW)
    search = Search(result, NEW)
    search.consider(Candidate(result.subject, result.payload["content"]))
    assert (search.match is not None, search.doubt) == (True, None)


def test_a_rival_cannot_block_a_file_with_the_unkeyed_ucr_or_the_same_fingerprint():
    assert not any(LodgedFile(wheat(NUMBER), each).has(wheat(NUMBER), NEW, is_own=False) for each in (b"", OLD))


def test_a_quantity_that_0_3_0_dropped_does_not_hide_what_it_lodged():
    sets = '<casdo:GoodsMeasure measurementUnitCode="839">7</casdo:GoodsMeasure>'
    place = "<csdo:UnifiedGrossMassMeasure"
    text = wheat().decode()
    at = text.index(place, text.index("<cacdo:GDGoodsItemDetails>"))
    data = f"{text[:at]}<cacdo:GoodsMeasureDetails>{sets}</cacdo:GoodsMeasureDetails>{text[at:]}".encode()
    assert imported(data).subject != EXAMPLE_UCR
    assert LodgedFile(wheat(), b"").has(data, NEW)


def test_a_failed_lookup_is_not_taken_for_an_empty_one():
    def find(*_, **__):
        raise ProblemError("index_incomplete", {"status": 503})

    with pytest.raises(ProblemError):
        find_by_fingerprint(SimpleNamespace(find=find), "0" * 32)


@pytest.fixture
def store(tmp_path):
    with closing(Store(tmp_path, durable=False)) as opened:
        yield opened


@pytest.mark.parametrize(("declarant", "statements"), [("kz/agro", 0), ("kz/rival", 1)])
def test_a_single_window_with_a_new_key_lodges_only_what_its_trader_has_not(declarant, statements, store):
    ledger = LodgedFile(wheat(), OLD)
    content = content_of(ledger.payload["content"])
    record = SimpleNamespace(
        ucr=ledger.ucr,
        declarant=declarant,
        content=content,
        content_statement=b"",
        number="",
        version=1,
        status="lodged",
        lodged_ms=0,
        amendment=None,
    )
    records = SimpleNamespace(
        authority="kz-kgd",
        me=SimpleNamespace(id="kz-kgd/system", roles=["customs.system"]),
        get={f"declaration/{ledger.ucr}": record}.get,
        is_signed=lambda _: False,
        cti=lambda _: bytes(16),
    )
    opener = SimpleNamespace(open=lambda *_: SimpleNamespace(status="open", content=ledger.result.payload["content"]))
    sides = [SimpleNamespace(name=name, country=name[:2].upper()) for name in KEYS]
    links, genesis = Links(store), SimpleNamespace(authorities=sides)
    planner = ExportPlanner(records, links, opener, genesis, CodeTables(), ledger, NEW)
    source = SimpleNamespace(carrier="", mappings=None, encoding="", has_unique_ids=False, declarants={"*": "kz/agro"})
    (planned,) = planner.intents(source, InputFile(wheat(), "wheat.xml"), Identity((b"",)))
    assert isinstance(planned, Intent) == bool(statements)
