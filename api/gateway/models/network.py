"""Response models for the network: its status, members, evidence and governance."""

from typing import Any, Literal

from pydantic import Field

from comity._api.gateway.models.records import Hex32, Model


class AuthorityHealth(Model):
    """The health of one authority, as this gateway's validators see it."""

    name: str
    country: str
    reachable: bool
    validators_reachable: list[str]
    validators_missing: list[str]
    last_cosigned_size: int
    last_cosigned_at_s: int
    cosigners_needed: int = Field(default=0, description="How many of its validators finality needs; 0 if unknown.")


class PeerConnection(Model):
    """A validator's connection to another one."""

    validator: str
    direction: str = Field(description="Who dialled: `both`, `outgoing` (this validator), `incoming` or `none`.")
    round_trip_ms: float | None = Field(description="The current round trip, queues included; null if unknown.")
    sent_bytes: int = Field(description="Since the validator started, without TLS and TCP headers.")
    received_bytes: int


class ValidatorHealth(Model):
    """The health of one of this gateway's own validators."""

    name: str
    reachable: bool
    ready: bool
    leader: str
    size: int
    final_size: int
    halted: str
    state: str = Field(default="", description="Its state as a sentence; empty if it does not respond.")
    peers: list[PeerConnection] = Field(default=[], description="Its connections to the other validators.")


class ProtocolSpoken(Model):
    """The range of peer protocol versions that a validator supports; 0 to 0 if it is not known yet."""

    validator: str
    lowest: int
    highest: int
    release: str
    refusal: str = Field(description="Why this validator ignores it: they have no protocol version in common.")


class EndingDocument(Model):
    """A certificate or key that expires within 90, 30 or 7 days. `within_days` is 0 if it has expired."""

    what: str
    code: str = Field(
        description="What expires, as a code for programs: `certificate`, `ca_certificate`, `key` and others."
    )
    whose: str
    ends_ms: int
    within_days: int


class FurtherCosigner(Model):
    """An extra cosigner. Finality does not need its cosignature, but a verifier may require it."""

    name: str = Field(description="Its name in the policy for extra cosignatures.")
    size: int = Field(description="The largest size that it is known to have cosigned; 0 if none.")
    time_s: int = Field(description="Its own time when it signed, Unix seconds; 0 if it did not state one.")
    trouble: str = Field(description="Its last problem, in words; empty if it has none.")


class FurtherHealth(Model):
    """How far the extra cosigners are behind. `/v1/further` has their checkpoint."""

    size: int = Field(description="Entries in the newest checkpoint that satisfies the policy for extra cosignatures.")
    lag_ms: int = Field(
        description="How long the oldest final entry that it does not include has been waiting; 0 if none."
    )
    cosigners: list[FurtherCosigner]


class UnreachableValidator(Model):
    """A validator to which a node of this authority has no connection."""

    validator: str
    reason: str


class ProgramHealth(Model):
    """A program of the post whose metrics this gateway reads."""

    name: str
    reachable: bool
    release: str = Field(description="Empty for a validator, and for a program that has not answered.")


class ConditionDocument(Model):
    """Something that is wrong, and what to do about it. docs/reference/conditions.md lists the codes."""

    code: str
    severity: str = Field(description="`error`, `warning` or `advice`.")
    subject: str = Field(description="The node or thing concerned; empty for the whole network.")
    cause: str
    remedy: str


StateCode = Literal[
    "ready",
    "waiting_for_authority",
    "waiting_for_majority",
    "waiting_for_cosignature",
    "no_leader",
    "leader_not_believed",
    "catching_up",
    "catching_up_by_snapshot",
    "disk_trouble",
    "disk_slow",
    "clock_differs",
    "release_not_understood",
    "peer_cut_off",
    "peer_outvoted",
    "place_not_confirmed",
    "signs_nothing_yet",
    "key_unavailable",
    "not_admitted",
    "not_a_member",
    "removed",
    "halted",
    "no_validator",
    "holds_not_current",
    "unknown",
]


class NetworkStatus(Model):
    """The status of the network. `state` describes it in a sentence."""

    origin: str
    gateway: str
    authority: str
    release: str = Field(default="", description="The release that this gateway runs.")
    token_audience: str = Field(description="The value of `aud` in a token for this gateway.")
    genesis_sha256: str | None = Field(
        default=None,
        description="SHA-256 of the genesis record, in hex, to which statements and tokens are bound. Null until the "
        "gateway has reached a validator.",
    )
    state: str
    state_code: StateCode = Field(description="Code of the sentence with which `state` begins, for translations.")
    ready: bool
    conditions: list[ConditionDocument] = Field(default=[], description="What is wrong, the most severe first.")
    size: int
    height: int
    final_size: int
    final_lag_ms: int
    authorities: list[AuthorityHealth]
    validators: list[ValidatorHealth]
    programs: list[ProgramHealth] = Field(default=[], description="The programs that this gateway watches.")
    protocol_effective: int = Field(description="The highest protocol version that every validator knows.")
    protocols: list[ProtocolSpoken]
    endings: list[EndingDocument] = Field(description="Certificates and keys that expire soon, the earliest first.")
    evidence: list[str] = Field(
        description="Signatures that contradict each other, in words; `/v1/evidence` has the bundles."
    )
    releases_needed: list[str] = Field(
        description="Upcoming contract versions that the validator's release does not have."
    )
    further: FurtherHealth | None = Field(description="How far the extra cosigners are behind; null if there are none.")
    unreachable: list[UnreachableValidator] = Field(description="Validators to which there is no connection, and why.")


class CheckpointDocument(Model):
    """The newest checkpoint that both authorities cosigned."""

    origin: str
    size: int
    root: Hex32
    note: str = Field(description="The signed note (C2SP tlog-checkpoint), as `/log/checkpoint` serves it.")


class FurtherDocument(Model):
    """The extra cosigners, and the newest checkpoint that satisfies their policy."""

    size: int
    note: str | None = Field(
        description="The signed note, as `/log/further/checkpoint` serves it; null if there is none yet."
    )
    cosigners: list[FurtherCosigner]


class EvidenceRow(Model):
    """One bundle of evidence. `words` is the validators' description; `comity evidence verify` checks it
    independently.
    """

    id: Hex32
    claim: str
    words: str
    size_bytes: int
    validators: list[str] = Field(description="Which of this authority's validators have it.")


class EvidenceList(Model):
    """The bundles that this authority's validators have made, by id."""

    evidence: list[EvidenceRow]


class Health(Model):
    """Whether the process is alive (`/healthz`) or ready to serve (`/readyz`)."""

    status: Literal["ok", "unavailable"]
    detail: str
    conditions: list[ConditionDocument] = Field(default=[], description="In `/readyz`: as in `/v1/status`.")


class MemberDocument(Model):
    """A member of the Raft cluster."""

    name: str
    party: str = Field(description="An authority, or a neutral party.")
    role: Literal["voter", "witness", "observer"]
    address: str = Field(description="Empty for a founding member: its address is in each operator's configuration.")
    reachable: bool
    leader: bool
    size: int = Field(description="Entries that it has executed, by its last report.")
    behind: int = Field(description="How many entries fewer it has executed than the answering validator.")


class MembershipDocument(Model):
    """The current membership of the Raft cluster, with its signed changes."""

    number: int = Field(description="Number of changes since the beginning.")
    digest: Hex32
    text: str
    committed: bool
    joint: bool = Field(description="A change is in progress, and the old members must still agree.")
    members: list[MemberDocument]
    changes: list[str]
    pending_steps: list[str] = Field(
        [], description="A `distrust` step for each signing key that the ledger has retired."
    )
    key_history_stale: bool = Field(False, description="The trust file lacks a change of validators or keys.")


class SinceDocument(Model):
    """The proposal and block that brought a setting into force."""

    proposal: str
    height: int
    time_ms: int
    statement: Hex32


class ParameterDocument(Model):
    """A governed parameter. Limits are null where it is text."""

    name: str
    value: int | str
    default: int | str
    lowest: int | None = None
    highest: int | None = None
    meaning: str
    since: SinceDocument | None = None
    pending: str | None = None


class ParametersDocument(Model):
    """All governed parameters, in the state after `size` entries."""

    size: int
    parameters: list[ParameterDocument]


class CorridorCountry(Model):
    """A country of the corridor. Its preferred language comes first."""

    code: str
    utc_offset_min: int
    languages: list[str]


class CorridorPost(Model):
    """A border post. `place` is its spelling in a statement; `position` is latitude and longitude in micro-degrees."""

    code: str
    country: str
    place: str
    names: dict[str, str]
    position: list[int] | None
    faces: list[str]


class CorridorRoute(Model):
    """The fields of `escort.plan` for one route in one direction."""

    exit_post: str
    entry_post: str
    route: list[str]
    corridor_m: int
    limit_to_border_s: int
    limit_to_destination_s: int


class CorridorDocument(Model):
    """The corridor in force. `agreed` is false if the ledger has only the parameters `posts` and `zones`."""

    agreed: bool
    countries: list[CorridorCountry]
    posts: list[CorridorPost]
    routes: list[CorridorRoute]


class ContractInForce(Model):
    """A contract of this network, and the version in force."""

    name: str
    version: int
    versions_here: list[int] = Field(description="Versions that this gateway's program has.")
    since: SinceDocument | None = None
    pending: str | None = None


class LegalBasisDate(Model):
    """The first day on which a legal basis applies, and the first day on which it no longer does."""

    effective: str
    until: str | None = None


class LegalBasisDocument(Model):
    """An entry in the register of legal bases. A removed entry has no date."""

    agreement: str
    article: str
    effective: str | None = None  # the latest start date without an end date
    dates: list[LegalBasisDate] = Field([])


class AuthorityKeyDocument(Model):
    """A log key or the SHA-256 of a CA certificate, with its period of validity."""

    authority: str
    kind: Literal["log_key", "ca"]
    value: str
    from_height: int
    until_height: int | None = None
    until_ms: int | None = None
    proposal: str | None = None
    waiting: bool


class FurtherCosigners(Model):
    """The extra cosigners that both authorities have agreed on."""

    cosigners: list[str] = Field(description="Their names in the text.")
    text: str = Field(description="`witness`, `group` and `quorum` lines of a C2SP policy.")
    from_height: int
    proposal: str


class OutdatedContracts(Model):
    """What the ledger lacks for this release's lanes, connectors, forms and commands."""

    versions: dict[str, int] = Field(description="By contract, the version to activate.")
    kinds: list[str] = Field(description="The statements that forms and commands do not sign until then.")


class GovernanceDocument(Model):
    """The open and approved proposals, and the contracts, legal bases and keys in force."""

    size: int
    authorities: list[str]
    open: list[dict[str, Any]]
    approved: list[dict[str, Any]]
    contracts: list[ContractInForce]
    outdated: OutdatedContracts | None = Field(default=None, description="null if the ledger lacks no version.")
    legal_basis: list[LegalBasisDocument]
    keys: list[AuthorityKeyDocument]
    further_cosigners: FurtherCosigners | None = Field(default=None, description="null if none are agreed on.")
    missing: list[str]
    supported_versions: dict[str, int] = Field(
        default={}, description="By contract, the highest version that the validators which finality needs all have."
    )
    activated_together: list[dict[str, int]] = Field(
        default=[], description="Groups of contract versions that belong in one proposal."
    )


class ChangeReply(Model):
    """The result of a membership change."""

    state: Literal["committed", "proposed"]
    number: int
    detail: str
