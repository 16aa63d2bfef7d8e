"""The incident table: the effect of each incident code on a movement.

Codes 01 to 07 come from electronic navigation seals. The named codes are the incidents of the common transit procedure
(the same list is in article 305 of the implementing regulation (EU) 2015/2447; TIR Convention, article 25). Some of
them stop the movement until an officer of the side with custody resumes or aborts it. In version 3, the side that
stopped it at the border may also resume it.

A seal can report only what it can detect. The loss of goods ends a movement, so a report from a driverless truck is not
enough: customs must be satisfied, and an officer reports the loss (Revised Kyoto Convention, general annex, standard
3.44; TIR Convention, article 41). After transhipment or a broken seal, goods continue under new seals (article 305
above; TIR Convention, article 24).

Versions 1 and 2 of `escort` share one table, and version 3 has its own. A released table never changes, so a new code
belongs in the table of the next version. `INCIDENTS` has the codes of all versions, for code that reads records.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from types import MappingProxyType

from comity._contracts.kernel.machine import ESEAL, OFFICER, TERMINAL, TRUCK

SAME = "same"
HELD = "held"
ABORTED = "aborted"

ALL_REPORTERS = (TRUCK, ESEAL, TERMINAL, OFFICER)
OBSERVER_ROLES = (TRUCK, TERMINAL, OFFICER)


@dataclass(frozen=True, slots=True)
class Incident:
    """The rule for one incident code: its consequence, and who may report it."""

    consequence: str
    meaning: str
    breaks_seal: bool = False  # the report must name the seal, which is then no longer in force
    changes_vehicle: bool = False  # resuming requires the new vehicle's identity and new seals
    moves_goods: bool = False  # the goods may be in other containers when the movement resumes
    reporters: tuple[str, ...] = OBSERVER_ROLES  # the roles that may report this incident
    opens_seal: bool = False  # the report names a seal that customs removes and will replace


# The incidents of versions 1 and 2.
_INCIDENTS_2 = {
    "01": Incident(HELD, "seal broken", breaks_seal=True, reporters=ALL_REPORTERS),
    "02": Incident(HELD, "housing of the seal broken", breaks_seal=True, reporters=ALL_REPORTERS),
    "03": Incident(SAME, "left the corridor", reporters=ALL_REPORTERS),
    "04": Incident(SAME, "fault of the seal's electronics", reporters=ALL_REPORTERS),
    "05": Incident(SAME, "battery under 15 %", reporters=ALL_REPORTERS),
    "06": Incident(SAME, "two reports missed", reporters=ALL_REPORTERS),
    "07": Incident(HELD, "unauthorised act", reporters=ALL_REPORTERS),
    "deviation": Incident(SAME, "deviation from the itinerary"),
    "seal_broken": Incident(HELD, "seal broken or tampered with", breaks_seal=True),
    "goods_transferred": Incident(HELD, "goods transferred to another vehicle", changes_vehicle=True, moves_goods=True),
    "imminent_danger": Incident(HELD, "imminent danger, unloading at once"),
    "accident": Incident(HELD, "accident"),
    "vehicle_changed": Incident(HELD, "vehicle changed", changes_vehicle=True),
    "goods_destroyed": Incident(ABORTED, "the goods are lost beyond recovery", reporters=(OFFICER,)),
}
INCIDENTS_2: Mapping[str, Incident] = MappingProxyType(_INCIDENTS_2)
# Version 3 distinguishes a customs inspection from tampering.
INCIDENTS_3: Mapping[str, Incident] = MappingProxyType(
    {
        **_INCIDENTS_2,
        "customs_opened": Incident(HELD, "seal opened by customs", reporters=(OFFICER,), opens_seal=True),
        "customs_hold": Incident(HELD, "stopped by customs", reporters=(OFFICER,)),
    }
)
# The codes of all versions.
INCIDENTS: Mapping[str, Incident] = INCIDENTS_3
