"""What each event means to the programs that read statements. Later releases edit this, so no contract may use it.

A row has one or more events, and a cell for every column: `-` for no, and otherwise `y` or a value.
"""

# border:  a lane of customs signs it at the handover.
# relayed: a customs system may sign it with figures that somebody else reported.
# outcome: it is recorded whatever it finds, so a certificate prints the state that followed.
# frees:   after it, an open finding may no longer stop the truck at a lane.
# lane:    it only reports what a lane saw, so the other side's readings can confirm it.
# empty:   it can weigh the empty vehicle after the load.
# timed:   it can change a dwell time.
# held:    a gateway's hold stops it.
# plates:  it puts a plate on record, where a reading only says what was seen.
# place:   where the figures count its weighing.
# follows: the milestone before which it is early, and worth sending again.
# arrival: the step that it records at the destination.
_MOVEMENTS = """
escort                  border relayed outcome frees lane empty timed held plates place   follows     arrival
plan                    -      -       -       -     -    -     -     -    y      -       -           -
load                    -      -       -       -     y    -     -     y    -      load    -           -
seal                    -      -       -       -     y    -     -     y    -      -       loaded      -
start                   -      -       -       -     -    -     -     y    -      -       sealed      -
position                -      -       -       -     -    -     -     -    -      -       started     -
incident                -      -       -       -     -    -     y     -    -      -       started     -
reach_border            -      -       -       -     y    -     y     y    -      -       started     -
offer                   y      -       y       -     y    -     y     y    -      exit    at_border   -
accept                  y      -       y       -     y    -     y     y    -      entry   offered     -
accept_with_differences y      -       -       -     -    -     y     -    -      -       offered     -
arrive                  -      -       -       -     y    -     y     -    -      -       handed_over arrived
unload                  -      y       y       -     -    y     y     -    -      arrival arrived     unloaded
forward                 -      y       y       -     -    -     y     -    -      -       -           forwarded
release_loaded          -      y       y       -     -    -     y     -    -      -       -           released_loaded
read                    -      -       -       -     y    y     y     -    -      -       -           -
seen                    -      -       -       -     y    -     y     -    -      -       -           -
answer resolve rule     -      -       y       y     -    -     y     -    -      -       -           -
resume                  -      -       -       y     -    -     y     -    y      -       -           -
amend send_back         -      -       -       -     -    -     y     -    y      -       -           -
end abort give_up       -      -       -       y     -    -     y     -    -      -       -           -
refuse_start turn_back  -      -       -       y     -    -     y     -    -      -       -           -
discharge               -      -       -       y     -    -     y     -    -      -       -           -
refuse_handover reroute -      -       -       -     -    -     y     -    -      -       -           -
resolve_overdue recover -      -       -       -     -    -     y     -    -      -       -           -
take_back discrepancy   -      -       -       -     -    -     y     -    -      -       -           -
control consent undo    -      -       -       -     -    -     y     -    -      -       -           -
note retract_note       -      -       -       -     -    -     y     -    -      -       -           -
free_documents          -      -       -       -     -    -     y     -    -      -       -           -
"""
# states:  the field in which it declares goods, whose values can be sealed.
# on:      what a national system's message is about, if the event cannot name a version or need not.
# control: it orders or ends a control.
# exports: whether it concerns `each` export of a shared import, or only `one`.
# audit:   the category under which the audit lists it.
_DECLARATIONS = """
declaration                                                   states  on        control exports audit
lodge request_amendment correct                               content -         -       -       -
control_result                                                content -         y       -       -
control                                                       -       -         y       -       -
accept reject                                                 -       content   -       -       -
accept_amendment refuse_amendment                             -       amendment -       -       -
clear                                                         -       goods     -       -       -
register refuse release reopen correct_number name_carrier    -       -         -       -       -
request_invalidation refuse_invalidation invalidate attach    -       -         -       -       -
recognise refuse_recognition note retract_note                -       -         -       -       -
suspend_recognition resume_recognition                        -       -         -       -       -
withdraw_recognition                                          -       -         -       -       withdrawals
free_trucks                                                   -       -         -       -       -
declare_import                                                figures goods     -       -       -
amend_import                                                  figures -         -       one     -
assign_import                                                 -       -         -       one     -
control_import                                                -       -         y       each    -
release_import clear_import cancel_import                     -       -         -       each    -
"""
# grants: it gives somebody a `power`, or attests a `tare`, so the audit checks who signed it.
_OTHERS = """
others                                                                               plates grants audit
registry: enrol change_roles assign_steps                                            -      power  -
registry: rotate                                                                     -      power  participant_keys
registry: revoke revoke_all                                                          -      -      participant_keys
registry: strike_basis                                                               -      -      withdrawals
registry: suspend suspend_all resume publish_envelope_key describe succeed           -      -      -
registry: assign_post register assign_kinds require_steps note                       -      -      -
document: withdraw withdraw_recognition                                              -      -      withdrawals
document: issue renew suspend resume present acknowledge recognise waive refuse      -      -      -
document: suspend_recognition resume_recognition note                                -      -      -
equipment: register                                                                  y      -      -
equipment: attest adopt                                                              -      tare   -
equipment: withdraw                                                                  -      -      withdrawals
equipment: revise note                                                               -      -      -
trip: request                                                                        y      -      -
trip: withdraw decline note                                                          -      -      -
governance: propose approve reject withdraw note                                     -      -      -
weather: declare confirm end note                                                    -      -      -
standing: derive                                                                     -      -      -
phytosanitary: withdraw                                                              -      -      withdrawals
phytosanitary: issue recognise refuse suspend resume use_up replace give_back reopen -      -      -
"""


def _parse(tables: str) -> dict[str, dict[str, str]]:
    traits: dict[str, dict[str, str]] = {}
    for table in tables.strip().split("\n\n"):
        (contract, *columns), *rows = map(str.split, table.splitlines())
        for row in rows:
            events, cells = row[: -len(columns)], row[-len(columns) :]
            if events[0].endswith(":"):
                contract = events.pop(0).removesuffix(":")
            traits |= {f"{contract}.{event}": dict(zip(columns, cells, strict=True)) for event in events}
    return traits


TRAITS = _parse(_MOVEMENTS + _DECLARATIONS + _OTHERS)


def kinds_with(trait: str, *values: str) -> dict[str, str]:
    """Return the cell of each kind of statement that has a trait, or has one of these values in it."""
    cells = {kind: row[trait] for kind, row in TRAITS.items() if trait in row and row[trait] != "-"}
    found = {kind: cell for kind, cell in cells.items() if not values or cell in values}
    if not found:
        raise KeyError((trait, *values))
    return found


def events_with(trait: str, *values: str) -> dict[str, str]:
    """Return the same by the events' names, for a trait of one contract."""
    return {kind.partition(".")[2]: cell for kind, cell in kinds_with(trait, *values).items()}
