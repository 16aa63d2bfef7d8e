"""Loads a validator's identity from the files that its configuration names, and checks it against the genesis record.

A validator that is not in any membership yet is a newcomer. It follows the others, and takes part once a change has
added it.

The policy file and the log key may be newer than the folder. What the files cannot confirm is checked against the
validator's own data (`check_against_own_data`), so that no file has to be copied by hand after a change.

A mixed-up file cannot make a validator sign as another one, trust a CA that the authorities have not agreed on, or join
another network. This is checked before anything is signed, and the `ConfigError` names the file.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from hashlib import sha256
from pathlib import Path

from comity._api.runtime.credentials import CredentialError, read_key_pair
from comity._consensus import Membership
from comity._contracts.governance.authority_keys import AuthorityKeys
from comity._ledger.errors import LedgerError
from comity._ledger.keys.loader import KeyLocation, private_key
from comity._ledger.keys.token import PinRefused, TokenSigner
from comity._ledger.paths import exists
from comity._ledger.tlog.cosignature import GostCosigner, MlDsaCosigner, Sm2Cosigner, SubtreeCosigner
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import Member, MembershipRegister, Role
from comity._ledger.tlog.note import NoteSigner
from comity._ledger.tlog.policy import Policy, parse_policy
from comity._ledger.tlog.signed_changes import split_chain, verify_chain
from comity._ledger.tlog.trust import TrustFile, TrustPolicy
from comity._ledger.tlog.trust.history import KeyHistory
from comity._nodes.config import ConfigError, ValidatorConfig
from comity._nodes.validator.membership.member_policy import extra_cosigners
from comity._nodes.validator.membership.roster import Roster, configuration_of
from comity._nodes.validator.membership.signing_libraries import missing_libraries
from comity._nodes.validator.transport.certificates import certificates_by_sha256

MAX_FILE_BYTES = 1024 * 1024
_LEDGER_FOLDER = "ledger"  # `nodes.validator.storage.open_stores.LEDGER`


@dataclass(frozen=True, slots=True)
class ValidatorIdentity:
    genesis: Genesis
    genesis_raw: bytes
    network: bytes
    policy: Policy
    # Both are None for a witness. An observer may also lack the log key.
    cosigner_key: NoteSigner | None
    log_key: NoteSigner | None
    # The key that is to replace `log_key`, if any.
    log_key_next: NoteSigner | None
    # Each party's CA certificates in PEM, by SHA-256. The ledger decides which of them are trusted.
    cas: Mapping[str, Mapping[bytes, bytes]]
    # The membership at genesis, with which the Raft log begins.
    membership: Membership
    # The verified membership changes that the folder was created with.
    notes: tuple[bytes, ...]
    # The policy for extra cosignatures, if a file gives one, and our own keys for them.
    further_policy: Policy | None = None
    further_keys: tuple[SubtreeCosigner, ...] = ()
    # The key history of the policy file, if that is a trust file.
    key_history: KeyHistory | None = None
    # Whether that trust file asks for a majority. `policy` cannot show this while each side has one validator.
    majority: bool = False

    @property
    def log_keys(self) -> tuple[NoteSigner, ...]:
        """Our log keys, the current one first."""
        return tuple(key for key in (self.log_key, self.log_key_next) if key is not None)

    @property
    def signs_with_hardware(self) -> bool:
        """Whether a key is in a hardware token, so that signing may be slow or fail."""
        keys = (self.cosigner_key, *self.log_keys)
        return any(key is not None and isinstance(key.signer, TokenSigner) for key in keys)


def _read(path: Path) -> bytes:
    try:
        with path.open("rb") as file:
            data = file.read(MAX_FILE_BYTES + 1)
    except OSError as error:
        raise ConfigError(f"{path}: cannot be read: {error.strerror or error}") from error
    if len(data) > MAX_FILE_BYTES:
        raise ConfigError(f"{path}: too large: limit {MAX_FILE_BYTES} bytes")
    return data


def load_identity(config: ValidatorConfig) -> ValidatorIdentity:
    """Load and check a validator's keys, policy and genesis record.

    Raises ConfigError, or KeyUnavailable while a key's hardware token is unavailable.
    """
    raw = _read(config.genesis)
    try:
        genesis = Genesis.decode(raw)
    except LedgerError as error:
        raise ConfigError(f"{config.genesis}: is not a genesis record: {error}") from error
    if genesis.origin != config.origin:
        raise ConfigError(f"{config.path}: origin: the genesis record says {genesis.origin!r}, got {config.origin!r}")
    policy, trust = _policy(config, genesis)
    trusted_notes = () if trust is None else trust.changes
    notes, registers = _known_changes(config, genesis)
    members = {name: member for register in registers for name, member in register.members.items()}
    _check_members(config, genesis, members)
    if len(trusted_notes) > len(notes):
        notes, registers = trusted_notes, verify_chain(genesis, trusted_notes)
        members |= {name: member for register in registers for name, member in register.members.items()}
    cas = _cas(config, genesis)
    try:
        read_key_pair(config.certificate, config.certificate_key)
    except CredentialError as error:
        raise ConfigError(str(error)) from error
    cosigner_key = None if config.cosigner_key is None else _key(config.cosigner_key)
    log_key = None if config.log_key is None else _key(config.log_key)
    log_key_next = None if config.log_key_next is None else _key(config.log_key_next)
    has_data = exists(config.data / _LEDGER_FOLDER)
    if not has_data:
        _check_policy(config, genesis, policy, members)
    _check_keys(config, genesis, members.get(config.name), cosigner_key, log_key)
    if not has_data:
        _check_log_key(config, genesis, policy, log_key, None)
    _check_next(config, genesis, log_key, log_key_next)
    further_policy, further_keys = _further(config, genesis)
    return ValidatorIdentity(
        genesis=genesis,
        genesis_raw=raw,
        network=sha256(raw).digest(),
        policy=policy,
        cosigner_key=cosigner_key,
        log_key=log_key,
        log_key_next=log_key_next,
        cas=cas,
        membership=Membership(configuration_of(registers[0])),
        notes=notes,
        further_policy=further_policy,
        majority=trust is not None and trust.majority,
        further_keys=further_keys,
        key_history=None if trust is None else trust.history,
    )


def check_against_own_data(
    config: ValidatorConfig, identity: ValidatorIdentity, roster: Roster, keys: AuthorityKeys
) -> None:
    """Check the policy file and the log key against all changes that the validator knows. Raises ConfigError."""
    _check_policy(config, identity.genesis, identity.policy, roster.former())
    _check_log_key(config, identity.genesis, identity.policy, identity.log_key, keys)


def _known_changes(config: ValidatorConfig, genesis: Genesis) -> tuple[tuple[bytes, ...], list[MembershipRegister]]:
    if config.membership is None:
        return (), [MembershipRegister.of_genesis(genesis)]
    try:
        notes = split_chain(_read(config.membership))
        return tuple(notes), verify_chain(genesis, notes)
    except LedgerError as error:
        raise ConfigError(f"{config.membership}: the membership changes are invalid: {error}") from error


def _policy(config: ValidatorConfig, genesis: Genesis) -> tuple[Policy, TrustFile | None]:
    """Return the plain policy of the file and, if it is a trust file, that file."""
    try:
        policy = parse_policy(_read(config.policy))
    except LedgerError as error:
        raise ConfigError(f"{config.policy}: is not a policy: {error}") from error
    if not isinstance(policy, TrustPolicy):
        return policy, None
    if policy.genesis != genesis:
        raise ConfigError(f"{config.policy}: is the trust file of another network than {config.genesis}")
    return TrustPolicy(replace(policy.trust, further=False)).periods()[0], policy.trust


def _check_policy(config: ValidatorConfig, genesis: Genesis, policy: Policy, members: Mapping[str, Member]) -> None:
    known = {member.cosigner_key for member in members.values()}
    if not known.issuperset(witness.key.public_key for witness in policy.witnesses):
        raise ConfigError(
            f"{config.policy}: names a witness that is not a validator of this network, as far as this validator "
            "knows. Put the earlier file back, or use an updated trust file (comity trust update)"
        )
    if policy.quorum == "none":
        raise ConfigError(f"{config.policy}: quorum: expected both authorities, got none")
    for authority in genesis.authorities:
        others = [member.name for member in members.values() if member.party != authority.name]
        if policy.quorum_met_by(others):
            raise ConfigError(f"{config.policy}: quorum: is met without {authority.name}")


def _further(config: ValidatorConfig, genesis: Genesis) -> tuple[Policy | None, tuple[SubtreeCosigner, ...]]:
    """Load the policy for extra cosignatures, and our own keys for them."""
    files = {
        "ml_dsa": (config.ml_dsa_key, MlDsaCosigner),
        "sm2": (config.sm2_key, Sm2Cosigner),
        "gost": (config.gost_key, GostCosigner),
    }
    if config.further is None:
        for name, (file, _) in files.items():
            if file is not None:
                raise ConfigError(
                    f"{config.path}: keys.{name}: expected a [further] table with it, if only an empty one"
                )
        return None, ()
    # Reading a key already computes with its secret.
    if faults := "; ".join(missing_libraries(config)):
        raise ConfigError(f"{config.path}: {faults}")
    policy = None if config.further.policy is None else _further_policy(config.further.policy, genesis)
    keys = []
    for file, kind in files.values():
        if file is None:
            continue
        try:
            key = kind.from_pem(_read(file))
        except LedgerError as error:
            raise ConfigError(f"{file}: is not a valid {kind.name} private key: {error}") from error
        if policy is not None and all(witness.key != key.verifier(config.name) for witness in policy.witnesses):
            raise ConfigError(
                f"{config.further.policy}: expected a witness line with the vkey of {file} for {config.name}"
            )
        keys.append(key)
    return policy, tuple(keys)


def _further_policy(path: Path, genesis: Genesis) -> Policy:
    try:
        policy = parse_policy(_read(path))
    except LedgerError as error:
        raise ConfigError(f"{path}: is not a policy: {error}") from error
    if isinstance(policy, TrustPolicy):
        raise ConfigError(f"{path}: is a trust file: leave further.policy out to use the agreed extra cosigners")
    if not any(log.key.name == genesis.origin for log in policy.logs):
        raise ConfigError(f"{path}: expected a log line of {genesis.origin}")
    if not extra_cosigners(policy):
        raise ConfigError(
            f"{path}: expected a witness with an ML-DSA-44, SM2 or GOST vkey or with a url: nobody could be asked"
        )
    for witness in policy.witnesses:
        if witness.url is not None and not witness.url.startswith(("https://", "http://")):
            raise ConfigError(f"{path}: witness {witness.name}: expected a url of https or http, got {witness.url!r}")
    return policy


def _check_members(config: ValidatorConfig, genesis: Genesis, members: Mapping[str, Member]) -> None:
    """Check the configured peers against the registers: a peer with a wrong name could never be reached."""
    configured = {peer.name: peer.authority for peer in config.peers}
    # A validator that is in no register is a newcomer, to be added by a later change.
    if config.name in members:
        configured[config.name] = config.authority
    known = {name: member.party for name, member in members.items()}
    if configured.items() - known.items():
        raise ConfigError(
            f"{config.path}: peers: expected validators of the genesis record or of {config.membership or 'a change'}, "
            f"{sorted(known)}, each with its authority, got {sorted(configured)}"
        )
    if config.membership is None and config.name in known and configured != known:
        raise ConfigError(
            f"{config.path}: peers: expected the validators of the genesis record, {sorted(known)}, "
            f"got {sorted(configured)}"
        )
    entries = {authority.name: authority for authority in config.authorities}
    names = {authority.name for authority in genesis.authorities}
    # A member of a neutral party also has that party's CA in its configuration.
    if entries.keys() - {config.authority} != names - {config.authority}:
        raise ConfigError(f"{config.path}: authorities: are not those of the genesis record")


def _cas(config: ValidatorConfig, genesis: Genesis) -> dict[str, dict[bytes, bytes]]:
    """Load each party's CA certificates, keyed by their hash."""
    of_genesis = {authority.name: authority.ca_sha256 for authority in genesis.authorities}
    cas: dict[str, dict[bytes, bytes]] = {}
    for entry in config.authorities:
        path = entry.ca_certificate
        try:
            found = certificates_by_sha256(_read(path))
        except ValueError as error:
            raise ConfigError(f"{path}: is not a certificate: {error}") from error
        expected = of_genesis.get(entry.name)
        if expected is not None and expected not in found and entry.ca_sha256 not in found:
            raise ConfigError(
                f"{path}: is not the CA of {entry.name} that the genesis record names. If that CA has been "
                "replaced, confirm the new one's SHA-256 with the other operators and set it as ca_sha256 of "
                "that authority"
            )
        cas[entry.name] = found
    return cas


def _check_keys(
    config: ValidatorConfig,
    genesis: Genesis,
    member: Member | None,
    cosigner_key: NoteSigner | None,
    log_key: NoteSigner | None,
) -> None:
    authority = next((each for each in genesis.authorities if each.name == config.authority), None)
    if authority is None:
        if cosigner_key is not None or log_key is not None:
            raise ConfigError(
                f"{config.path}: keys: {config.authority} is neutral: expected no cosigner and no log key"
            )
        return
    if cosigner_key is None:
        raise ConfigError(f"{config.path}: keys.cosigner: is missing")
    if log_key is None and (member is None or member.role is Role.VOTER):
        raise ConfigError(f"{config.path}: keys.log: is missing: only an observer may omit it")
    if member is not None and member.cosigner_key != cosigner_key.public_key:
        raise ConfigError(f"{config.cosigner_key}: is not the key of {config.name} in the genesis record or its change")


def _check_log_key(
    config: ValidatorConfig, genesis: Genesis, policy: Policy, log_key: NoteSigner | None, keys: AuthorityKeys | None
) -> None:
    """Refuse a log key that is not this authority's. `keys`: those of the validator's ledger, once that is open."""
    if log_key is None:
        return
    owners = {log.key.public_key: config.authority for log in policy.logs if log.key.name == genesis.origin}
    owners |= {each.log_key: each.name for each in genesis.authorities}
    if keys is not None:
        owners |= {each.value: each.authority for tenures in keys.log_keys.values() for each in tenures}
        owners |= {each.value: each.authority for each in keys.log_keys_waiting}
    # A newcomer's key may be newer than its copy of the ledger. It signs with it only where the key is valid.
    is_founder = config.name in MembershipRegister.of_genesis(genesis).members
    if owners.get(log_key.public_key, None if is_founder else config.authority) != config.authority:
        raise ConfigError(
            f"{config.log_key}: is not the log key of {config.authority} in the genesis record, nor one that "
            f"{config.policy} or this validator's ledger names. If the key is newer than both, give it as "
            "keys.log_next, or use an updated trust file as the policy (comity trust update)"
        )


def _check_next(
    config: ValidatorConfig, genesis: Genesis, log_key: NoteSigner | None, log_key_next: NoteSigner | None
) -> None:
    if log_key_next is None:
        return
    if log_key is None:
        raise ConfigError(f"{config.path}: keys.log_next: expected keys.log too, the key that is in force until then")
    if log_key_next.public_key == log_key.public_key:
        raise ConfigError(f"{config.log_key_next}: is the same key as {config.log_key}")
    if any(each.log_key == log_key_next.public_key for each in genesis.authorities if each.name != config.authority):
        raise ConfigError(f"{config.log_key_next}: is the log key of another authority")


def _key(place: KeyLocation) -> NoteSigner:
    """Load a signing key. Raises KeyUnavailable while its hardware token is unavailable, otherwise ConfigError."""
    try:
        return NoteSigner.of(private_key(place))
    except OSError as error:
        raise ConfigError(f"{place}: cannot be read: {error.strerror or error}") from error
    except (LedgerError, PinRefused) as error:
        raise ConfigError(f"{place}: is not a usable Ed25519 private key: {error}") from error
    except ModuleNotFoundError as error:
        raise ConfigError(f"{place}: needs {error.name}, which comes with the extra `pkcs11` of comity") from error
