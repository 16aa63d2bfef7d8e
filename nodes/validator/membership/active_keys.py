"""Tracks which log keys and CAs are currently valid, as both authorities have decided on the ledger.

The ledger says which keys are valid (`contracts.governance.authority_keys`). The keys themselves are in files, which
this module never changes; `to_do` tells the operator which file to add or replace.

A CA is trusted from the block at which the ledger makes it valid, and not earlier. The one exception is a CA that this
ledger does not know yet and that the configuration names (`ca_sha256`). Without it, a validator that was offline for
longer than an overlap, or that joins after one, could not be reached.
"""

from collections.abc import Sequence
from dataclasses import replace

from cryptography import x509
from cryptography.exceptions import InvalidSignature

from comity._contracts.governance.authority_keys import AuthorityKeys, read_authority_keys
from comity._ledger.chain.chain import Chain
from comity._ledger.tlog.checkpoint import log_verifier
from comity._ledger.tlog.policy import Log, Policy
from comity._nodes.config import ValidatorConfig
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.membership.identity import ValidatorIdentity

SHOWN_HEX_DIGITS = 16


class ActiveKeys:
    """Tracks the currently valid log keys and trusted CAs. Call `follow` for every executed block."""

    def __init__(
        self,
        config: ValidatorConfig,
        identity: ValidatorIdentity,
        certificate: bytes,
        keys: AuthorityKeys,
        height: int,
        time_ms: int,
    ) -> None:
        """Start at a given height and time. `certificate` is the validator's own, in PEM."""
        self._config = config
        self._identity = identity
        self._certificate = certificate
        self._entries = {entry.name: entry for entry in config.authorities}
        self.keys = keys
        self._height, self._time_ms = height, time_ms
        self._trusted = self._find_trusted()

    def follow(self, keys: AuthorityKeys, height: int, time_ms: int) -> bool:
        """Advance to an executed block. Return whether the trusted CAs or the known log keys have changed."""
        if keys is self.keys and not self._overlap_expired_by(time_ms):
            self._height, self._time_ms = height, time_ms
            return False
        before = (self.keys.log_keys, self._trusted)
        self.keys, self._height, self._time_ms = keys, height, time_ms
        self._trusted = self._find_trusted()
        return before != (self.keys.log_keys, self._trusted)

    def _overlap_expired_by(self, time_ms: int) -> bool:
        """Return whether an old key's overlap period has expired since the last block."""
        return any(
            each.until_ms is not None and self._time_ms < each.until_ms <= time_ms
            for tenures in (*self.keys.cas.values(), *self.keys.log_keys.values())
            for each in tenures
        )

    # --- CAs ---------------------------------------------------------------------------------------------------------

    def cas(self) -> dict[str, bytes]:
        """Return the trusted CA certificates of each configured party, in PEM; empty for a party that has none."""
        return {name: b"".join(pems) for name, pems in self._trusted.items()}

    def _find_trusted(self) -> dict[str, tuple[bytes, ...]]:
        return {name: self._trusted_of(name) for name in self._identity.cas}

    def _trusted_of(self, name: str) -> tuple[bytes, ...]:
        files = self._identity.cas[name]
        if name not in self.keys.cas:
            return tuple(files.values())  # a neutral party, whose CA is named in the membership
        hashes = list(self.keys.cas_at(name, self._height, self._time_ms))
        named = self._entries[name].ca_sha256
        known = {each.value for each in self.keys.cas[name]}
        if named is not None and named not in known:
            hashes.append(named)
        return tuple(files[each] for each in hashes if each in files)

    # --- log keys ----------------------------------------------------------------------------------------------------

    def known_to(self, policy: Policy, authority: str) -> Policy:
        """Extend a policy with every log key that an authority has ever had, to verify our stored notes of any age."""
        origin = self._identity.genesis.origin
        found = {log.key.public_key for log in policy.logs}
        named = (log.key for log in self._identity.policy.logs)
        keys = [*named, *(log_verifier(origin, each.value) for each in self.keys.log_keys.get(authority, ()))]
        new = {key.public_key: Log(key) for key in keys if key.public_key not in found}
        return replace(policy, logs=(*policy.logs, *new.values())) if new else policy

    # --- operator actions ---------------------------------------------------------------------------------------------

    def to_do(self) -> list[str]:
        """Return the actions that the operator must take about keys and certificates, overdue ones first."""
        return [*self._log_key_to_do(), *self._ca_to_do(), *self._certificate_to_do()]

    def _log_key_to_do(self) -> list[str]:
        name, identity = self._config.authority, self._identity
        ours = {each.public_key for each in identity.log_keys}
        if not ours or not self.keys.log_keys.get(name):
            return []
        counting = self.keys.log_keys_at(name, self._height, self._time_ms)
        present = self.keys.log_keys[name][-1]
        found = []
        if ours.isdisjoint(counting):
            found.append(
                f"none of our log keys is valid since height {present.from_height}: checkpoints are cosigned "
                f"by this validator without the log's signature; give {_short(present.value)} as keys.log and "
                "start again"
            )
        elif present.value not in ours:
            found.append(
                f"the log key {_short(present.value)} is in force since height {present.from_height}, and this "
                "validator still signs with the old one, which is valid only during the overlap: set keys.log_next "
                "to the new key and restart"
            )
        found += [
            f"from height {each.height} on the log key {_short(each.value)} is in force: set keys.log_next to it"
            for each in self.keys.log_keys_waiting
            if each.authority == name and each.value not in ours
        ]
        return found

    def _ca_to_do(self) -> list[str]:
        found = []
        for name, tenures in self.keys.cas.items():
            entry, files = self._entries.get(name), self._identity.cas.get(name, {})
            if entry is None or not tenures:
                continue
            present = tenures[-1]
            if present.value not in files:
                found.append(
                    f"{entry.ca_certificate} lacks the CA certificate of {name} that is in force since height "
                    f"{present.from_height}, SHA-256 {present.value.hex()}: add it and start again"
                )
            found += [
                f"from height {each.height} on {name} has the CA with SHA-256 {each.value.hex()}: add its certificate "
                f"to {entry.ca_certificate}"
                for each in self.keys.cas_waiting
                if each.authority == name and each.value not in files
            ]
        return found

    def _certificate_to_do(self) -> list[str]:
        """Return an action if our own certificate is not from the current CA, so that peers refuse it now or will."""
        name = self._config.authority
        if not self.keys.cas.get(name):
            return []
        present, files = self.keys.cas[name][-1], self._identity.cas.get(name, {})
        if not present.from_height or present.value not in files or _issued(self._certificate, [files[present.value]]):
            return []
        counts = _issued(self._certificate, self._trusted.get(name, ()))
        since = f"of the CA before the one that is in force since height {present.from_height}"
        taken = "is valid only during the overlap" if counts else "is refused by the others"
        return [f"{self._config.certificate} is {since} and {taken}: put one of the present CA in its place"]


def _short(key: bytes) -> str:
    return f"{key.hex()[:SHOWN_HEX_DIGITS]}…"


def _issued(certificate: bytes, cas: Sequence[bytes]) -> bool:
    """Return whether one of these CAs issued a certificate, all in PEM. An unreadable certificate gives False."""
    try:
        own = x509.load_pem_x509_certificate(certificate)
    except ValueError:
        return False
    for ca in cas:
        try:
            own.verify_directly_issued_by(x509.load_pem_x509_certificate(ca))
        except ValueError, TypeError, InvalidSignature:
            continue
        return True
    return False


def read_active_keys(
    config: ValidatorConfig, identity: ValidatorIdentity, chain: Chain, files: DataFiles
) -> ActiveKeys:
    """Load the log keys and CAs that are valid at the ledger's last block."""
    last, genesis = chain.last_block, identity.genesis
    keys = read_authority_keys(chain.state, [authority.name for authority in genesis.authorities])
    place = (0, genesis.time_ms) if last is None else (last.height, last.time_ms)
    return ActiveKeys(config, identity, files.read(config.certificate), keys, *place)
