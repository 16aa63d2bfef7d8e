"""The operators' guides are followed command by command, and print what they show."""

import json
import re

import pytest

from comity._nodes.validator.lifecycle import EXIT_REMOVED
from tests.support.manual.documented_commands import processes as processes
from tests.support.manual.operator_guides import border, section
from tests.support.manual.tutorial import DOCS, practice_network
from tests.support.waiting import PATIENCE_S, wait_until

ARCHIVE = """\
comity keys new auditor.key
comity enrol -c kz-registrar --participant kz-kgd/auditor --public-key auditor.key.pub --role auditor
AUDITOR="--gateway $GATEWAY --policy $TRUST --as kz-kgd/auditor --key auditor.key"
comity export archive $AUDITOR
comity audit archive --policy $TRUST
comity state export archive --policy $TRUST
comity state verify archive --policy $TRUST
comity state export archive $AUDITOR
comity mirror archive --once $AUDITOR
comity dwell archive --policy $TRUST
"""
NEW_VALIDATOR = """\
comity validator init border/validators/kz-kgd-4 --name kz-kgd-4 --changes $TRUST \
  --like border/validators/kz-kgd-1/validator.toml --ca $KEYS/kz-kgd
comity restore archive --config border/validators/kz-kgd-4/validator.toml --policy $TRUST
comity validator run --config border/validators/kz-kgd-4/validator.toml 2>> kz-kgd-4.log &
MEMBERSHIP="--genesis $TRUST --gateway $GATEWAY"
"""
CHANGE = """\
comity membership propose $MEMBERSHIP {steps} --out {file}
comity membership sign {file} $MEMBERSHIP -c kz-registrar
comity membership sign {file} $MEMBERSHIP -c cn-registrar
comity membership submit {file} --wait 60
"""


@pytest.mark.processes
def test_an_operator_stops_a_validator_and_verifies_a_backup(tmp_path):
    with practice_network(tmp_path, full_size=True) as reader:
        assert "backups/archive: holds" in reader.follow(DOCS / "guides/operator.md")


@pytest.mark.on_disk
@pytest.mark.processes
def test_the_operators_pages_can_be_followed_command_by_command(tmp_path, processes):
    operator = border(tmp_path, processes)
    operator.follow(section("guides/going-live.md") + section("guides/upgrade.md"))
    _decide_together(operator)
    _repair_a_disk(operator)
    _replace_a_validator(operator)
    _replace_a_stolen_key(operator)
    assert {process.poll() for process in processes} <= {None, 0, EXIT_REMOVED}, "a node ended by itself"


def _decide_together(operator):
    (route,) = re.findall(r"(?s)```toml\n(.*?)```", (DOCS / "guides/governance.md").read_text())
    for step in section("guides/governance.md"):
        operator.follow([step])
        if "--out corridor.toml" in step.commands:
            with (operator.folder / "corridor.toml").open("a") as file:
                file.write(route)
    operator.wait_until_in_force()
    assert operator.get("/v1/corridor")["routes"][0]["corridor_m"] == 300
    assert re.search(r"(?m)^leg_limit_s +432000 ", operator.run("comity governance parameters"))
    assert "Smart Customs pilot" in operator.run("comity governance list --json")


def _repair_a_disk(operator):
    config = operator.stop("kz-kgd-1")
    operator.run(f"comity evidence list {config.parent}/data")
    operator.follow(section("guides/repair.md", "Check and repair a disk"))
    operator.start(config)
    operator.wait_until_ready()


def _replace_a_validator(operator):
    """The new validator starts from an archive, unlike the guide's, which test_second_year.py follows."""
    operator.run(ARCHIVE)
    operator.run(NEW_VALIDATOR)
    operator.run(CHANGE.format(steps="--add border/validators/kz-kgd-4/member", file="join.change"))
    operator.run(CHANGE.format(steps="--promote kz-kgd-4 --remove kz-kgd-2", file="replace.change"))
    wait_until(lambda: len(re.findall("voter +reachable", operator.run("comity membership status"))) == 6)
    assert operator.nodes["kz-kgd-2"][1].wait(PATIENCE_S) == EXIT_REMOVED
    operator.follow(section("guides/change.md", "Update a trust file"))
    operator.run("comity participant suspend kz-kgd/auditor --reason stolen -c kz-registrar")
    latest = json.loads(operator.run("comity participant history kz-kgd/auditor --json"))["history"][-1]
    operator.run(f"comity proof {latest['id']} -c kz-registrar --wait 10 --out suspend.tlog-proof")
    operator.run("comity membership policy $MEMBERSHIP --policy border/policy/kz-kgd.policy --out new.policy")
    for policy in ("$TRUST", "new.policy"):
        assert "Authentic: Yes" in operator.run(f"comity verify suspend.tlog-proof --policy {policy}")


def _replace_a_stolen_key(operator):
    *replace, retire = section("guides/repair.md", "When a registrar's key is stolen")
    operator.follow(replace)
    operator.wait_until_in_force()
    operator.follow([retire])
    enrol = "comity enrol -c kz-registrar --participant kz/thief --role carrier --public-key firm.key.pub"
    operator.run("comity keys new firm.key")
    assert operator.attempt(enrol).exit_code == 1
    assert "final" in operator.run(
        enrol.replace("-c kz-registrar", "--gateway $GATEWAY --as kz-kgd/registrar --key $KEYS/kz-kgd/registrar-2.key")
    )
