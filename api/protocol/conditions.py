"""The catalogue of what can be wrong with a node or its network, and the rule for when that is reported.

A validator observes in `nodes.validator.monitoring.observations`, and a gateway in `api.gateway.health`. Everything
else only shows their lists.

## Where conditions are shown

A *condition* is something wrong, with a code, a severity, a cause and a remedy. Each node lists its own, and a gateway
also lists those of its validators. `comity status`, `comity doctor`, `/readyz`, the console's page *Network* and the
metric `comity_condition` all show that list.

| severity | meaning | `comity doctor` | alert |
| --- | --- | --- | --- |
| `error` | Somebody must act now. | fails | `ComityError` |
| `warning` | The border works, but act soon. | passes | `ComityWarning` |
| `advice` | A setting is not the one for service. | passes | none |

A gateway also watches the metrics of the lanes, connectors and nodes under `[[watched]]`, which `comity install` fills
in. So even without Prometheus, you see the problem behind every [alert](docs/reference/alerts.md) as a condition. After
a gateway restarts, a condition that depends on a trend returns only once it has been measured again.

Routine events are not conditions: a restart, an election, a new validator that waits for its admission, catching up,
rebuilding an index, or a rolling upgrade. So some conditions appear only after the delay in the column *after*.

Conditions do not affect the status code of `/readyz`, which says only whether the node can serve. Nor do most of them
make `comity status` fail, because scripts use it to wait for a network. It fails only if the gateway is not ready, is
too old or has a wrong clock, or if nothing becomes final.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, fields
from typing import NamedTuple

from comity._api.messages import catalogue

ERROR, WARNING, ADVICE = ("error", "warning", "advice")


class ConditionType(NamedTuple):
    """`after_s` is how long it must be observed without a break, because routine work looks the same for less."""

    severity: str
    after_s: int
    remedy: str


_ELECTION_S, _RESTART_S, _STUCK_S = 10, 20, 1800
# An error that leaves nothing behind is shown for a day, so that one at night is still seen in the morning.
CONTAINED_ERROR_SHOWN_S = 86_400

# A code never changes its meaning, because alerts and programs match on it.
_SEVERITIES_AND_DELAYS = {
    "not_running": (ERROR, 0),
    "halted": (ERROR, 0),
    "not_admitted": (ERROR, 0),
    "disk_trouble": (ERROR, 0),
    "release_not_understood": (ERROR, 0),
    "waiting_for_authority": (ERROR, _ELECTION_S),
    "waiting_for_majority": (ERROR, _ELECTION_S),
    "waiting_for_cosignature": (ERROR, 0),
    "no_leader": (ERROR, _RESTART_S),
    "leader_not_believed": (ERROR, _ELECTION_S),
    "evidence": (ERROR, 0),
    "peer_outvoted": (ERROR, 0),
    "expiry_imminent": (ERROR, 0),
    "no_validator": (ERROR, 3),
    "gateway_too_old": (ERROR, 0),
    "gateway_clock_wrong": (ERROR, 3),
    "storage_unavailable": (ERROR, _ELECTION_S),
    "store_missing": (ERROR, 0),
    "deletion_paused": (ERROR, 0),
    "clock_leapt": (ERROR, 3),
    "ledger_time_ahead": (ERROR, 3),
    "program_unreachable": (ERROR, 120),
    "cannot_sign": (ERROR, _RESTART_S),
    "lane_offline": (ERROR, _RESTART_S),
    "damage_found": (ERROR, 0),
    "storage_not_shared": (ERROR, 120),
    "databases_differ": (ERROR, 120),
    "barrier_stuck": (ERROR, 0),
    "hold_undelivered": (ERROR, _ELECTION_S),
    "holds_not_current": (ERROR, _RESTART_S),
    "connector_failing": (ERROR, 300),
    "connector_behind": (ERROR, 300),
    "peer_unreachable": (WARNING, _RESTART_S),
    "peer_halted": (WARNING, 0),
    "peer_cut_off": (WARNING, 0),
    "clock_differs": (WARNING, _ELECTION_S),
    "key_unavailable": (WARNING, 0),
    "disk_slow": (WARNING, _ELECTION_S),
    "disk_filling": (WARNING, 0),
    "open_files_low": (WARNING, _ELECTION_S),
    "catching_up": (WARNING, _STUCK_S),
    "catching_up_by_snapshot": (WARNING, _STUCK_S),
    "old_entries_missing": (WARNING, _STUCK_S),
    "place_not_confirmed": (WARNING, _STUCK_S),
    "release_needed": (WARNING, 0),
    "key_change_unfinished": (WARNING, 600),
    "expiry_near": (WARNING, 0),
    "extra_cosignatures_late": (WARNING, 0),
    "attachments_damaged": (WARNING, 0),
    "attachments_not_copied": (WARNING, 600),
    "store_unrecorded": (WARNING, 0),
    "reference_fault": (WARNING, 0),
    "execution_failed": (WARNING, 0),
    "records_set_aside": (WARNING, 0),
    "ledger_time_slowed": (WARNING, 0),
    "connector_message_stuck": (WARNING, 0),
    "connector_dead_letters": (WARNING, 0),
    "connector_data_loss": (WARNING, 0),
    "connector_tables_incomplete": (WARNING, 0),
    "backup_stale": (WARNING, 3600),
    "device_fault": (WARNING, 0),
    "hold_lifted_elsewhere": (WARNING, 0),
    "holds_restored": (WARNING, 0),
    "scrub_late": (WARNING, 3600),
    "log_lost": (WARNING, 60),
    "attachments_full": (WARNING, 60),
    "attachments_filling": (WARNING, 3600),
    "quota_filling": (WARNING, 0),
    "erasure_asked": (WARNING, 60),
    "device_keys_expiring": (WARNING, 3600),
    "statements_piling_up": (WARNING, 600),
    "many_refusals": (WARNING, 60),
    "gateway_faults": (WARNING, 60),
    "participant_limited": (WARNING, 1800),
    "budget_exceeded": (WARNING, 60),
    "statements_late": (WARNING, 1800),
    "peer_offences": (WARNING, 60),
    "answers_slow": (WARNING, 900),
    "border_slow": (WARNING, 900),
    "single_cosigner": (ADVICE, 0),
    "single_membership_key": (ADVICE, 0),
    "binding_optional": (ADVICE, 0),
    "decisions_unnamed": (ADVICE, 0),
    "terminals_unrestricted": (ADVICE, 0),
    "yards_without_place": (ADVICE, 0),
    "yards_as_customs": (ADVICE, 0),
    "unbound_tokens": (ADVICE, 0),
    "tls_off": (ADVICE, 0),
    "metrics_off": (ADVICE, 0),
}
CONDITION_TYPES = {
    code: ConditionType(severity, after_s, catalogue("remedies")[f"remedy.{code}"][0])
    for code, (severity, after_s) in _SEVERITIES_AND_DELAYS.items()
}
# With these, a gateway is of no use although it is ready.
OUTAGES = ("waiting_for_cosignature", "gateway_too_old", "gateway_clock_wrong", "ledger_time_ahead")


class Observation(NamedTuple):
    """What a node sees at this moment. It is routine unless its code is in the catalogue.

    `subject` is the node or thing concerned, and empty for the whole network. The cause is shown to anybody, so it
    names no person. Work whose `progress` has changed is not stuck, and its waiting time begins again.
    """

    code: str
    subject: str
    cause: str
    progress: object = None


@dataclass(frozen=True, slots=True)
class Condition:
    """It carries its severity and remedy, so that the previous release can show a code that it does not know."""

    code: str
    severity: str
    subject: str
    cause: str
    remedy: str

    @classmethod
    def of(cls, seen: Observation) -> Condition:
        known = CONDITION_TYPES[seen.code]
        return cls(seen.code, known.severity, seen.subject, seen.cause, known.remedy)

    @classmethod
    def from_json(cls, document: Mapping[str, str]) -> Condition:
        return cls(*(document[each.name] for each in fields(cls)))

    @property
    def title(self) -> str:
        return f"{self.code} ({self.subject})" if self.subject else self.code

    def __str__(self) -> str:
        return f"{self.severity} {self.title}: {self.cause}\n  {self.remedy}"


def merged(conditions: Iterable[Condition]) -> list[Condition]:
    """Return the first condition of each code and subject, the most severe first."""
    found: dict[tuple[str, str], Condition] = {}
    for each in conditions:
        found.setdefault((each.code, each.subject), each)
    return sorted(found.values(), key=lambda each: (each.severity != ERROR, each.severity == ADVICE))


class ConditionTracker:
    """Turns observations into conditions once they have lasted. Call `update` about once a second."""

    def __init__(self) -> None:
        self._since_s: dict[Observation, float] = {}

    def update(self, observations: Iterable[Observation], now_s: float) -> list[Condition]:
        before, self._since_s, lasting = self._since_s, {}, []
        for each in observations:
            if each.code in CONDITION_TYPES:
                key = each._replace(cause="")
                self._since_s[key] = before.get(key, now_s)
                if now_s - self._since_s[key] >= CONDITION_TYPES[each.code].after_s:
                    lasting.append(Condition.of(each))
        return merged(lasting)
