"""The versions of the rule set, each as a list of flags.

A released version never changes. To change a rule, add a flag that is false by default, set it in the new version, and
ask for it at the place of the rule. A flag names a behaviour, and no rule looks at the number of a version. A rule that
only acts on a payload field needs no flag of its own, because `payloads` admits the field only under its flag.

Every flag is true in the newest version. To read today's rules, skip the branches for a false flag.
"""

from dataclasses import dataclass, replace

from comity._contracts.governance.record import contract_version
from comity._contracts.kernel.working_set import WorkingSet


@dataclass(frozen=True, slots=True, kw_only=True)
class Rules:
    """What one version does."""

    version: int

    # The account of the goods.

    # The recorded mass changes only by a confirmed gain or loss, and every statement must leave the account balanced.
    # A removal explains a loss that was weighed first, and is not entered twice by mistake (`mass`, `load_parts`).
    conserves_mass: bool = False
    # Weighings, declarations and documents allow the same share of the goods, and nothing for the vehicle.
    one_tolerance: bool = False
    # A weighing counts with its own tare. If that tare is doubtful, the weighing waits for the answer (`tares`).
    weighing_has_own_tare: bool = False
    # Goods that are not the declared ones are a finding, and then a part of the account that is never exported.
    accounts_for_undeclared_goods: bool = False
    # A share can name its goods item, and then uses only the documents of that item (`items`).
    shares_name_items: bool = False
    # Goods that have crossed come before those at home on each item of a declaration, as they do on the whole.
    crossed_items_come_first: bool = False
    # A certificate that names its truck covers only that truck, which then uses no other for those goods.
    certificate_names_truck: bool = False
    # Goods that come back for reasons of health keep their documents used until an officer frees them.
    health_return_keeps_documents: bool = False

    # Crossing and balances.

    # One function says whether goods may cross at a given time. The start, the pass, the handover, a ruling and the
    # clearance all ask it, and it matches documents with the goods as recognised, too (`crossing`).
    one_crossing_rule: bool = False
    # Declarations and documents are computed from the account of the goods after every statement (`settlement`).
    balances_follow_account: bool = False
    # Goods whose crossing is recorded late come before later trucks on a declaration or a document (`order`).
    earlier_crossing_comes_first: bool = False
    # That gives no later truck a breach. An overdrawn document is marked for the officers instead (`overdrafts`).
    ruling_displaces_nobody: bool = False
    # One side alone can raise the mass that has crossed. Lowering or shifting it takes a joint ruling.
    crossed_mass_stands: bool = False

    # Statements that arrive late.

    # An offer or acceptance is judged as of when it was signed, whichever of the two arrives first (`handover`).
    late_handover_counts: bool = False
    # A reading that arrives late does not replace what is known of a later time (`stale_readings`).
    late_readings_keep_their_time: bool = False

    # Readings and findings.

    # Only the side that has the vehicle changes facts about it. What the other side reports becomes a finding.
    only_holder_changes_facts: bool = False
    # A second scale can outvote a faulty one, and a scale that is outvoted often gets a task (`scales`).
    second_scale_outvotes: bool = False
    # The verdict `misread` on one finding of a weighing closes the other findings of that weighing too.
    misread_covers_whole_weighing: bool = False
    # After the start, another tare is taken without a finding only together with a weighing of other equipment.
    new_tare_needs_weighing: bool = False
    # The first weighing of an empty vehicle tells what its containers weigh, instead of the tare of their type.
    weighs_empty_containers: bool = False
    # An inspection is of one numbered load, and an inspection or control that found something opens a finding.
    inspections_open_findings: bool = False
    # A finding can be answered after the movement is closed.
    answers_after_closing: bool = False
    # A finding that the record cannot follow is not confirmed until another statement has mended it (`verdicts`).
    confirming_changes_record: bool = False
    # A second camera can outvote a misread plate (`scales`).
    second_camera_outvotes: bool = False

    # Lanes.

    # One poor reading of an identifier stops nobody, if everything else agrees (`identity`).
    forgives_poor_readings: bool = False
    # The record says which lane may open its barrier, and when an officer took a lane's place (`lanes`).
    clears_lanes: bool = False
    # An offer lasts for as long as a truck may wait between the gates.
    offer_outlasts_queue: bool = False
    # An offline lane says whether it opened, and a crossing on a pass is always recorded (`outage`).
    crosses_on_pass: bool = False
    # Fuel and an officer's verdict can explain a change of mass, and an unknown tare is not zero (`vehicle_mass`).
    vehicle_has_own_mass: bool = False
    # The verdict `vehicle` adds nothing to a tare that was changed after the finding (`vehicle_mass`).
    changed_tare_counts_once: bool = False
    # A vehicle's radio tag identifies it, and other systems at a lane report their controls (`lane_payloads`).
    knows_lane_equipment: bool = False
    # Declared snow can explain a gain (`weather`), and two weighings of a light load may differ a little more.
    allows_for_weather: bool = False

    # Nobody's word alone.

    # A terminal signs only its own steps, and a yard's reading never sets one of customs aside (`terminals`).
    terminals_keep_to_steps: bool = False
    # Bad news about the goods that one officer dismisses awaits a second source (`second_source`).
    dismissal_needs_second_source: bool = False
    # A barrier that opened against a hold or a suspension is a breach (`passed_stops`).
    passing_a_stop_is_breach: bool = False
    # A tare is compared with the register, and containers count by their own (`attested_tares`, `containers`).
    checks_tare_against_register: bool = False
    # A signer who has since been revoked or suspended is not one of two (`ruling_guards`, `second_source`).
    discounts_withdrawn_signers: bool = False
    # A yard is a sender of its own. It signs only for its own trips, and replaces nothing of customs (`yards`).
    yards_are_not_customs: bool = False
    # No signer uses up the room of another in a bounded list, and no finding is dropped without a trace (`room`).
    signers_share_room: bool = False
    # Another document does not take the place of one with customs' adverse note (`settlement`).
    noted_documents_stay: bool = False
    # An objection to an export's goods is recorded, and later handovers store that it is open (`objections`).
    records_objections: bool = False
    # A scale that outvotes a difference of over a tonne needs an officer as its second source (`second_source`).
    large_outvote_needs_officer: bool = False
    # A lane settles only its own pending notes (`notes`).
    lanes_settle_own_notes: bool = False
    # A yard's report about a closed movement awaits an officer's result (`late_reports`).
    yards_report_late: bool = False

    # Plans and amendments.

    # The record says which container holds which goods, and which goods left the vehicle early (`load_parts`).
    tracks_parts_of_load: bool = False
    # A statement can say whether a vehicle is manned, and another vehicle does not inherit computer and crew.
    vehicle_has_own_crew: bool = False
    # An amendment can add seals, and a seal in force that it names again stays as it is.
    seals_can_be_added: bool = False
    # An amendment can make a terminal liable, such as the yard in which the goods wait.
    terminal_may_be_liable: bool = False
    # The posts of a route must be as the corridor file has them, and must face each other.
    posts_follow_corridor_file: bool = False
    # A plan answers only a trip request for the same goods, and cancelling the plan declines the request.
    request_follows_plan: bool = False
    # A plate may have Cyrillic letters.
    plates_in_any_alphabet: bool = False
    # A declaration that was named by mistake leaves the movement without goods (`wrong_declarations`).
    drops_wrong_declarations: bool = False
    # An import no longer names a trip that was given up (`assigned_imports`).
    imports_follow_goods: bool = False
    # A refusal that loses its list in that way does not become a typing error (`assigned_imports`).
    refusals_outlast_trips: bool = False
    # A refusal outlasts another truck's plan, a second attempt and a replaced declaration (`second_attempts`).
    refusals_stay_with_goods: bool = False
    # Write-offs follow a second crossing, and leave out exactly the goods that were ruled to be undeclared.
    write_offs_follow_rulings: bool = False
    # A truck takes only as many goods lines as a handover can match with documents quickly (`goods_lines`).
    limits_goods_lines: bool = False
    # Only an officer starts a truck whose goods list may hide an unapproved producer (`listed_producers`).
    officer_checks_listed_producers: bool = False

    # Joint rulings.

    # The time of a ruled crossing must fit the reports from the border, unless the ruling denies them.
    ruling_agrees_with_record: bool = False
    # A ruling can state what crossed of each declaration, and can have the breaches judged again.
    ruling_revises_crossing: bool = False
    # A discharged movement stays discharged after a ruling that brings no new difference or breach.
    ruling_keeps_discharge: bool = False
    # A ruling can state the whole account, with declarations that were not on the movement (`ruled_account`).
    ruling_states_account: bool = False

    # Events.

    # `end`, `accept`, `read`, `amend` and `note` can say all that the events in `special_cases` say.
    general_events_suffice: bool = False
    # Before the handover, only an officer's own side lifts that officer's stop (`stops`).
    each_side_lifts_own_stop: bool = False
    # The definition of `resolve` lists `findings_on_record`, which earlier versions return without listing it.
    lists_every_outcome: bool = False
    # Two officers can retract a mistaken note with findings (`contracts.declaration.note_retraction`).
    retracts_notes: bool = False
    # No program or suspect settles an officer's inquiry, and harmless notes make room for others (`notes`).
    protects_notes: bool = False
    # The newest note ends a silence, even if the contract's own older note stands behind it (`guards`).
    every_note_ends_silence: bool = False
    # A trip can end with its released goods still on the truck (`destination`).
    releases_loaded_trucks: bool = False

    # Privacy.

    # The record tells no party about another party's documents, quantities or movements.
    hides_other_parties: bool = False


VERSION_4 = Rules(version=4)
VERSION_5 = Rules(
    version=5,
    one_crossing_rule=True,
    balances_follow_account=True,
    earlier_crossing_comes_first=True,
    crossed_mass_stands=True,
    late_handover_counts=True,
    late_readings_keep_their_time=True,
    only_holder_changes_facts=True,
    second_scale_outvotes=True,
    misread_covers_whole_weighing=True,
    new_tare_needs_weighing=True,
    weighs_empty_containers=True,
    inspections_open_findings=True,
    answers_after_closing=True,
    tracks_parts_of_load=True,
    vehicle_has_own_crew=True,
    seals_can_be_added=True,
    terminal_may_be_liable=True,
    posts_follow_corridor_file=True,
    request_follows_plan=True,
    ruling_agrees_with_record=True,
    ruling_revises_crossing=True,
    ruling_keeps_discharge=True,
    hides_other_parties=True,
)
VERSION_6 = replace(
    VERSION_5,
    version=6,
    conserves_mass=True,
    one_tolerance=True,
    weighing_has_own_tare=True,
    accounts_for_undeclared_goods=True,
    shares_name_items=True,
    certificate_names_truck=True,
    health_return_keeps_documents=True,
    ruling_displaces_nobody=True,
    confirming_changes_record=True,
    second_camera_outvotes=True,
    plates_in_any_alphabet=True,
    ruling_states_account=True,
    general_events_suffice=True,
)
VERSION_7 = replace(
    VERSION_6,
    version=7,
    forgives_poor_readings=True,
    clears_lanes=True,
    offer_outlasts_queue=True,
    crosses_on_pass=True,
    vehicle_has_own_mass=True,
)
VERSION_8 = replace(
    VERSION_7,
    version=8,
    knows_lane_equipment=True,
    allows_for_weather=True,
    terminals_keep_to_steps=True,
    dismissal_needs_second_source=True,
    passing_a_stop_is_breach=True,
    checks_tare_against_register=True,
)
VERSION_9 = replace(
    VERSION_8,
    version=9,
    drops_wrong_declarations=True,
    imports_follow_goods=True,
    write_offs_follow_rulings=True,
    each_side_lifts_own_stop=True,
    lists_every_outcome=True,
    crossed_items_come_first=True,
)
VERSION_10 = replace(
    VERSION_9,
    version=10,
    discounts_withdrawn_signers=True,
    limits_goods_lines=True,
    refusals_outlast_trips=True,
    retracts_notes=True,
    protects_notes=True,
    releases_loaded_trucks=True,
)
VERSION_11 = replace(
    VERSION_10,
    version=11,
    yards_are_not_customs=True,
    signers_share_room=True,
    noted_documents_stay=True,
    changed_tare_counts_once=True,
    every_note_ends_silence=True,
    refusals_stay_with_goods=True,
    officer_checks_listed_producers=True,
)
VERSION_12 = replace(
    VERSION_11,
    version=12,
    records_objections=True,
    large_outvote_needs_officer=True,
    lanes_settle_own_notes=True,
    yards_report_late=True,
)
_NEWEST_FIRST = (VERSION_12, VERSION_11, VERSION_10, VERSION_9, VERSION_8, VERSION_7, VERSION_6, VERSION_5, VERSION_4)
NEWEST = _NEWEST_FIRST[0]


def rules_in_force(working: WorkingSet) -> Rules | None:
    """Return the rules under which the ledger executes movements, or None before version 4."""
    version = contract_version(working, "escort")
    return next((rules for rules in _NEWEST_FIRST if rules.version <= version), None)


def only_if[Item](flag: bool, *items: Item) -> tuple[Item, ...]:
    """Return the fields, guards or phases that a flag adds to a table."""
    return items if flag else ()
