"""Version 3 of `registry`: no agencies, parties without keys, struck legal bases or notes. Officers suspend no key."""

from comity._contracts.kernel.earlier_versions import Formerly, earlier_version, with_field, without
from comity._contracts.kernel.machine import ORIGINAL_ROLES, REGISTRAR
from comity._contracts.kernel.schema import choice, list_of
from comity._contracts.kernel.tables import senders_on
from comity._contracts.registry.history import v4
from comity._contracts.registry.rules import sides

_ROLES = list_of(choice(*ORIGINAL_ROLES), 1, len(ORIGINAL_ROLES), unique=True)
_SCHEMAS = without(
    v4.REGISTRY_4.schemas, ["register", "strike_basis", "assign_kinds", "note"], enrol=["document_kinds"]
)

REGISTRY_3 = earlier_version(
    v4.REGISTRY_4,
    {event: with_field(schema, "roles", type=_ROLES) for event, schema in _SCHEMAS.items()},
    Formerly("enrol", guards=v4.MAY_ENROL),
    Formerly("suspend", senders=senders_on(sides.own_authority, REGISTRAR)),
)
