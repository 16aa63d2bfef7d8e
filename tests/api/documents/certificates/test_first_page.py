"""The first page names each party in its own box, and nothing can push bad news off it."""

from dataclasses import replace

import pypdfium2
import pytest

from comity._api.documents.assessment_text import remark_text
from comity._api.documents.certificates import pdf
from comity._api.documents.certificates.names import may_be_included, proven_names
from comity._api.messages.formatting import translate
from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.registry.record import decode_participant
from comity._contracts.verdict.table import TOPICS, classified
from comity._ledger.errors import Untrue
from tests.support.certificates.form import NamedPost, named_crossing
from tests.support.commands import run_command
from tests.support.contracts.notes import NotedTruck
from tests.support.harnesses.memory_post import CN, FAR, GATE
from tests.support.harnesses.signed_chain import POLICY


def bare(text):
    return "".join(text.split())


def pages(raw, *languages, **options):
    document = pypdfium2.PdfDocument(pdf.certificate_pdf(POLICY, raw, (), *languages, **options))
    return [bare(each.get_textpage().get_text_bounded()) for each in document]


@pytest.mark.parametrize("languages", [("en",), ("ru", "zh")])
def test_each_fact_stands_under_its_own_label(languages):
    (page,) = pages(named_crossing(), *languages, annex=False)
    facts = {
        "consignor": "Abai Agro",
        "consignee": "塔城面粉厂",
        "carrier": "Дала Жолы",
        "receiver": "Tianshan Haulage",
    }
    facts |= {"vehicle": "KZ/703ABC18", "loaded": "30", "arrived": "26", "difference": "4"}
    for key, value in facts.items():
        assert bare("/".join(translate(each, f"box.{key}") for each in languages) + value) in page, key
    assert bare("Flax Farms" + translate(languages[0], "value.seller")) in page
    assert bare(translate(languages[0], "box.share", percent=87)) in page
    assert "[U+" not in page


def test_the_carriers_reference_is_printed_only_if_there_is_one():
    post, label = NamedPost(), bare(translate("en", "box.request"))
    (page,) = pages(post.certificate(post.requested_trip("ORDER-4710")), "en", annex=False)
    assert f"ORDER-4710{label}" in page
    assert label not in pages(named_crossing(), "en", annex=False)[0]


def test_names_are_proven_and_those_of_officers_are_left_out():
    raw = named_crossing()
    assert set(proven_names(parse_certificate(raw))) == {"kz/carrier/dala", "cn/carrier/tianshan", GATE, FAR}
    with pytest.raises(Untrue):
        pages(raw.replace(b"Tianshan Haulage", b"Tianshan Trading"))


def test_a_firms_record_that_says_more_than_its_name_is_left_out():
    key, raw, proof = max(
        each for each in parse_certificate(named_crossing()).states if each[0].startswith("registry/")
    )
    firm = decode_participant(raw)
    assert may_be_included((key, raw, proof))
    suspended = (replace(firm.keys[0], state="suspended"),)
    for change in ({"notes": (("audit",),)}, {"flagged": 1}, {"keys": suspended}, {"description": ""}):
        assert not may_be_included((key, replace(firm, **change).encode(), proof)), change


def test_twenty_declarations_with_long_names_continue_in_the_annex():
    post = NamedPost()
    names = [f"{'Товарищество ' * 10}№{number}." for number in range(20)]
    mrn = post.trip([post.declare(1, consignor=each, consignee="粮油" * 60) for each in names], "handed_over", mass=35)
    post.deliver(mrn, 30)
    post.answer(CN, mrn)
    first, *annex = pages(post.certificate(mrn), "en", "ru")
    for text in ("NOT IN ORDER", "19 more of this kind", "Difference / Разница 5,000 kg", "more in the annex"):
        assert bare(text) in first, text
    assert bare("kz/carrier/steppe name not proven") in first
    assert bare("How to verify") in first
    assert all(bare(each) in "".join(annex) for each in names)
    assert "".join(annex).count(bare("lost, 250 kg")) == 20


def test_every_kind_of_bad_news_at_once_still_fits_the_page(monkeypatch):
    topics = ("finding", "incident", "document", "goods")
    remarks = [each for topic in topics for value in TOPICS[topic].values for each in classified(topic, value)]
    assess = pdf.assess_certificate
    monkeypatch.setattr(pdf, "assess_certificate", lambda report: replace(assess(report), remarks=tuple(remarks)))
    (page,) = pages(named_crossing(), annex=False)
    assert [each for each in remarks if bare(remark_text(each)) not in page] == []


@pytest.mark.parametrize(("name", "status"), [(b"Tianshan", 3), (b"Tianshen", 1)])
def test_a_later_format_is_not_verified_unless_its_known_part_fails(tmp_path, monkeypatch, name, status):
    monkeypatch.chdir(tmp_path)
    raw = named_crossing().replace(b"Tianshan", name)
    (tmp_path / "a.crossing").write_bytes(raw[:2] + b"comity.crossing.v9" + raw[20:])
    (tmp_path / "policy").write_bytes(POLICY)
    result = run_command("crossing", "pdf", "a.crossing", "--policy", "policy", "--out", "a.pdf")
    assert (result.exit_code, "Not verified" in result.output) == (status, status == 3)
    assert not (tmp_path / "a.pdf").exists()


@pytest.mark.parametrize("contract", ["escort", "declaration"])
def test_a_retraction_is_mentioned_and_the_annex_has_the_note_and_both_signatures(contract):
    post = NamedPost()
    first, *others = pages(post.certificate(NotedTruck(post, contract).retract().mrn, records=True))
    annex = "".join(others)
    assert bare("two officers have retracted a mistaken note") in first
    assert "weevils" in annex
    assert annex.count(bare("Retraction of a note signed")) == 2


def test_goods_that_were_released_on_the_truck_are_not_called_unloaded():
    post = NamedPost()
    mrn = post.trip(post.declare(), "handed_over")
    post.do("release_loaded", CN, mrn, post.weighed(mrn, 45))
    printed = pages(post.certificate(mrn))
    assert bare("Released on the truck") in printed[0]
    assert "unload" not in "".join(printed).lower()
