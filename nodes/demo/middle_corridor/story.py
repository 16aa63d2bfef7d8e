"""What happens in the scenario while both networks run. Each step checks its own result."""

import asyncio
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any, Final

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.kinds import ENVELOPE
from comity._api.documents.attachments.sealing import seal_content
from comity._contracts.declaration.commitments import encode_openings
from comity._contracts.declaration.private_fields import default_sealed_fields
from comity._contracts.proofs.journey.file import encode_journey
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.middle_corridor.border import Border
from comity._nodes.demo.participants import eventually
from comity._nodes.demo.sdk_driver import SdkDriver
from comity._nodes.demo.steps import require

TONNE_G: Final = 1_000_000
LOADED_G: Final = 19 * TONNE_G
_CONTENT: Final = {
    "consignor": "Yili Fruit",
    "consignee": "Baku Foods",
    "origin": "CN",
    "destination": "AZ",
    "gross_mass_g": LOADED_G,
    "value": {"amount": 1_650_000, "currency": "USD"},
    "goods": [
        {"hs": "080810", "description": "fresh apples", "mass_g": 17 * TONNE_G},
        {"hs": "200290", "description": "tomato paste", "mass_g": TONNE_G},
    ],
    "containers": [],
}


@dataclass(slots=True)
class TransitLoad:
    """`name` is that of its files, and `leaving_g` what is on its truck when it leaves Kazakhstan."""

    name: str
    serial: int
    vehicle: str
    leaving_g: int
    onward_ucr: str = ""
    first_leg: SdkDriver = field(init=False)
    second_leg: SdkDriver = field(init=False)

    @property
    def seal(self) -> str:
        return f"CN{self.serial:07}"

    def file(self, run: DemoRun, suffix: str) -> Path:
        return run.places.papers / f"{self.name}{suffix}"


def trust_file(run: DemoRun, ledger: str) -> Path:
    return run.places.policies / f"{ledger}.trust"


async def tell(run: DemoRun, east: Border, west: Border) -> None:
    """Play the whole scenario, and save what is verified offline afterwards."""
    whole, short = both = (
        TransitLoad("whole", 1, "KZ/777ABC18", LOADED_G),
        TransitLoad("short", 2, "KZ/555DEF18", 12 * TONNE_G),
    )
    run.places.papers.mkdir()
    with run.steps.step("enter", "Two consignments are declared in China, and enter Kazakhstan") as step:
        await asyncio.gather(east.enrol_everybody(), west.enrol_everybody())
        await asyncio.gather(*(_enter(run, east, each) for each in both))
        step.summary = step.detail = "Two trucks with 19 t each crossed from China to Kazakhstan"
    with run.steps.step("onward", "Their certificates become the onward declarations") as step:
        await asyncio.gather(*(_declare_onward(run, west, each) for each in both))
        await asyncio.gather(*(_forward(each) for each in both))
        step.summary = step.detail = "Both onward declarations were made from the certificates; nothing was retyped"
    with run.steps.step("compare", "The gateways compare the trucks at Aktau with those that entered") as step:
        for each in both:
            each.second_leg = await west.plan(each.onward_ucr, each.vehicle, each.seal, each.leaving_g)
            await each.second_leg.drive_until("sealed")
        found = await _check_queues(west, whole, short)
        run.report["queue"] = found
        step.detail = f"{short.vehicle}: {found['differences'][0]['text']}"
        step.summary = f"In the officers' queue before the truck starts for the exit: {step.detail}"
    with run.steps.step("leave", "Both trucks cross to Azerbaijan") as step:
        note = {"kind": "remark", "sha256": bytes.fromhex(found["digest"]), "note": "7 t missing; duties are claimed"}
        await west.submit(west.officer, "declaration.note", short.onward_ucr, note)
        await eventually("an empty queue", west.client(west.officer).citation_queue, lambda queue: not queue["count"])
        await asyncio.gather(*(_leave(run, east, west, each) for each in both))
        step.summary = step.detail = "An officer answered the difference, and both trucks crossed to Azerbaijan"


async def _enter(run: DemoRun, east: Border, consignment: TransitLoad) -> None:
    ucr, sides = f"CN-APPLES-{consignment.serial}", (east.home, east.partner)
    keys = {side.name: EnvelopePrivateKey.from_pem(side.key("envelope").read_bytes()).public for side in sides}
    sealed = seal_content(ucr, _CONTENT, default_sealed_fields(_CONTENT), keys)
    consignment.file(run, "-1.openings").write_bytes(encode_openings(sealed.openings))
    await east.client(east.declarant).put_attachment(ENVELOPE.media_type, sealed.envelope.encode())
    lodging = {"home": east.home.name, "partner": east.partner.name, "carrier": east.carrier}
    await east.submit(east.declarant, "declaration.lodge", ucr, {**lodging, "content": sealed.content})
    await east.release(ucr)
    consignment.first_leg = await east.plan(ucr, consignment.vehicle, consignment.seal, LOADED_G)
    await consignment.first_leg.drive_until("handed_over")
    # From the gateway that has just proven the handover.
    certificate = await east.client(east.far_officer).certificate(consignment.first_leg.mrn)
    consignment.file(run, "-1.crossing").write_bytes(certificate)


async def _declare_onward(run: DemoRun, west: Border, consignment: TransitLoad) -> None:
    ended = await west.command(
        west.declarant,
        *("import", str(consignment.file(run, "-1.crossing")), "--json", "--carrier", west.carrier),
        *("--opened-by", str(consignment.file(run, "-1.openings")), "--other-ledger", str(trust_file(run, "cn-kz"))),
        *("--policy", str(trust_file(run, "kz-az")), "--out", str(run.places.work / consignment.name)),
        gateway_option="--submit",
    )
    [report] = ended.report()["documents"]
    content = report["payload"]["content"]
    require(all(content[name] == value for name, value in _CONTENT.items()), f"the onward declaration has {content}")
    consignment.onward_ucr = report["subject"]
    await west.release(consignment.onward_ucr)


async def _check_queues(west: Border, whole: TransitLoad, short: TransitLoad) -> Mapping[str, Any]:
    """Both sides' officers get the loss, and nothing else. Return the entry of the home side's queue."""

    def is_the_loss(page: Mapping[str, Any]) -> bool:
        queue = page["declarations"]
        found = [(each["subject"], d["kind"], d["expected"], d["seen"]) for each in queue for d in each["differences"]]
        return len(queue) == 1 and found == [(short.onward_ucr, "mass", LOADED_G, short.leaving_g)]

    for officer in (west.far_officer, west.officer):
        client = west.client(officer)
        await eventually(
            f"that {whole.onward_ucr} agrees",
            partial(client.citations, whole.onward_ucr),
            lambda shown: shown["result"] == "agrees",
        )
        page = await eventually(f"the loss in the queue of {officer}", client.citation_queue, is_the_loss)
    return dict(page["declarations"][0])


async def _forward(consignment: TransitLoad) -> None:
    """End the first leg: customs send the truck on under the onward declaration, with its seal intact."""
    await consignment.first_leg.drive_until("arrived")
    await consignment.first_leg.forward("KZ", consignment.onward_ucr)


async def _leave(run: DemoRun, east: Border, west: Border, consignment: TransitLoad) -> None:
    await consignment.second_leg.drive_until("discharged")
    second = await west.client(west.far_officer).certificate(consignment.second_leg.mrn)
    consignment.file(run, "-2.crossing").write_bytes(second)
    # The cited certificate ends at the handover, so the journey gets a later one.
    first = await east.client(east.far_officer).certificate(consignment.first_leg.mrn)
    consignment.file(run, "-1-ended.crossing").write_bytes(first)
    consignment.file(run, ".journey").write_bytes(encode_journey([first, second]))
