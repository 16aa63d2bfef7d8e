"""The audit and its tables list each mass that an officer typed, omitted or dismissed, and none that a scale signed."""

import json
import sqlite3
from contextlib import closing

import pytest

from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import dismissed_shortage
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import CN, FAR, GATE, KZ, KZ_SYSTEM
from tests.support.harnesses.signed_chain import POLICY
from tests.support.paths import ROOT

FIELDS = ("what", "officer", "event", "mass_g")
EXPECTED = [
    ("typed", KZ, "load", 45_000_000),
    ("typed_tare", KZ, "load", 15_000_000),
    ("typed", KZ, "offer", 45_000_000),
    ("omitted", CN, "accept", None),
    ("dismissed", CN, "answer", 20_000_000),
    ("typed", CN, "unload", 45_000_000),
]


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    post = ChainedPost(NEWEST_ESCORT)
    post.trip(post.declare(), "discharged")  # only scales and a customs system
    mrn = post.trip(post.declare(), "planned")
    post.do("load", KZ, mrn, {"containers": [], "mass_g": 45_000_000, "tare_g": 15_000_000})
    post.do("seal", GATE, mrn, {"unsealed": "bulk", "photo_sha256": c.PHOTO})
    post.do("start", KZ_SYSTEM, mrn)
    post.do("reach_border", GATE, mrn)
    post.do("offer", KZ, mrn, post.weighed(mrn, 45, photo_sha256=c.PHOTO))
    post.do("accept", CN, mrn, {"seals": [], "not_weighed": "Scale\nbroken"})
    post.do("arrive", FAR, mrn)
    post.do("unload", CN, mrn, {"as_declared": True, "seals": []})  # no scale is expected here
    dismissed_shortage(post)
    folder = tmp_path_factory.mktemp("masses")
    post.book.export_for_audit(folder / "archive")
    (folder / "policy").write_bytes(POLICY)
    return folder


def audit(folder, *options):
    return run_command("audit", folder / "archive", "--policy", folder / "policy", "--jobs", 1, *options)


def test_json_lists_them(folder):
    listed = json.loads(audit(folder, "--json").stdout)["attention"]["manual_masses"]["newest"]

    assert [(each["what"], *each["signers"], each["about"], each["mass_g"]) for each in listed[::-1]] == EXPECTED


def test_the_text_names_the_officer_the_mass_and_the_reason(folder):
    text = audit(folder).stdout

    assert "Masses that officers typed, omitted or dismissed: 6" in text
    assert f"an officer typed the gross mass (offer); 45,000 kg; signed by {KZ}" in text
    assert f"in place of a mass (accept); signed by {CN}; reason: Scale\\nbroken" in text


def test_the_table_has_the_same_and_the_example_groups_them_by_officer(folder):
    query = (ROOT / "docs/examples/queries/manual-masses-by-officer.sql").read_text()

    audit(folder, "--tables", folder / "tables")

    with closing(sqlite3.connect(folder / "tables.sqlite")) as sql:
        rows = sql.execute(f"SELECT {', '.join(FIELDS)} FROM manual_masses ORDER BY entry, item").fetchall()
        groups = [row[:4] for row in sql.execute(query)]
    assert rows == EXPECTED
    assert groups == [
        (CN, "dismissed", 1, 1),
        (CN, "omitted", 1, 1),
        (CN, "typed", 1, 1),
        (KZ, "typed", 2, 1),
        (KZ, "typed_tare", 1, 1),
    ]


def test_a_weighing_with_two_findings_is_listed_once():
    sample = ROOT / "docs/examples/archive"
    result = run_command("audit", sample, "--policy", sample.with_suffix(".trust"), "--jobs", 1, "--json")

    listed = json.loads(result.stdout)["attention"]["manual_masses"]["newest"]

    assert [(each["what"], each["mass_g"]) for each in listed if each["entry"] == 375] == [("dismissed", 27_000_000)]
