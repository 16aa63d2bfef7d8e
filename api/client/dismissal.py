"""Finds the decisions that end all open work of a suspended declarant."""

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

from comity._api.runtime.failures import UsageError

if TYPE_CHECKING:
    from comity._api.client.http import Client

_ENDINGS = {"lodged": "reject", "registered": "reject", "accepted": "refuse", "under_control": "refuse"}


class Decision(NamedTuple):
    ucr: str
    event: str
    subject: tuple[tuple[str, Any], ...] = ()  # the version and amendment that were listed

    def payload(self, reason: str) -> dict[str, Any]:
        stated = {"reasons": [reason]} if self.event in _ENDINGS.values() else {"reason": reason}
        return stated | dict(self.subject)


def _decisions(record: Mapping[str, Any]) -> Iterator[Decision]:
    """Yield the decisions that end a declaration's open work. Released goods keep their release."""
    if record["status"] in _ENDINGS:
        yield Decision(record["ucr"], _ENDINGS[record["status"]])
        return
    if record["amendment"] is not None:
        yield Decision(record["ucr"], "refuse_amendment")
    if record["invalidation_requested"] is not None and record["status"] == "released":
        yield Decision(record["ucr"], "refuse_invalidation")


def open_work(client: Client, declarant: str, officer: str) -> list[Decision]:
    """List the decisions to take. Raises UsageError unless `officer` may take them and the declarant is suspended."""
    from comity._api.protocol.payload_fields import decision_subject

    signer, record = client.participant(officer)["record"], client.participant(declarant)["record"]
    if not {"customs.officer", "customs.system"} & set(signer["roles"]) or signer["authority"] != record["authority"]:
        raise UsageError(f"--as: expected an officer of {record['authority']}, got {officer}")
    states = {key["state"] for key in record["keys"]}
    if "active" in states:
        advice = "a registrar must first sign registry.suspend_all or registry.revoke_all about it"
        raise UsageError(f"{declarant} still has an active key: {advice}")
    found = client.declarations(declarant=declarant, home=signer["authority"])
    return [
        decision._replace(subject=tuple(decision_subject(f"declaration.{decision.event}", each, None).items()))
        for each in found
        for decision in _decisions(each)
    ]
