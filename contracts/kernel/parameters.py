"""Governed parameters: contract settings that the two authorities can change together.

Each is a record `parameter/<name>` with `[format, value]`. The genesis state contains those in `GENESIS_PARAMETERS` and
those that the genesis record names; all others use their default. They are changed through
`contracts.governance.contract`. A genesis record or proposal with an unknown name or an out-of-range value is not
accepted.

Never change the name, limits or default of a released parameter: two releases would decide the same proposal
differently. Add a new version of `governance` instead. A new parameter names the contract version that uses it
(`since`). `governance` treats it as unknown until that version is in force, and by then any release without that
version has halted.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import lru_cache

from comity._contracts.kernel.corridor import NO_CORRIDOR, Corridor, check_post_code, parse_corridor
from comity._contracts.kernel.goods_tolerances import NO_TOLERANCES, check_goods_tolerances
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.official_time import Zones, check_zones, parse_zones
from comity._contracts.kernel.working_set import UnreadableRecord
from comity._ledger.cbor import decode, encode
from comity._ledger.errors import Misuse

FORMAT = 1
MAX_POSTS = 64
PARAMETER_CACHE_SIZE = 16
DAY_S = 86_400
# The values of `bound_roles`. Its limits never change, so a role that is added later is covered by `all` only.
NO_ROLES, ALL_ROLES = "none", "all"
BINDABLE_ROLES = (
    "customs.registrar",
    "customs.officer",
    "customs.system",
    "declarant",
    "carrier",
    "terminal",
    "truck",
    "eseal",
    "auditor",
    "agency",
)


@dataclass(frozen=True, slots=True)
class IntegerParameter:
    default: int
    lowest: int
    highest: int
    meaning: str
    # The contract and version that use it. It can be changed only once that version is in force.
    since: tuple[str, int] | None = None


@dataclass(frozen=True, slots=True)
class TextParameter:
    default: str
    check: Callable[[str], None]
    meaning: str
    since: tuple[str, int] | None = None


def post_codes(text: str) -> tuple[str, ...]:
    """Split the `posts` parameter into its space-separated place codes."""
    return tuple(text.split(" "))


def _check_posts(text: str) -> None:
    codes = post_codes(text)
    if len(codes) > MAX_POSTS or len(set(codes)) != len(codes):
        raise Misuse(f"parameter posts: expected at most {MAX_POSTS} different posts, got {len(codes)}")
    for code in codes:
        try:
            check_post_code(code)
        except IdentifierError as error:
            raise Misuse(f"parameter posts: {error}") from error


def _check_corridor(text: str) -> None:
    parse_corridor(text)


def _check_bound_roles(text: str) -> None:
    roles = text.split(" ")
    if text not in (NO_ROLES, ALL_ROLES) and (len(set(roles)) != len(roles) or not set(roles) <= set(BINDABLE_ROLES)):
        raise Misuse(
            f"parameter bound_roles: expected {NO_ROLES}, {ALL_ROLES}, or some of {' '.join(BINDABLE_ROLES)}, "
            f"each once and separated by one space, got {text[:200]!r}"
        )


PARAMETERS: dict[str, IntegerParameter | TextParameter] = {
    "iat_skew_soft_s": IntegerParameter(
        300, 1, DAY_S, "a statement dated further than this from the block time is flagged"
    ),
    "iat_skew_hard_s": IntegerParameter(
        3 * DAY_S, 60, 30 * DAY_S, "a statement dated further than this from the block time is rejected"
    ),
    "mass_tolerance_permille": IntegerParameter(
        5, 0, 1000, "allowed difference between two weighings, relative to the greater"
    ),
    "mass_tolerance_g": IntegerParameter(50_000, 0, 10_000_000, "two weighings may always differ by this much"),
    "offer_lapse_s": IntegerParameter(
        1_800,
        10,
        7 * DAY_S,
        "how long a lane may take to ask for its clearance; an offer lasts this or `gate_wait_s`, whichever is longer",
    ),
    "leg_limit_s": IntegerParameter(3 * DAY_S, 60, 30 * DAY_S, "the longest time limit that a plan may set for a leg"),
    "corridor_m": IntegerParameter(2_000, 10, 100_000, "the widest corridor that a plan may set for a route"),
    "posts": TextParameter("CNBKT KZ/BAKHTY", _check_posts, "posts that a movement may leave and enter by"),
    "proposal_lapse_s": IntegerParameter(
        14 * DAY_S, 3_600, 366 * DAY_S, "a proposal expires unless every authority approves it within this time"
    ),
    "effect_lead_blocks": IntegerParameter(
        10, 1, 100_000, "minimum number of blocks between the last approval and the change taking effect"
    ),
    "pass_minutes": IntegerParameter(
        30, 1, 1_440, "how long a crossing pass is valid after it was signed", ("governance", 2)
    ),
    "late_report_s": IntegerParameter(
        3 * DAY_S,
        0,
        30 * DAY_S,
        "a truck's report is rejected if the journey ended longer ago than this",
        ("escort", 2),
    ),
    "zones": TextParameter(
        "CN+0800 KZ+0500",
        check_zones,
        "UTC offset of each country's official time, which decides when a day begins there",
        ("declaration", 2),
    ),
    "plan_lapse_s": IntegerParameter(
        7 * DAY_S,
        60,
        366 * DAY_S,
        "a plan that has not started within this time no longer reserves its containers",
        ("escort", 3),
    ),
    "dispute_s": IntegerParameter(
        5 * DAY_S,
        60,
        90 * DAY_S,
        "if the sides do not settle a dispute within this time, the goods stay where they are",
        ("escort", 3),
    ),
    "silence_s": IntegerParameter(
        14 * DAY_S,
        DAY_S,
        366 * DAY_S,
        "an officer of either side may end a movement that has had no decision for longer than this",
        ("escort", 3),
    ),
    "container_tare_g": IntegerParameter(
        4_200_000,
        0,
        30_000_000,
        "tare allowed for each container when neither its type nor the vehicle's empty mass is given",
        ("escort", 3),
    ),
    "explained_mass_permille": IntegerParameter(
        30,
        0,
        200,
        "how much heavier than at loading goods may be at the border, with an explanation; and how much "
        "lighter on return before the missing part counts as an exit",
        ("escort", 3),
    ),
    "bound_roles": TextParameter(
        NO_ROLES,
        _check_bound_roles,
        "roles whose statements and read tokens must be bound to this ledger: `none`, `all`, or a list",
        ("governance", 4),
    ),
    "goods_tolerances": TextParameter(
        "10:15 12:15 2701:30 2710:15",
        check_goods_tolerances,
        "thousandths by which the quantity of a kind of goods may change without a finding, by the first digits of "
        "its code; or `none`",
        ("escort", 4),
    ),
    "empty_tolerance_g": IntegerParameter(
        500_000, 0, 10_000_000, "how much an empty vehicle may differ from its tare, as fuel does", ("escort", 4)
    ),
    "second_scale": IntegerParameter(
        1,
        0,
        1,
        "1: a mass finding closes by itself when another scale of the same side agrees with the record",
        ("escort", 5),
    ),
    "outvoted_scale_limit": IntegerParameter(
        3, 1, 100, "a scale that is outvoted this often within a week reaches the work queue", ("escort", 5)
    ),
    "named_decisions": IntegerParameter(
        0,
        0,
        1,
        "1: a release, a control and the answer to an amendment must name the version or amendment",
        ("declaration", 4),
    ),
    "corridor": TextParameter(
        NO_CORRIDOR,
        _check_corridor,
        "the corridor file: time zones, languages, posts and routes; once set, it decides `posts` and `zones`",
        ("governance", 5),
    ),
    "gate_wait_s": IntegerParameter(
        DAY_S,
        10,
        30 * DAY_S,
        "how long an offer lasts while the truck waits between the gates, if that is longer than `offer_lapse_s`",
        ("escort", 7),
    ),
    "fuel_burn_g_per_hour": IntegerParameter(
        17_000,
        0,
        200_000,
        "how much lighter a vehicle that burns fuel may become in an hour on the road",
        ("escort", 7),
    ),
    "fuel_burn_limit_g": IntegerParameter(
        250_000, 0, 2_000_000, "the most fuel that a vehicle may burn, however long it is on the road", ("escort", 7)
    ),
    "fuel_tank_g": IntegerParameter(420_000, 0, 2_000_000, "how much a vehicle may gain by filling up", ("escort", 7)),
    "vehicle_verdict_limit_g": IntegerParameter(
        1_000_000,
        0,
        10_000_000,
        "the largest difference that one side's officers may put down to the vehicle",
        ("escort", 7),
    ),
    "weather_limit_g": IntegerParameter(
        300_000, 0, 2_000_000, "the most snow or slush that officers may allow for on one vehicle", ("weather", 1)
    ),
}
# The original parameters. Every genesis state has a record for each, so that existing ledgers replay unchanged.
GENESIS_PARAMETERS = (
    "iat_skew_soft_s",
    "iat_skew_hard_s",
    "mass_tolerance_permille",
    "mass_tolerance_g",
    "offer_lapse_s",
    "leg_limit_s",
    "corridor_m",
    "posts",
)


def parameter_key(name: str) -> str:
    return f"parameter/{name}"


_NAMES = (*GENESIS_PARAMETERS, *(name for name in PARAMETERS if name not in GENESIS_PARAMETERS))
KEYS = tuple(map(parameter_key, _NAMES))


def encode_parameter(value: int | str) -> bytes:
    return encode([FORMAT, value])


def decode_parameter(raw: bytes) -> int | str:
    fields = decode(raw)
    if not isinstance(fields, list) or fields[0] != FORMAT or not isinstance(fields[1], int | str):
        raise UnreadableRecord(f"parameter record has an unknown format: {raw.hex()}")
    return fields[1]


def check_parameter(name: str, value: object) -> None:
    """Raise Misuse unless the parameter exists and the value is within its limits."""
    rule = PARAMETERS.get(name)
    if rule is None:
        raise Misuse(f"unknown parameter: expected one of {', '.join(PARAMETERS)}, got {name}")
    if isinstance(rule, IntegerParameter):
        if type(value) is not int or not rule.lowest <= value <= rule.highest:
            raise Misuse(f"parameter {name}: expected {rule.lowest} to {rule.highest}, got {value!r}")
    elif type(value) is not str:
        raise Misuse(f"parameter {name}: expected text, got {value!r}")
    else:
        rule.check(value)


def find_contradiction(get: Callable[[str], int | str]) -> str | None:
    """Return a message if individually valid parameter values contradict each other, otherwise None."""
    soft, hard = get("iat_skew_soft_s"), get("iat_skew_hard_s")
    if int(soft) > int(hard):
        return f"iat_skew_soft_s: expected at most iat_skew_hard_s, {hard}, got {soft}"
    return None


def route_contradiction(get: Callable[[str], int | str]) -> str | None:
    """Return a message if a plan that follows a route of the corridor would be rejected, otherwise None."""
    corridor = parse_corridor(str(get("corridor")))
    for route in corridor.routes if corridor else ():
        longest_s = max(route.limit_to_border_s, route.limit_to_destination_s)
        for name, needed in (("corridor_m", route.corridor_m), ("leg_limit_s", longest_s)):
            if needed > int(get(name)):
                return f"{name}: the route {' - '.join(route.posts)} needs at least {needed}, got {get(name)}"
    return None


def with_derived(values: Mapping[str, int | str]) -> dict[str, int | str]:
    """Return parameter values, with those that their corridor decides. Raises Misuse if they state others."""
    corridor = parse_corridor(str(values.get("corridor", NO_CORRIDOR)))
    derived = corridor.derived_parameters() if corridor else {}
    for name, value in derived.items():
        if set(str(values.get(name, value)).split(" ")) != set(value.split(" ")):
            raise Misuse(f"parameter {name}: the corridor file decides it, as {value}: leave it out")
    return {**values, **derived}


def genesis_parameters(named: Mapping[str, int | str]) -> dict[str, int | str]:
    """Return the parameters that have a record in the genesis state, with their initial values."""
    for name, value in sorted(named.items()):
        check_parameter(name, value)
    named = with_derived(named)
    return {
        name: named.get(name, rule.default)
        for name, rule in PARAMETERS.items()
        if name in GENESIS_PARAMETERS or name in named
    }


def parameter_value(get: Callable[[str], bytes | None], name: str) -> int | str:
    """Return a parameter's current value: the stored one, or else the default."""
    raw = get(parameter_key(name))
    return PARAMETERS[name].default if raw is None else decode_parameter(raw)


@dataclass(frozen=True, slots=True)
class Parameters:
    """The values of all governed parameters at the start of a block."""

    iat_skew_soft_s: int
    iat_skew_hard_s: int
    mass_tolerance_permille: int
    mass_tolerance_g: int
    offer_lapse_s: int
    leg_limit_s: int
    corridor_m: int
    proposal_lapse_s: int
    effect_lead_blocks: int
    pass_minutes: int
    late_report_s: int
    plan_lapse_s: int
    dispute_s: int
    silence_s: int
    container_tare_g: int
    explained_mass_permille: int
    posts: frozenset[str]
    zones: Zones
    bound_roles: str = NO_ROLES
    goods_tolerances: str = NO_TOLERANCES
    empty_tolerance_g: int = 0
    second_scale: int = 0
    outvoted_scale_limit: int = 1
    named_decisions: int = 0
    corridor: Corridor | None = None
    gate_wait_s: int = 0
    fuel_burn_g_per_hour: int = 0
    fuel_burn_limit_g: int = 0
    fuel_tank_g: int = 0
    vehicle_verdict_limit_g: int = 0
    weather_limit_g: int = 0

    def mass_within_tolerance(self, one_g: int, other_g: int) -> bool:
        """Return whether two masses differ by at most the relative or the fixed tolerance, using only integers."""
        difference_g = abs(one_g - other_g)
        by_share = difference_g * 1000 <= max(one_g, other_g) * self.mass_tolerance_permille
        return by_share or difference_g <= self.mass_tolerance_g


def read_parameters(get: Callable[[str], bytes | None]) -> Parameters:
    """Read all parameters from the state. Raises UnreadableRecord if a mandatory parameter record is missing."""
    records = tuple(map(get, KEYS))
    if None in records[: len(GENESIS_PARAMETERS)]:
        raise UnreadableRecord(f"state has no parameter record: expected {KEYS[records.index(None)]}")
    return parameters_of(records)


@lru_cache(PARAMETER_CACHE_SIZE)
def parameters_of(records: tuple[bytes | None, ...]) -> Parameters:
    values = {
        name: PARAMETERS[name].default if raw is None else decode_parameter(raw)
        for name, raw in zip(_NAMES, records, strict=True)
    }
    posts = frozenset(post_codes(str(values.pop("posts"))))
    zones = parse_zones(str(values.pop("zones")))
    bound_roles = str(values.pop("bound_roles"))
    tolerances = str(values.pop("goods_tolerances"))
    corridor = parse_corridor(str(values.pop("corridor")))
    numbers = {name: int(value) for name, value in values.items()}
    return Parameters(
        posts=posts, zones=zones, bound_roles=bound_roles, goods_tolerances=tolerances, corridor=corridor, **numbers
    )
