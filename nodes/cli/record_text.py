"""Puts the gateway's description of a record into words. It judges nothing: the contract's summary does that."""

import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from decimal import Decimal
from typing import Any

from comity._api.documents.money import MINOR_UNIT_DIGITS, USUAL_MINOR_UNIT_DIGITS
from comity._api.messages.formatting import word
from comity._nodes.cli.next_commands import read_task, task_text
from comity._nodes.cli.text import kilograms, local_time

View = Mapping[str, Any]
_Facts = Iterator[tuple[str, str | None]]
KID_DIGITS = 12


def fields_text(value: Any, name: str = "") -> str:
    """Describe a payload in one line, in kilograms and local time."""
    if isinstance(value, Mapping):
        if isinstance(value.get("amount"), int) and value.get("currency"):
            value = {**value, "amount": money_text(value), "currency": None}
        shown = ((key, each) for key, each in value.items() if each not in (None, "", [], {}))
        text = ", ".join(f"{_label(key)} {fields_text(each, key)}" for key, each in shown)
        return f"({text})" if name else text
    if isinstance(value, list):
        return " ".join(fields_text(each, name) for each in value)
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, int) and name.endswith(("_g", "_ms")):
        return kilograms(value) if name.endswith("_g") else local_time(value)
    if isinstance(value, int) and name.endswith("_udeg"):
        return f"{value / 1e6:.6f}"
    if name.endswith("_post"):
        return str(value).partition("@")[0]
    return f"{value:.{KID_DIGITS}}…" if name.endswith(("sha256", "kid")) else str(value)


def money_text(money: View) -> str:
    digits = MINOR_UNIT_DIGITS.get(money["currency"], USUAL_MINOR_UNIT_DIGITS)
    return f"{Decimal(money['amount']).scaleb(-digits):,f} {money['currency']}"


def _label(name: str) -> str:
    return name.removesuffix("_g").removesuffix("_ms").removesuffix("_udeg").removesuffix("_sha256").replace("_", " ")


def cause_text(cause: str) -> str:
    """Word what stops a truck, which is the kind of a finding, an incident's code or a state."""
    from comity._contracts.escort.timeline import FINDING_KINDS
    from comity._contracts.verdict.table import TOPICS

    return FINDING_KINDS.get(cause) or word("en", TOPICS["incident"].words, cause)


def stop_text(record: View) -> str:
    """Word what stops the truck of a record. An open alarm comes before anything else."""
    from comity._contracts.escort.alarms import alarm_source

    if any(each["open"] and alarm_source(each["kind"], each["seen"]) for each in record.get("finding_details", ())):
        return "alarm"
    cause = record.get("summary", {}).get("stopped_by")
    return cause_text(cause) if cause else ""


def obstacle_text(obstacle: View) -> str:
    return ": ".join(filter(None, (obstacle["subject"], obstacle["summary"] or cause_text(obstacle["kind"]))))


def stopped_text(trip: View) -> str:
    """Say what stops a truck of a list, or would stop it at the border."""
    if trip.get("alarm"):
        return "alarm"
    obstacles = "; ".join(map(obstacle_text, trip.get("obstacles") or ()))
    return obstacles or (cause_text(trip["trouble"]) if trip["trouble"] else "")


def outcome_text(trip: View) -> str:
    """Say where the goods of a list's truck are, unless that is ordinary, or else the worst on its record."""
    from comity._api.documents.assessment_text import ORDINARY_PLACES
    from comity._contracts.verdict.remark import Severity

    masses_g, worst = trip.get("masses_g") or {}, trip.get("adverse")
    if not ORDINARY_PLACES.issuperset(masses_g):
        return _masses(masses_g)
    if not worst or worst["value"] in (trip["state"], trip["trouble"]):
        return ""
    return _adverse({**worst, "severity": Severity.MAJOR, "subject": ""})


def verdict_text(verdict: View) -> str:
    """Say whether a trip is in order, with the worst reason unless it is simply under way."""
    answer: str = verdict["in_order"].replace("_", " ")
    return f"{answer}: {_adverse(verdict['reasons'][0])}" if verdict["needs_attention"] else answer


def _withdrawal_text(proposal: View, tasks: Sequence[View]) -> str | None:
    """Return why a ruling's first signature does not count, as the task of its side says, or None if it counts."""
    wanted = ("signature_withdrawn", (proposal["event"],), proposal["authority"])
    return next((task.reason for task in map(read_task, tasks) if (task.code, task.events, task.by) == wanted), None)


def awaited_rulings(record: View, tasks: Sequence[View]) -> Iterator[str]:
    proposed = record.get("proposed_rulings", ())
    for each in proposed:
        other = next(side for side in (record["departure"], record["destination"]) if side != each["authority"])
        terms = fields_text(each["terms"])
        if withdrawal := _withdrawal_text(each, tasks):
            yield f"{each['by']} has signed, but {withdrawal}: {terms}"
        else:
            yield f"a second signature is awaited: {each['by']} has signed, and {other} must sign the same: {terms}"
    if len(proposed) == 2:
        first, second = (each["terms"] for each in proposed)
        names = (name for name in first | second if first.get(name) != second.get(name))
        if differing := ", ".join(name.removesuffix("_ms").removesuffix("_g").replace("_", " ") for name in names):
            yield f"neither ruling is in effect, because they differ in: {differing}"


def retraction_lines(record: View) -> Iterator[str]:
    """Say which notes are retracted, and which signatures wait, with the statements that the next command needs."""
    waiting: dict[str, list[View]] = {}
    for note in record.get("notes", ()):
        if note.get("retracted"):
            yield f"note {note['statement']} is retracted"
        elif note["kind"] == "retraction" and note["pending"]:
            waiting.setdefault(note["settles"], []).append(note)
    for adverse, (*earlier, latest) in waiting.items():
        # The contract would have paired an earlier signature that counted.
        for note in earlier:
            yield (
                f"the earlier signature of {note['by']} was not counted, "
                "because a key was revoked or suspended, or the role was lost"
            )
        yield f"{latest['by']} has signed; a second officer adds: retract-note --retracts {adverse}"
        yield f"or declines: note --kind remark --settles {latest['statement']}"


def _masses(masses_g: Mapping[str, int]) -> str:
    return ", ".join(f"{kilograms(mass_g)} {place.replace('_', ' ')}" for place, mass_g in masses_g.items())


def _adverse(fact: View) -> str:
    from comity._api.documents.assessment_text import remark_text
    from comity._contracts.escort.alarms import alarm_state_of
    from comity._contracts.verdict.remark import Remark, Severity
    from comity._contracts.verdict.table import TOPICS

    if fact["topic"] not in TOPICS:  # from a later release
        return fields_text(fact)
    alarm = fact.get("alarm") or alarm_state_of(fact["value"], fact.get("seen"), fact.get("answer"))
    if alarm:
        return f"{word('en', 'remark', fact['topic'])}: {word('en', 'alarm.state', alarm)}"
    return remark_text(Remark(fact["topic"], fact["value"], Severity(fact["severity"]), fact["subject"] or ""))


def _finding(each: View) -> str:
    from comity._contracts.escort.alarms import alarm_source, alarm_state

    if source := alarm_source(each["kind"], each["seen"]):
        return (
            f"alarm, {source} (open, for {each['authority']})"
            if each["open"]
            else f"alarm {alarm_state(each['verdict'])}, {source}"
        )
    values = ((name, each[name]) for name in ("expected", "seen") if each[name] is not None)
    compared = [f"{name} {kilograms(value) if isinstance(value, int) else value}" for name, value in values]
    answer = f"open, for {each['authority']}" if each["open"] else each["verdict"] or "closed"
    return f"{', '.join(filter(None, [cause_text(each['kind']), each['subject'], *compared]))} ({answer})"


def _movement(record: View) -> _Facts:
    summary = record.get("summary", {})
    yield "stopped by", stop_text(record)
    yield "vehicle", record["vehicle"]
    yield from ((name, record.get(name)) for name in ("trailer", "carrier", "request", "receiver"))
    yield "route", " to ".join(record[post].partition("@")[0] for post in ("exit_post", "entry_post"))
    if not summary:
        yield "goods", "this gateway's release sends no summary: --lines shows the record"
    elif record["empty"]:
        yield "goods", "none"
    for each in summary.get("goods", ()):
        yield "goods", f"{each['ucr']}: {_masses(each['masses_g']) or 'not loaded'}"
    yield "containers", ", ".join(record["containers"])
    yield "seals", ", ".join(f"{each['id']} ({each['state']})" for each in record["seals"])
    yield "custody", "{authority}; {liable} is liable".format_map(record["custody"])
    if crossed_ms := summary.get("crossed_ms"):
        yield "crossed", f"{local_time(crossed_ms)}, as {summary['vehicle']}"
    yield "time limit", record["legs"]["deadline_ms"] and local_time(record["legs"]["deadline_ms"])
    yield "position", record["position"] and fields_text({**record["position"], "speed_mm_s": None})
    yield from ((f"finding {each['number']}", _finding(each)) for each in record.get("finding_details", ()))
    yield from (("adverse", _adverse(each)) for each in summary.get("adverse", ()))


def recognition_text(record: View) -> str:
    recognition = record["recognition"]
    is_earlier = recognition["state"] != "none" and recognition["version"] != record["version"]
    return str(recognition["state"] + (f" (only version {recognition['version']})" if is_earlier else ""))


def _content(content: View) -> _Facts:
    yield "gross mass", f"{kilograms(content['gross_mass_g'])}, from {content['origin']} to {content['destination']}"
    for each in content["goods"]:
        parts = (each["hs"], each["description"], each["mass_g"] and kilograms(each["mass_g"]))
        danger = each["dangerous"] and f"dangerous: {fields_text(each['dangerous'])}"
        yield "goods", ", ".join(filter(None, (*parts, danger)))
    yield "goods list", content["goods_list"] and fields_text(content["goods_list"])
    yield "containers", ", ".join(content["containers"])
    yield "documents", ", ".join(f"{each['kind']} {each['number']}" for each in content["documents"])
    yield from ((name, content[name]) for name in ("consignor", "consignee"))


def _declaration(record: View) -> _Facts:
    from comity._contracts.declaration.import_procedures import import_state_text
    from comity._contracts.declaration.procedure_marks import procedure_in

    yield "version", str(record["version"])
    yield from ((name, record[name]) for name in ("declarant", "carrier"))
    yield "numbers", ", ".join(f"{country} {number}" for country, number in record["numbers"].items() if number)
    yield from _content(record["content"])
    yield "recognition", f"{record['partner']}: {recognition_text(record)}"
    yield "its reason", record["recognition"]["reason"]
    yield "control", ": ".join(filter(None, (record["control"], record["control_result"])))
    yield "reasons", "; ".join(record["reasons"])
    if consignment := record.get("consignment"):
        yield "shipped", _masses({key[:-2]: each for key, each in consignment.items() if key.endswith("_g")})
        yield from (("truck", f"{each['mrn']}, {kilograms(each['mass_g'])}") for each in consignment["under_way"])
    for each in record.get("imports", ()):
        yield "import", f"{each['number']}: {import_state_text(each['state'], procedure_in(each['figures']))}"
    yield from (("differs", fields_text(each)) for each in record.get("differences", ()))
    yield "to invalidate", record["invalidation_requested"]
    if amendment := record["amendment"]:
        yield "amendment", amendment["reason"]
        yield from ((f"  {name}", text) for name, text in _content(amendment["content"]))


def key_state(key: View) -> str:
    """Word a key's state by this machine's clock. The record says `active` even outside its period of validity."""
    now_ms = time.time() * 1000
    if key["state"] != "active":
        return str(key["state"])
    if key["valid_until_ms"] is not None and now_ms >= key["valid_until_ms"]:
        return "expired"
    # A key that was valid when it was recorded has begun, even if this clock is behind the ledger's.
    return "not yet valid" if key["valid_from_ms"] > max(now_ms, key["since_ms"]) else "active"


def with_key_states(participant: View) -> View:
    return {**participant, "keys": [{**key, "state": key_state(key)} for key in participant["keys"]]}


def _participant(record: View) -> _Facts:
    yield from ((name, record.get(name)) for name in ("description", "authority", "post"))
    yield "roles", ", ".join(record["roles"])
    yield "documents", ", ".join(record.get("document_kinds", ()))
    yield "steps", ", ".join(record.get("steps", ()))
    for key in record["keys"]:
        until = f" until {local_time(key['valid_until_ms'])}" if key["valid_until_ms"] else ""
        state = key_state(key) + ("" if key["state"] == "active" else f" since {local_time(key['since_ms'])}")
        yield "key", f"{key['kid']:.{KID_DIGITS}}: {state}; valid from {local_time(key['valid_from_ms'])}{until}"


def _request(record: View) -> _Facts:
    yield "carrier", record["carrier"]
    yield "terms", fields_text(record["terms"])


def tare_text(entry: View) -> str:
    state = "adopted" if entry["adopted_by"] else "attested" if entry["attested_by"] else "proposed"
    return f"{entry['tare_g'] / 1000:,g} kg {state}"


def _equipment(record: View) -> _Facts:
    for each in record["entries"]:
        officers = ", ".join(filter(None, map(each.get, ("proposed_by", "attested_by", "adopted_by"))))
        particulars = (f"{name} {each[name]}" for name in ("type", "tag", "carrier") if each.get(name))
        yield each["authority"], "; ".join((tare_text(each), *particulars, f"signed by {officers}"))


def _weather(record: View) -> _Facts:
    yield record["condition"], f"up to {record['allowance_g'] / 1000:,g} kg, until {local_time(record['until_ms'])}"
    yield "applies at", ", ".join(record["in_force_at"]) or "neither side"
    yield "signed by", ", ".join(officer for _, officer in record["signatures"])


_FACTS: dict[str, Callable[[View], _Facts]] = {
    "escort": _movement,
    "declaration": _declaration,
    "registry": _participant,
    "trip": _request,
    "equipment": _equipment,
    "weather": _weather,
}


def state_text(described: View) -> str:
    """Word a record's state and when it began. `since_ms` also moves with a recognition, or with a new key."""
    state, since_ms = described["summary"]["state"], described["since_ms"]
    if described["contract"] == "registry":
        return f"{state}, last changed {local_time(since_ms)}"
    if described["contract"] == "declaration":
        since_ms = described["record"]["since"]["time_ms"]
    return f"{state} since {local_time(since_ms)}"


def fact_lines(described: View) -> Iterator[str]:
    """Yield what a reader needs to know about a record, and who must act next."""
    contract = described["contract"]
    facts = [("in order", verdict_text(described["verdict"]))] if described.get("verdict") else []
    if hold := described.get("hold"):
        origin = f"by {hold['by'] or hold['authority']} since {local_time(hold['since_ms'])}"
        causes = [hold.get("alarm") and "after an alarm", *hold.get("reasons", ())]
        causes += ["for a recall" for each in hold.get("holds", ()) if each["kind"] == "recall"]
        facts.append(("held", "; ".join(filter(None, dict.fromkeys((origin, *causes))))))
    facts += [("stopped", f"at lane {each['lane']}: {each['reason']}") for each in described.get("lane_stops", ())]
    facts += [("obstacle", obstacle_text(each)) for each in described.get("obstacles", ())]
    facts += (
        [(name, text) for name, text in _FACTS[contract](described["record"]) if text] if contract in _FACTS else []
    )
    facts += [("ruling", line) for line in awaited_rulings(described["record"], described.get("tasks", ()))]
    facts += [("retraction", line) for line in retraction_lines(described["record"])]
    whereabouts = described.get("whereabouts", {})
    if whereabouts.get("masses_g"):
        facts.append(("goods now", _masses(whereabouts["masses_g"])))
    if whereabouts.get("remaining_g") is not None:
        facts.append(("remaining", f"{kilograms(whereabouts['remaining_g'])} may still be loaded"))
    for task in described.get("tasks", ()):
        who = "you" if task["mine"] else f"{task['by']} ({', '.join(task['roles'])})"
        facts.append(("waits for", f"{who}: {task_text(described, task, is_whole=task['mine'])}"))
    return (f"  {name:<12} {text}" for name, text in facts)


def flattened(value: Any, path: str = "") -> Iterator[str]:
    """Yield a line for every field of a record. Scripts search these lines, so their form must not change."""
    if isinstance(value, dict):
        for name, each in value.items():
            yield from flattened(each, f"{path}.{name}".lstrip("."))
    elif isinstance(value, list):
        for number, each in enumerate(value, 1):
            yield from flattened(each, f"{path}[{number}]")
    elif value not in (None, ""):
        yield f"{path}: {value}"
