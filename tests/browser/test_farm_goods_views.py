"""After each stage of the pilot's freight, every party's pages and commands agree with its own certificates.

The story itself compares the API with them.
"""

import csv
import json
import subprocess
import sys
from urllib.parse import urlencode

import httpx
import pytest
from playwright.sync_api import expect

from comity._nodes.demo.farm_goods import freight
from comity._nodes.demo.farm_goods.freight import TONNE_G
from tests.browser.paused_story import MARK
from tests.browser.scenes import address
from tests.support.browser.console import go, settled
from tests.support.commands import run_command
from tests.support.paths import ROOT
from tests.support.waiting import PATIENCE_S

pytestmark = pytest.mark.processes
ROLES = dict.fromkeys(freight.CARRIERS, "carrier") | dict.fromkeys(freight.DECLARANTS, "declarant")


@pytest.fixture
def story(tmp_path):
    command = [sys.executable, "-m", "tests.browser.paused_story", tmp_path / "out"]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(command, cwd=ROOT, text=True, bufsize=1, **pipes) as process:
        yield process
        process.terminate()


def signed_in(computers, story, party, url):
    page = computers.open(f"{url}/console/#{urlencode({'try': ROLES.get(party, 'customs.officer'), 'as': party})}")
    with page.expect_response("**/v1/enrolments"):
        page.click("#try")
    story.stdin.write(f"{party}\n")
    settled(page)
    return page


def check_pages(page, url, certified):
    page.goto(f"{url}/console/#/trips")
    for mrn, verdict in certified.items():
        expect(page.locator("tr", has_text=mrn).locator("[data-verdict]")).to_have_attribute("data-verdict", verdict)
    for mrn, verdict in certified.items():
        go(page, address("movement", mrn))
        expect(page.locator("#verdict")).to_have_attribute("data-verdict", verdict)
    page.goto("about:blank")  # ten consoles that poll would slow the story down


def check_commands(caller, certified):
    def answer(*arguments):
        return json.loads(run_command("movement", *arguments, *caller, "--json", status=0).stdout)

    listed = {trip["mrn"]: trip["verdict"]["in_order"] for trip in answer("list")["movements"]}
    assert certified.items() <= listed.items()
    assert {mrn: answer("show", mrn)["verdict"]["in_order"] for mrn in certified} == certified


def check_tables(caller, policy, folder, certified):
    export = ("export", folder / "archive", "--policy", policy)
    run_command(*export, *caller, status=0)
    run_command(*export, "--format", "csv", "--out", folder / "tables", status=0)
    rows = csv.DictReader((folder / "tables/movements.csv").read_text(encoding="utf-8-sig").splitlines())
    assert certified.items() <= {(row["mrn"], row["in_order"]) for row in rows}


def check_mirror_statistics(officer, key):
    key.write_text(officer["key"])
    token = run_command("token", "--gateway", officer["url"], "--as", freight.KZ_OFFICER, "--key", key).stdout.split()[
        0
    ]

    def tonnes(transit):
        answer = httpx.get(
            f"{officer['url']}/v1/statistics/mirror",
            params={"transit": transit},
            headers={"Authorization": f"Bearer {token}"},
            trust_env=False,
        )
        rows = (each for each in answer.json()["figures"] if each["home"] == freight.CN)
        return {each["heading"]: (each["declared_g"] / TONNE_G, each["imported_g"] / TONNE_G) for each in rows}

    groupage = {"0808": (12, 0), "8201": (6, 0)}
    assert tonnes(False) == {**groupage, "9503": (14, 11), "9505": (0, 3), "0702": (36, 18), "4011": (18, 18)}
    assert tonnes(True) == {"6104": (9, 0)}


def check_home_page(page, carrier):
    page.goto(f"{carrier['url']}/console/#/trucks")
    ended = page.locator("#ended-in-trouble")
    (refused,) = (mrn for mrn, verdict in carrier["certified"].items() if verdict == "no")
    expect(ended.locator("tr", has_text=refused).locator("[data-verdict]")).to_have_attribute("data-verdict", "no")
    for mrn in carrier["certified"].keys() - {refused}:
        expect(ended).not_to_contain_text(mrn)


def test_pages_commands_and_tables_agree_with_the_certificates(story, computers, tmp_path):
    pages = {}
    stages = []
    key = tmp_path / "party.key"
    key.touch(0o600)
    for stage, parties in (json.loads(line.removeprefix(MARK)) for line in story.stdout if line.startswith(MARK)):
        stages.append(stage)
        for party, given in parties.items():
            if not given["certified"]:
                continue
            key.write_text(given["key"])
            caller = ("--gateway", given["url"], "--as", party, "--key", key)
            check_commands(caller, given["certified"])
            if party == freight.CN_OFFICER:
                check_tables(caller, given["policy"], tmp_path, given["certified"])
            if party not in pages:
                pages[party] = signed_in(computers, story, party, given["url"])
            check_pages(pages[party], given["url"], given["certified"])
        if stage == "destroyed":
            check_mirror_statistics(parties[freight.KZ_OFFICER], key)
            check_home_page(pages[freight.CHINESE_CARRIER], parties[freight.CHINESE_CARRIER])
        story.stdin.write("\n")
    assert story.wait(PATIENCE_S) == 0
    to_china = ["crossed", "refused", "returned", "released", "freed", "wheat_withdrawn", "all_withdrawn"]
    assert stages == [*to_china, "from_china", "destruction_approved", "destroyed"]
