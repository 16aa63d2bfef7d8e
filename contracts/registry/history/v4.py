"""Version 4 of `registry`: a terminal has no steps."""

from comity._contracts.kernel.earlier_versions import Formerly, earlier_version, without
from comity._contracts.registry.contract import REGISTRY
from comity._contracts.registry.payloads import SCHEMAS
from comity._contracts.registry.rules import keys, participants

MAY_ENROL = (
    participants.namespace_is_own,
    keys.key_is_canonical,
    keys.key_is_new_in_any_encoding,
    keys.validity_is_plausible,
    participants.post_is_valid_for_enrolment,
)

REGISTRY_4 = earlier_version(
    REGISTRY,
    without(SCHEMAS, ["assign_steps", "require_steps"], enrol=["steps"]),
    Formerly("enrol", guards=(*MAY_ENROL, participants.kinds_are_known_and_for_an_agency)),
)
