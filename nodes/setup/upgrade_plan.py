"""Works out the next step towards this program's release and its contracts, for the authority of one gateway.

It reads only public documents that the previous release's gateway serves too,
because the first steps are taken before the gateway's.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import chain
from math import ceil
from typing import Any, Literal

from comity._api.protocol.activation import activation_obstacles, announced_releases, versions_in
from comity._api.protocol.required_versions import missing_versions, versions_in_force
from comity._api.runtime.shell_commands import command
from comity._contracts.catalogue import CONTRACTS, EXAMPLES, newest_versions
from comity._contracts.governance.changes import MAX_VERSIONS_AHEAD
from comity._contracts.kernel.parameters import PARAMETERS
from comity._contracts.release_history import (
    PAST_RELEASES,
    current_release,
    previous_release,
    release_number,
    versions_of,
)
from comity._nodes.config.founding_parameters import DEFAULT_VALIDATORS, REQUIRED

# The last release that made validators rebuild an index, and the versions of the lists, the look-up index and the
# Unicode tables that it brought. A test compares those with the present ones.
INDEXES_RELEASE = "0.15.0"
INDEX_VERSIONS = (21, 11, "16.0.0")
# Measured on a new validator: see "Repair" in docs/contribute/benchmarks.md.
_REBUILD_S_PER_ENTRY = 0.000343
# From this version on, an approved proposal gets its blocks even without traffic.
_GOVERNANCE_WITH_IDLE_BLOCKS = 5
# By parameter: the rule that it stands for, and what must be true before it is in force.
_RULES = {
    "bound_roles": (
        "Statements and read tokens must name this ledger",
        "First check that the metrics comity_statements_without_ledger_total and "
        "comity_gateway_tokens_without_ledger_total have stopped growing: programs that do not bind will be refused.",
    ),
    "named_decisions": (
        "Decisions must name their version",
        "First check that your programs name it: a release or a control without it will be rejected.",
    ),
}
_TERMINAL_CONDITIONS = ("terminals_unrestricted", "yards_without_place", "yards_as_customs")
# By what a terminal lacks: the advice, and the command without its subject.
_TERMINAL_REMEDIES: Mapping[str, tuple[str, tuple[str, ...]]] = {
    "steps": (
        "has no steps. Is it a yard or a customs lane? Give each step that it signs, and only to customs also control.",
        ("assign-steps", "--step", "STEP"),
    ),
    "place": (
        "is a yard that can sign for other yards' trucks. First name its own place in new plans, as with "
        "routine.plan.yards, and then assign it. If it belongs to customs, enrol it anew with the step control.",
        ("assign-post", "--post", "PLACE"),
    ),
    "customs_id": (
        "counts as a customs lane, although its id is not your authority's. If it is a yard, give it its steps without "
        "offer, accept and control. If it belongs to customs, enrol it under an id that begins with your authority's "
        "name instead, and then revoke this one.",
        ("assign-steps", "--step", "STEP"),
    ),
}


@dataclass(frozen=True, slots=True)
class Step:
    action: Literal["install", "propose", "approve", "configure", "wait", "none"]
    text: str
    node: str | None = None
    command: str | None = None


@dataclass(frozen=True, slots=True)
class SettingChange:
    """Advice about one file. If it `comes_first`, this release would refuse the file or stop trucks without it."""

    source: str
    text: str
    comes_first: bool = False


class UpgradePlan:
    """`signing` has the options with which this side's registrar signs.

    `parameters` has the governed values in force, and `settings` what was found in this side's files, or None if
    none was named. `lane_steps` has the steps that those files give each lane, by its participant id.
    `terminals` is the gateway's list of incomplete terminals, or None if it could not be asked.
    """

    def __init__(
        self,
        status: Mapping[str, Any],
        membership: Mapping[str, Any],
        governance: Mapping[str, Any],
        signing: list[str],
        *,
        parameters: Mapping[str, int | str],
        settings: Sequence[SettingChange] | None,
        terminals: Mapping[str, Any] | None,
        lane_steps: Mapping[str, Sequence[str]] | None = None,
    ) -> None:
        self._status, self._membership, self._governance, self._signing = status, membership, governance, signing
        self._own, self._settings = status["authority"], settings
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
            and () < release_number(releases.get(each["name"], "")) < release_number(INDEXES_RELEASE)
        ]
        self.warnings = [
            f"{each['cause']} ({each['subject']}). {each['remedy']}"
            for each in status.get("conditions", ())
            if each["code"] == "backup_stale"
        ]
        self.notes = [*_notes_on_standings(governance)]
        self._in_force = versions_in_force(governance)
        if missing_versions(self._in_force):
            self.warnings.append(
                f"The lanes, connectors, and the forms and commands for freight of {self.release} sign nothing on this "
                f"ledger, until it has the contract versions of {previous_release()}."
            )
        self._outdated = [each for each in self.nodes if release_number(each["release"]) < release_number(self.release)]
        self.contracts = self._changes_to(newest_versions())
        # The next step towards each rule that new networks have, and this ledger lacks.
        self.missing_rules = [*self._requiring_parameters(parameters), *self._adopting_majority()]
        self.terminal_steps = [*self._completing_terminals(terminals, lane_steps or {})]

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
            chain(
                self._outgrown(),
                self._skipping(),
                self._preparing(),
                self._configuring(),
                self._installing(),
                self._completing(),
            )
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
            yield from self._activating(*self._next_activation(self.contracts, self.release), warning)
        yield from sorted([*self.missing_rules, *self.terminal_steps], key=lambda step: step.action == "wait")
        # An open proposal comes last, so that it cannot hold up the upgrade to this release.
        for each in self._governance["open"]:
            for needs in _unknown_versions(each):
                yield Step(
                    "wait", f"{needs}. Get that release, and ask it for the plan. Or reject or withdraw the proposal."
                )
        if self._status.get("ready") is False:
            yield Step("wait", "Wait until the network is ready. comity status says why it is not.")
        if self._settings is None:
            yield Step("none", "Nothing is left to do on the ledger. Name your files to have their settings checked.")
        if self._settings:
            yield Step("none", "Only the settings above are left to review.")
        yield Step("none", "Nothing is left to do.")

    def _next_activation(self, wanted: list[dict[str, Any]], target: str) -> tuple[list[dict[str, Any]], str]:
        """A proposal may raise a version only so far, so a very old ledger first gets an earlier release's versions."""
        past = sorted(PAST_RELEASES, key=release_number, reverse=True)
        stages = [(wanted, target), *((self._changes_to(versions_of(each)), each) for each in past)]
        for changes, release in stages:
            if changes and all(each["to"] - each["from"] <= MAX_VERSIONS_AHEAD for each in changes):
                return changes, release
        return stages[0]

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
        yield from self._activating(*self._next_activation(self._changes_to(versions_of(previous)), previous), reason)

    def _configuring(self) -> Iterator[Step]:
        for each in self._settings or ():
            if each.comes_first:
                yield Step("configure", f"Change a file before you start {self.release}. {each.source}: {each.text}")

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
            if self._settings is None:
                others += " First name your files in this command: an unchanged setting can keep a lane shut."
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
        if not self._governance["authorities"]:
            yield Step("none", "This network has no governance, so its contracts cannot change.")
        yield from self._awaiting(lambda changes: bool(versions_in(changes)))
        for contract in contracts:
            yield from (Step("wait", f"Wait: {each}.") for each in contract["obstacles"])
        wanted = [(each["name"], each["from"], each["to"]) for each in contracts]
        yield from self._approving(lambda change: _version_change(change) in wanted, warning)
        options = [word for name, _, to in wanted for word in ("--contract", f"{name}={to}")]
        proposal, title = self._new_proposal("upgrade"), f"The contracts of release {release}"
        line = command("governance", "propose", proposal, *self._signing, "--title", title, *options)
        yield Step("propose", f"Have your registrar propose the new versions. {warning}", command=line)

    def _awaiting(self, is_wanted: Callable[[Any], bool]) -> Iterator[Step]:
        """Yield a step for each approved proposal whose changes `is_wanted` accepts."""
        for each in self._governance["approved"]:
            if is_wanted(each["changes"]):
                left = max(1, each["effect_height"] - self._status["height"])
                text = f"Wait: {each['id']} is approved, and takes effect in {left} blocks."
                if self._in_force["governance"] < _GOVERNANCE_WITH_IDLE_BLOCKS:
                    text += " Only statements make blocks: without traffic, propose something else and withdraw it."
                yield Step("wait", text)

    def _approving(self, is_wanted: Callable[[Any], bool], warning: str) -> Iterator[Step]:
        # A proposal that also changes something else is not recommended for signing as if it were the upgrade.
        proposals = [each for each in self._governance["open"] if all(map(is_wanted, each["changes"]))]
        for each in proposals:
            if all(approval["authority"] != self._own for approval in each["approvals"]):
                line = command("governance", "approve", each["id"], *self._signing, "--proposal", each["proposal"])
                yield Step("approve", f"Have your registrar approve {each['id']}. {warning}", command=line)
        for each in proposals:
            yield Step("wait", f"Wait until the other side has approved {each['id']}. Its own plan has the command.")

    def _new_proposal(self, topic: str) -> str:
        return f"{self._own}/{topic}-{self._status['height']}"

    def _requiring_parameters(self, parameters: Mapping[str, int | str]) -> Iterator[Step]:
        for name, (wanted, _) in REQUIRED.items():
            contract, version = PARAMETERS[name].since or ("governance", 1)
            if parameters.get(name, wanted) != wanted and self._in_force.get(contract, 0) >= version:
                yield next(self._requiring(name, parameters[name], wanted))

    def _requiring(self, name: str, present: int | str, wanted: int | str) -> Iterator[Step]:
        def is_wanted(change: Mapping[str, Any]) -> bool:
            fields = change.get("parameter") or {}
            return (fields.get("name"), fields.get("from"), fields.get("to")) == (name, present, wanted)

        title, caution = _RULES[name]
        yield from self._awaiting(lambda changes: any(map(is_wanted, changes)))
        yield from self._approving(is_wanted, f"{title}. {caution}")
        proposal = self._new_proposal(name.replace("_", "-"))
        line = command(
            "governance", "propose", proposal, *self._signing, "--title", title, "--parameter", f"{name}={wanted}"
        )
        yield Step("propose", f"Have your registrar propose this rule: {title}. {caution}", command=line)

    def _completing_terminals(
        self, gaps: Mapping[str, Any] | None, lane_steps: Mapping[str, Sequence[str]]
    ) -> Iterator[Step]:
        if gaps is None:
            conditions = self._status.get("conditions", ())
            if causes := [each["cause"] for each in conditions if each["code"] in _TERMINAL_CONDITIONS]:
                listing = "Ask for the plan with your registrar's --key file, at a gateway that has this release"
                yield Step("configure", f"{'; '.join(causes)}. {listing}, or open the registrar's screen.")
            return
        for each in gaps["terminals"]:
            text, words = _TERMINAL_REMEDIES[each["lacks"]]
            if each["lacks"] == "steps" and (signed := lane_steps.get(each["id"])):
                words = (words[0], *(word for step in signed for word in ("--step", step)))
            line = command("participant", words[0], each["id"], *words[1:], "--reason", "upgrade", *self._signing)
            yield Step("configure", f"{each['id']} {text}", command=line)
        if gaps["require_steps"]:
            line = command("participant", "require-steps", gaps["require_steps"], "--reason", "upgrade", *self._signing)
            yield Step(
                "configure", "Have the contracts require steps of your terminals. That stops none.", command=line
            )

    def _adopting_majority(self) -> Iterator[Step]:
        """Yield a step while any of our validators is content with one cosigner a side, once a majority is bearable."""
        if all(each["code"] != "single_cosigner" for each in self._status.get("conditions", ())):
            return
        voters = Counter(each["party"] for each in self._membership["members"] if each["role"] == "voter")
        if any(voters[each["name"]] < DEFAULT_VALIDATORS for each in self._status["authorities"]):
            self.notes.append(
                "One validator of each side can make an entry final, so a dishonest authority could get two histories "
                f"final. Once each side has {DEFAULT_VALIDATORS} validators, this plan shows how to require a majority."
            )
            return
        # A validator follows later changes of members and keys by itself, so the first day's file is enough.
        create = ("trust", "create", "--genesis", "genesis.cbor", "--authority", self._own, "--out", "majority.trust")
        text = (
            "Require a majority of each side's validators, on the same day as the other side. Run this in the folder "
            "of each of your validators, to replace its policy. Copy the result over the trust file of your other "
            f"programs too, such as policy/{self._own}.trust. Restart them in turn, or apply and roll out."
        )
        yield Step("configure", text, command=f"{command(*create)} && mv majority.trust network.policy")


def _notes_on_standings(governance: Mapping[str, Any]) -> Iterator[str]:
    standing = next((each for each in governance["contracts"] if each["name"] == "standing"), None)
    if standing is None or not standing["version"]:
        yield (
            "Until the contract standing is in force, a gateway of this release gives most firms no verdict, even "
            "with certificate_evidence. Afterwards, banks and other readers of new certificates need this release's "
            "verifier, so tell them now."
        )
    elif standing.get("since"):
        yield (
            "A trip that ended before the contract standing was activated gives firms no verdict until it is derived. "
            "This plan cannot tell whether that has been done. If not, run: comity upgrade derive"
        )


def _unknown_versions(proposal: Mapping[str, Any]) -> Iterator[str]:
    for change in proposal["changes"]:
        if (fields := change.get("contract")) and (fields["name"], fields["to"]) not in CONTRACTS:
            yield f"{proposal['id']} needs {fields['name']} {fields['to']}, from release {fields['release']}"


def _version_change(change: Mapping[str, Any]) -> tuple[str, int, int] | None:
    fields = change.get("contract")
    return None if fields is None else (fields["name"], fields["from"], fields["to"])
