"""The boxes say only what somebody saw, and who. The browser fills them alike."""

import shutil
from functools import cache

import pytest

from comity._api.documents.certificates.boxes import Form
from comity._api.documents.certificates.names import proven_officers
from comity._contracts.corridors.in_force import pilot_corridor
from comity._contracts.proofs.assessment.certificate import assess_certificate
from comity._contracts.proofs.certificate_check import check_certificate
from tests.support.browser.cases import Case
from tests.support.browser.modules import assert_same_answers, run
from tests.support.certificates.witness import TRAILER, WitnessedPost
from tests.support.harnesses.memory_post import CN, box
from tests.support.harnesses.signed_chain import POLICY

CHINA = "weighed by: Customs of China; less 15,000 kg booked as tare"
YARD = "weighed by: Yard, not customs; less 15,000 kg booked as tare"
UNWEIGHED = {"mass_g": None, "not_weighed": "out of order"}
TRIPS = {
    "ordinary": {},
    "coal": {"hs": "270112", "entry": {"mass_g": 44_150_000}, "yard_kg": 44_150},
    "not unloaded": {"hs": "270112", "entry": {"mass_g": 44_150_000}, "arrives": False},
    "new trailer": {"amend": {"trailer": "KZ/99KLM16", "reason": "A broken axle"}, "arrives": False},
    "yard differs": {"yard_kg": 44_900},
    "fuel": {"manned": True, "border": {"mass_g": 45_300_000}, "yard_kg": None},
    "unweighed": {"border": UNWEIGHED, "yard_kg": None},
    "yards only": {"border": UNWEIGHED},
    "bags": {"unload": {"as_declared": False, "findings": ["200 of 600 bags are missing"]}},
    "system unloads": {"unload": {"mass_g": 44_980_000}},
    "officer unloads": {"unload": {"mass_g": 44_980_000}, "unloader": CN},
    "only officer weighs": {"border": UNWEIGHED, "unload": {"mass_g": 44_980_000}, "unloader": CN},
    "trailer": {"border": {"trailer": None}},
    "one side": {"entry": {"trailer": None}},
    "officer": {"border": {"trailer": None}, "officer": {"trailer": TRAILER}},
    "container": {"hs": "", "containers": [box(1)], "border": {"containers": None, "mass_g": 17_180_000}},
}


@cache
def certificate(name):
    post = WitnessedPost()
    return post.certificate(post.crossing(**TRIPS[name]))


def filled(name):
    report = check_certificate(POLICY, certificate(name))
    assessment = assess_certificate(report)
    boxes = Form(report.certificate, report.history, assessment, pilot_corridor(), {}).boxes("en")
    rows = {shown.key: [" | ".join(filter(None, row)).replace("\xa0", " ") for row in shown.rows] for shown in boxes}
    return rows, assessment


@pytest.mark.parametrize(
    ("name", "arrived", "difference"),
    [
        ("ordinary", [f"30,000 kg | 45,000 kg {CHINA}"], ["None"]),
        ("coal", [f"29,150 kg | 44,150 kg {CHINA}"], ["-850 kg | within the tolerance"]),
        (
            "yard differs",
            [f"30,000 kg | 45,000 kg {CHINA}", f"29,900 kg | 44,900 kg {YARD}"],
            ["-100 kg | within the tolerance"],
        ),
        ("not unloaded", [f"29,150 kg | 44,150 kg {CHINA}"], ["-850 kg | within the tolerance"]),
        ("unweighed", ["Not weighed"], ["Not known"]),
        ("yards only", [f"30,000 kg | 45,000 kg {YARD}"], ["None"]),
        ("bags", [f"30,000 kg | 45,000 kg {CHINA}"], ["See the remarks"]),
        (
            "container",
            ["None | 17,180 kg weighed by: Customs of China; less 17,200 kg booked as tare"],
            ["-20 kg | within the tolerance"],
        ),
    ],
)
def test_the_arrival_is_a_weighing_with_its_source(name, arrived, difference):
    rows, _ = filled(name)
    assert (rows["arrived"], rows["difference"]) == (arrived, difference)


def test_an_allowance_for_fuel_is_printed_with_the_difference():
    rows, _ = filled("fuel")
    assert sum(int(row.removeprefix("Vehicle:").split()[0]) for row in rows["difference"]) == 300
    assert rows["difference"][-1].startswith("Vehicle: +")


def test_each_check_gives_what_its_scale_read():
    rows, _ = filled("fuel")
    cells = [row.split(" | ") for row in rows["checks"][:4]]
    assert [(row[0], row[-1]) for row in cells] == [
        ("Tare recorded", "tare 15,000 kg"),
        ("Loading", "45,000 kg"),
        ("At the exit", "45,300 kg"),
        ("At the entry", "45,300 kg"),
    ]
    assert "45,300 kg weighed by: Customs of China" in rows["arrived"][0]


@pytest.mark.parametrize(
    ("name", "source"),
    [
        ("officer unloads", "Customs of China"),
        ("system unloads", "Source not shown"),
        ("only officer weighs", "Source not shown"),
    ],
)
def test_an_unloading_is_that_of_customs_only_if_the_file_proves_an_officer(name, source):
    rows, _ = filled(name)
    assert source in rows["checks"][-1]
    assert source in rows["arrived"][-1]


def test_an_officers_name_is_not_revealed_to_prove_the_role():
    post = WitnessedPost()
    post.describe(CN, "An officer's name")
    assert b"An officer's name" not in post.certificate(post.crossing(unloader=CN))


@pytest.mark.parametrize(
    ("name", "officers"), [("officer unloads", {CN}), ("officer", set()), ("only officer weighs", set())]
)
def test_an_officers_record_is_included_only_to_show_a_source(name, officers):
    assert proven_officers(check_certificate(POLICY, certificate(name)).certificate) == officers


def test_a_later_trailer_does_not_replace_the_one_that_crossed():
    rows, _ = filled("new trailer")
    assert rows["vehicle"][1:] == [
        f"{TRAILER} | Trailer; matched the plan: Customs of both sides",
        "KZ/99KLM16 | Trailer after the border; read by: Nobody",
    ]


def test_a_figure_that_the_connector_copies_is_not_that_of_customs():
    rows, _ = filled("yards only")
    assert rows["loaded"] == [f"30,000 kg | 45,000 kg {YARD}"]
    assert [row for row in rows["checks"] if "Customs of" in row and " kg" in row] == []


@pytest.mark.parametrize(
    ("name", "witness", "remarks"),
    [
        ("ordinary", "Customs of both sides", []),
        ("one side", "Customs of Kazakhstan", []),
        ("officer", "Customs of China", []),
        ("trailer", "Yard, not customs", [("unread", "trailer")]),
        ("container", "Customs of both sides", [("unread", "container")]),
        ("yards only", "Customs of both sides", [("mass", "trade_only")]),
    ],
)
def test_what_customs_did_not_see_is_noted_and_keeps_the_verdict(name, witness, remarks):
    rows, assessment = filled(name)
    assert rows["vehicle"][1] == f"{TRAILER} | Trailer; matched the plan: {witness}"
    assert [(remark.topic, remark.value) for remark in assessment.remarks] == remarks
    assert assessment.in_order == "yes"


def test_the_view_does_not_call_the_tare_of_an_unread_trailer_attested():
    post = WitnessedPost()
    view = post.view(post.crossing(**TRIPS["trailer"]))
    assert view["tare_basis"] == "unattested"
    assert {"part": "trailer", "subject": TRAILER, "witness": "trade"} in view["summary"]["witnessed"]


@pytest.mark.skipif(not shutil.which("node"), reason="needs Node")
def test_the_browser_names_the_same_witnesses(tmp_path):
    cases = tuple(Case(f"{name}.crossing", certificate(name), policy=POLICY) for name in TRIPS)
    assert_same_answers(cases, run("node", cases, tmp_path))
