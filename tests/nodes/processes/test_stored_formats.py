"""The network of each release's own demo starts under this release, is activated, and takes a truck across."""

import asyncio
import json
import shlex
import subprocess
import sys

import pytest

from comity._contracts.catalogue import default_versions
from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.registry.terminal_steps import STEPS
from comity._nodes.setup.provisioning.rehearsal_network import load_network
from comity.client import RejectedStatement
from comity.verify import verify
from tests.nodes.processes.half_shipped_lot_support import PostOnNetwork
from tests.support.commands import run_command
from tests.support.harnesses.memory_post import KZ, TripScript
from tests.support.harnesses.signed_chain import registrar_of
from tests.support.harnesses.validator_processes import (
    ValidatorProcesses,
    comity_in,
    gateway_of,
    sources_in,
    wait_ready,
)
from tests.support.releases.history import RELEASES
from tests.support.releases.networks import sources
from tests.support.waiting import PATIENCE_S, wait_until

pytestmark = pytest.mark.processes
# A demo deletes its network at the end, and has no option to keep it.
DEMO_THAT_KEEPS_ITS_NETWORK = """
import pathlib, runpy, shutil, sys
remove = shutil.rmtree
def remove_unless_network(path, *arguments, **options):
    if not pathlib.Path(path).name.startswith("comity-demo-work-"):
        remove(path, *arguments, **options)
shutil.rmtree = remove_unless_network
runpy.run_module(sys.argv.pop(1), run_name="__main__")
"""


def run_demo(release, folder):
    """Return the network that the demo has left, and the folder of its proofs."""
    program = sources(RELEASES[release], folder / "program", *(() if release == "0.1.0" else ["comity"]), compiled=True)
    options = sources_in(program)
    options["env"]["TMPDIR"] = str(folder)
    words = (comity_in(program)[-1], "demo", "--short", "--out", folder / "out")
    command = [sys.executable, "-c", DEMO_THAT_KEEPS_ITS_NETWORK, *words]
    done = subprocess.run(command, capture_output=True, text=True, timeout=3 * PATIENCE_S, **options)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr
    (genesis,) = folder.glob("comity-demo-work-*/network/genesis.cbor")
    return load_network(genesis.parent), folder / "out"


def verify_old_files(out):
    """Verify every proof and certificate under both sides' policies. Return the certificates."""
    proofs, certificates = list(out.glob("proofs/*.tlog-proof")), list(out.glob("*/*.crossing"))
    assert proofs
    assert certificates
    for policy in out.glob("policy/*.policy"):
        run_command("verify", *proofs, "--policy", policy, status=0)
        assert {verify(each, policy).authentic for each in certificates} == {"yes"}
    return certificates


class Registrars:
    def __init__(self, network, urls):
        self.network, self.urls, self._fillers = network, urls, 0

    def options(self, side):
        key = next(each.key("registrar") for each in self.network.authorities if each.name == side)
        return "--gateway", self.urls[side], "--as", f"{side}/registrar", "--key", str(key)

    def audit(self, side, archive):
        """Return how many statements the ledger has."""
        policy = next(each.policy for each in self.network.authorities if each.name == side)
        run_command("export", archive, *self.options(side), "--policy", policy, status=0)
        return json.loads(run_command("audit", archive, "--policy", policy, "--json", status=0).stdout)["statements"]

    def follow_plan(self, side):
        """Take the step that the plan prints. Return whether nothing is left to do."""
        step = json.loads(run_command("upgrade", "plan", *self.options(side), "--json", status=0).stdout)["next"]
        if step["command"]:
            # The terminals of those demos are all lanes of customs, and the plan asks which steps each one signs.
            line = step["command"].replace("--step STEP", " ".join(f"--step {each}" for each in STEPS))
            run_command(*shlex.split(line)[1:], status=0)
        elif "propose something else and withdraw it" in step["text"]:
            self._fillers += 1
            name, change = f"{side}/filler-{self._fillers}", ("--parameter", "offer_lapse_s=4321")
            run_command("governance", "propose", name, *self.options(side), "--title", "filler", *change, status=0)
            run_command("governance", "withdraw", name, *self.options(side), "--reason", "filler", status=0)
        return step["text"].startswith("Nothing is left to do")

    def versions(self, side):
        listed = json.loads(run_command("governance", "list", "--gateway", self.urls[side], "--json").stdout)
        return {each["name"]: each["version"] for each in listed["contracts"]}


class PostAfterDemo(PostOnNetwork):
    def _enrol(self, name, **enrolment):
        try:
            super()._enrol(name, **enrolment)
        except RejectedStatement:  # the demo has a participant of that name, and has kept its key to itself
            self.do("registry.rotate", registrar_of(name), name, {"key": self.keys[name].public.cose_key})


def use_network(registrars, out):
    network, urls = registrars.network, registrars.urls
    certificates = verify_old_files(out)
    statements = registrars.audit("cn-gacc", out / "before")

    wait_until(lambda: all([registrars.follow_plan(side) for side in urls]), "the activation")  # noqa: C419
    assert registrars.versions("kz-kgd").items() >= default_versions().items()

    derived = [
        json.loads(run_command("upgrade", "derive", *registrars.options(side), "--json", status=0).stdout)
        for side in urls
    ]
    assert derived[1] == {"derived": 0, "failed": {}}

    trust = out / "kz-kgd.trust"
    options = ("--genesis", network.genesis, "--authority", "kz-kgd", "--any-validator")
    run_command("trust", "create", *options, "--out", trust, status=0)
    post = PostAfterDemo(network, urls["kz-kgd"], trust)
    new_trip = post.trip(TripScript.declare(post), "discharged")
    assert post.verdict(new_trip) == "yes"
    for mrn in {each.name[:18] for each in certificates}:
        fetched = out / f"{mrn}.crossing"
        run_command("movement", "certificate", mrn, "--out", fetched, "--trust", trust, *post.options_of(KZ), status=0)
        assert verify(fetched, trust).authentic == "yes"
        certificate = parse_certificate(fetched.read_bytes())
        assert certificate.states is None or certificate.timeline_tag == "comity.crossing.v7"
    assert registrars.audit("kz-kgd", out / "after") > statements


@pytest.mark.parametrize("release", RELEASES)
async def test_a_network_of_each_release_is_read_audited_activated_and_takes_a_truck_across(release, tmp_path):
    network, out = await asyncio.to_thread(run_demo, release, tmp_path)
    processes = ValidatorProcesses(network)
    processes.start()
    try:
        await wait_ready(network, processes.running)
        async with gateway_of(processes, "kz-kgd") as kazakh, gateway_of(processes, "cn-gacc") as chinese:
            await asyncio.to_thread(use_network, Registrars(network, {"kz-kgd": kazakh, "cn-gacc": chinese}), out)
    finally:
        processes.stop()
