"""The kinds of change that the authorities can approve: the topic, preconditions and effect of each.

Guarantees: a change names the value that it replaces (`from`). It is rejected if another value is in force, or if
another approved change on the same topic is pending, so an approver knows exactly what changes. A change cannot fail
when it takes effect: everything it needs was checked and reserved at approval.

Never change these rules in a released version of `governance`, not even a limit or the list of parameters: two releases
would decide the same proposal differently. Add a new contract version instead.
"""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Any

from comity._contracts.governance import document_changes
from comity._contracts.governance.extra_cosigners import EXTRA_COSIGNERS_KEY, TOPIC, agreed_text, fingerprint
from comity._contracts.governance.legal_basis import (
    MAX_DATES,
    legal_basis_date,
    legal_basis_key,
    legal_basis_periods,
    periods_after_change,
    put_legal_basis,
    put_legal_basis_periods,
)
from comity._contracts.governance.record import (
    CONTRACT_LIST,
    Change,
    authorities,
    contract_version,
    last_change_key,
    load_proposal,
    network_hash,
    pending_key,
)
from comity._contracts.kernel.machine import Context
from comity._contracts.kernel.official_time import local_date, parse_zones
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import (
    PARAMETERS,
    check_parameter,
    decode_parameter,
    encode_parameter,
    find_contradiction,
    parameter_key,
    with_derived,
)
from comity._contracts.kernel.released_tables import KEY_ALGORITHMS_1
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import (
    ACTIVE,
    MAX_KEYS,
    REVOKED,
    EnrolledKey,
    Participant,
    authority_key,
    key_index_key,
    load_authority,
    load_participant,
    participant_key,
)
from comity._ledger.algorithms import EDDSA, PublicKey
from comity._ledger.cbor import encode
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.tlog.agreed_cosigners import parse_agreed
from comity._ledger.tlog.membership import parse_change

Fields = Mapping[str, Any]

# Every release supports all earlier versions, so a network that is further behind upgrades in steps.
MAX_VERSIONS_AHEAD = 8

# Values that two authorities must not share: the kind of change, and the field with the new value.
_UNIQUE_PER_AUTHORITY = {"registrar_key": "key", "log_key": "to", "ca": "to"}


@dataclass(frozen=True, slots=True)
class ChangeContext:
    """The context in which an approved change takes effect."""

    working: WorkingSet
    proposal: str
    statement: bytes  # id of the proposing statement
    by: str
    time_ms: int
    height: int
    proposed_ms: int = 0  # defaults to `time_ms`


@dataclass(frozen=True, slots=True)
class ChangeKind:
    """The rules for one kind of change. `refusal` checks a single change against the state, and never writes."""

    fields: tuple[str, ...]
    topic: Callable[[Fields], str]
    refusal: Callable[[Context, Fields], Outcome | None]
    effect: Callable[[ChangeContext, Fields], None]


def change_of(entry: Mapping[str, Any]) -> Change:
    """Convert a change from its payload form to its record form."""
    kind = next(iter(entry))
    return (kind, *(entry[kind].get(name) for name in KINDS[kind].fields))


def fields_of(change: Change) -> Fields:
    return dict(zip(KINDS[str(change[0])].fields, change[1:], strict=True))


def kind_of(change: Change) -> ChangeKind:
    return KINDS[str(change[0])]


def topic_of(change: Change) -> str:
    return kind_of(change).topic(fields_of(change))


def topics_of(changes: Iterable[Change]) -> tuple[str, ...]:
    return tuple(topic_of(change) for change in changes)


def changes_refusal(ctx: Context, changes: tuple[Change, ...]) -> Outcome | None:
    """Return the outcome that prevents proposing or approving these changes now, or None."""
    topics = topics_of(changes)
    if len(set(topics)) != len(topics):
        return Outcome.CHANGE_TWICE
    if any(ctx.working.row(pending_key(topic)) is not None for topic in topics):
        return Outcome.CHANGE_PENDING
    for change in changes:
        refusal = kind_of(change).refusal(ctx, fields_of(change))
        if refusal is not None:
            return refusal
    strict = _is_strict_about_keys(ctx.working)
    if _shares_key_between_authorities(ctx.working, changes) or (strict and _reuses_log_key(ctx.working, changes)):
        return Outcome.GOVERNED_KEY_TAKEN
    return contradiction(ctx.working, changes, find_contradiction)


def _pending_change(working: WorkingSet, topic: str) -> Change | None:
    """Return the approved change on this topic that has not taken effect yet, or None."""
    row = working.row(pending_key(topic))
    proposal = None if row is None else load_proposal(working, str(row[0]))
    changes = () if proposal is None else proposal.changes
    return next((change for change in changes if topic_of(change) == topic), None)


def _shares_key_between_authorities(working: WorkingSet, changes: tuple[Change, ...]) -> bool:
    """Return whether these and the pending changes would give two authorities the same key or CA.

    Current values are compared by each kind's `refusal`.
    """
    for kind, field in _UNIQUE_PER_AUTHORITY.items():
        waiting = (_pending_change(working, f"{kind}/{name}") for name in authorities(working))
        given = [fields_of(each)[field] for each in (*changes, *waiting) if each is not None and each[0] == kind]
        if len(set(given)) != len(given):
            return True
    return False


def _reuses_log_key(working: WorkingSet, changes: tuple[Change, ...]) -> bool:
    """Return whether these changes would make a log key also a key of a registrar or another participant."""
    new = [(each[0], fields_of(each)) for each in changes]
    log_keys = {fields["to"] for kind, fields in new if kind == "log_key"}
    registrars = {PublicKey.from_cose_key(fields["key"]).material for kind, fields in new if kind == "registrar_key"}
    kids = (kid for each in log_keys for kid in PublicKey.from_material(EDDSA, each).kids)
    if any(working.row(key_index_key(kid)) is not None for kid in kids):
        return True
    for name in authorities(working) if registrars else ():
        authority, waiting = load_authority(working, name), _pending_change(working, f"log_key/{name}")
        log_keys |= set() if authority is None else {authority.log_key}
        log_keys |= set() if waiting is None else {fields_of(waiting)["to"]}
    return not registrars.isdisjoint(log_keys)


def contradiction(
    working: WorkingSet, changes: tuple[Change, ...], find: Callable[[Callable[[str], int | str]], str | None]
) -> Outcome | None:
    """Check that the new parameter values are consistent with both the current and the pending values of the others.

    Both matter, because a pending change has its own height and may be withdrawn. A contradiction that these changes do
    not touch, such as one in the genesis record, does not block them.
    """
    new = {change[1]: _parameter_value(change[3]) for change in changes if change[0] == "parameter"}
    concerned = False

    def now(name: str) -> int | str:
        nonlocal concerned
        concerned = concerned or name in new
        return new[name] if name in new else parameter_value(working, name)

    def later(name: str) -> int | str:
        waiting = None if name in new else _pending_change(working, f"parameter/{name}")
        return now(name) if waiting is None else _parameter_value(waiting[3])

    wrong = find(now) or find(later)
    return Outcome.PARAMETERS_CONTRADICT if wrong and concerned else None


# Parameters.


def _parameter_value(value: object) -> int | str:
    if not isinstance(value, int | str):
        raise TypeError(f"parameter value: expected an integer or text, got {type(value).__name__}")
    return value


def parameter_value(working: WorkingSet, name: str) -> int | str:
    row = working.row(parameter_key(name))
    return PARAMETERS[name].default if row is None else decode_parameter(encode(row))


def _parameter_refusal(ctx: Context, change: Fields) -> Outcome | None:
    name = change["name"]
    if name not in PARAMETERS or not _is_introduced(ctx.working, name):
        return Outcome.PARAMETER_UNKNOWN
    try:
        check_parameter(name, change["to"])
    except Misuse:
        return Outcome.PARAMETER_OUT_OF_LIMITS
    if name == "zones" and contract_version(ctx.working, "governance") >= 3:
        without = countries(ctx.working) - {country for country, _ in parse_zones(change["to"])}
        if without:
            ctx.detail = (
                f"parameter zones: expected also {', '.join(sorted(without))}, whose days would be those of UTC"
            )
            return Outcome.PARAMETER_OUT_OF_LIMITS
    return _replacement_refusal(parameter_value(ctx.working, name), change)


def countries(working: WorkingSet) -> set[str]:
    """Return the countries of the governing authorities."""
    found = (load_authority(working, name) for name in authorities(working))
    return {each.country for each in found if each is not None}


def _is_introduced(working: WorkingSet, name: str) -> bool:
    """Return whether the contract version that introduced a parameter is in force. Until then, it is unknown."""
    since = PARAMETERS[name].since
    return since is None or contract_version(working, since[0]) >= since[1]


def _parameter_effect(effect: ChangeContext, change: Fields) -> None:
    for name, value in with_derived({change["name"]: _parameter_value(change["to"])}).items():
        effect.working.put(parameter_key(name), parameter_row(value))


def parameter_row(value: int | str) -> tuple[int | str, ...]:
    """Return a parameter's record as a row, which encodes to the same bytes as `encode_parameter`."""
    row: tuple[int | str, ...] = (1, value)
    if encode(row) != encode_parameter(value):
        raise TypeError("a parameter's row and record encodings differ")
    return row


def _replacement_refusal(present: object, change: Fields) -> Outcome | None:
    if change["from"] != present or type(change["from"]) is not type(present):
        return Outcome.CHANGE_SUPERSEDED
    return Outcome.CHANGE_WITHOUT_EFFECT if change["to"] == present else None


# Contracts.


def _contract_refusal(ctx: Context, change: Fields) -> Outcome | None:
    """Check a version change without consulting the catalogue, so that all releases give the same outcome."""
    present = contract_version(ctx.working, change["name"])
    if change["from"] != present:
        return Outcome.CHANGE_SUPERSEDED
    # Since version 3, a typing error cannot jump to a version so high that no later upgrade is possible.
    highest = present + MAX_VERSIONS_AHEAD if contract_version(ctx.working, "governance") >= 3 else change["to"]
    if present < change["to"] <= highest:
        return None
    ctx.detail = f"contract {change['name']}: expected a version above {present}, at most {MAX_VERSIONS_AHEAD} ahead"
    return Outcome.CONTRACT_VERSION_NOT_HIGHER


def _contract_effect(effect: ChangeContext, change: Fields) -> None:
    working, name = effect.working, change["name"]
    working.put(f"contract/{name}", (change["to"],))
    row = working.row(CONTRACT_LIST) or ()
    others = [row[index : index + 3] for index in range(0, len(row), 3) if row[index] != name]
    working.put(
        CONTRACT_LIST, tuple(value for entry in (*others, (name, change["to"], change["release"])) for value in entry)
    )


# An authority's keys.


def _registrar_refusal(ctx: Context, change: Fields) -> Outcome | None:
    registrar = _registrar(ctx.working, change["authority"])
    if registrar is None:
        return Outcome.GOVERNED_AUTHORITY_UNKNOWN
    old = registrar.key(change["from"])
    if old is None or old.state == REVOKED or old.expired(ctx.time_ms):
        return Outcome.CHANGE_SUPERSEDED
    strict = _is_strict_about_keys(ctx.working)
    try:
        key = (PublicKey.from_canonical_cose_key if strict else PublicKey.from_cose_key)(change["key"])
    except Malformed:
        return Outcome.GOVERNED_KEY_MALFORMED
    if key.alg not in KEY_ALGORITHMS_1:
        return Outcome.GOVERNED_KEY_MALFORMED
    taken = any(ctx.working.row(key_index_key(kid)) is not None for kid in (key.kids if strict else (key.kid,)))
    return Outcome.GOVERNED_KEY_TAKEN if taken else None


def _is_strict_about_keys(working: WorkingSet) -> bool:
    """Return whether keys must be canonical and have a single purpose, as they must since version 3."""
    return contract_version(working, "governance") >= 3


def _registrar(working: WorkingSet, name: str) -> Participant | None:
    authority = load_authority(working, name)
    return None if authority is None else load_participant(working, authority.registrar)


def reserve_keys(working: WorkingSet, changes: Iterable[Change]) -> None:
    """Reserve a registrar's new key at approval, so that nobody else can enrol it before it takes effect."""
    for change in changes:
        if change[0] == "registrar_key":
            fields = fields_of(change)
            registrar = _registrar(working, fields["authority"])
            if registrar is not None:
                working.put(key_index_key(PublicKey.from_cose_key(fields["key"]).kid), (registrar.id,))


def _registrar_effect(effect: ChangeContext, change: Fields) -> None:
    registrar = _registrar(effect.working, change["authority"])
    if registrar is None:
        raise LookupError(f"authority {change['authority']} has no registrar")
    public = PublicKey.from_cose_key(change["key"])
    end_ms = effect.time_ms + (change["overlap_s"] or 0) * 1000
    keys = []
    for old in registrar.keys:
        if old.kid == change["from"] and (old.valid_until_ms is None or old.valid_until_ms > end_ms):
            old = replace(old, valid_until_ms=end_ms, since_ms=effect.time_ms, by=effect.by, statement=effect.statement)
        keys.append(old)
    for old in tuple(keys):
        if len(keys) >= MAX_KEYS and (old.state == REVOKED or old.expired(effect.time_ms)):
            keys.remove(old)
    keys.append(
        EnrolledKey(
            kid=public.kid,
            alg=public.alg,
            cose_key=public.cose_key,
            valid_from_ms=effect.time_ms,
            valid_until_ms=None,
            state=ACTIVE,
            since_ms=effect.time_ms,
            by=effect.by,
            statement=effect.statement,
        )
    )
    effect.working.put(participant_key(registrar.id), replace(registrar, keys=tuple(keys)))


def _authority_refusal(field: str) -> Callable[[Context, Fields], Outcome | None]:
    def refusal(ctx: Context, change: Fields) -> Outcome | None:
        authority = load_authority(ctx.working, change["authority"])
        if authority is None:
            return Outcome.GOVERNED_AUTHORITY_UNKNOWN
        for name in authorities(ctx.working):
            other = load_authority(ctx.working, name)
            if name != authority.name and other is not None and getattr(other, field) == change["to"]:
                return Outcome.GOVERNED_KEY_TAKEN
        if field == "log_key":
            try:
                PublicKey.from_material(EDDSA, change["to"])
            except Malformed:
                return Outcome.GOVERNED_KEY_MALFORMED
        return _replacement_refusal(getattr(authority, field), change)

    return refusal


def _authority_effect(field: str, topic: str) -> Callable[[ChangeContext, Fields], None]:
    def effect_of(effect: ChangeContext, change: Fields) -> None:
        authority = load_authority(effect.working, change["authority"])
        if authority is None:
            raise LookupError(f"authority {change['authority']} does not exist")
        until_ms = effect.time_ms + (change["overlap_s"] or 0) * 1000
        effect.working.put(overlap_key(topic, authority.name), (change["from"].hex(), until_ms))
        changed = {field: change["to"]}
        effect.working.put(authority_key(authority.name), replace(authority, **changed))

    return effect_of


def overlap_key(topic: str, authority: str) -> str:
    """Return the state key of the previous `log_key` or `ca` value and its expiry time."""
    return f"governed/overlap/{topic}/{authority}"


# The legal basis.


def _has_several_dates(working: WorkingSet) -> bool:
    """Return whether an article may have several dates, as it may since version 3."""
    return contract_version(working, "governance") >= 3


def _legal_basis_refusal(ctx: Context, change: Fields) -> Outcome | None:
    if _has_several_dates(ctx.working):
        return _dates_refusal(ctx, change)
    present = legal_basis_date(ctx.working, change["agreement"], change["article"])
    if (change["from"] or "") != present:
        return Outcome.CHANGE_SUPERSEDED
    return Outcome.CHANGE_WITHOUT_EFFECT if (change["to"] or "") == present else None


def _dates_refusal(ctx: Context, change: Fields) -> Outcome | None:
    """Check a change of dates. `from` must be an open-ended date, or absent to add another date."""
    tenures = legal_basis_periods(ctx.working, change["agreement"], change["article"])
    if change["from"] is not None and (change["from"], "") not in tenures:
        return Outcome.CHANGE_SUPERSEDED
    proposed_ms = ctx.time_ms if ctx.record is None else ctx.record.approvals[0].time_ms
    after = _dates_after(ctx.working, change, proposed_ms)
    if after == tenures:
        return Outcome.CHANGE_WITHOUT_EFFECT
    open_after, open_before = (sum(not until for _, until in each) for each in (after, tenures))
    return Outcome.LEGAL_BASIS_DATE_LIMIT_REACHED if open_after > max(open_before, MAX_DATES) else None


def _dates_after(working: WorkingSet, change: Fields, proposed_ms: int) -> tuple[tuple[str, str], ...]:
    """Return the dates after the change, evaluated as of the day of the proposal, which is what both sides approved."""
    tenures = legal_basis_periods(working, change["agreement"], change["article"])
    before = change["from"]
    has_begun = before is not None and before <= _latest_day(working, proposed_ms)
    return periods_after_change(tenures, before, change["to"], has_begun)


def _latest_day(working: WorkingSet, time_ms: int) -> str:
    """Return the latest local date of any authority, since a basis that has begun there may have been cited."""
    zones = parse_zones(str(parameter_value(working, "zones")))
    return max(local_date(country, time_ms, zones) for country in countries(working))


def _legal_basis_effect(effect: ChangeContext, change: Fields) -> None:
    agreement, article = change["agreement"], change["article"]
    if _has_several_dates(effect.working):
        tenures = _dates_after(effect.working, change, effect.proposed_ms or effect.time_ms)
        put_legal_basis_periods(effect.working, agreement, article, tenures)
        return
    put_legal_basis(effect.working, agreement, article, change["to"] or "")


# The membership.


def _membership_refusal(ctx: Context, change: Fields) -> Outcome | None:
    try:
        parsed = parse_change(change["change"])
    except Malformed:
        return Outcome.MEMBERSHIP_CHANGE_MALFORMED
    if parsed.network.hex() != network_hash(ctx.working):
        return Outcome.MEMBERSHIP_CHANGE_OF_OTHER_NETWORK
    last = last_membership_number(ctx.working)
    # Since version 3, a wrong number signed by both sides does not block all later changes. Whether a change applies to
    # the current membership is checked where it is carried out; if not, it is recorded but has no effect.
    superseded = parsed.number == last if contract_version(ctx.working, "governance") >= 3 else parsed.number <= last
    return Outcome.CHANGE_SUPERSEDED if superseded else None


def last_membership_number(working: WorkingSet) -> int:
    """Return the number of the last membership change decided on the ledger, or 0."""
    row = working.row("governed/membership")
    return int(row[0]) if row else 0


def _membership_effect(effect: ChangeContext, change: Fields) -> None:
    effect.working.put("governed/membership", (parse_change(change["change"]).number, effect.proposal))


def membership_text(changes: Iterable[Change]) -> str | None:
    """Return the text of the membership change among these changes, or None."""
    return next((str(change[1]) for change in changes if change[0] == "membership"), None)


# Extra cosigners. The schemas before version 3 reject this kind of change.


def _cosigners_refusal(ctx: Context, change: Fields) -> Outcome | None:
    present = agreed_text(ctx.working)
    if change["from"] != fingerprint(present):
        return Outcome.CHANGE_SUPERSEDED
    if change["to"] == present:
        return Outcome.CHANGE_WITHOUT_EFFECT
    if change["to"] is not None:
        try:
            parse_agreed(change["to"])
        except Malformed:
            return Outcome.GOVERNED_KEY_MALFORMED
    return None


def _cosigners_effect(effect: ChangeContext, change: Fields) -> None:
    effect.working.put(EXTRA_COSIGNERS_KEY, None if change["to"] is None else (change["to"],))


KINDS: dict[str, ChangeKind] = {
    "parameter": ChangeKind(
        ("name", "from", "to"), lambda change: f"parameter/{change['name']}", _parameter_refusal, _parameter_effect
    ),
    "contract": ChangeKind(
        ("name", "from", "to", "release"),
        lambda change: f"contract/{change['name']}",
        _contract_refusal,
        _contract_effect,
    ),
    "registrar_key": ChangeKind(
        ("authority", "from", "key", "overlap_s"),
        lambda change: f"registrar_key/{change['authority']}",
        _registrar_refusal,
        _registrar_effect,
    ),
    "log_key": ChangeKind(
        ("authority", "from", "to", "overlap_s"),
        lambda change: f"log_key/{change['authority']}",
        _authority_refusal("log_key"),
        _authority_effect("log_key", "log_key"),
    ),
    "ca": ChangeKind(
        ("authority", "from", "to", "overlap_s"),
        lambda change: f"ca/{change['authority']}",
        _authority_refusal("ca_sha256"),
        _authority_effect("ca_sha256", "ca"),
    ),
    "legal_basis": ChangeKind(
        ("agreement", "article", "from", "to"),
        lambda change: legal_basis_key(change["agreement"], change["article"]),
        _legal_basis_refusal,
        _legal_basis_effect,
    ),
    "membership": ChangeKind(("change",), lambda change: "membership", _membership_refusal, _membership_effect),
    "further_cosigners": ChangeKind(("from", "to"), lambda change: TOPIC, _cosigners_refusal, _cosigners_effect),
    "document_kind": ChangeKind(
        tuple(field.name for field in document_changes.DOCUMENT_KIND.fields),
        lambda change: f"document_kind/{change['name']}",
        document_changes.kind_refusal,
        lambda effect, change: document_changes.apply_kind(effect.working, change),
    ),
    "document_requirement": ChangeKind(
        tuple(field.name for field in document_changes.DOCUMENT_REQUIREMENT.fields),
        document_changes.requirement_topic,
        document_changes.requirement_refusal,
        lambda effect, change: document_changes.apply_requirement(effect.working, change),
    ),
}


def take_effect(effect: ChangeContext, changes: Iterable[Change]) -> None:
    """Apply the changes of an approved proposal that has reached its height. This cannot be rejected."""
    for change in changes:
        topic = topic_of(change)
        kind_of(change).effect(effect, fields_of(change))
        effect.working.put(pending_key(topic), None)
        effect.working.put(
            last_change_key(topic), (effect.proposal, effect.height, effect.time_ms, effect.statement.hex())
        )
