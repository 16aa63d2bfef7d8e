"""The last steps of a demo, with every server stopped: verify proofs, audit the archive, and find a changed byte."""

import shutil
from typing import Any, Final

from comity._ledger.paths import matching
from comity._ledger.tlog.entry import Genesis
from comity._nodes.demo.checks.archive import (
    archive_entries,
    archive_size,
    check_exactly_once,
    flip_one_byte,
    run_comity,
    run_together,
)
from comity._nodes.demo.checks.attachments import verify_batches
from comity._nodes.demo.checks.crossing_documents import check_official_documents, verify_crossing_documents
from comity._nodes.demo.checks.formats import export_formats
from comity._nodes.demo.checks.private_fields import verify_disclosure
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.steps import require
from comity._nodes.demo.transition_coverage import TransitionCoverage
from comity._nodes.setup.provisioning.rehearsal_network import Network

TWO_JOBS_FROM_ENTRIES: Final = 20_000


def run_offline(run: DemoRun, network: Network) -> None:
    """Run the steps that need only files. Raises StepFailed at the first failure."""
    _verify_proofs(run, network)
    verify_crossing_documents(run, network)
    verify_disclosure(run)
    verify_batches(run)
    audit_archive(run, network)
    export_formats(run)
    _count(run)
    _rows(run)
    _tamper(run, network)
    check_official_documents(run)


def _verify_proofs(run: DemoRun, network: Network) -> None:
    with run.steps.step("verify", "The proofs verify offline, for each side's own policy") as step:
        files = matching(run.places.proofs, "*.tlog-proof")
        run.report["proofs"] = [
            {"file": f"proofs/{file.name}", "statement": f"proofs/{file.with_suffix('.cose').name}"} for file in files
        ]
        policies = (str(run.places.policy(authority.name)) for authority in network.authorities)
        results = run_together(*(("verify", *map(str, files), "--policy", each, "--json") for each in policies))
        for authority, ended in zip(network.authorities, results, strict=True):
            require(ended.status == 0, f"comity verify exited with status {ended.status}: {ended.last_output()}")
            proofs = ended.report()["proofs"]
            require(all(proof["holds"] for proof in proofs), "a proof is invalid")
            for proof, found in zip(run.report["proofs"], proofs, strict=True):
                proof["entry"], proof["tree_size"] = found["index"], found["tree_size"]
                proof.setdefault("holds_for", []).append(authority.name)
        _check_forgery_fails(run, network)
        step.detail = f"{len(files)} proofs are valid for {' and '.join(item.name for item in network.authorities)}"


def _check_forgery_fails(run: DemoRun, network: Network) -> None:
    """Check that one statement's proof does not verify another statement."""
    files = matching(run.places.proofs, "*.tlog-proof")
    if len(files) < 2:
        return
    first, last = files[0], files[-1]
    policy = str(run.places.policy(network.authorities[0].name))
    ended = run_comity("verify", str(first), "--statement", str(last.with_suffix(".cose")), "--policy", policy)
    require(ended.status == 1, f"the proof of {first.name} was accepted for {last.name}: status {ended.status}")


def audit_archive(run: DemoRun, network: Network) -> None:
    with run.steps.step("audit", "The archive is audited offline, every block executed again") as step:
        policy = str(run.places.policy(network.authorities[0].name))
        size = archive_size(run.places.archive)
        # Below this a second process costs more than it saves.
        jobs = "1" if size < TWO_JOBS_FROM_ENTRIES else "2"
        page = run.places.root / "report.html"
        options = ("--policy", policy, "--jobs", jobs, "--html", str(page), "--json")
        ended = run_comity("audit", str(run.places.archive), *options)
        require(ended.status == 0, f"comity audit exited with status {ended.status}: {ended.last_output()}")
        found = ended.report()
        run.report["audit"] = found
        run.report["page"] = page.name
        run.report["archive"] = {"directory": "archive", "size": size}
        step.detail = f"all {size} entries are valid"
        step.summary = f"Audit: all {size} entries of the archive are valid"


def _count(run: DemoRun) -> None:
    with run.steps.step("once", "The archive has every signed statement exactly once") as step:
        deliveries = run.records.deliveries
        known = sum(item.receipt is not None and item.receipt.duplicate for item in deliveries.values())
        count = check_exactly_once(
            run.places.archive,
            signed=[identity for identity, item in deliveries.items() if item.turned_away is None],
            turned_away=[identity for identity, item in deliveries.items() if item.turned_away is not None],
        )
        step.detail = f"{count} statements: none lost, duplicated or unexpected"
        run.report["statements"] = {
            "signed": len(deliveries),
            "on_the_log": count,
            "turned_away": len(deliveries) - count,
            "sent_again": run.records.resent,
            "answered_as_known": known,
        }


def _rows(run: DemoRun) -> None:
    with run.steps.step("rows", "Which rows of the contracts' tables the run used") as step:
        entries = archive_entries(run.places.archive)
        genesis = next(entries)
        require(isinstance(genesis, Genesis), "the archive does not begin with a genesis record")
        rows = TransitionCoverage.from_genesis(genesis) if isinstance(genesis, Genesis) else TransitionCoverage({})
        rows.follow(entries)
        found = rows.as_report()
        run.report["rows"] = found
        used = [f"{name} {item['used']} of {item['rows']}" for name, item in found["contracts"].items()]
        incidents = found["incidents"]
        step.detail = f"{', '.join(used)}; {len(incidents['used'])} of {incidents['codes']} kinds of incident"


def _tamper(run: DemoRun, network: Network) -> None:
    with run.steps.step("tamper", "One byte of a copy is flipped, and the audit names the entry") as step:
        copy = run.places.work / "tampered"
        among = [item.id for marks in run.timelines.values() for item in marks]
        flip = flip_one_byte(run.places.archive, copy, among)
        policy = str(run.places.policy(network.authorities[0].name))
        ended = run_comity("audit", str(copy), "--policy", policy, "--jobs", "1", "--json")
        require(
            ended.status == 1,
            f"the audit of a tampered archive exited with status {ended.status}: {ended.last_output()}",
        )
        faults: list[dict[str, Any]] = ended.report()["faults"]
        named = [fault for fault in faults if fault.get("entry") == flip.entry]
        require(bool(named), f"the audit found {len(faults)} faults, none of them at entry {flip.entry}")
        shutil.rmtree(copy)
        run.report["tamper"] = {
            "file": flip.file,
            "byte": flip.byte,
            "entry": flip.entry,
            "statement": flip.statement,
            "faults": faults,
        }
        step.detail = f"entry {flip.entry}: {named[0].get('message', '')}"
        step.summary = "No statement is lost or duplicated, and the audit finds one flipped bit"
