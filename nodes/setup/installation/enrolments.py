"""Compares an installation's participants with the ledger's. It only ever adds a participant, or sets its steps."""

import time
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from functools import partial
from typing import Any, NamedTuple

from comity._api.client.errors import NotFound
from comity._api.client.sdk.blocking_connection import Connection
from comity._api.protocol.conditions import Condition
from comity._api.protocol.required_versions import versions_in_force
from comity._api.runtime.shell_commands import command
from comity._contracts.corridors.in_force import corridor_of
from comity._contracts.kernel.corridor import Corridor
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.payloads import validate_signable
from comity._contracts.queries.terminal_gaps import REGISTRY_WITH_STEPS, Gap, terminal_gap
from comity._contracts.registry.payloads import MAX_OVERLAP_S
from comity._contracts.registry.record import ACTIVE, REVOKED
from comity._contracts.verdict.witnesses import BORDER_STEPS
from comity._ledger.algorithms import PublicKey
from comity._ledger.errors import LedgerError
from comity._nodes.config import ConfigError
from comity._nodes.config.installation import Installation

REASON = "as in the installation's file"
_QUESTIONS = {
    Gap.STEPS: "a terminal needs its `steps`, or as a lane its `signs`",
    Gap.PLACE: "is it a yard or a customs lane? Give a yard a place of its own as `post`, which plans must name. "
    "Give a lane of customs `customs_lane = true`, or under `participants` the step `control`",
    Gap.CUSTOMS_ID: "it would count as a customs lane, but its id is not one of your authority. A yard has no "
    "`offer`, `accept`, `control` or `customs_lane`. Give a lane of customs a `participant` that begins with your "
    "authority's name, or that names its border `post`, such as kz/bakhty/lane-1",
}


class Draft(NamedTuple):
    """A statement for the registrar to sign."""

    kind: str
    subject: str
    payload: dict[str, Any]


@dataclass(slots=True)
class Enrolment:
    """`key` is None if its public key is not at hand."""

    id: str
    roles: tuple[str, ...]
    key: bytes | None
    post: str = ""
    steps: list[str] = field(default_factory=list)
    delivered_keys: set[bytes] = field(default_factory=set)  # all that its program has ever got

    def draft(self, *, with_steps: bool) -> Draft:
        fields = {"key": self.key, "roles": list(self.roles), "post": self.post, "steps": with_steps and self.steps}
        return Draft("registry.enrol", self.id, {name: value for name, value in fields.items() if value})

    def awaits_its_post(self, corridor: Corridor) -> bool:
        """Return whether this is a lane at the border whose post is not agreed. It is not enrolled until then."""
        is_border_lane = any(step in BORDER_STEPS for step in self.steps)
        return is_border_lane and bool(self.post) and corridor.post(self.post) is None

    def open_question(self, authority: str, corridor: Corridor) -> str | None:
        """Return what the file has yet to say about a terminal, or None."""
        if self.awaits_its_post(corridor):
            return None
        gap = terminal_gap(self.id, authority, {"roles": self.roles, "steps": self.steps, "post": self.post}, corridor)
        return None if gap is None else f"{self.id}: {_QUESTIONS[gap]}"

    def check(self) -> None:
        try:
            if self.key is not None:
                PublicKey.from_cose_key(self.key)
                validate_signable(*self.draft(with_steps=True))
        except (PayloadError, LedgerError) as error:
            raise ConfigError(
                f"{self.id} cannot be enrolled with these settings and this .pub file: {error}"
            ) from error


class LedgerView:
    """What the registrar sees. Every call may raise the client's errors."""

    def __init__(self, registrar: Connection) -> None:
        self.registrar = registrar
        self.contracts = versions_in_force(registrar.client.governance())
        self.has_steps = self.contracts.get("registry", 0) >= REGISTRY_WITH_STEPS
        self.members = {each["name"]: each for each in registrar.client.membership()["members"]}
        parameters = registrar.client.parameters()["parameters"]
        self.corridor = corridor_of({parameter["name"]: parameter["value"] for parameter in parameters})
        status = registrar.client.status()
        self.running = {status["gateway"]}
        self.running.update(program["name"] for program in status.get("programs", ()) if program["reachable"])
        self.conditions = [Condition.from_json(document) for document in status.get("conditions", ())]

    def record(self, participant: str) -> dict[str, Any] | None:
        try:
            return dict(self.registrar.client.participant(participant)["record"])
        except NotFound:
            return None

    def envelope_keys(self, authority: str) -> list[bytes]:
        """Return every public key that the authority has published, oldest first."""
        sides = self.registrar.client.envelope_keys()["authorities"]
        return [
            bytes.fromhex(key["public"]) for side in sides if side["authority"] == authority for key in side["keys"]
        ]

    def leftovers(self, site: Installation, departed: Iterable[str]) -> Iterator[str]:
        """Yield a warning for each participant and validator that has left the file, but not the ledger."""
        for participant in departed:
            record = self.record(participant)
            if record is not None and any(key["state"] != REVOKED for key in record["keys"]):
                revoke = command("participant", "revoke", participant, "--all", "--reason", "left")
                yield f"{participant} has left the file, but is still enrolled: {revoke} -c {site.context('registrar')}"
        wanted = {validator.name for validator in site.of_kind("validators")}
        for name, member in self.members.items():
            if member["party"] == site.authority and name not in wanted:
                propose = command("membership", "propose", "--genesis", site.trust, "--remove", name)
                yield f"{name} is not in the file, but is still a member: {propose} --out {name}.change"

    def compare(self, wanted: Enrolment) -> Iterator[Draft | str]:
        """Yield what to sign, and a text for each difference that a person must decide."""
        if wanted.awaits_its_post(self.corridor):
            yield f"{wanted.id} is left as it is, because {wanted.post} is no post of the corridor"
            return
        record = self.record(wanted.id)
        if record is None:
            lacking = f"{wanted.id} is not enrolled, and its .pub file is not in its folder"
            yield wanted.draft(with_steps=self.has_steps) if wanted.key else lacking
            return
        states = {bytes.fromhex(each["cose_key"]): each["state"] for each in record["keys"]}
        if ACTIVE not in states.values():
            yield f"{wanted.id} has only revoked or suspended keys, and is not enrolled again"
            return
        if question := wanted.open_question(record["authority"], self.corridor):
            yield question
        if wanted.key and (state := states.get(wanted.key, "not enrolled")) != ACTIVE:
            yield f"{wanted.id} has another key on the ledger, and the one here is {state}"
        elif wanted.key:
            yield from _replaced_but_active(wanted, record["keys"])
        # Validators let no complete terminal become incomplete.
        gap_of = partial(terminal_gap, wanted.id, record["authority"], corridor=self.corridor)
        is_refused = gap_of(record | {"steps": wanted.steps}) and not gap_of(record)
        if set(record["roles"]) != set(wanted.roles):
            yield f"{wanted.id} has the roles {', '.join(record['roles'])}: see comity participant change-roles"
        elif self.has_steps and wanted.steps and set(record.get("steps", ())) != set(wanted.steps) and not is_refused:
            yield Draft("registry.assign_steps", wanted.id, {"steps": wanted.steps, "reason": REASON})
        if (wanted.post or wanted.steps) and (record["post"] or "") != wanted.post:
            yield f"{wanted.id} is bound to {record['post'] or 'no post'}: see comity participant assign-post"


def _replaced_but_active(wanted: Enrolment, keys: Iterable[dict[str, Any]]) -> Iterator[str]:
    replaced = wanted.delivered_keys - {wanted.key}
    soon_ms = time.time_ns() // 1_000_000 + 1000 * MAX_OVERLAP_S  # the end of any `rotate --replaces`
    for key in keys:
        ends_by_itself = key["valid_until_ms"] is not None and key["valid_until_ms"] <= soon_ms
        if bytes.fromhex(key["cose_key"]) in replaced and key["state"] == ACTIVE and not ends_by_itself:
            revoke = command("participant", "revoke", wanted.id, "--kid", key["kid"], "--reason", "replaced")
            yield f"{wanted.id} still has an active key that its folder has replaced. After the roll-out: {revoke}"
