"""Asks every party for every truck's certificate, each with its own key and at its own side's gateway.

The report's `verdicts` has the answers by stage of the story, by truck and by party. A bank has no key. It verifies the
PDF that the truck's carrier fetched, which is kept as `papers/STAGE/TRUCK.pdf`.
"""

import asyncio
from collections.abc import Collection
from functools import partial
from importlib.util import find_spec
from typing import Final

from comity._ledger.paths import matching
from comity._nodes.demo.checks.archive import run_comity
from comity._nodes.demo.checks.crossing_documents import PRINTED_BY
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.farm_goods.corridor import Corridor
from comity._nodes.demo.farm_goods.freight import (
    CARRIERS,
    CN,
    CN_OFFICER,
    DECLARANTS,
    KZ,
    KZ_OFFICER,
    TRUCKS,
    Truck,
)
from comity._nodes.demo.participants import eventually
from comity._nodes.demo.steps import require
from comity.client import NotFound

BANK: Final = "bank"
_PARTIES: Final = (KZ_OFFICER, CN_OFFICER, *CARRIERS, *DECLARANTS)


async def record_verdicts(
    corridor: Corridor,
    stage: str,
    trucks: Collection[Truck] = TRUCKS,
    *,
    not_in_order: Collection[Truck] = (),
    others: str = "yes",
) -> None:
    """Record what each party gets now. Customs, the carrier and the receiver must get the expected verdict."""
    run = corridor.run
    with run.steps.step(f"verdicts_{stage}", "Each party fetches the certificates with its own key") as step:
        await _until_gateways_agree(corridor)
        by_truck = run.report.setdefault("verdicts", {}).setdefault(stage, {})
        for truck in trucks:
            answers = await asyncio.gather(*(_verdict(corridor, party, truck) for party in _PARTIES))
            verdicts = dict(zip(_PARTIES, answers, strict=True))
            by_truck[truck.name] = verdicts
            await _save_for_bank(corridor, stage, truck)
            expected = "no" if truck in not_in_order else others
            for party in (KZ_OFFICER, CN_OFFICER, truck.carrier, truck.receiver):
                verdict = verdicts[party]
                require(verdict == expected, f"{truck.name}: expected {expected} for {party}, got {verdict}")
        for party in _PARTIES:
            certified = {corridor.mrns[truck]: by_truck[truck.name][party] for truck in trucks}
            await _compare_list(corridor, party, certified)
        in_order = sum(answers[CN_OFFICER] == "yes" for answers in by_truck.values())
        step.detail = f"{in_order} of {len(trucks)} trucks are in order"
        step.summary = f"Carriers, receivers and customs get the same verdict: {step.detail}"


def verify_as_bank(run: DemoRun) -> None:
    """Add the bank's verdicts. It needs no server."""
    with run.steps.step("bank", "A bank verifies the carriers' files offline") as step:
        files = matching(run.places.papers, "*/*")
        ended = run_comity(
            "verify", *map(str, files), "--require", "authentic", "--policy", str(run.places.policy(CN)), "--json"
        )
        require(ended.status == 0, f"comity verify exited with status {ended.status}: {ended.last_output()}")
        for file, proof in zip(files, ended.report()["proofs"], strict=True):
            verdicts = run.report["verdicts"][file.parent.name][file.stem]
            verdicts[BANK] = proof["assessment"]["in_order"]
            require(verdicts[BANK] == verdicts[CN_OFFICER], f"{file}: the bank and customs differ: {verdicts}")
        step.detail = f"{len(files)} files"
        step.summary = f"A bank got customs' verdict from each of the carriers' {len(files)} files"


async def _until_gateways_agree(corridor: Corridor) -> None:
    """One side's gateway may be a block behind the one that took the last statement."""
    final_size = corridor.running.final_size
    newest = max([await final_size(side) for side in (KZ, CN)])
    for side in (KZ, CN):
        await eventually(f"{newest} entries at {side}", partial(final_size, side), lambda size: size >= newest)


async def _verdict(corridor: Corridor, party: str, truck: Truck) -> str | None:
    """Return None if the party may not see the truck."""
    try:
        certificate = await corridor.connection(party).movement(corridor.mrns[truck]).certificate()
    except NotFound:
        return None
    return str(certificate.assessment.in_order)


async def _compare_list(corridor: Corridor, party: str, certified: dict[str, str | None]) -> None:
    listed = {trip.mrn: trip.verdict.in_order async for trip in corridor.connection(party).trips() if trip.verdict}
    for mrn, verdict in certified.items():
        require(listed.get(mrn) == verdict, f"{mrn}: expected {verdict} in the list of {party}, got {listed.get(mrn)}")


async def _save_for_bank(corridor: Corridor, stage: str, truck: Truck) -> None:
    """Without the extra `certificate`, the bank gets the proof that the PDF would carry."""
    folder = corridor.run.places.papers / stage
    folder.mkdir(parents=True, exist_ok=True)
    movement = corridor.connection(truck.carrier).movement(corridor.mrns[truck])
    if all(find_spec(name) for name in PRINTED_BY):
        (await movement.certificate_pdf()).save(folder / f"{truck.name}.pdf")
    else:
        (await movement.certificate()).save(folder / f"{truck.name}.crossing")
