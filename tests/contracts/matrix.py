"""Hand-written permission tables, against which `test_matrix` checks the contracts.

They derive from customs practice and design decisions, not from the contracts. For every event, they list who may
send it, the states that accept it, and the states in which a fact blocks an existing transition, with that fact
(`state@side`: for senders of that side). Everything else is rejected by the first check that fails: key, role, side,
record, transition.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass

from comity._contracts.kernel.outcome import Outcome
from tests.contracts import matrix_declaration_2 as declaration_2
from tests.contracts import matrix_declaration_3 as declaration_3
from tests.contracts import matrix_document as document
from tests.contracts import matrix_escort_4 as escort_4
from tests.contracts import matrix_scales as scales


def words(text: str) -> list[str]:
    return text.split()


# ---------------------------------------------------------------------------------------------------------------------
# Who there is: name, role, side. The declaration is lodged at kz-kgd and put to cn-gacc; the movement departs there and
# goes here. `lodger`, `its` mark the one declarant, truck and seal that the record is about.

SENDERS = """
kz-kgd/registrar      customs.registrar  home
kz-kgd/officer        customs.officer    home
kz-kgd/system         customs.system     home
kz/terminal/bakhty    terminal           home
kz/declarant/agro     declarant          home  its
kz/declarant/other    declarant          home
kz/carrier/steppe     carrier            home
kz/truck/t-001        truck              home  its
kz/truck/t-002        truck              home
kz/eseal/e-1          eseal              home  its
kz/eseal/e-2          eseal              home
kz/auditor            auditor            home
cn-gacc/registrar     customs.registrar  partner
cn-gacc/officer       customs.officer    partner
cn-gacc/system        customs.system     partner
cn/terminal/baketu    terminal           partner
cn/declarant/mill     declarant          partner
cn/carrier/silk       carrier            partner
cn/truck/t-101        truck              partner
cn/eseal/e-101        eseal              partner
cn/auditor            auditor            partner
"""

# ---------------------------------------------------------------------------------------------------------------------
# What is taken: event | who, as roles@side | states. `customs` is officer and system.

REGISTRY = """
enrol                 customs.registrar@own  -
rotate                customs.registrar@own  active suspended revoked registrar
change_roles          customs.registrar@own  active suspended revoked
suspend               customs.registrar@own  active
resume                customs.registrar@own  suspended
revoke                customs.registrar@own  active suspended
suspend_all           customs.registrar@own  active
revoke_all            customs.registrar@own  active suspended
publish_envelope_key  customs.registrar@own  registrar
"""
# The states are those of the key of a truck; in `registrar` it is the registrar that the authority's record names.
REGISTRY_FACTS = """
publish_envelope_key  active suspended revoked  envelope_key_not_of_authority
change_roles          registrar@home            last_registrar_key
suspend               registrar@home            last_registrar_key
revoke                registrar@home            last_registrar_key
suspend_all           registrar@home            last_registrar_key
revoke_all            registrar@home            last_registrar_key
"""
REGISTRY_2_FACTS = (
    REGISTRY_FACTS
    + """
rotate                registrar@home            registrar_key_is_governed
"""
)
# No post for a truck and a registrar.
REGISTRY_3_FACTS = (
    REGISTRY_2_FACTS
    + """
assign_post           active suspended revoked registrar  post_not_of_terminal
"""
)
REGISTRY_3 = (
    REGISTRY
    + """
describe              customs.registrar@own  active suspended revoked registrar
assign_post           customs.registrar@own
succeed               customs.registrar@own  active suspended revoked registrar
"""
)
REGISTRY_4 = (
    REGISTRY_3
    + """
assign_kinds          customs.registrar@own  active suspended revoked registrar
register              customs.registrar@own customs.officer@colleague  -
suspend               customs.officer@colleague  active
strike_basis          customs.registrar@own  registrar
note                  customs.registrar@any customs.officer@any  active suspended revoked registrar
"""
)
REGISTRY_4_FACTS = REGISTRY_3_FACTS.replace("suspend               registrar@home", "suspend registrar")
REGISTRY_5 = f"""{REGISTRY_4}
assign_steps          customs.registrar@own
require_steps         customs.registrar@own  registrar
"""
REGISTRY_5_FACTS = REGISTRY_4_FACTS + "assign_steps active suspended revoked registrar steps_not_of_terminal\n"

DECLARATION = """
lodge                 declarant@home    -
register              customs@home      lodged lodged+invalidation
reject                customs@home      lodged lodged+invalidation registered registered+amendment
reject                customs@home      registered+invalidation
accept                customs@home      registered registered+amendment registered+invalidation
control               customs@home      accepted accepted+amendment accepted+invalidation
control_result        customs@home      under_control under_control+invalidation
refuse                customs@home      under_control under_control+invalidation accepted accepted+amendment
refuse                customs@home      accepted+invalidation
request_amendment     declarant@lodger  registered registered+invalidation accepted accepted+invalidation
accept_amendment      customs@home      registered+amendment accepted+amendment
refuse_amendment      customs@home      registered+amendment accepted+amendment
release               customs@home      accepted
clear                 customs@home      released recognised unrecognised suspended withdrawn exited returned
request_invalidation  declarant@lodger  lodged registered registered+amendment accepted accepted+amendment under_control
invalidate            customs@home      lodged+invalidation registered+invalidation accepted+invalidation
invalidate            customs@home      under_control+invalidation
invalidate            customs@home      released recognised unrecognised suspended withdrawn returned
refuse_invalidation   customs@home      lodged+invalidation registered+invalidation accepted+invalidation
refuse_invalidation   customs@home      under_control+invalidation
recognise             customs@partner   accepted accepted+amendment accepted+invalidation under_control released
recognise             customs@partner   under_control+invalidation
refuse_recognition    customs@partner   accepted accepted+amendment accepted+invalidation under_control released
refuse_recognition    customs@partner   under_control+invalidation
suspend_recognition   customs@partner   recognised moving exited returned
resume_recognition    customs@partner   suspended
withdraw_recognition  customs@partner   recognised moving exited returned suspended
"""
DECLARATION_FACTS = """
request_amendment     registered+amendment accepted+amendment                             amendment_pending
accept_amendment      registered registered+invalidation accepted accepted+invalidation   amendment_not_pending
refuse_amendment      registered registered+invalidation accepted accepted+invalidation   amendment_not_pending
release               accepted+amendment                                                  amendment_pending
release               accepted+invalidation                                               invalidation_pending
request_invalidation  lodged+invalidation registered+invalidation                         invalidation_pending
request_invalidation  accepted+invalidation under_control+invalidation                    invalidation_pending
invalidate            lodged registered registered+amendment accepted accepted+amendment  invalidation_not_requested
invalidate            under_control                                                       invalidation_not_requested
refuse_invalidation   lodged registered registered+amendment accepted accepted+amendment  invalidation_not_requested
refuse_invalidation   under_control                                                       invalidation_not_requested
clear                 moving                                                              declaration_in_movement
invalidate            moving                                                              declaration_in_movement
invalidate            exited                                                              declaration_has_exited
recognise             lodged lodged+invalidation registered registered+amendment          declaration_not_accepted
recognise             registered+invalidation rejected refused invalidated                declaration_not_accepted
refuse_recognition    lodged lodged+invalidation registered registered+amendment          declaration_not_accepted
refuse_recognition    registered+invalidation rejected refused invalidated                declaration_not_accepted
"""
# Cleared without ever having been recognised: the recognition still stands at none, and is the partner's to decide.
DECLARATION += """
recognise             customs@partner   cleared
refuse_recognition    customs@partner   cleared
"""

ESCORT = """
plan                     customs@departure                                            -
load                     terminal@departure                                           planned
seal                     customs@departure terminal@departure                         loaded
start                    customs@departure                                            sealed
refuse_start             customs@departure                                            planned loaded sealed
refuse_start             customs@departure                                            sealed+suspended sealed+cleared
position                 truck@its                                                    started started+truck started+gate
position                 truck@its                                                    handed_over overdue overdue+over
reach_border             truck@its                                                    started started+gate
reach_border             terminal@departure                                           started started+truck
offer                    terminal@departure                                           at_border
turn_back                customs.officer@departure                                    at_border
accept                   terminal@destination                                         offered
accept_with_differences  terminal@destination                                         offered offered+suspended
refuse_handover          customs@destination terminal@destination                     offered offered+suspended
resolve                  customs.officer@departure customs.officer@destination        disputed disputed+decided
arrive                   terminal@destination                                         handed_over
unload                   customs@destination                                          arrived
discrepancy              customs@destination                                          unloaded
recover                  customs@custody                                              discrepancy aborted aborted+over
discharge                customs@custody                                              discrepancy recovery returned
discharge                customs@custody                                              recovery+lost aborted
discharge                customs@custody                                              aborted+over
incident                 truck@its eseal@force terminal@near customs.officer@near     started started+truck started+gate
incident                 truck@its eseal@force terminal@near customs.officer@near     at_border offered
incident                 truck@its eseal@force terminal@near customs.officer@near     offered+suspended
incident                 truck@its eseal@force terminal@near customs.officer@near     handed_over
resume                   customs.officer@custody                                      held held+over
abort                    customs.officer@custody                                      held held+over
resolve_overdue          customs.officer@custody                                      overdue overdue+over
"""
ESCORT_FACTS = """
start         sealed+suspended   declaration_not_recognised
start         sealed+cleared     declaration_not_released
accept        offered+suspended  declaration_not_recognised
reach_border  started+truck      border_already_reported
reach_border  started+gate       border_already_reported
"""
# Version 2: a truck reports for as long as its journey lasts, and late when it is over.
ESCORT_2 = (
    ESCORT
    + """
position  truck@its  at_border offered offered+suspended disputed disputed+decided returned arrived unloaded
position  truck@its  discrepancy recovery recovery+lost discharged held held+over aborted aborted+over
"""
)
# Version 3: officers beside terminals, and what a real border has besides. Where nobody has been silent for long, where
# an officer does not say for whom he speaks, and where custody has passed, a fact stands in the way.
_BEFORE, _ROAD = "planned loaded sealed sealed+suspended sealed+cleared", "started started+truck started+gate"
_LATE, _HELD = "overdue overdue+over", "held held+over"
_LINE = "at_border offered offered+suspended disputed disputed+decided"
_ACCOUNTS = "unloaded discrepancy recovery recovery+lost aborted aborted+over returned"
_JOURNEY = f"{_ROAD} {_LINE} {_LATE} {_HELD} handed_over arrived"
ESCORT_3 = f"""
plan                     customs@departure                                  -
load                     terminal@departure customs.officer@departure       {_BEFORE}
seal                     customs@departure terminal@departure               loaded
start                    customs@departure                                  sealed
refuse_start             customs@departure                                  {_BEFORE}
reroute                  customs@departure                                  {_BEFORE} {_ROAD} at_border overdue
position                 truck@its                                          {_JOURNEY} {_ACCOUNTS} discharged
reach_border             truck@its                                          started started+gate overdue held
reach_border             terminal@departure                                 started started+truck overdue held
reach_border             customs.officer@departure                          nowhere
offer                    terminal@departure customs.officer@departure       at_border
turn_back                customs.officer@departure                          at_border
accept                   terminal@destination customs.officer@destination   offered
accept_with_differences  terminal@destination customs.officer@destination   offered offered+suspended
refuse_handover          customs@destination terminal@destination           offered offered+suspended
resolve                  customs.officer@departure customs.officer@destination disputed disputed+decided
arrive                   terminal@destination customs.officer@destination   handed_over overdue+over
unload                   customs@destination                                arrived
forward                  customs@destination                                arrived
send_back                customs@destination                                handed_over arrived
take_back                customs@departure terminal@departure               nowhere
discrepancy              customs@destination                                unloaded discrepancy
recover                  customs@custody                                    discrepancy aborted aborted+over
discharge                customs@custody                                    discrepancy recovery returned
discharge                customs@custody                                    recovery+lost aborted aborted+over
incident                 truck@its eseal@force terminal@sees customs.officer@sees {_JOURNEY}
resume                   customs.officer@custody                            {_HELD}
abort                    customs.officer@custody                            {_HELD}
resolve_overdue          customs@custody                                    {_LATE}
control                  customs@sees terminal@sees                         {_BEFORE[8:]} {_JOURNEY} unloaded
seen                     terminal@either customs.officer@either             {_BEFORE} {_JOURNEY} {_ACCOUNTS} discharged
undo                     customs.officer@decided                            {_ROAD} refused {_HELD}
undo                     customs.officer@decided                            offered offered+suspended disputed
undo                     customs.officer@decided                            returned arrived {_ACCOUNTS} discharged
give_up                  customs.officer@either                             nowhere
"""
_REACHABLE = f"{_ROAD} {_HELD} at_border offered offered+suspended disputed disputed+decided handed_over {_LATE}"
ESCORT_3_FACTS = f"""
start         sealed+suspended                      declaration_not_recognised
start         sealed+cleared                        declaration_not_released
accept        offered+suspended                     declaration_not_recognised
reach_border  started+truck started+gate            border_already_reported
reach_border  {_LINE} handed_over held+over         border_already_reported
reach_border  {" ".join(f"{state}@customs.officer" for state in _REACHABLE.split())} reason_missing
load          {_ROAD} at_border                     mass_unexplained
seal          sealed sealed+suspended sealed+cleared seal_already_used
undo          {_BEFORE} at_border                   decision_stands
undo          handed_over disputed+decided          decision_stands
send_back     unloaded                              new_seals_required
give_up       {_BEFORE} at_border disputed disputed+decided {_HELD} {_LATE} arrived decision_still_awaited
"""
# Who decided last.
PARTNER_DECIDED = words("""disputed disputed+decided returned handed_over arrived unloaded discrepancy recovery
    discharged held+over aborted+over""")
BOTH_SEE = words("at_border offered offered+suspended disputed disputed+decided")
# Where the destination side has custody; everywhere else the departure side has.
OVER = words("handed_over arrived unloaded discrepancy recovery discharged held+over overdue+over aborted+over")
# At the border both sides see the movement; elsewhere the one with custody.
BOTH_NEAR = words("at_border offered offered+suspended")
# The electronic seal e-1 was put on with sealing; in these states it is broken, or taken off at unloading.
SEAL_OFF = words("- planned loaded held aborted unloaded discrepancy recovery discharged")

# Proposals of the home side; in the states with `+theirs` the partner proposed, with `+one` the home side has
# said that it wants an approved one back.
GOVERNANCE = """
propose   customs.registrar@any  -
approve   customs.registrar@any  open open+theirs
reject    customs.registrar@any  open open+theirs
withdraw  customs.registrar@any  open open+theirs approved approved+one
"""
GOVERNANCE_4 = f"""{GOVERNANCE}
note      customs.registrar@any  open open+theirs approved approved+one in_force rejected withdrawn lapsed superseded
"""
GOVERNANCE_FACTS = """
propose   -@partner                     proposal_id_of_other_authority
approve   open@home open+theirs@partner  side_already_approved
reject    open@home open+theirs@partner  side_already_approved
withdraw  open@partner open+theirs@home  proposal_of_other_side
withdraw  approved+one@home              side_already_withdrew
"""

# The home side exports.
PHYTOSANITARY = """
issue      customs@home     -
recognise  customs@partner  issued
refuse     customs@partner  issued
suspend    customs@partner  recognised
resume     customs@partner  suspended
use_up     customs@partner  recognised
withdraw   customs@home     issued recognised suspended
replace    customs@home     issued recognised suspended
"""
PHYTOSANITARY_2 = (
    PHYTOSANITARY
    + """
refuse     customs@partner  recognised suspended
recognise  customs@partner  refused
use_up     customs@partner  used
give_back  customs@partner  used
reopen     customs@home     withdrawn replaced
"""
)
PHYTOSANITARY_FACTS = """
issue      -@partner  certificate_country_differs
"""

# ---------------------------------------------------------------------------------------------------------------------
# Reading the tables.

KEYS = {
    "active": Outcome.ACCEPTED,
    "not yet": Outcome.KEY_NOT_YET_VALID,
    "expired": Outcome.KEY_EXPIRED,
    "suspended": Outcome.KEY_SUSPENDED,
    "revoked": Outcome.KEY_REVOKED,
    "unknown": Outcome.KEY_UNKNOWN,
}


@dataclass(frozen=True)
class Sender:
    name: str
    role: str
    side: str
    its: bool


EVERYBODY = tuple(
    Sender(name, role, side, bool(mark))
    for name, role, side, *mark in (line.split() for line in SENDERS.strip().splitlines())
)


@dataclass(frozen=True)
class Table:
    """A simple lookup in one contract's tables."""

    taken: Mapping[str, tuple[tuple[str, str, frozenset[str]], ...]]  # event -> role, side, states
    facts: Mapping[tuple[str, str], Outcome]  # event, state -> what stands in the way
    unknown: Outcome
    exists: Outcome
    no_row: Callable[[str], Outcome]
    makes: str

    def expected(self, event: str, sender: Sender, state: str, key: str) -> Outcome:
        if key != "active":
            return KEYS[key]
        rows = [row for row in self.taken[event] if row[0] == sender.role]
        if not rows:
            return Outcome.ROLE_NOT_ALLOWED
        if state == "-" and event not in words(self.makes):
            return self.unknown
        told = self.facts.get((event, f"{state}@{sender.side}"))
        if told is not None:
            return told
        if not any(stands(side, sender, state) for _, side, _ in rows):
            # What is not there yet has no side to compare with: whose it is to make, declarations or the name tell.
            if state == "-" and event == "plan":
                return Outcome.DECLARATION_HOME_DIFFERS
            if state == "-" and event in ("enrol", "register"):
                return Outcome.PARTICIPANT_ID_OF_OTHER_AUTHORITY
            return Outcome.SIDE_NOT_ALLOWED
        if state != "-" and event in words(self.makes):
            return self.exists
        told = self.facts.get((event, f"{state}@{sender.role}"))
        if told is not None:
            return told
        if any(state in states and stands(side, sender, state) for _, side, states in rows):
            return Outcome.ACCEPTED
        return self.facts.get((event, state), self.no_row(event))


def stands(side: str, sender: Sender, state: str) -> bool:
    """Whether a sender stands on a side, as the domain means it."""
    over = state in OVER
    return {
        "any": True,
        "own": sender.side == "home",
        "home": sender.side == "home",
        "departure": sender.side == "home",
        "partner": sender.side == "partner",
        "destination": sender.side == "partner",
        "lodger": sender.its,
        "holder": sender.name == "kz/carrier/steppe",
        "its": sender.its,
        "force": sender.its and state not in SEAL_OFF,
        "custody": sender.side == ("partner" if over else "home"),
        "either": True,
        "nobody": False,
        "colleague": sender.side == "home" and state != "registrar",
        "stopped": sender.side == ("partner" if over else "home") or state.startswith("disputed"),
        "decided": not state.startswith("overdue")
        and sender.side == ("partner" if state in PARTNER_DECIDED else "home"),
        "sees": state in BOTH_SEE or sender.side == ("partner" if over else "home"),
        "near": state in BOTH_NEAR or sender.side == ("partner" if over else "home"),
    }[side]


def _taken(text: str) -> dict[str, tuple[tuple[str, str, frozenset[str]], ...]]:
    taken: dict[str, tuple[tuple[str, str, frozenset[str]], ...]] = {}
    for line in text.strip().splitlines():
        if not line:
            continue
        event, *words = line.split()
        states = frozenset(word for word in words if "@" not in word)
        for word in words:
            if "@" in word:
                roles, side = word.split("@")
                for role in ("customs.officer", "customs.system") if roles == "customs" else (roles,):
                    taken[event] = (*taken.get(event, ()), (role, side, states))
    return taken


def _facts(text: str) -> dict[tuple[str, str], Outcome]:
    facts = {}
    for line in filter(None, text.splitlines()):
        event, *states, fact = line.split()
        facts.update({(event, state): Outcome[fact.upper()] for state in states})
    return facts


def _no_row(outcome: Outcome, recognition: Outcome | None = None) -> Callable[[str], Outcome]:
    return lambda event: recognition if recognition is not None and "recogni" in event else outcome


def _registry(facts: str, taken: str = REGISTRY, makes: str = "enrol") -> Table:
    return Table(
        _taken(taken),
        _facts(facts),
        Outcome.PARTICIPANT_UNKNOWN,
        Outcome.PARTICIPANT_ALREADY_ENROLLED,
        _no_row(Outcome.REGISTRY_TRANSITION_NOT_ALLOWED),
        makes,
    )


def _declaration(taken: str, facts: str) -> Table:
    no_row = _no_row(Outcome.DECLARATION_TRANSITION_NOT_ALLOWED, Outcome.RECOGNITION_TRANSITION_NOT_ALLOWED)
    return Table(
        _taken(taken),
        _facts(facts),
        Outcome.DECLARATION_UNKNOWN,
        Outcome.DECLARATION_ALREADY_LODGED,
        lambda event: Outcome.IMPORT_TRANSITION_NOT_ALLOWED if event.endswith("_import") else no_row(event),
        "lodge",
    )


def _escort(taken: str, facts: str = ESCORT_FACTS) -> Table:
    return Table(
        _taken(taken),
        _facts(facts),
        Outcome.MOVEMENT_UNKNOWN,
        Outcome.MOVEMENT_ALREADY_PLANNED,
        _no_row(Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED),
        "plan",
    )


def _phytosanitary(taken: str, facts: str) -> Table:
    return Table(
        _taken(taken),
        _facts(facts),
        Outcome.CERTIFICATE_UNKNOWN,
        Outcome.CERTIFICATE_ALREADY_ISSUED,
        _no_row(Outcome.CERTIFICATE_TRANSITION_NOT_ALLOWED),
        "issue",
    )


def _document() -> Table:
    def no_row(event: str) -> Outcome:
        is_partners = "recogni" in event or event in ("waive", "refuse")
        return Outcome.DOCUMENT_RECOGNITION_NOT_ALLOWED if is_partners else Outcome.DOCUMENT_TRANSITION_NOT_ALLOWED

    unknown, exists = Outcome.DOCUMENT_UNKNOWN, Outcome.DOCUMENT_ALREADY_ISSUED
    return Table(_taken(document.TAKEN), _facts(document.FACTS), unknown, exists, no_row, "issue")


def _trip() -> Table:
    no_row = _no_row(Outcome.TRIP_TRANSITION_NOT_ALLOWED)
    return Table(_taken(escort_4.TRIP), {}, Outcome.TRIP_UNKNOWN, Outcome.TRIP_ALREADY_REQUESTED, no_row, "request")


def _governance(taken: str = GOVERNANCE) -> Table:
    return Table(
        _taken(taken),
        _facts(GOVERNANCE_FACTS),
        Outcome.PROPOSAL_UNKNOWN,
        Outcome.PROPOSAL_ALREADY_MADE,
        _no_row(Outcome.PROPOSAL_TRANSITION_NOT_ALLOWED),
        "propose",
    )


TABLES = {
    ("registry", 1): _registry(REGISTRY_FACTS),
    ("registry", 2): _registry(REGISTRY_2_FACTS),
    ("registry", 3): _registry(REGISTRY_3_FACTS, REGISTRY_3),
    ("registry", 4): _registry(REGISTRY_4_FACTS, REGISTRY_4, "enrol register"),
    ("registry", 5): _registry(REGISTRY_5_FACTS, REGISTRY_5, "enrol register"),
    ("document", 1): _document(),
    ("document", 2): _document(),
    ("document", 3): _document(),
    ("document", 4): _document(),
    ("declaration", 1): _declaration(DECLARATION, DECLARATION_FACTS),
    ("declaration", 2): _declaration(declaration_2.TAKEN, declaration_2.FACTS),
    ("declaration", 3): _declaration(declaration_3.TAKEN, declaration_3.FACTS),
    ("declaration", 4): _declaration(declaration_3.TAKEN, declaration_3.FACTS),
    ("declaration", 5): _declaration(declaration_3.TAKEN_5, declaration_3.FACTS_5),
    ("declaration", 6): _declaration(declaration_3.TAKEN_6, declaration_3.FACTS_6),
    ("declaration", 7): _declaration(declaration_3.TAKEN_7, declaration_3.FACTS_7),
    ("escort", 1): _escort(ESCORT),
    ("escort", 2): _escort(ESCORT_2),
    ("escort", 3): _escort(ESCORT_3, ESCORT_3_FACTS),
    ("escort", 4): _escort(escort_4.TAKEN, escort_4.FACTS),
    ("escort", 5): _escort(escort_4.TAKEN_5, escort_4.FACTS_5),
    ("escort", 6): _escort(escort_4.TAKEN_6, escort_4.FACTS_6),
    ("escort", 7): _escort(escort_4.TAKEN_6, escort_4.FACTS_6),
    ("escort", 8): _escort(escort_4.TAKEN_6, escort_4.FACTS_6),
    ("escort", 9): _escort(escort_4.TAKEN_6, escort_4.FACTS_6),
    ("escort", 10): _escort(escort_4.TAKEN_10, escort_4.FACTS_10),
    ("escort", 11): _escort(escort_4.TAKEN_10, escort_4.FACTS_10),
    ("escort", 12): _escort(escort_4.TAKEN_10, escort_4.FACTS_10),
    # The versions differ in what can be governed, not in who may say what.
    ("governance", 1): _governance(),
    ("governance", 2): _governance(),
    ("governance", 3): _governance(),
    ("governance", 4): _governance(GOVERNANCE_4),
    ("governance", 5): _governance(GOVERNANCE_4),
    ("trip", 1): _trip(),
    ("trip", 2): _trip(),
    ("trip", 3): _trip(),
    ("trip", 4): _trip(),
    **dict.fromkeys(
        (("equipment", 1), ("equipment", 2), ("equipment", 3), ("equipment", 4)),
        Table(
            _taken(scales.EQUIPMENT),
            _facts(scales.EQUIPMENT_FACTS),
            Outcome.EQUIPMENT_UNKNOWN,
            Outcome.EQUIPMENT_ALREADY_REGISTERED,
            _no_row(Outcome.EQUIPMENT_TRANSITION_NOT_ALLOWED),
            "register",
        ),
    ),
    **dict.fromkeys(
        (("weather", 1), ("weather", 2)),
        Table(
            _taken(scales.WEATHER),
            _facts(scales.WEATHER_FACTS),
            Outcome.WEATHER_UNKNOWN,
            Outcome.WEATHER_ALREADY_DECLARED,
            _no_row(Outcome.WEATHER_TRANSITION_NOT_ALLOWED),
            "declare",
        ),
    ),
    ("standing", 1): Table(
        _taken("derive  customs@any  -\nderive  customs.registrar@any  -"),
        _facts(""),
        Outcome.STANDING_UNKNOWN,
        Outcome.STANDING_ALREADY_DERIVED,
        _no_row(Outcome.STANDING_TRANSITION_NOT_ALLOWED),
        "derive",
    ),
    ("phytosanitary", 1): _phytosanitary(PHYTOSANITARY, PHYTOSANITARY_FACTS),
    ("phytosanitary", 2): _phytosanitary(
        PHYTOSANITARY_2, PHYTOSANITARY_FACTS + "give_back recognised movement_has_not_used_it\n"
    ),
}
