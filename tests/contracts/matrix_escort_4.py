"""The permission tables of `escort` 4 to 6, and of `trip`, for `test_matrix`.

Each movement reached its state under version 3, so the table also says what can be done with it after the changeover.
"""

from tests.support.contracts import corridor as c

_PLANNED = "planned loaded sealed sealed+suspended sealed+cleared"
_DEPARTING = "started started+truck started+gate at_border held overdue"
_DISPUTED = "disputed disputed+decided"
_OFFERED = f"offered offered+suspended {_DISPUTED}"
_ON_THE_WAY = "handed_over held+over overdue+over"
_RECEIVED = f"{_ON_THE_WAY} arrived"
_JOURNEY = f"{_DEPARTING} {_OFFERED} {_RECEIVED}"
_ENDED_ABROAD = "unloaded discrepancy recovery aborted+over"
_ENDED = f"{_ENDED_ABROAD} returned aborted recovery+lost"
_OPEN = f"{_PLANNED} {_JOURNEY} {_ENDED}"
_ALL = f"{_OPEN} refused discharged"
_STOPPED = f"held held+over {_DISPUTED}"

TAKEN = f"""
plan                     customs@departure                                   -
load                     terminal@departure customs.officer@departure        {_PLANNED} {_DEPARTING}
seal                     customs@departure terminal@departure                {_PLANNED}
start                    customs@departure                                   sealed
refuse_start             customs@departure                                   {_PLANNED}
reroute                  customs@departure                                   {_PLANNED} {_DEPARTING}
position                 truck@its                                           {_JOURNEY} {_ENDED} refused discharged
reach_border             truck@its                                           started started+gate overdue held
reach_border             terminal@departure                                  started started+truck overdue held
reach_border             customs.officer@departure                           nowhere
offer                    terminal@departure customs.officer@departure        {_DEPARTING} {_OFFERED}
turn_back                customs.officer@departure                           {_DEPARTING} {_OFFERED}
accept                   terminal@destination customs.officer@destination    {_OFFERED}
accept_with_differences  terminal@destination customs.officer@destination    {_OFFERED}
refuse_handover          customs@destination terminal@destination            {_OFFERED}
resolve                  customs.officer@either                              {_DISPUTED}
arrive                   terminal@destination customs.officer@destination    {_ON_THE_WAY}
unload                   customs@destination                                 {_RECEIVED}
forward                  customs@destination                                 {_RECEIVED}
send_back                customs@destination                                 {_RECEIVED} {_ENDED_ABROAD}
take_back                customs@departure terminal@departure                nowhere
discrepancy              customs@destination                                 {_ENDED_ABROAD}
recover                  customs@custody                                     unloaded discrepancy returned
recover                  customs@custody                                     aborted aborted+over
discharge                customs@custody                                     {_ENDED}
incident                 truck@its eseal@force terminal@sees customs.officer@sees  {_JOURNEY}
resume                   customs.officer@stopped                             {_STOPPED}
abort                    customs.officer@custody                             {_STOPPED} overdue overdue+over
resolve_overdue          customs@custody                                     overdue overdue+over
give_up                  customs.officer@either                              nowhere
undo                     customs.officer@either                              nowhere
control                  customs@either terminal@either                      {_ALL}
seen                     terminal@either customs.officer@either              {_ALL}
read                     terminal@either customs.officer@either              {_ALL}
answer                   customs.officer@either                              {_DISPUTED}
amend                    customs.officer@custody                             {_OPEN}
consent                  carrier@nobody declarant@nobody                     nowhere
rule                     customs.officer@either                              {_ALL}
note                     customs@either terminal@either                      {_ALL}
"""
FACTS = f"""
start         sealed+suspended                         declaration_not_recognised
start         sealed+cleared                           declaration_not_released
reach_border  {_JOURNEY}                             border_already_reported
reach_border  {" ".join(f"{state}@customs.officer" for state in _JOURNEY.split())} reason_missing
undo          {_ALL}                                   decision_stands
give_up       {_OPEN}                                  decision_still_awaited
answer        {_OPEN}                                  finding_not_open
answer        disputed@home disputed+decided@home      finding_of_other_side
"""
# Version 5 lets a terminal become liable, and has `answer` in every phase.
TAKEN_5 = TAKEN.replace("carrier@nobody", "carrier@nobody terminal@nobody")
FACTS_5 = FACTS + "answer refused discharged finding_not_open\n"
# None of these movements came back for reasons of health.
# `end` is sent with the result `returned`, and `amend` with a trailer, which only an officer amends.
TAKEN_6 = f"""{TAKEN_5}
free_documents  customs.officer@either     nowhere
end             customs.officer@departure  {_DEPARTING} {_OFFERED}
end             customs.officer@destination customs.system@departure nowhere
read            customs.system@either      {_ALL}
amend           customs.system@custody     nowhere
"""
FACTS_6 = FACTS_5 + f"amend {' '.join(f'{state}@customs.system' for state in _OPEN.split())} officer_needed\n"
# None of these movements has a note.
TAKEN_10 = f"""{TAKEN_6}
release_loaded  customs@destination     {_RECEIVED}
retract_note    customs.officer@either  nowhere
"""
FACTS_10 = FACTS_6 + f"retract_note {_ALL} movement_note_not_retractable\n"

PAYLOADS = {
    "release_loaded": {"seals": []},
    "read": {"mass_g": c.MASS},
    "answer": {"findings": [1], "verdict": "misread", "reason_code": "data_error"},
    "amend": {"trailer": "KZ/12ABC16", "reason_code": "data_error"},
    "consent": {},
    "end": {"result": "returned", "reason_code": "checked"},
    "free_documents": {"reason_code": "checked"},
    "rule": {"result": "lost", "happened_ms": c.OPEN_MS, "reason_code": "checked"},
}

TRIP_STATES = "- requested withdrawn declined"
TRIP = """
request   carrier@any     -
withdraw  carrier@holder  requested
decline   customs@home    requested
note      customs@any     requested withdrawn declined
"""
TRIP_PAYLOADS = {
    "request": {"departure": "kz-kgd", "vehicle": "fleet/BKT-0001"},
    "withdraw": {},
    "decline": {"reason_code": "quota"},
}
