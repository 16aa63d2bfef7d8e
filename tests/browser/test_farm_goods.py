"""The pilot's freight on real processes with production settings: the verdict that each party gets with its own key."""

import json
import re

import pytest
from playwright.sync_api import expect

from comity._api.messages.formatting import translate
from comity._ledger.statement import Statement
from comity._nodes.config.founding_parameters import with_required_values
from comity._nodes.demo.checks.archive import archive_entries
from comity._nodes.demo.farm_goods import freight
from comity._nodes.demo.farm_goods.verdicts import BANK
from tests.browser.served_support import served_verifier
from tests.support.browser.console import upload
from tests.support.commands import run_command
from tests.support.manual import documented_commands as manual
from tests.support.waiting import PATIENCE_S

pytestmark = pytest.mark.processes

# `~` is `not_yet`, and `-` means that the party may not see the truck. The Chinese carrier receives
# the wheat and the beef, and the first carrier all from China. The bank has only the PDF of the truck's carrier.
VERDICTS = """
stage            trucks                   kz   cn   first second chinese grain meat fruit tools broker bank
crossed          WHEAT-1,WHEAT-2,WHEAT-3  yes  yes  yes   -      yes     yes   -    -     -     -      yes
crossed          WHEAT-4,WHEAT-5          yes  yes  -     yes    yes     yes   -    -     -     -      yes
crossed          BEEF                     yes  yes  yes   -      yes     -     yes  -     -     -      yes
crossed          GROUPAGE                 yes  yes  yes   -      yes     -     -    yes   yes   -      yes

refused          WHEAT-1,WHEAT-3          yes  yes  yes   -      yes     yes   -    -     -     -      yes
refused          WHEAT-2                  no   no   no    -      no      no    -    -     -     -      no
refused          WHEAT-4                  yes  yes  -     yes    yes     yes   -    -     -     -      yes
refused          WHEAT-5                  yes  yes  -     yes    yes     yes   -    -     -     -      yes

returned         WHEAT-1,WHEAT-3          ~    ~    ~     -      ~       ~     -    -     -     -      ~
returned         WHEAT-2                  no   no   no    -      no      no    -    -     -     -      no
returned         WHEAT-4                  ~    ~    -     ~      ~       ~     -    -     -     -      ~
returned         WHEAT-5                  ~    ~    -     ~      ~       ~     -    -     -     -      ~

released         WHEAT-1,WHEAT-3          yes  yes  yes   -      yes     yes   -    -     -     -      yes
released         WHEAT-2                  no   no   no    -      no      no    -    -     -     -      no
released         WHEAT-4                  no   no   -     no     no      no    -    -     -     -      no
released         WHEAT-5                  yes  yes  -     yes    yes     yes   -    -     -     -      yes

freed            WHEAT-1,WHEAT-3          yes  yes  yes   -      yes     yes   -    -     -     -      yes
freed            WHEAT-2                  yes  yes  yes   -      yes     yes   -    -     -     -      yes
freed            WHEAT-4                  no   no   -     no     no      no    -    -     -     -      no
freed            WHEAT-5                  yes  yes  -     yes    yes     yes   -    -     -     -      yes

wheat_withdrawn  WHEAT-1,WHEAT-2,WHEAT-3  no   no   no    -      no      no    -    -     -     -      no
wheat_withdrawn  WHEAT-4,WHEAT-5          no   no   -     no     no      no    -    -     -     -      no
wheat_withdrawn  BEEF                     yes  yes  yes   -      yes     -     yes  -     -     -      yes
wheat_withdrawn  GROUPAGE                 yes  yes  yes   -      yes     -     -    yes   yes   -      yes

all_withdrawn    WHEAT-1,WHEAT-2,WHEAT-3  no   no   no    -      no      no    -    -     -     -      no
all_withdrawn    WHEAT-4,WHEAT-5          no   no   -     no     no      no    -    -     -     -      no
all_withdrawn    BEEF                     no   no   no    -      no      -     no   -     -     -      no
all_withdrawn    GROUPAGE                 no   no   no    -      no      -     -    no    no    -      no

from_china       MARKET,TYRES,TROUSERS    yes  yes  yes   -      yes     -     -    -     yes   -      yes
from_china       TOMATOES-1,TOMATOES-2    yes  yes  yes   -      yes     -     -    yes   -     -      yes

destruction_approved TOMATOES-1,TOMATOES-2  ~  ~    ~     -      ~       -     -    ~     -     -      ~

destroyed        TOMATOES-1               yes  yes  yes   -      yes     -     -    yes   -     -      yes
destroyed        TOMATOES-2               no   no   no    -      no      -     -    no    -     -      no
"""
PARTIES = {
    "kz": freight.KZ_OFFICER,
    "cn": freight.CN_OFFICER,
    "first": freight.FIRST_CARRIER,
    "second": freight.SECOND_CARRIER,
    "chinese": freight.CHINESE_CARRIER,
    "grain": freight.GRAIN_TRADER,
    "meat": freight.MEAT_TRADER,
    "fruit": freight.FRUIT_TRADER,
    "tools": freight.TOOL_TRADER,
    "broker": freight.IMPORTERS_BROKER,
    "bank": BANK,
}
SIGNS = {"~": "not_yet", "-": None}


def expected_verdicts():
    heading, *rows = (line.split() for line in VERDICTS.splitlines() if line)
    return {
        (stage, truck, PARTIES[column]): SIGNS.get(cell, cell)
        for stage, trucks, *cells in rows
        for truck in trucks.split(",")
        for column, cell in zip(heading[2:], cells, strict=True)
    }


@pytest.fixture(scope="module")
def out(tmp_path_factory):
    folder = tmp_path_factory.mktemp("farm-goods")
    done = manual.comity(["demo", "--scenario", "farm-goods", "--out", "out"], folder, 3 * PATIENCE_S)
    assert done.returncode == 0, done.stdout + done.stderr
    return folder / "out"


@pytest.fixture(scope="module")
def report(out):
    return json.loads((out / "report.json").read_bytes())


def test_each_party_gets_its_verdict_with_its_own_key(report):
    verdicts = {
        (stage, truck, party): verdict
        for stage, trucks in report["verdicts"].items()
        for truck, parties in trucks.items()
        for party, verdict in parties.items()
    }
    assert verdicts == expected_verdicts()


def test_a_bank_gets_the_same_verdicts_in_the_browser(out, computers):
    with served_verifier() as url:
        page = computers.open(url)
        page.wait_for_load_state("networkidle")
    upload(page, "#files", "cn-gacc.trust", (out / "policy/cn-gacc.trust").read_bytes())
    expect(page.locator("#keep")).to_be_visible()
    reports = page.locator(".report")
    for (stage, truck, party), verdict in expected_verdicts().items():
        if party == BANK:
            count = reports.count()
            upload(page, "#files", f"{stage}-{truck}.pdf", (out / "papers" / stage / f"{truck}.pdf").read_bytes())
            expect(reports).to_have_count(count + 1)
            expect(reports.first.locator(".banner strong")).to_have_text(translate("en", f"box.verdict.{verdict}"))


def test_the_market_goods_need_no_officer(out):
    statements = [each for each in archive_entries(out / "archive") if isinstance(each, Statement)]
    (mrn,) = (
        each.sub
        for each in statements
        if each.payload.get("vehicle") == freight.MARKET_TRUCK.vehicle and each.kind == "escort.plan"
    )
    about_them = [each for each in statements if each.sub in (mrn, freight.MARKET_GOODS)]
    assert "declaration.clear" in {each.kind for each in about_them}
    assert [each.kind for each in about_them if "officer" in each.iss] == []


@pytest.mark.parametrize(
    ("truck", "line"),
    [
        ("MARKET", "Import: released, 14,000 kg of 14,000 kg net."),
        ("TYRES", "Import: released, 6,000 kg of 18,000 kg net."),
        ("TROUSERS", "The goods were sent on in transit to another country: KG."),
    ],
)
def test_a_bank_reads_what_became_of_the_chinese_goods(out, truck, line):
    printed = run_command("verify", out / f"papers/from_china/{truck}.pdf", "--policy", out / "policy/cn-gacc.trust")
    assert line in printed.stdout.replace("\u00a0", " ")


def test_the_report_and_the_archive_count_each_tonne_from_china_once(out, tmp_path):
    archive = (out / "archive", "--policy", out / "policy/kz-kgd.trust")

    def tonnes(*options):
        figures = json.loads(run_command("trade", *archive, "--no-index", "--json", *options).stdout)["figures"]
        return {each["heading"]: each["declared_g"] / freight.TONNE_G for each in figures if each["home"] == freight.CN}

    bilateral = {"0702": 36, "0808": 12, "4011": 18, "8201": 6, "9503": 14}
    assert (tonnes(), tonnes("--transit")) == (bilateral, {"6104": 9})
    run_command("audit", *archive, "--html", tmp_path / "report.html")
    page = (tmp_path / "report.html").read_text(encoding="utf-8")
    assert [heading for heading in (*bilateral, "6104") if re.search(f">{heading}\\b", page)] == [*bilateral]


def test_the_freight_is_sealed_documented_and_imported_under_production_rules(out, report):
    genesis = next(archive_entries(out / "archive"))
    assert with_required_values({}).items() <= genesis.parameters.items()
    trucks = {document["id"]: len(document["write_offs"]) for document in report["documents"]}
    for document in (freight.WHEAT_HEALTH, freight.WHEAT_ORIGIN, freight.ELEVATOR, freight.WHEAT_PERMIT):
        assert trucks[document.id] == 5
    for document in (freight.BEEF_HEALTH, freight.MEAT_PLANT, freight.APPLES_HEALTH):
        assert trucks[document.id] == 1
    (difference,) = report["comparison"]["differences"]
    assert (difference["exported"], difference["imported"]) == ("125000", "125040")
    certificates = b"".join(file.read_bytes() for file in out.glob("papers/*.crossing"))
    assert freight.WHEAT_HEALTH.number.encode() in certificates
    assert b"Tacheng Flour Mill" not in certificates
    details = {step["name"]: step["detail"] for step in report["steps"]}
    assert "Its declarant can name the carrier" in details["requests"]
    assert freight.WHEAT in details["mistyped"]
