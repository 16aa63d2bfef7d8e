"""The documents of a crossing: a pass that a gate verifies offline, a certificate, and receipts.

The pass is fetched from one side's gateway while the truck is on the road. It is verified as a gate of the other side
does it without a network: with the policy file alone. After all crossings, a carrier fetches its certificate, and an
officer a statement with a receipt of each authority. `comity verify` checks both with every server stopped. If the
extra `certificate` is installed, the certificate is printed too.
"""

import asyncio
import time
from importlib.util import find_spec
from pathlib import Path
from typing import Final

from comity._contracts.proofs.file_verifier import Context, Verification, verify_file
from comity._ledger.paths import exists, matching
from comity._nodes.demo.authoring.lots import id_of
from comity._nodes.demo.checks.archive import run_comity
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.delivery import StatementDelivery
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.script_player import ScriptPlayer
from comity._nodes.demo.steps import CheckFailed, require
from comity._nodes.setup.provisioning.rehearsal_network import Network
from comity.client import AsyncClient, ClientError, TokenSigner

POLL_S: Final = 0.05
# Generous, so that the first truck departs in time even on a heavily loaded machine.
ON_THE_ROAD_WITHIN_S: Final = 60.0
PASS: Final = ".pass"
CERTIFICATE: Final = ".crossing"
TRANSPARENT: Final = "-receipts.cose"
PRINTED_BY: Final = ("reportlab", "segno", "ttf_opensans", "fontTools")


async def show_a_pass(run: DemoRun, running: RunningNetwork, stage: ScriptPlayer) -> None:
    """Fetch the first travelling truck's pass, and verify it as the other side's gate would."""
    with run.steps.step("pass", "A truck on the road shows its pass, and a gate verifies it offline") as step:
        asked, other = run.scenario.authorities[0].name, run.scenario.authorities[1].name
        mrn, raw = await _first_pass(running.readers[asked], stage)
        run.places.papers.mkdir()
        (run.places.papers / f"{mrn}{PASS}").write_bytes(raw)
        found = _at_the_gate(run, other, raw)
        require(found.holds, f"the gate of {other} refuses the pass of {mrn}: {_failed(found)}")
        vehicle = str(found.facts["vehicle"]).encode()
        forged = raw.replace(vehicle, vehicle[::-1])
        require(forged != raw, "the pass does not name its vehicle")
        require(not _at_the_gate(run, other, forged).holds, "the gate lets another vehicle through with this pass")
        run.report["pass"] = {
            "mrn": mrn,
            "file": f"papers/{mrn}{PASS}",
            "bytes": len(raw),
            "asked": asked,
            "gate": other,
        }
        step.detail = (
            f"{mrn}: {len(raw)} bytes from {asked}, accepted at the gate of {other}; refused for another vehicle"
        )


async def _first_pass(client: AsyncClient, stage: ScriptPlayer) -> tuple[str, bytes]:
    deadline_s = time.monotonic() + ON_THE_ROAD_WITHIN_S
    trouble = "no truck set out"
    while time.monotonic() < deadline_s:
        for story in stage.script.crossings:
            if any(doing.kind == "escort.start" and sent.final for doing, sent in stage.played.get(story.subject, ())):
                try:
                    return story.subject, await client.crossing_pass(story.subject)
                except ClientError as error:  # held or already finished: try the next truck
                    trouble = str(error)
        await asyncio.sleep(POLL_S)
    raise CheckFailed(f"no pass within {ON_THE_ROAD_WITHIN_S:.0f} s: {trouble}")


def _at_the_gate(run: DemoRun, authority: str, raw: bytes) -> Verification:
    """Verify a pass as an offline gate does, with only the file, the policy and a clock."""
    return verify_file(raw, PASS, Context(run.places.policy(authority).read_bytes(), int(time.time())))


def _failed(found: Verification) -> str:
    return "; ".join(f"{check.name}: {check.detail}" for check in found.checks if check.verdict.value != "holds")


async def fetch_crossing_documents(run: DemoRun, running: RunningNetwork, stage: ScriptPlayer) -> None:
    """Fetch a crossing's certificate, and its handover statement with both authorities' receipts."""
    with run.steps.step(
        "papers", "A crossing certificate and a statement with both sides' receipts are fetched"
    ) as step:
        mrn, handover = _handover(stage)
        client = running.readers[handover.authority]
        certificate = await _carriers_certificate(run, running, mrn)
        receipts = await client.receipt(handover.statement.id_hex)
        (run.places.papers / f"{mrn}{CERTIFICATE}").write_bytes(certificate)
        (run.places.papers / f"{mrn}{TRANSPARENT}").write_bytes(receipts)
        for national in run.report.get("national", ()):
            for crossing in run.scenario.crossings:
                if national["ucr"] in crossing.declarations:
                    national["certificate"] = f"papers/{crossing.mrn}{CERTIFICATE}"
                    if crossing.mrn != mrn:
                        fetched = await _carriers_certificate(run, running, crossing.mrn)
                        (run.places.root / national["certificate"]).write_bytes(fetched)
        step.detail = f"of {mrn}: certificate {len(certificate)} bytes, handover with receipts {len(receipts)} bytes"


async def _carriers_certificate(run: DemoRun, running: RunningNetwork, mrn: str) -> bytes:
    """Fetch a certificate with the key of the truck's carrier, at the gateway of its own side."""
    scenario = run.scenario
    truck = next(crossing.truck for crossing in scenario.crossings if crossing.mrn == mrn)
    carrier = scenario.participants[scenario.trucks[truck].carrier]
    signer = TokenSigner(
        run.keys[carrier.id], participant=carrier.id, origin=scenario.origin, authority=carrier.authority
    )
    client = AsyncClient(running.url(carrier.authority), signer=signer)
    try:
        return await client.certificate(mrn)
    finally:
        await client.close()


def _handover(stage: ScriptPlayer) -> tuple[str, StatementDelivery]:
    for story in stage.script.crossings:
        for doing, sent in stage.played[story.subject]:
            if doing.kind in ("escort.accept", "escort.resolve", "escort.rule") and sent.final:
                return story.subject, sent
    raise CheckFailed("no crossing was handed over")


def verify_crossing_documents(run: DemoRun, network: Network) -> None:
    """Verify the certificate and receipts as their recipient would, with every server stopped."""
    with run.steps.step("certified", "Certificate and receipts verify offline, for each side's own policy") as step:
        files = sorted(
            [*matching(run.places.papers, f"*{CERTIFICATE}"), *matching(run.places.papers, f"*{TRANSPARENT}")]
        )
        home, other = network.authorities[:2]
        policy = str(run.places.policy(other.name))
        ended = run_comity("verify", *map(str, files), "--require", "authentic", "--policy", policy, "--json")
        require(ended.status == 0, f"comity verify exited with status {ended.status}: {ended.last_output()}")
        kinds = sorted({each["kind"] for each in ended.report()["proofs"]})
        require(kinds == ["crossing", "transparent-statement"], f"expected a certificate and receipts, got {kinds}")
        # Use the library for the other side's policy: a second process would add time and no coverage.
        context = Context(run.places.policy(home.name).read_bytes(), int(time.time()))
        for each in files:
            found = verify_file(each.read_bytes(), each.name, context)
            require(found.holds, f"{each.name} is invalid under the policy of {home.name}: {_failed(found)}")
        for national in (each for each in run.report.get("national", ()) if "certificate" in each):
            facts = verify_file((run.places.root / national["certificate"]).read_bytes(), CERTIFICATE, context).facts
            named = [each["ucr"] for each in facts["declarations"]]
            require(national["ucr"] in named, f"{national['certificate']} is about {named}, not {national['ucr']}")
        # The crossing whose receipts were fetched too.
        mrn = next(each.name.removesuffix(TRANSPARENT) for each in files if each.name.endswith(TRANSPARENT))
        certificate = run.places.papers / f"{mrn}{CERTIFICATE}"
        summary = ended.report()["proofs"][files.index(certificate)]["summary"]
        printed = _print(run, certificate, policy)
        run.report["papers"] = {
            "files": [f"papers/{each.name}" for each in files],
            "summary": summary,
            "printed": None if printed is None else f"papers/{printed.name}",
        }
        step.detail = summary + (f"; printed: {printed.name}" if printed is not None else "")
        step.summary = "Proofs and crossing certificates verify offline, by each side's own policy"


def check_official_documents(run: DemoRun) -> None:
    """Check the carrier's certificate of the first ordinary truck whose goods have official documents."""
    scenario = run.scenario
    for crossing in scenario.crossings:
        file = run.places.papers / f"{crossing.mrn}{CERTIFICATE}"
        issued = [
            id_of(scenario, each) for ucr in crossing.declarations for each in scenario.declarations[ucr].documents
        ]
        is_ordinary = not (crossing.steps or crossing.seal_broken or crossing.mass_difference)
        if issued and is_ordinary and exists(file):
            _check_in_order(run, file, issued)
            return


def _check_in_order(run: DemoRun, file: Path, issued: list[str]) -> None:
    with run.steps.step("in_order", "The carrier's certificate is in order, and names the goods' documents") as step:
        policy = run.places.policy(run.scenario.authorities[0].name).read_bytes()
        found = verify_file(file.read_bytes(), file.name, Context(policy, int(time.time())))
        named = {each["id"] for each in found.facts.get("visible_documents") or found.facts.get("documents") or ()}
        # An import permit could reveal the sealed buyer.
        expected = [each for each in issued if not each.startswith("quota/")]
        require(named & set(issued) == set(expected), f"{file.name} names {sorted(named)}: expected {expected}")
        verdict = found.assessment and found.assessment.in_order
        require(verdict == "yes", f"{file.name}: expected it in order, got {verdict}")
        step.detail = f"{file.name}: {', '.join(expected)}"
        step.summary = f"The carrier's certificate is in order, and names {expected[0]}"


def _print(run: DemoRun, certificate: Path, policy: str) -> Path | None:
    """Print the certificate as a PDF. Return None if the extra `certificate` is not installed."""
    if any(find_spec(name) is None for name in PRINTED_BY):
        return None
    out = certificate.with_suffix(".pdf")
    ended = run_comity("crossing", "pdf", str(certificate), "--policy", policy, "--out", str(out))
    require(ended.status == 0, f"comity crossing pdf exited with status {ended.status}: {ended.last_output()}")
    require(out.read_bytes().startswith(b"%PDF-"), "the printed certificate is not a PDF")
    return out
