"""A site is restored by its guide, from a backup older than a hold, on a machine with another address and user id."""

import os

import httpx
import pytest

from comity._api.bridge.lane.core.holds import HELD_BY
from tests.nodes.setup.installation.namespaces_support import Machine, run_isolated
from tests.nodes.setup.installation.post_support import blocks, found_by, two_sides
from tests.support.waiting import wait_until

GATEWAY = "ru-fts-gateway-1"
PLATE = "A001BC28"
OLD_ADDRESS = "10.0.10.1"
NEW_ADDRESS = "10.0.10.5"


def back_up(machine):
    for kind in ("archive", "attachments"):
        machine.run(f"systemctl start comity-backup-{kind}@{GATEWAY}.service")


def decide(side, decision):
    site = side.site
    os.environ["COMITY_CONTEXTS"] = str(site.folder / "contexts")
    side.comity(f"movement {decision} RU/{PLATE} -c ru-officer")


def lose_the_post(russia, folder):
    """Return the new machine, which has nothing of the old one but the backup's disk."""
    old = russia.machines["post"]
    old.run("for each in /var/*.service.pid; do kill -KILL $(cat $each); done")
    new = Machine(folder / "new", NEW_ADDRESS)
    new.use_checkout()
    new.run(f"useradd --system --uid {old.run('id -u comity').strip()} other; mv {old.disk}/var/backups /var")
    russia.machines["post"] = new
    return new


def assert_stopped(road, machine, yard, reason):
    log = machine.disk / "var/comity-lane@yard.service.log"
    start = len(log.read_text())
    road.drive_up(yard, PLATE, lambda: reason in log.read_text()[start:])
    assert yard["barrier"]["url"] not in road.opened


def restore_a_site(folder):
    sides = two_sides(folder, bundle=None)
    for side in sides:
        for machine in side.machines.values():
            machine.use_checkout()
    russia, _, road = found_by(sides)
    with russia.connect("ru/amur-soy", russia.desk / "firm.key") as road.carrier:
        road.plan(PLATE)
    back_up(russia.machines["post"])
    decide(russia, "hold")
    new = lose_the_post(russia, folder)

    russia.edit('ru-fts-1.machine = "post"\n', "")
    for ending in ('"', ":8090", ":8091"):
        russia.edit(OLD_ADDRESS + ending, NEW_ADDRESS + ending)
    # A lane logs why it stays shut once its patience has run out.
    russia.edit("[lanes.yard]\n", "[lanes.yard]\npatience_s = 10\n")
    russia.renew_certificate(russia.site.of_kind("gateways")[0])
    russia.apply()
    with pytest.raises(AssertionError, match="has run before"):
        russia.install("post")
    guide = blocks("repair", "When a gateway is lost", "text")
    restore, confirm, open_lanes = (f"PATH=/opt/comity/bin:$PATH\n{commands}" for commands in guide)
    new.run(restore)
    russia.install("post")
    wait_until(lambda: russia.get("/v1/status")["ready"], retry_on=httpx.HTTPError)
    yard = russia.site.of_kind("lanes")[0].settings
    assert_stopped(road, new, yard, "The site is being restored")

    decide(russia, "hold")
    new.run(confirm)
    new.run(open_lanes)
    assert_stopped(road, new, yard, f"{HELD_BY}ru-fts")  # a yard learns only the side
    back_up(new)
    decide(russia, "resume")
    road.drive_up(yard, PLATE)


@pytest.mark.on_disk
@pytest.mark.skipif(os.geteuid() != 0, reason="only root can install services")
def test_a_truck_that_was_held_after_the_backup_does_not_pass_a_restored_site(tmp_path):
    run_isolated(restore_a_site, tmp_path)
