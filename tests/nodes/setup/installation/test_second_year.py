"""An installed post is changed by the guides' commands, and a truck crosses after each change."""

import os
import re
import shutil
from concurrent.futures import ThreadPoolExecutor

import httpx
import pytest

from tests.nodes.setup.installation.desk_support import name_ca
from tests.nodes.setup.installation.namespaces_support import Machine, run_isolated, shell
from tests.nodes.setup.installation.post_support import blocks, found_post, restore_listed_files
from tests.nodes.setup.installation.post_support import bundle as bundle
from tests.support.manual.operator_guides import Operator, section
from tests.support.waiting import wait_until

GATEWAY = "ru-fts-gateway-1"
BLOCKS_TO_ROLL_OUT = 30


class InstalledPost:
    def __init__(self, russia, china, road):
        self.russia = russia
        self.china = china
        self.road = road
        self.new_ca_height = None
        self.desk = self._operator(russia)
        self.other_desk = self._operator(china)

    @staticmethod
    def _operator(side):
        operator = Operator(side.desk, [])
        operator.variables["COMITY_CONTEXTS"] = str(side.site.folder / "contexts")
        return operator

    def follow(self, commands):
        if commands.startswith("# China"):
            shell(f"mv {self.russia.desk}/*.change {self.china.desk}")
            self.other_desk.run(commands)
        else:
            self.desk.run(commands)

    def height(self):
        return self.russia.get("/v1/status")["height"]

    def plan(self):
        return self.desk.attempt("comity install plan --check ru-fts.toml")

    def roll_out(self, side=None):
        side = side or self.russia
        applied = side.comity(f"install apply {side.file.name}")
        names = re.search(r"one at a time: (.*?)\.", applied)[1].split(", ")
        # All at once saves time, and is harder on the network than the guide's order.
        with ThreadPoolExecutor() as pool:
            list(pool.map(side.install, names))
        wait_until(lambda: side.get("/v1/status")["ready"], retry_on=httpx.HTTPError)

    def troubles(self):
        return {
            (condition["code"], condition["subject"])
            for condition in self.russia.get("/v1/status")["conditions"]
            if condition["severity"] == "error" or condition["code"] == "peer_unreachable"
        }

    def new_machine(self, name, address):
        self.russia.machines[name] = Machine(self.russia.desk.parent / address, address)
        return self.russia.machines[name]

    def check(self):
        self.russia.wait_until_ready()
        self.road.cross()
        wait_until(lambda: all(program["reachable"] for program in self.russia.get("/v1/status")["programs"]))
        wait_until(lambda: not self.troubles(), self.troubles)
        self.desk.follow(section("guides/change.md", "Roll out a change")[1:])


def add_a_lane(post):
    post.russia.append(*blocks("change", "Add a lane"))
    post.china.edit('"CNHEK"', '"CNHEX"')
    assert "CNHEX is no post" in post.other_desk.attempt("comity install plan cn-gacc.toml").output
    post.china.edit('"CNHEX"', '"CNHEK"')
    wrong_gateway = 'gateway = "http://10.0.10.9:8080"\n'
    post.russia.edit("[lanes.exit-2]\n", f"[lanes.exit-2]\n{wrong_gateway}")
    assert post.plan().exit_code == 1
    post.roll_out()
    wait_until(lambda: ("lane_offline", "exit-2") in post.troubles())
    post.russia.edit(wrong_gateway, "")
    post.roll_out()
    post.road.lanes[1] = post.russia.site.of_kind("lanes")[-1].settings


def rotate_its_key(post):
    post.follow(*blocks("change", "Replace a lane's key", "sh"))
    wait_until(lambda: ("cannot_sign", "exit-2") in post.troubles())
    assert "exit-2 cannot sign" in post.plan().output
    post.roll_out()


def renew_certificates(post):
    installed = post.russia.machines["post"].disk / "var/lib/comity/validators/ru-fts-1/certificate.pem"
    before = installed.read_bytes()
    post.follow(*blocks("change", "Renew a certificate", "sh"))
    assert post.plan().exit_code == 1
    post.roll_out()
    assert installed.read_bytes() != before


def roll_out_the_ca_file(post):
    """China replaces its copies of Russia's CA, and both sides roll out."""
    folder = post.china.site.folder
    for copy in folder.glob("validators/*/ca/ru-fts.pem"):
        shutil.copy(post.russia.site.keys / "ca.pem", copy)
    post.roll_out()
    post.roll_out(post.china)


def introduce_a_new_ca(post):
    post.follow("comity certificate ca new-ca --authority ru-fts --country RU")
    post.new_ca_height = post.height() + BLOCKS_TO_ROLL_OUT
    change = f"--ca ru-fts=new-ca/ca.pem --height {post.new_ca_height} --overlap 2592000"
    post.follow(f"comity governance propose ru-fts/ca --title 'a new CA' {change}")
    post.other_desk.run("comity governance approve ru-fts/ca")
    post.follow(f"cat new-ca/ca.pem >> {post.russia.site.keys}/ca.pem")
    assert "send it to the other side" in post.plan().output
    roll_out_the_ca_file(post)
    assert post.height() < post.new_ca_height


def renew_certificates_from_the_new_ca(post):
    site = post.russia.site
    while post.height() <= post.new_ca_height:  # only traffic brings the ledger to the overlap
        post.road.cross()
    post.follow(f"mv new-ca/ca.key {site.keys}")
    for node in (*site.of_kind("validators"), *site.of_kind("gateways")):
        post.russia.renew_certificate(node)
    post.follow(*blocks("change", "Update a trust file", "sh"))
    post.roll_out()


def remove_the_old_ca(post):
    new_ca = (post.russia.desk / "new-ca/ca.pem").read_bytes()
    for side in (post.russia, post.china):
        name_ca(side.site.folder, new_ca)
    post.follow(f"cp new-ca/ca.pem {post.russia.site.keys}")
    roll_out_the_ca_file(post)
    installed = post.russia.machines["post"].disk / "var/lib/comity"
    copies = [*installed.glob("*/*/*ca.pem"), *installed.glob("validators/*/ca/ru-fts.pem")]
    assert {copy.read_bytes() for copy in copies} == {new_ca}


def move_a_machine(post):
    old = post.russia.machines["capital"]
    old.run("systemctl disable --now comity-validator@ru-fts-3.service")
    new = post.new_machine("capital", "10.0.10.4")
    new.run(f"useradd --system -U comity; mv {old.disk}/var/lib/comity /var/lib; mv {old.disk}/etc/comity /etc")
    post.russia.edit("10.0.10.3", "10.0.10.4")
    assert "ru-fts-3 from 10.0.10.3:7000 to 10.0.10.4:7000" in post.plan().output
    post.roll_out()
    post.china.append(*blocks("change", "Move a machine"))
    post.roll_out(post.china)


def lose_the_gateway_and_the_desk(post):
    russia = post.russia
    old = russia.machines["post"]
    post.follow("comity hold ru-fts/officer --reason 'order 7'")
    old.run(f"systemctl start comity-backup-attachments@{GATEWAY}.service")

    lost = russia.desk.rename(russia.desk.with_name("lost-desk"))
    russia.desk.mkdir()
    shutil.copy(lost / russia.file.name, russia.desk)
    assert "is already founded" in post.plan().output
    restore_listed_files(lost, russia.desk)
    shutil.copy(lost / "firm.key", russia.desk)  # the carrier's own
    old.run(f"systemctl disable --now comity-gateway@{GATEWAY}.service")

    new = post.new_machine("spare", "10.0.10.5")
    new.run(f"mv {old.disk}/var/backups /var")
    russia.edit("[machines]\n", '[machines]\nspare = "10.0.10.5"\n')
    russia.edit('machine = "post"\n\n[lanes.yard]', 'machine = "spare"\n\n[lanes.yard]')
    assert "is not valid for 10.0.10.5" in post.plan().output
    russia.renew_certificate(russia.site.of_kind("gateways")[0])
    with pytest.raises(AssertionError, match="has run before"):
        post.roll_out()
    new.run("PATH=/opt/comity/bin:$PATH\n" + blocks("repair", "When a gateway is lost", "text")[0])
    russia.install("spare")
    post.china.edit("[machines]\n", 'copy_from = ["ru-fts=https://10.0.10.5:8080"]\n[machines]\n')
    post.roll_out(post.china)
    russia.wait_until_ready()
    assert "order 7" in post.desk.run("comity hold --list")
    new.run("PATH=/opt/comity/bin:$PATH\n" + blocks("repair", "When a gateway is lost", "text")[1])


def replace_a_validator(post):
    create, *join = blocks("change", "Add a validator", "sh")
    post.follow(create)
    post.russia.edit("[validators]\n", '[validators]\nru-fts-4.machine = "spare"\n')
    post.roll_out()
    for commands in join:
        post.follow(commands)
    post.russia.edit('ru-fts-2.machine = "region"\n', "")
    assert "--remove ru-fts-2" in post.plan().output
    for commands in blocks("change", "Replace a validator", "sh"):
        post.follow(commands)
    post.follow(*blocks("change", "Update a trust file", "sh"))
    post.roll_out()
    installed = post.russia.machines["post"].disk / "var/lib/comity/lanes/exit/network.trust"
    assert installed.read_bytes() == post.russia.site.trust.read_bytes()


def remove_an_officer(post):
    post.russia.edit('"ru-fts/officer"', '# "ru-fts/officer"')
    post.russia.comity("install apply ru-fts.toml")
    (revoke,) = blocks("change", "Remove a person", "sh")
    planned = post.plan()
    assert planned.exit_code == 1
    assert revoke in planned.output
    post.follow(revoke)


def live_through(folder, bundle, changes):
    post = InstalledPost(*found_post(folder, bundle))
    for change in changes:
        change(post)
        post.check()


def year_with_a_new_ca(folder, bundle):
    changes = (
        renew_certificates,
        introduce_a_new_ca,
        renew_certificates_from_the_new_ca,
        remove_the_old_ca,
    )
    live_through(folder, bundle, changes)


def year_with_new_machines(folder, bundle):
    changes = (
        add_a_lane,
        rotate_its_key,
        move_a_machine,
        lose_the_gateway_and_the_desk,
        replace_a_validator,
        remove_an_officer,
    )
    live_through(folder, bundle, changes)


# All changes in one test would come close to the time limit for a test.
@pytest.mark.parametrize("year", [year_with_a_new_ca, year_with_new_machines])
@pytest.mark.on_disk
@pytest.mark.skipif(os.geteuid() != 0, reason="only root can install services")
def test_trucks_cross_after_every_change_of_a_posts_second_year(tmp_path, bundle, year):
    run_isolated(year, tmp_path, bundle)
