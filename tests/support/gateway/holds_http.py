"""Places and lifts legal holds at a served gateway."""

import hashlib
import time
from typing import Any

from comity._api.documents.attachments.holds import parse_hold, sign_hold, sign_lift
from comity._api.protocol.problems import code_of
from comity._contracts.escort.telemetry import batch_payload
from tests.support.gateway.attachments_http import TRUCK
from tests.support.gateway.erasures_http import COSE, OFFICER
from tests.support.gateway.fake_validator import signed_statement
from tests.support.gateway.people import MRNS
from tests.support.harnesses.served_gateway import ServedGateway

MRN, OTHER_MRN = MRNS[0], MRNS[1]
PICTURE = b"\xff\xd8\xff picture"


def name(running: ServedGateway, mrn: str, data: bytes) -> None:
    """Append the statement that links telemetry or a photo to a movement."""
    kind, payload = "escort.seen", {"photo_sha256": hashlib.sha256(data).digest()}
    if data != PICTURE:
        kind, payload = "escort.position", {"batch": batch_payload(data)}
    running.ledger.append(signed_statement(running.people[TRUCK], kind=kind, sub=mrn, payload=payload).raw)


async def say(running: ServedGateway, who: str, raw: bytes) -> tuple[int, str]:
    response = await running.http.post("/v1/holds", content=raw, headers={**running.auth(who), **COSE})
    return response.status_code, "" if response.status_code == 200 else code_of(response.json()["type"])


def placed(running: ServedGateway, subject: str = MRN, who: str = OFFICER, **changes: Any) -> bytes:
    said = {"iss": who, "subject": subject, "authority": "kz-kgd", "reason": "order 12", "now_s": int(time.time())}
    return sign_hold(running.people[who], **{**said, **changes}).raw


def lifted(running: ServedGateway, *holds: bytes, subject: str = MRN) -> bytes:
    ids = [parse_hold(each).statement.id for each in holds]
    said = {"iss": OFFICER, "subject": subject, "authority": "kz-kgd", "reason": "case closed"}
    return sign_lift(running.people[OFFICER], lifts=ids, now_s=int(time.time()), **said).raw


def kept(running: ServedGateway, *files: bytes) -> list[bool]:
    return [running.gateway.attaching.store.entry(hashlib.sha256(each).digest()) is not None for each in files]
