"""The rules of `escort` from version 4 on: they record what was seen, and never certify something false.

There is one rule set. A version is a list of flags (`versions`), and each rule asks for its flag where it applies.
Only versions 4 and 5 run the modules `superseded_*`, so that their blocks replay. Versions 1 to 3 have own folders.

To follow a statement, begin at its row in `events`. The row names its senders, its guards and its change. The change is
made on a working copy (`draft`), which a guard can examine (`result_checks`) before `commit` turns it into the record.

Four mechanisms take the place of special cases:

1. A reading is always recorded (`readings`). A difference becomes a finding (`findings`), which blocks handover and
   clearance until an officer answers it (`answers`).
2. The side with custody amends any part of the movement (`amendments`).
3. An officer of each side signs a joint ruling on what really happened, and when (`rulings`).
4. A note adds a result or a reference in any phase (`contracts.kernel.notes`).

The special cases that earlier programs send stay accepted, and run the same code (`contracts.escort.special_cases`).

The states of the machine are phases. Custody and flags are stored beside them (`contracts.escort.timeline`). Only the
rules in `invariants` are strict, and that the account of the goods balances (`mass`).
Movements and payloads of every earlier version are still accepted.

The comment above a guard says why it exists. It names one of the six rules in docs/reference/border-rules.md#the-rules,
or quotes a heading of that page. The guard's docstring is its condition, which the reference of the contracts prints.

Read the files in this order. The first three groups are enough to follow an ordinary crossing.

1. What must hold, and what can be sent: `invariants`, `versions`, `events`, `kinds`.
2. How a statement runs: `definition`, `guards`, `draft`, `result_checks`, `commit`.
3. The journey: `departure`, `handover`, `crossing`, `destination`.
4. Differences: `reports`, `readings`, `identity`, `findings`, `answers`, `verdicts`, `stale_readings`, `inspections`.
5. Mass: `quantities`, `mass`, `tares`, `vehicle_mass`, `weather`, `scales`, `items`, `load_parts`.
6. What a movement holds or uses up: `claims`, `seals`, `bookings`, `documents`, `order`, `settlement`, `queries`,
   `assigned_imports`.
7. Interventions: `stops`, `endings`, `amendments`, `wrong_declarations`, `rulings`, `ruling_guards`, `ruled_account`.
8. Unattended lanes: `lanes`, `outage`, `attendance`.
9. Nobody's word alone: `terminals`, `second_source`, `passed_stops`, `attested_tares`, `containers`,
   `equipment_history`, `procedural_findings`.
10. To look up a field: `payloads`, `general_payloads`, `lane_payloads`.
11. Only to replay old blocks: `superseded_version_4`, `superseded_counts`, `superseded_displacement`,
    `superseded_precedence`, `superseded_ruled_masses`.
"""
