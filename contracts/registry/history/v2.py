"""Version 2 of `registry`: no posts, successors or new descriptions, and any validity period is plausible.

It accepts a non-canonical key encoding with a different thumbprint, so a revoked key can be enrolled again.
"""

from comity._contracts.kernel.earlier_versions import Formerly, earlier_version, without
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.released_tables import KEY_ALGORITHMS_1
from comity._contracts.registry.history import v3
from comity._contracts.registry.record import key_index_key
from comity._contracts.registry.rules import keys, main_registrar, participants
from comity._ledger.algorithms import PublicKey
from comity._ledger.errors import Malformed


@refuses(Outcome.KEY_MALFORMED)
def key_is_well_formed(ctx: Context) -> Outcome | None:
    """The key is a canonical COSE_Key of a supported algorithm."""
    try:
        key = PublicKey.from_cose_key(ctx.payload["key"])
    except Malformed:
        return Outcome.KEY_MALFORMED
    return None if key.alg in KEY_ALGORITHMS_1 else Outcome.KEY_MALFORMED


@refuses(Outcome.KEY_ALREADY_ENROLLED)
def key_is_new(ctx: Context) -> Outcome | None:
    """The key has never been enrolled for any participant."""
    kid = PublicKey.from_cose_key(ctx.payload["key"]).kid
    return Outcome.KEY_ALREADY_ENROLLED if ctx.working.row(key_index_key(kid)) is not None else None


_KEY_IS_VALID = (key_is_well_formed, key_is_new, keys.validity_is_not_empty)
MAY_ROTATE = (
    *_KEY_IS_VALID,
    keys.replaced_key_belongs_to_participant,
    keys.a_key_can_be_added,
    main_registrar.the_registrar_keeps_a_key,
)

REGISTRY_2 = earlier_version(
    v3.REGISTRY_3,
    without(v3.REGISTRY_3.schemas, ["describe", "succeed", "assign_post"], enrol=["post"]),
    Formerly("enrol", guards=(participants.namespace_is_own, *_KEY_IS_VALID)),
    Formerly("rotate", guards=(main_registrar.key_is_not_governed, *MAY_ROTATE)),
)
