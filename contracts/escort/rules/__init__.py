"""The rules of `escort` from version 4 on: they record what was seen, and never certify something false.

There is one rule set. A version is a list of flags (`contracts.escort.versions`), and each rule asks for its flag where
it applies. Only versions 4 and 5 run the modules `superseded_*`, so that their blocks replay.

To follow a statement, begin at its row in `events`. The row names its senders, its guards and its change. `definition`
says in which order they run.

Four mechanisms take the place of special cases:

1. A reading is always recorded (`readings`). A difference becomes a finding (`findings`), which blocks handover and
   clearance until an officer answers it (`answers`).
2. The side with custody amends any part of the movement (`amendments`).
3. An officer of each side signs a joint ruling on what really happened, and when (`rulings`).
4. A note adds a result or a reference in any phase (`contracts.kernel.notes`).

The superseded events stay accepted as special cases, and run the same code (`contracts.escort.special_cases`).

The states of the machine are phases. Custody and flags are stored beside them (`contracts.escort.timeline`). Only the
rules in `invariants` are strict, and that the account of the goods balances (`mass`).
Movements and payloads of every earlier version are still accepted.

The comment above a guard says why it exists. It names one of the six rules in docs/reference/border-rules.md#the-rules,
or quotes a heading of the pages listed there. The guard's docstring is its condition, which the reference prints.

The files are listed by subject. Read them in this order: the first three subjects are
enough to follow an ordinary crossing.

1. What must hold, and what can be sent
    - `invariants`: the six rules that every transition keeps
    - `events`: the table of events
    - `kinds`: the kinds of steps

2. How a statement runs
    - `definition`: builds the contract from that table
    - `guards`: who may send an event, and when
    - `draft`: the working copy
    - `result_checks`: guards on the result
    - `commit`: writes the record

3. The ordinary trip
    - `departure`: planning, loading, sealing and starting
    - `crossing`: whether these goods may cross
    - `handover`: the offer and its acceptance
    - `destination`: arrival, unloading and discharge

4. Differences
    - `reports`: sightings, positions and notes
    - `notes`: who settles a note, and how many are kept
    - `readings`: compares a reading with the record
    - `identity`: plates, containers and seals
    - `findings`: opens findings and breaches
    - `answers`: closes findings
    - `verdicts`: whether a finding can be confirmed
    - `stale_readings`: readings that arrive late
    - `inspections`: findings from inspections

5. Mass
    - `quantities`: weighings and tolerances
    - `mass`: gains and losses
    - `tares`: which tare counts
    - `vehicle_mass`: fuel, and the vehicle's own changes
    - `weather`: snow and slush
    - `scales`: a second scale outvotes the first
    - `items`: which goods items are on board
    - `load_parts`: goods that leave early

6. What a movement holds or uses up
    - `claims`: its vehicle and containers
    - `seals`: its customs seals
    - `bookings`: its share of a declaration
    - `documents`: its certificates and permits
    - `goods_lines`: how many lines those must cover at most
    - `listed_producers`: the producers of a goods list
    - `order`: which truck comes first on a document
    - `settlement`: keeps all balances in step
    - `former_documents`: the documents of goods that have left a trip
    - `queries`: what other contracts ask
    - `assigned_imports`: the imports of a trip that was given up
    - `second_attempts`: the trucks that may have its goods
    - `objections`: the goods that customs have objected to
    - `shortages`: how much of an export the truck has left at home

7. Interventions
    - `stops`: incidents, time limits and undoing
    - `endings`: ending a trip early
    - `amendments`: corrections by one side
    - `wrong_declarations`: a declaration that was named by mistake
    - `rulings`: corrections by both sides
    - `ruling_guards`: which rulings are possible
    - `ruled_account`: the masses in a ruling

8. Unattended lanes
    - `lanes`: when a barrier may open
    - `outage`: crossing on a pass
    - `attendance`: where a person stepped in

9. Safeguards against cheating
    - `terminals`: keeps a terminal to its steps
    - `yards`: when a yard has a say
    - `late_reports`: its bad news after the discharge
    - `room`: nobody fills a list for the others
    - `second_source`: an officer's answer that needs support
    - `passed_stops`: a truck that drove through a stop
    - `attested_tares`: compares a tare with the register
    - `containers`: the containers' tares
    - `equipment_history`: a truck's earlier trips
    - `procedural_findings`: findings that are not about the goods

10. Only to replay old blocks
    - `superseded_version_4`: the rules of version 4
    - `superseded_counts`: how versions 4 and 5 count goods
    - `superseded_displacement`: a shortfall after a late ruling
    - `superseded_precedence`: who yields to such a ruling
    - `superseded_ruled_masses`: the masses in a ruling of version 5
"""
