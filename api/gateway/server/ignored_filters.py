"""Names the filters that a route could not apply, so that nobody takes its answer for a filtered one.

They are not refused, because the previous release accepts such requests. Parameters that are not ours pass in silence.
"""

from starlette.datastructures import QueryParams

from comity._api.gateway.routes.spelling import parameter_names
from comity._api.gateway.server.fast_path import Scope

HEADER = "Comity-Ignored-Filters"
_FILTERS = frozenset(
    (
        *("from", "to", "from_ms", "until_ms", "due_within_s", "post", "home", "partner"),
        *("vehicle", "truck", "container", "seal", "mrn", "ucr", "number", "kz_number", "cn_number", "subject", "q"),
        *("carrier", "declarant", "participant", "role", "flagged_min", "ended_from", "ended_to"),
        *("state", "status", "recognition", "under_way", "contract", "category", "kind"),
    )
)


def ignored_in(scope: Scope) -> list[str]:
    """Return the filters of a request that its route does not have."""
    dependant = getattr(scope.get("route"), "dependant", None)
    if dependant is None or not scope["query_string"] or not scope["path"].startswith("/v1/"):
        return []
    return sorted(_FILTERS.intersection(QueryParams(scope["query_string"])).difference(parameter_names(dependant)))
