"""`python -m tests.benchmarks.everyday FOLDER`: times the guides' commands and the console's screens.

FOLDER is that of a running `comity up --keep FOLDER --trucks 0`, whose `--history` sets the size of the ledger. The
commands are those that read the ledger, because only their time can depend on its size, and one that signs. The
screens are all that each role's navigation offers, and the first record that each of them lists.
"""

import argparse
import json
import os
import resource
import subprocess
import sys
import tempfile
import time
from contextlib import contextmanager
from pathlib import Path

import psutil

from tests.support.browser.console import Computers, browsing, go, settled
from tests.support.paths import ROOT

COMMANDS = """
context list
status
queue
find {mrn}
find wheat
movement list
movement list -c kz-carrier
movement requests
movement show {mrn}
movement history {mrn}
movement certificate {mrn} --out trip.pdf
verify trip.pdf
declaration list
declaration show {ucr}
declaration history {ucr}
document check {ucr}
document kinds
envelope show {ucr}
inbound compare {ucr} -c cn-officer
erase {ucr} --list
erase --requests
participant list
equipment list
governance parameters
proof 1 --out entry.tlog-proof
trust update
upgrade plan -c kz-registrar
import {examples}/wheat-r055.xml --ucr TIMED-{serial} --out lodged --submit -c kz-declarant
export archive -c kz-auditor
export archive -c kz-auditor
audit archive -c kz-auditor
find {mrn} --archive archive -c kz-auditor
movement history {mrn} --archive archive -c kz-auditor
traffic archive -c kz-auditor
"""
ROLES = {
    "customs.officer": "",
    "carrier": "&as=kz/zhetysu-trans",
    "declarant": "&as=kz/abai-agro",
    "customs.registrar": "",
    "auditor": "",
}
LINKS = "(links) => [...new Set(links.map((each) => each.getAttribute('href')))]"


class Timer:
    def __init__(self, folder):
        processes = psutil.process_iter(["cmdline"])
        self._servers = [each for each in processes if f"{folder}/network" in " ".join(each.info["cmdline"] or ())]

    def _readings(self):
        children = resource.getrusage(resource.RUSAGE_CHILDREN)
        servers_s = sum(sum(each.cpu_times()[:2]) for each in self._servers)
        return time.monotonic(), children.ru_utime + children.ru_stime, servers_s

    @contextmanager
    def timing(self, name):
        before = self._readings()
        yield
        spent = (f"{after - earlier:7.2f}" for earlier, after in zip(before, self._readings(), strict=True))
        sys.stdout.write(f"{''.join(spent)}  {name}\n")
        sys.stdout.flush()


def time_commands(timer, run):
    trips = json.loads(run("movement list --state discharged --json").stdout)
    trip = next(each for each in trips["movements"] if each["declarations"] and each["departure"] == "kz-kgd")
    names = {"mrn": trip["mrn"], "ucr": trip["declarations"][0], "serial": os.getpid()}
    for line in COMMANDS.strip().splitlines():
        with timer.timing(line):
            done = run(line.format(examples=ROOT / "docs/examples", **names))
        if done.returncode:
            sys.stdout.write(f"{'':23}exit status {done.returncode}: {done.stderr.strip()[-200:]}\n")


def time_screens(timer, gateway):
    with browsing() as browser:
        for role, participant in ROLES.items():
            page = Computers(browser).open(f"{gateway}/console/#try={role}{participant}")
            page.click("#try")
            settled(page)
            for address in page.locator("nav a[href^='#/']").evaluate_all(LINKS):
                with timer.timing(f"{role} {address}"):
                    go(page, address)
                for record in page.locator("main a.record-link").evaluate_all(LINKS)[:1]:
                    with timer.timing(f"{role} {record}"):
                        go(page, record)
            page.close()


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.everyday", description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--only", choices=("commands", "screens"))
    given = parser.parse_args()
    folder = given.folder.resolve()
    with tempfile.TemporaryDirectory() as scratch:
        environment = os.environ | {"COMITY_CONTEXTS": f"{folder}/network/contexts", "COMITY_INDEX": f"{scratch}/index"}

        def run(line):
            command = [Path(sys.executable).with_name("comity"), *line.split()]
            return subprocess.run(command, cwd=scratch, env=environment, capture_output=True, text=True, check=False)

        timer = Timer(folder)
        sys.stdout.write("  clock command servers (seconds; the last two are processor times)\n")
        if given.only != "screens":
            time_commands(timer, run)
        if given.only != "commands":
            time_screens(timer, run("context show kz-officer --field gateway").stdout.strip())


if __name__ == "__main__":
    main()
