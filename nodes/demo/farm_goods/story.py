"""What happens in the scenario while the network runs."""

from comity._nodes.demo.farm_goods import chinese_freight, founding, imports, mistyped_lot, paperwork, refusals, trips
from comity._nodes.demo.farm_goods.corridor import Corridor
from comity._nodes.demo.farm_goods.freight import (
    APPLES_HEALTH,
    BEEF_HEALTH,
    CHINESE_TRUCKS,
    CN_QUARANTINE,
    KZ_OFFICER,
    KZ_PLANTS,
    KZ_VETS,
    TRUCKS,
    WHEAT_HEALTH,
    WHEAT_TRUCKS,
    DocumentNumber,
)
from comity._nodes.demo.farm_goods.verdicts import record_verdicts


async def tell(corridor: Corridor) -> None:
    """Play the whole scenario, and save what is verified offline afterwards."""
    await founding.prepare(corridor)
    with founding.connectors(corridor):
        await paperwork.lodge(corridor)
        await paperwork.certify(corridor)
        await paperwork.serve_trusted_first(corridor)
        await mistyped_lot.mistype_quantities(corridor)
        await trips.plan_the_lot(corridor)
        await trips.share_the_certificate(corridor)
        await trips.waive_a_scan(corridor)
        await imports.import_wheat(corridor)
        await trips.suspend_the_plant(corridor)
        await trips.bring_groupage(corridor)
        await record_verdicts(corridor, "crossed")
        await _save_proofs(corridor)
        await refusals.refuse_and_release(corridor)

        await _withdraw(corridor, "wheat", KZ_PLANTS, WHEAT_HEALTH)
        await record_verdicts(corridor, "wheat_withdrawn", not_in_order=WHEAT_TRUCKS)

        await _withdraw(corridor, "beef", KZ_VETS, BEEF_HEALTH)
        await _withdraw(corridor, "apples", CN_QUARANTINE, APPLES_HEALTH)
        await record_verdicts(corridor, "all_withdrawn", not_in_order=TRUCKS)

        await chinese_freight.bring_chinese_freight(corridor)


async def _withdraw(corridor: Corridor, goods: str, agency: str, certificate: DocumentNumber) -> None:
    with corridor.run.steps.step(f"withdrawal_{goods}", "An agency withdraws a health certificate") as step:
        await corridor.submit(agency, "document.withdraw", certificate.id, {"reason_code": "health"})
        step.detail = certificate.id
        step.summary = f"The health certificate of the {goods} was withdrawn"


async def _save_proofs(corridor: Corridor) -> None:
    run = corridor.run
    with run.steps.step("papers", "Status proofs and crossing certificates are fetched") as step:
        client = corridor.client(KZ_OFFICER)
        documents = [each["record"] async for each in client.records("document")]
        for each in documents:
            proof = await client.status_proof("documents", each["id"])
            name = each["id"].replace("/", "-")
            (run.places.papers / f"{name}.status-proof").write_bytes(proof)
        for truck, mrn in corridor.mrns.items():
            certificate = await corridor.client(truck.carrier).certificate(mrn)
            (run.places.papers / f"{mrn}.crossing").write_bytes(certificate)
        exported = str(run.places.formats / "ephyto-exported.xml")
        await corridor.command(CN_QUARANTINE, "document", "export", WHEAT_HEALTH.id, "--out", exported)
        run.report["documents"] = documents
        trucks = len(TRUCKS) + len(CHINESE_TRUCKS)
        run.report["scenario"] = {"name": run.scenario.name, "title": run.scenario.title, "trucks": trucks}
        step.detail = f"{len(documents)} documents, {len(TRUCKS)} trucks"
