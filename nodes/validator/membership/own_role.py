"""Derives from the membership this validator's role, its peers, and whose cosignatures make an entry final.

Only this module distinguishes the roles. A voter votes in Raft, executes and cosigns. An observer executes and serves
reads; it has no vote, and its cosignature does not count. A neutral voter (role `witness`) votes, keeps the Raft log
and executes for itself; it neither proposes blocks nor cosigns. A newcomer that no change has added yet starts
following as soon as a peer sends it anything.

A peer's address in the configuration overrides the one in the change that added the peer, because each authority knows
its own network. `nodes.validator.membership.roster` tracks the membership itself.
"""

import contextlib
from collections.abc import Iterable

from comity._ledger.errors import LedgerError
from comity._ledger.tlog.checkpoint import log_verifier
from comity._ledger.tlog.membership import Member, MembershipRegister, Role
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.policy import Policy, parse_policy
from comity._ledger.tlog.policy_succession import policies_over
from comity._nodes.config import PeerEntry, ValidatorConfig, parse_address
from comity._nodes.validator.membership.active_keys import ActiveKeys
from comity._nodes.validator.membership.identity import ValidatorIdentity
from comity._nodes.validator.membership.member_policy import policy_of_members, requires_several_cosigners
from comity._nodes.validator.membership.roster import Roster
from comity._nodes.validator.transport.certificates import certificate_pem


class MembershipView:
    """A read-only view of the roster: this validator's role, its peers and the finality policy."""

    def __init__(self, config: ValidatorConfig, identity: ValidatorIdentity, roster: Roster, keys: ActiveKeys) -> None:
        self._config = config
        self._keys = keys
        self._identity = identity
        self._roster = roster
        self._configured = {peer.name: peer for peer in config.peers}
        # Cache of the policy for extra cosignatures, with the number of the change for which it was derived.
        self._further = 0, identity.further_policy
        self._quorum: tuple[tuple[Member, ...], Policy] | None = None

    # --- this validator -----------------------------------------------------------------------------------------------

    @property
    def role(self) -> Role | None:
        """Our role. None before a change has added us, and after one has removed us."""
        member = self._roster.members().get(self._config.name)
        return None if member is None else member.role

    def cosigns(self) -> bool:
        """Return whether our cosignature counts and we have the keys for it."""
        return self._has_keys() and self._config.name in self._roster.voters()

    def _has_keys(self) -> bool:
        return self._identity.cosigner_key is not None and bool(self._identity.log_keys)

    def orders(self) -> bool:
        """Return whether we may propose blocks. A witness transfers leadership instead."""
        return self.role is not Role.WITNESS

    def objection(self) -> str | None:
        """Return what prevents us from performing our role, or None."""
        if self.role is Role.VOTER and not self._has_keys():
            return "a voter without keys.cosigner and keys.log: it cosigns nothing until it is started again with them"
        return None

    def in_words(self) -> str:
        """Describe our role for the status."""
        role = self.role
        return "newcomer: no membership change has added it yet" if role is None else role.value

    def removed(self) -> str | None:
        """If this validator has been removed, return a message that says so and what to do. Otherwise return None."""
        number = self._roster.removed(self._config.name)
        if number is None:
            return None
        return (
            f"{self._config.name} was removed by membership change {number}, which all authorities signed: it has no "
            "part in this network any more. Keep its data as evidence, and destroy its keys; a machine that is to take "
            "part again is a new validator under a new name"
        )

    def is_given_up(self, name: str, committed: int) -> bool:
        """Return whether an observer was admitted so long ago that it is no longer awaited if it has never
        connected.
        """
        since = self._roster.observer_since(name)
        return since is not None and committed - since > self._config.tuning.unheard_observer_entries

    def party_of(self, name: str) -> str:
        """Return the party of a current or former member. For any other name, return that name."""
        members = self._roster.former() | self._roster.known()
        return members[name].party if name in members else name

    # --- peers --------------------------------------------------------------------------------------------------------

    def peers(self) -> list[PeerEntry]:
        """Return the peers to connect to. A founding member that the configuration omits has no address and is
        skipped.
        """
        found = []
        for member in self._roster.known().values():
            if member.name == self._config.name:
                continue
            configured = self._configured.get(member.name)
            if configured is not None:
                found.append(PeerEntry(member.name, member.party, configured.address))
            elif member.address:
                found.append(PeerEntry(member.name, member.party, parse_address(member.address)))
        return found

    def callers(self) -> dict[str, str]:
        """Return who may connect to us, with their parties. Former members may, to learn of their removal."""
        members = self._roster.former() | self._roster.known()
        return {name: member.party for name, member in members.items() if name != self._config.name}

    def cas(self) -> dict[str, bytes]:
        """Return each party's currently trusted CA certificates, in PEM."""
        members = (self._roster.former() | self._roster.known()).values()
        neutral = {member.party: certificate_pem(member.ca_certificate) for member in members if member.ca_certificate}
        return neutral | self._keys.cas()

    def of_authorities(self) -> dict[bytes, str]:
        """Map every log key and CA hash that an authority has ever had to a description. A newcomer may not reuse
        one.
        """
        keys = self._keys.keys
        named = ((keys.log_keys, "log key"), (keys.cas, "CA"))
        return {
            each.value: f"the {what} of {name}"
            for tenures, what in named
            for name, had in tenures.items()
            for each in had
        }

    def names(self, authority: str, *roles: Role) -> list[str]:
        """Return an authority's members that have one of these roles, in the order in which they joined."""
        members = self._roster.members().values()
        return [member.name for member in members if member.party == authority and member.role in roles]

    def hears_cosignatures(self, name: str, *, colleagues_too: bool) -> bool:
        """Return whether to send a peer our cosignatures. Our authority's voters get them only with
        `colleagues_too`.
        """
        member = self._roster.members().get(name)
        if member is None:
            return False
        return colleagues_too or member.party != self._config.authority or member.role is not Role.VOTER

    def voices(self) -> dict[str, str]:
        """Return the other voters and their authorities, from the newest membership that we have seen from any peer.

        By its own log, a validator that was offline might query members that have left or are just as far behind.
        """
        silent = {self._config.name, *self._roster.appointed}
        return {each.name: each.party for each in self._roster.newest.of(Role.VOTER) if each.name not in silent}

    # --- finality ----------------------------------------------------------------------------------------------------

    def policy(self) -> Policy:
        """Return the current finality policy: the policy file until the first membership change, then a derived one."""
        if not self._roster.committed.number:
            return self._first_policy()
        return self._policy_of(self._roster.voters().values())

    def _first_policy(self) -> Policy:
        """Return the policy of the founding validators: the file, unless that was written for later ones."""
        founders = self._roster.registers()[0].of(Role.VOTER)
        keys = {member.cosigner_key for member in founders}
        if keys.issuperset(witness.key.public_key for witness in self._identity.policy.witnesses):
            return self._with_all_log_keys(self._identity.policy)
        return self._policy_of(founders)

    def is_current(self, note: bytes) -> bool:
        """Return whether the present voters and log keys signed a note from our own disk. Verifies no signature."""
        replaced = [each[-1].value for each in self._keys.keys.log_keys.values() if len(each) > 1]
        if not self._roster.committed.number and not replaced:
            return True
        lines = {(line.name, line.key_id) for line in parse_note(note).signatures}
        origin = self._identity.genesis.origin
        if any((origin, log_verifier(origin, key).key_id) not in lines for key in replaced):
            return False
        voters = tuple(self._roster.voters().values())
        if self._quorum is None or self._quorum[0] != voters:
            self._quorum = voters, self.policy()
        return self._quorum[1].quorum_met_by(name for name, _ in lines)

    def trust_terms(self) -> tuple[str, bool]:
        """Return the authority whose log key our verifiers require, and whether they require a majority of each
        side.
        """
        names = [authority.name for authority in self._identity.genesis.authorities]
        # A witness has no log key; any authority's will do.
        authority = self._config.authority if self._config.authority in names else names[0]
        return authority, self._identity.majority or requires_several_cosigners(self._identity.policy)

    def policies_of_snapshots(self) -> list[Policy]:
        """Return the policies under which a snapshot may be final: the current one, then one per known later change.

        A snapshot is ahead of our log, and its last checkpoint may predate several changes. The voters of two registers
        are never mixed: a validator that left and one that joined later made nothing final together. The last committed
        change is included, because peers may have left its joint configuration before we have.
        """
        numbers = range(max(1, self._roster.committed.number), self._roster.newest_number + 1)
        known = filter(None, map(self._roster.knows, numbers))
        return [self.policy(), *(self._policy_of(register.of(Role.VOTER)) for register in known)]

    def policy_of_note(self, note: bytes) -> Policy:
        """Return the policy under which a stored note became final: that of the members at the time.

        That time may be ahead of our log: a snapshot brings its note, but the Raft log only up to where its tail
        begins.
        """
        for register in reversed(self._roster.registers()):
            voters = register.of(Role.VOTER)
            present = self._policy_of(voters) if register.number else self._first_policy()
            # In earlier releases, one cosigner per side was enough after a membership change. That still applies until
            # the first policy file is replaced by a stricter one.
            for policy in (present, self._policy_of(voters, majority=False)):
                with contextlib.suppress(LedgerError):
                    if policy.check(parse_note(note)).satisfied:
                        return policy
        return self.policy()

    def further_policy(self) -> Policy | None:
        """Return the policy for extra cosignatures, adapted to the current voters, or None if there is none."""
        policy, committed = self._identity.further_policy, self._roster.committed
        if policy is not None and self._further[0] != committed.number:
            registers = [each for each in self._roster.registers() if each.number <= committed.number]
            # A policy with a custom structure cannot be adapted; its author has to update it.
            with contextlib.suppress(LedgerError):
                policy = policies_over(policy, registers)[-1]
            self._further = committed.number, policy
        return self._further[1]

    def _with_all_log_keys(self, policy: Policy) -> Policy:
        """Extend a policy to accept any log key of our authority. Finality decides which are valid at each size."""
        return self._keys.known_to(policy, self._config.authority)

    def _policy_of(self, voters: Iterable[Member], *, majority: bool | None = None) -> Policy:
        """Derive the policy for a set of voters. By default it requires a majority if the original policy file does."""
        authority, several = self.trust_terms()
        wanted = several if majority is None else majority
        text = policy_of_members(self._identity.genesis, authority, voters, majority=wanted)
        return self._with_all_log_keys(parse_policy(text.encode()))

    def ever(self) -> list[Member]:
        """Return every past and present member that has a cosigner key."""
        registers: list[MembershipRegister] = self._roster.registers()
        return [member for register in registers for member in register.members.values() if member.cosigner_key]
