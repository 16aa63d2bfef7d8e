"""Works out the next step towards this program's release and its contracts, for the authority of one gateway.

It reads only public documents that the previous release's gateway serves too,
because the first steps are taken before the gateway's.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from itertools import chain
from math import ceil
from typing import Any, Literal

from comity._api.protocol.activation import activation_obstacles, announced_releases, versions_in
from comity._api.protocol.required_versions import missing_versions, versions_in_force
from comity._contracts.catalogue import CONTRACTS, EXAMPLES, newest_versions
from comity._contracts.release_history import current_release, previous_release, release_number, versions_of
from comity._nodes.setup import certificate_evidence
from comity._nodes.shell_commands import command

# The last release that changed the lists, and the `VERSION` of `state_lists` that it brought. A test compares the two.
LISTS_RELEASE = "0.13.0"
LISTS_VERSION = 20
# Measured on a new validator: see "Repair" in docs/contribute/benchmarks.md.
_REBUILD_S_PER_ENTRY = 0.000183
# From this version on, an approved proposal gets its blocks even without traffic.
_GOVERNANCE_WITH_IDLE_BLOCKS = 5


@dataclass(frozen=True, slots=True)
class Step:
    action: Literal["install", "propose", "approve", "wait", "none"]
    text: str
    node: str | None = None
    command: str | None = None


class UpgradePlan:
    """`signing` has the options with which this side's registrar signs."""

    def __init__(
        self,
        status: Mapping[str, Any],
        membership: Mapping[str, Any],
        governance: Mapping[str, Any],
        signing: list[str],
    ) -> None:
        self._status, self._membership, self._governance, self._signing = status, membership, governance, signing
        self._own = status["authority"]
        self.release = current_release()
        releases = announced_releases(status)
        # In the order in which to upgrade them: those that are down anyway, the leader last, and then the gateway.
        members = sorted(membership["members"], key=lambda each: (each["reachable"], each["leader"], each["name"]))
        self.nodes = [
            *(
                {"name": each["name"], "party": each["party"], "release": releases.get(each["name"], "")}
                for each in members
            ),
            {"name": status["gateway"], "party": self._own, "release": status.get("release", "")},
        ]
        nodes = {each["name"] for each in self.nodes}
        self._programs = {each["name"]: each for each in status.get("programs", ()) if each["name"] not in nodes}
        self.nodes += [
            {"name": name, "party": self._own, "release": each["release"]} for name, each in self._programs.items()
        ]
        self.full_rebuild_s = ceil(status.get("size", 0) * _REBUILD_S_PER_ENTRY)
        self.rebuilding = [
            each["name"]
            for each in members
            if each["party"] == self._own
            and () < release_number(releases.get(each["name"], "")) < release_number(LISTS_RELEASE)
        ]
        self.warnings = [
            f"{each['cause']} ({each['subject']}). {each['remedy']}"
            for each in status.get("conditions", ())
            if each["code"] == "backup_stale"
        ]
        self.notes = [] if status.get(certificate_evidence.SETTING) else [certificate_evidence.UPGRADE_NOTE]
        self._in_force = versions_in_force(governance)
        if missing_versions(self._in_force):
            self.warnings.append(
                f"The lanes, connectors, and the forms and commands for freight of {self.release} sign nothing on this "
                f"ledger, until it has the contract versions of {previous_release()}."
            )
        self._outdated = [each for each in self.nodes if release_number(each["release"]) < release_number(self.release)]
        self.contracts = self._changes_to(newest_versions())

    def _changes_to(self, versions: Mapping[str, int]) -> list[dict[str, Any]]:
        in_force = self._in_force
        return [
            {
                "name": name,
                "from": in_force.get(name, 0),
                "to": to,
                "obstacles": [*activation_obstacles(self._status, name, to)],
            }
            for name, to in versions.items()
            if in_force.get(name, 0) < to and (name in in_force or name not in EXAMPLES)
        ]

    def describe_rebuild(self) -> str:
        minutes = max(1, ceil(self.full_rebuild_s / 60))
        span = f"up to about {minutes} min" if minutes < 120 else f"up to about {minutes / 60:.0f} h"
        if self.rebuilding:
            return f"{', '.join(self.rebuilding)} will rebuild them in turn, for {span} each"
        return f"this upgrade rebuilds none (at this ledger's size, a validator would need {span})"

    def next_step(self) -> Step:
        return next(
            chain(self._outgrown(), self._skipping(), self._preparing(), self._installing(), self._completing())
        )

    def _outgrown(self) -> Iterator[Step]:
        """Yield a step if the network has decided on a version that this release lacks, so that its plan is no use."""
        for each in self._governance["contracts"]:
            if (each["name"], each["version"]) not in CONTRACTS:
                what = f"{each['name']} {each['version']} is in force, and release {self.release} lacks it"
                yield Step("wait", f"{what}. Get the next release, and ask it for the plan.")
        for each in self._governance["approved"]:
            for needs in _unknown_versions(each):
                halt = f"It is approved: validators without it halt before height {each['effect_height']}"
                yield Step("wait", f"{needs}. {halt}. Get that release now, and ask it for the plan.")

    def _completing(self) -> Iterator[Step]:
        if self.contracts:
            warning = "Upgrade your other gateways, auditors and connectors first: after this, nobody can go back."
            yield from self._activating(self.contracts, self.release, warning)
        # An open proposal comes last, so that it cannot hold up the upgrade to this release.
        for each in self._governance["open"]:
            for needs in _unknown_versions(each):
                yield Step(
                    "wait", f"{needs}. Get that release, and ask it for the plan. Or reject or withdraw the proposal."
                )
        if self._status.get("ready") is False:
            yield Step("wait", "Wait until the network is ready. comity status says why it is not.")
        yield Step("none", "Nothing is left to do.")

    def _skipping(self) -> Iterator[Step]:
        target, previous = release_number(self.release), previous_release()
        for each in self.nodes:
            runs, number = f"{each['name']} runs {each['release']}", release_number(each["release"])
            if number[:2] > target[:2]:
                yield Step("wait", f"{runs}. Get that release, and ask it for the plan.")
            if () < number < release_number(previous):
                yield Step("wait", f"{runs}. No release may be skipped, so first bring all nodes to {previous}.")

    def _preparing(self) -> Iterator[Step]:
        """Yield the steps that activate the previous release's versions, without which this one moves no freight."""
        if not self._outdated or not missing_versions(self._in_force):
            return
        own_nodes = {each["name"] for each in self._outdated if each["party"] == self._own} - self._programs.keys()
        can_activate = self._status.get("ready") is not False and self._governance["authorities"]
        if own_nodes and not can_activate:
            return  # validators and gateways work on any ledger, and this release may be their repair
        previous = previous_release()
        reason = f"Install nothing before that: {self.release} needs the contract versions of {previous}."
        yield from self._activating(self._changes_to(versions_of(previous)), previous, reason)

    def _installing(self) -> Iterator[Step]:
        outdated = self._outdated
        if own := [each["name"] for each in outdated if each["party"] == self._own]:
            halted = [each["name"] for each in self._status["validators"] if each["halted"] and each["name"] in own]
            node = (halted or own)[0]
            if not halted:
                yield from self._before_stopping(node)
            others = " Repeat this plan at each of your other gateways." if node == self._status["gateway"] else ""
            if node in self._programs and not self._programs[node]["reachable"]:
                others = " It does not answer: if it has this release, start it."
            yield Step("install", f"Install release {self.release} at {node}, and restart it.{others}", node)
        if outdated:
            names = ", ".join(sorted(each["name"] for each in outdated))
            yield Step("wait", f"Wait until release {self.release} is installed at {names}. Tell their operator.")

    def _before_stopping(self, node: str) -> Iterator[Step]:
        """Yield what must be waited for, so that the other validators can do without this node."""
        members = {each["name"]: each for each in self._membership["members"]}
        if node in members and not members[node]["reachable"]:
            return
        states = {each["name"]: each for each in self._status["validators"]}
        for name, member in members.items():
            if not member["reachable"] and member["role"] != "observer":
                yield Step("wait", f"Wait until {name} can be reached again. comity status says why it cannot.")
            state = states.get(name)
            if state and (not state["ready"] or "rebuilding" in state.get("state", "")):
                yield Step("wait", f"Wait until {name} is ready ({state.get('state') or 'it does not answer'}).")
        if self._membership.get("key_history_stale"):
            yield Step("wait", "Wait until the last change of keys is signed. comity status says what is missing.")

    def _activating(self, contracts: list[dict[str, Any]], release: str, warning: str) -> Iterator[Step]:
        governance, height = self._governance, self._status["height"]
        if not governance["authorities"]:
            yield Step("none", "This network has no governance, so its contracts cannot change.")
        for each in governance["approved"]:
            if versions_in(each["changes"]):
                left = max(1, each["effect_height"] - height)
                text = f"Wait: {each['id']} is approved, and takes effect in {left} blocks."
                if self._in_force["governance"] < _GOVERNANCE_WITH_IDLE_BLOCKS:
                    text += " Only statements make blocks: without traffic, propose something else and withdraw it."
                yield Step("wait", text)
        for contract in contracts:
            yield from (Step("wait", f"Wait: {each}.") for each in contract["obstacles"])
        wanted = [(each["name"], each["from"], each["to"]) for each in contracts]
        # A proposal that also changes something else is not recommended for signing as if it were the upgrade.
        proposals = [
            each for each in governance["open"] if all(_version_change(one) in wanted for one in each["changes"])
        ]
        for each in proposals:
            if all(approval["authority"] != self._own for approval in each["approvals"]):
                line = command("governance", "approve", each["id"], *self._signing, "--proposal", each["proposal"])
                yield Step("approve", f"Have your registrar approve {each['id']}. {warning}", command=line)
        for each in proposals:
            yield Step("wait", f"Wait until the other side has approved {each['id']}. Its own plan has the command.")
        options = [word for name, _, to in wanted for word in ("--contract", f"{name}={to}")]
        proposal, title = f"{self._own}/upgrade-{height}", f"The contracts of release {release}"
        line = command("governance", "propose", proposal, *self._signing, "--title", title, *options)
        yield Step("propose", f"Have your registrar propose the new versions. {warning}", command=line)


def _unknown_versions(proposal: Mapping[str, Any]) -> Iterator[str]:
    for change in proposal["changes"]:
        if (fields := change.get("contract")) and (fields["name"], fields["to"]) not in CONTRACTS:
            yield f"{proposal['id']} needs {fields['name']} {fields['to']}, from release {fields['release']}"


def _version_change(change: Mapping[str, Any]) -> tuple[str, int, int] | None:
    fields = change.get("contract")
    return None if fields is None else (fields["name"], fields["from"], fields["to"])
