"""Who may do what, the whole matrix: event, sender (role and side), state, validity of the key.

The tables are those of `matrix`, written by hand. Payloads fit, so that nothing but the matrix decides. Signatures are
checked by the stand-in of the corridor. Every contract is walked, in every version.
"""

from collections.abc import Callable, Mapping
from functools import cache, partial
from typing import Any

import pytest

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.examples.phytosanitary.v1 import PHYTOSANITARY as PHYTOSANITARY_CONTRACT
from comity._contracts.execute import BlockExecution, genesis_state
from comity._contracts.governance.record import load_proposal
from comity._contracts.kernel.official_time import DAY_MS, date_of
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from comity._ledger.algorithms import PublicKey
from tests.contracts import matrix_document, matrix_escort_4, matrix_scales
from tests.contracts.matrix import EVERYBODY, KEYS, TABLES, Sender, words
from tests.contracts.matrix_declaration_3 import IMPORT_STATES, ON_BEHALF
from tests.support.contracts import corridor as c
from tests.support.contracts import governing
from tests.support.contracts import stages as s

NAMES = [f"{name}-{version}" for name, version in TABLES]


# ---------------------------------------------------------------------------------------------------------------------
# The states: a ledger that stands in each.

KEYS_MS = c.OPEN_MS - 10_000
FAR_MS = c.OPEN_MS + 100 * 366 * 86_400_000
NEWCOMERS = {"cn/truck/t-101": "truck", "cn/eseal/e-101": "eseal", "cn/auditor": "auditor"}
SUBJECT = "kz/spare"
STOPPED = {"suspended": "suspend", "revoked": "revoke"}
PROPOSAL, THEIRS = "kz-kgd/proposed", "cn-gacc/proposed"
INSPECTION = "inspection/KZ/1"
CERTIFICATE, OTHER_CERTIFICATE = "KZ/2026-004711", "KZ/2026-004712"


@cache
def key_of(sender: Sender, validity: str) -> PublicKey:
    if validity == "active" and sender.name in c.KEYS:
        return c.KEYS[sender.name]
    return c.key_of(sender.name if validity == "active" else f"{sender.name} {validity}")


@cache
def _everybody_with_every_key() -> Mapping[str, bytes]:
    """The rows of the registry: each sender has an active key and one of every other validity."""
    ledger = c.MemoryLedger.of_corridor()

    def say(event: str, registrar: str, sub: str, payload: dict[str, Any]) -> None:
        ledger.now_ms = KEYS_MS  # before any of the states below came to be
        ledger.must(f"registry.{event}", registrar, sub, payload)

    for name, role in NEWCOMERS.items():
        say("enrol", "cn-gacc/registrar", name, {"key": c.key_of(name).cose_key, "roles": [role]})
    say("enrol", "kz-kgd/registrar", SUBJECT, {"key": c.key_of(SUBJECT).cose_key, "roles": ["truck"]})
    windows = {"not yet": {"valid_from_ms": FAR_MS}, "expired": {"valid_until_ms": KEYS_MS + 1}}
    for sender in EVERYBODY:
        registrar = "kz-kgd/registrar" if sender.side == "home" else "cn-gacc/registrar"
        for validity in (*windows, *STOPPED):
            key = key_of(sender, validity)
            say("rotate", registrar, sender.name, {"key": key.cose_key, **windows.get(validity, {})})
            if validity in STOPPED:
                say(STOPPED[validity], registrar, sender.name, {"kid": key.kid, "reason": "x"})
    return {key: raw for key, raw in ledger.state.records.items() if key.startswith(("registry/", "key/"))}


def _with(ledger: c.MemoryLedger, *steps: tuple[str, str, dict[str, Any]]) -> c.MemoryLedger:
    for kind, iss, payload in steps:
        ledger.must(kind, iss, c.MRN if kind.startswith("escort") else c.UCR, payload)
    return ledger


_ASK: dict[str, tuple[str, dict[str, Any]]] = {
    "amendment": ("declaration.request_amendment", {"content": c.content(gross_mass_g=34_000_000), **s.REASON}),
    "invalidation": ("declaration.request_invalidation", s.REASON),
}
_RECOGNITIONS = {
    "recognised": "recognised",
    "unrecognised": "refused",
    "suspended": "suspended",
    "withdrawn": "withdrawn",
}


_IMPORT_STEPS = {
    "declared": (),
    "under_control": (("control_import", {}),),
    "released_on_guarantee": (("release_import", {"guarantee": True}),),
    "released": (("release_import", {}),),
    "cleared": (("release_import", {}), ("clear_import", {})),
    "cancelled": (("cancel_import", s.REASON),),
}


def declaration_in(state: str, version: int = 1) -> c.MemoryLedger:
    if state.startswith("import:"):
        ledger = declaration_in("recognised", version)
        for event, payload in (("declare_import", {}), *_IMPORT_STEPS[state.removeprefix("import:")]):
            ledger.must(f"declaration.{event}", s.PARTNER[0], c.UCR, {"number": s.IMPORT_NUMBER, **payload})
        return ledger
    if state in _RECOGNITIONS:
        return _on_a_day_of(version, s.recognition_at(_RECOGNITIONS[state]))
    if state in ("moving", "exited", "returned"):
        movement = {"moving": "started", "exited": "discharged", "returned": "returned"}[state]
        return _on_a_day_of(version, s.movement_at(movement))
    status, _, pending = state.partition("+")
    ledger = _on_a_day_of(version, s.declaration_at(status))
    if pending:
        kind, payload = _ASK[pending]
        ledger.must(kind, "kz/declarant/agro", c.UCR, payload)
    return ledger


def _on_a_day_of(version: int, ledger: c.MemoryLedger) -> c.MemoryLedger:
    """Version 2 looks at the dates in the numbers, which the corridor's clock has not reached when it begins."""
    if version > 1:
        ledger.under("declaration", version).now_ms = c.NUMBERS_MS
    return ledger


def movement_in(state: str, version: int = 2) -> c.MemoryLedger:
    home, partner = s.HOME[0], s.PARTNER[0]
    accident = {"code": "accident"}
    suspend = ("declaration.suspend_recognition", partner, c.decision())
    variants: dict[str, tuple[str, tuple[tuple[str, str, dict[str, Any]], ...]]] = {
        "sealed+suspended": ("sealed", (suspend,)),
        "sealed+cleared": ("sealed", (("declaration.clear", home, {"evidence": s.EVIDENCE}),)),
        "offered+suspended": ("offered", (suspend,)),
        "started+truck": ("started", (("escort.reach_border", s.THE_TRUCK, {}),)),
        "started+gate": ("started", (("escort.reach_border", s.GATE, {}),)),
        "disputed+decided": ("disputed", (("escort.resolve", home, {"decision": "returned", **s.REASON}),)),
        "held+over": ("handed_over", (("escort.incident", s.FAR_GATE, accident),)),
        "aborted+over": ("handed_over", (("escort.incident", partner, {"code": "goods_destroyed"}),)),
        "recovery+lost": ("overdue", (("escort.resolve_overdue", home, {"decision": "recover", **s.REASON}),)),
    }
    if state == "overdue+over":
        ledger = s.movement_at("handed_over", version)
        ledger.pass_time(7200)
        return ledger
    at, steps = variants.get(state, (state, ()))
    return _with(s.movement_at(at, version), *steps)


def participant_in(state: str, version: int = 1) -> c.MemoryLedger:
    ledger = c.MemoryLedger.of_corridor().under("registry", version)
    ledger.state.records.update(_everybody_with_every_key())
    ledger.state.records["governed"] = genesis_state(governing.genesis())["governed"]
    if state in STOPPED:
        payload = {"kid": c.key_of(SUBJECT).kid, "reason": "x"}
        ledger.must(f"registry.{STOPPED[state]}", "kz-kgd/registrar", SUBJECT, payload)
    return ledger


CHANGE = governing.parameter("corridor_m", 1_500)


def proposal_in(state: str, version: int = 1) -> c.MemoryLedger:
    ledger = governing.Governed.begin()
    ledger.under("governance", version)
    name, by, other = PROPOSAL, governing.KZ, governing.CN
    if state == "-":
        return ledger
    if state.endswith("+theirs"):
        name, by, other = THEIRS, governing.CN, governing.KZ
    if ledger.propose(name, CHANGE, who=by) is not Outcome.ACCEPTED:
        raise AssertionError(ledger.detail)
    at = state.partition("+")[0]
    if at in ("approved", "in_force"):
        ledger.answer("approve", name, other)
    if state == "approved+one":
        ledger.answer("withdraw", name, by)
    if at == "in_force":
        ledger.until(ledger.proposal(name).effect_height + 1)
    if at == "rejected":
        ledger.answer("reject", name, other)
    if at == "withdrawn":
        ledger.answer("withdraw", name, by)
    if at == "lapsed":
        ledger.pass_time(15 * 86_400)
    if at == "superseded":
        ledger.agree("kz-kgd/another", CHANGE)
    return ledger


def certificate_in(state: str, version: int = 1) -> c.MemoryLedger:
    ledger = s.movement_at("started").under("phytosanitary", version)
    if state == "-":
        return ledger
    for number in (CERTIFICATE, OTHER_CERTIFICATE):
        ledger.must("phytosanitary.issue", "kz-kgd/officer", number, _certificate_payload("issue", ledger))
    if state == "lapsed":
        ledger.pass_time(31 * 86_400)
    steps = {
        "recognised": "recognise",
        "suspended": "recognise suspend",
        "used": "recognise use_up",
        "refused": "refuse",
        "withdrawn": "withdraw",
        "replaced": "replace",
    }
    for event in words(steps.get(state, "")):
        sender = "kz-kgd/officer" if event in ("withdraw", "replace") else "cn-gacc/officer"
        ledger.must(f"phytosanitary.{event}", sender, CERTIFICATE, _certificate_payload(event, ledger))
    return ledger


def document_in(state: str) -> c.MemoryLedger:
    ledger = s.movement_at("started").under("document", 1)
    if state == "-":
        return ledger
    ledger.must("document.issue", "kz-kgd/officer", INSPECTION, _document_payload("issue", ledger))
    steps = {
        "recognised": "recognise",
        "refused": "refuse",
        "paused": "recognise suspend_recognition",
        "dropped": "recognise withdraw_recognition",
        "suspended": "suspend",
        "withdrawn": "withdraw",
    }
    for event in words(steps.get(state, "")):
        sender = "kz-kgd/officer" if event in ("suspend", "withdraw") else "cn-gacc/officer"
        ledger.must(f"document.{event}", sender, INSPECTION, _document_payload(event, ledger))
    if state == "replaced":
        replacement = {**_document_payload("issue", ledger), "number": "2", "replaces": INSPECTION}
        ledger.must("document.issue", "kz-kgd/officer", "inspection/KZ/2", replacement)
    if state == "expired":
        ledger.pass_time(4 * 86_400)
    return ledger


def trip_in(state: str) -> c.MemoryLedger:
    ledger, carrier = c.MemoryLedger.of_corridor().under("trip", 1), "kz/carrier/steppe"
    ends = {"withdrawn": [("withdraw", carrier)], "declined": [("decline", "kz-kgd/officer")]}
    for event, sender in [] if state == "-" else [("request", carrier), *ends.get(state, ())]:
        ledger.must(f"trip.{event}", sender, "R-1", matrix_escort_4.TRIP_PAYLOADS[event])
    return ledger


def standing_in(state: str) -> c.MemoryLedger:
    ledger = s.movement_at("started").under("escort", 12).under("standing", 1)
    ledger.must("escort.note", "kz-kgd/officer", c.MRN, {"kind": "remark"})  # which gives it a timeline
    if state == "derived":
        ledger.must("standing.derive", "kz-kgd/officer", c.MRN, {})
    return ledger


def _document_payload(event: str, ledger: c.MemoryLedger) -> dict[str, Any]:
    scan = {"mrn": c.MRN, "inspection": {"method": "scan", "result": "conforms"}}
    payloads: dict[str, dict[str, Any]] = {
        "issue": {"number": "1", "partner": "cn-gacc", "valid_until": date_of(ledger.now_ms + 2 * DAY_MS), **scan},
        "renew": {"valid_until": date_of(ledger.now_ms + 9 * DAY_MS)},
        "present": {"mrn": c.MRN},
        "waive": {"mrn": c.MRN, "method": "scan"},
        "recognise": {},
        "acknowledge": {},
    }
    return payloads.get(event, {"reason": "x"})


MOVEMENT_STATES = words("""- planned loaded sealed sealed+suspended sealed+cleared started started+truck started+gate
    refused at_border offered offered+suspended disputed disputed+decided returned handed_over arrived unloaded
    discrepancy recovery recovery+lost discharged held held+over overdue overdue+over aborted aborted+over""")
DECLARATION_STATES = words("""- lodged lodged+invalidation registered registered+amendment registered+invalidation
    accepted accepted+amendment accepted+invalidation under_control under_control+invalidation released recognised
    unrecognised suspended withdrawn moving exited returned cleared rejected refused invalidated""")
DECLARATION_2_STATES = [*DECLARATION_STATES, "released+amendment", "released+invalidation", "cleared+amendment"]
PARTICIPANT_STATES = words("- active suspended revoked registrar")
PROPOSAL_STATES = words("- open open+theirs approved approved+one in_force rejected withdrawn lapsed superseded")
CERTIFICATE_STATES = words("- issued recognised suspended used refused withdrawn replaced lapsed")
# By contract and version: the states, and a ledger that stands in one.
STATES: dict[tuple[str, int], tuple[list[str], Callable[[str], c.MemoryLedger]]] = {
    ("registry", 1): (PARTICIPANT_STATES, participant_in),
    ("registry", 2): (PARTICIPANT_STATES, partial(participant_in, version=2)),
    ("registry", 3): (PARTICIPANT_STATES, partial(participant_in, version=3)),
    ("registry", 4): (PARTICIPANT_STATES, partial(participant_in, version=4)),
    ("registry", 5): (PARTICIPANT_STATES, partial(participant_in, version=5)),
    ("document", 1): (words(matrix_document.STATES), document_in),
    ("document", 2): (words(matrix_document.STATES), lambda state: document_in(state).under("document", 2)),
    ("document", 3): (words(matrix_document.STATES), lambda state: document_in(state).under("document", 3)),
    ("document", 4): (words(matrix_document.STATES), lambda state: document_in(state).under("document", 4)),
    ("declaration", 1): (DECLARATION_STATES, declaration_in),
    ("declaration", 2): (DECLARATION_2_STATES, partial(declaration_in, version=2)),
    ("declaration", 3): ([*DECLARATION_2_STATES, *IMPORT_STATES], partial(declaration_in, version=3)),
    ("declaration", 4): ([*DECLARATION_2_STATES, *IMPORT_STATES], partial(declaration_in, version=4)),
    ("declaration", 5): ([*DECLARATION_2_STATES, *IMPORT_STATES], partial(declaration_in, version=5)),
    ("declaration", 6): ([*DECLARATION_2_STATES, *IMPORT_STATES], partial(declaration_in, version=6)),
    ("declaration", 7): ([*DECLARATION_2_STATES, *IMPORT_STATES], partial(declaration_in, version=7)),
    ("escort", 1): (MOVEMENT_STATES, partial(movement_in, version=1)),
    ("escort", 2): (MOVEMENT_STATES, movement_in),
    ("escort", 3): (MOVEMENT_STATES, partial(movement_in, version=3)),
    ("escort", 4): (MOVEMENT_STATES, lambda state: movement_in(state, 3).under("escort", 4)),
    ("escort", 5): (MOVEMENT_STATES, lambda state: movement_in(state, 3).under("escort", 5)),
    ("escort", 6): (MOVEMENT_STATES, lambda state: movement_in(state, 3).under("escort", 6)),
    ("escort", 7): (MOVEMENT_STATES, lambda state: movement_in(state, 3).under("escort", 7)),
    ("escort", 8): (MOVEMENT_STATES, lambda state: movement_in(state, 3).under("escort", 8)),
    ("escort", 9): (MOVEMENT_STATES, lambda state: movement_in(state, 3).under("escort", 9)),
    ("escort", 10): (MOVEMENT_STATES, lambda state: movement_in(state, 3).under("escort", 10)),
    ("escort", 11): (MOVEMENT_STATES, lambda state: movement_in(state, 3).under("escort", 11)),
    ("escort", 12): (MOVEMENT_STATES, lambda state: movement_in(state, 3).under("escort", 12)),
    ("trip", 1): (words(matrix_escort_4.TRIP_STATES), trip_in),
    ("trip", 2): (words(matrix_escort_4.TRIP_STATES), lambda state: trip_in(state).under("trip", 2)),
    ("trip", 3): (words(matrix_escort_4.TRIP_STATES), lambda state: trip_in(state).under("trip", 3)),
    ("trip", 4): (words(matrix_escort_4.TRIP_STATES), lambda state: trip_in(state).under("trip", 4)),
    **{
        (name, 1): ([*states], partial(matrix_scales.ledger_in, name))
        for name, states in matrix_scales.HISTORIES.items()
    },
    ("weather", 2): (
        [*matrix_scales.HISTORIES["weather"]],
        lambda state: matrix_scales.ledger_in("weather", state).under("weather", 2),
    ),
    ("equipment", 2): (
        [*matrix_scales.HISTORIES["equipment"]],
        lambda state: matrix_scales.ledger_in("equipment", state).under("equipment", 2),
    ),
    ("equipment", 3): (
        [*matrix_scales.HISTORIES["equipment"]],
        lambda state: matrix_scales.ledger_in("equipment", state).under("equipment", 3),
    ),
    ("equipment", 4): (
        [*matrix_scales.HISTORIES["equipment"]],
        lambda state: matrix_scales.ledger_in("equipment", state).under("equipment", 4),
    ),
    ("standing", 1): (["-", "derived"], standing_in),
    ("governance", 1): (PROPOSAL_STATES, proposal_in),
    ("governance", 2): (PROPOSAL_STATES, partial(proposal_in, version=2)),
    ("governance", 3): (PROPOSAL_STATES, partial(proposal_in, version=3)),
    ("governance", 4): (PROPOSAL_STATES, partial(proposal_in, version=4)),
    ("governance", 5): (PROPOSAL_STATES, partial(proposal_in, version=5)),
    ("phytosanitary", 1): (CERTIFICATE_STATES, certificate_in),
    ("phytosanitary", 2): (CERTIFICATE_STATES, partial(certificate_in, version=2)),
}


def _subject(contract: str, state: str) -> str:
    if contract in matrix_scales.SUBJECTS:
        return matrix_scales.SUBJECTS[contract]
    if contract in ("trip", "standing"):
        return "R-1" if contract == "trip" else c.MRN
    if contract == "registry":
        return {"-": "kz/nobody", "registrar": "kz-kgd/registrar"}.get(state, SUBJECT)
    if contract == "governance":
        return THEIRS if state.endswith("+theirs") else PROPOSAL
    return {"declaration": c.UCR, "escort": c.MRN, "document": INSPECTION, "phytosanitary": CERTIFICATE}[contract]


def _proposal_payload(event: str, state: str, ledger: c.MemoryLedger) -> dict[str, Any]:
    if event == "propose":
        return {"title": "for the test", "changes": [CHANGE]}
    record = load_proposal(WorkingSet(ledger.state), _subject("governance", state))
    named = {"proposal": bytes(32) if record is None else record.statement}
    return named if event == "approve" else {**named, "reason": "x"}


def _certificate_payload(event: str, ledger: c.MemoryLedger) -> dict[str, Any]:
    issue = {
        "ucr": c.UCR,
        "ephyto_sha256": bytes(range(32)),
        "plants": [{"name": "Triticum aestivum", "mass_g": 24_000_000}],
        "valid_until_ms": ledger.now_ms + 30 * 86_400_000,
    }
    payloads: dict[str, dict[str, Any]] = {
        "issue": issue,
        "recognise": {},
        "use_up": {"mrn": c.MRN},
        "give_back": {"mrn": c.MRN, "reason": "x"},
        "replace": {"replacement": OTHER_CERTIFICATE, "reason": "x"},
    }
    return payloads.get(event, {"reason": "x"})


def _registry_payload(event: str, state: str) -> dict[str, Any]:
    reason = {"reason": "x"}
    new_key = {"key": c.key_of("brand new").cose_key}
    payloads: dict[str, dict[str, Any]] = {
        "enrol": {**new_key, "roles": ["truck"]},
        "rotate": new_key,
        "change_roles": {"roles": ["auditor"], **reason},
        "suspend_all": reason,
        "revoke_all": reason,
        "publish_envelope_key": {"authority": "kz-kgd", "key": bytes(range(32))},
        "assign_post": reason,
        "assign_kinds": reason,
        "assign_steps": {"steps": ["offer"], **reason},
        "require_steps": reason,
        "describe": {"description": "Astyk Agro LLP", **reason},
        "succeed": {"successor": "kz/declarant/other", **reason},
    }
    kid = c.KEYS["kz-kgd/registrar"].kid if state == "registrar" else c.key_of(SUBJECT).kid
    return payloads.get(event, {"kid": kid, **reason})


def _payload(contract: str, event: str, state: str, ledger: c.MemoryLedger) -> dict[str, Any]:
    common = {
        "note": {"kind": "remark"},
        "derive": {},
        "free_trucks": {"objections": 0, "close": True},
        "retract_note": {"retracts": bytes(32), "reason_code": "data_error"},
        "strike_basis": {"agreement": "pilot", "article": "4", "reason": "void"},
        **({"register": {"roles": ["carrier"], "description": "aid"}} if contract == "registry" else {}),
        **{"escort": matrix_escort_4.PAYLOADS, "trip": matrix_escort_4.TRIP_PAYLOADS}.get(contract, {}),
        **matrix_scales.PAYLOADS.get(contract, {}),
    }
    if event in common:
        return common[event]
    if contract == "registry":
        return _registry_payload(event, state)
    if contract == "governance":
        return _proposal_payload(event, state, ledger)
    if contract == "document":
        return _document_payload(event, ledger)
    if contract == "phytosanitary":
        return _certificate_payload(event, ledger)
    if event == "assign_import":
        return {"number": s.IMPORT_NUMBER, "movements": []}
    if contract == "declaration":
        payload = (s.STATUS_EVENTS | s.CORRECTING_EVENTS | s.RECOGNITION_EVENTS | s.VERSION_3_EVENTS)[event].payload(
            s.declaration_at("accepted")
        )
        if event == "name_carrier":
            payload = {**payload, "carrier": "kz/carrier/steppe"}
        numbered = state != "-" and bool(ledger.declaration(c.UCR).number)
        if event in ("accept_amendment", "refuse_amendment") and not numbered:
            payload["number"] = c.make_kz_number(7)
        return payload
    if event in ("position", "plan", "start", "incident"):
        return {"position": {"fix": c.FIX}, "plan": c.plan(), "start": {}, "incident": {"code": "03"}}[event]
    source = ledger if state not in ("-", "planned", "loaded") else s.movement_at("sealed")
    if event == "undo":
        return s.ESCORT_3_EVENTS[event].payload(ledger if state != "-" else source)
    payload = s.ESCORT_3_EVENTS[event].payload(source)
    if "seals" in payload and not payload["seals"]:
        payload["seals"] = c.readings()
    return payload


# ---------------------------------------------------------------------------------------------------------------------
# The walk.


def test_every_contract_is_walked_in_every_version() -> None:
    assert set(TABLES) == set(STATES) == set(CONTRACTS)


@pytest.mark.parametrize("contract", TABLES, ids=NAMES)
def test_the_tables_here_name_every_event_of_the_contract(contract: tuple[str, int]) -> None:
    assert set(TABLES[contract].taken) == set(CONTRACTS[contract].schemas)


@pytest.mark.parametrize("contract", TABLES, ids=NAMES)
def test_the_whole_matrix_is_as_the_tables_say(contract: tuple[str, int]) -> None:
    """Each wrong cell is listed: event, state, sender, validity, what the tables say, what the contract did."""
    table, name = TABLES[contract], contract[0]
    states, ledger_in = STATES[contract]
    wrong, cells = [], 0
    for state in states:
        ledger = ledger_in(state)
        ledger.state.records.update({} if name == "registry" else _everybody_with_every_key())
        sub, now_ms = _subject(name, state), ledger.now_ms
        execution = BlockExecution(ledger.state, now_ms, ledger.height)
        for event in table.taken:
            payload = _payload(name, event, state, ledger)
            for sender in EVERYBODY:
                on_behalf = (
                    name == "declaration"
                    and contract[1] >= 3
                    and event in ON_BEHALF
                    and sender.role == "customs.system"
                )
                sent = {**payload, "declarant": "kz/declarant/agro"} if on_behalf else payload
                for validity in KEYS:
                    key = key_of(sender, validity)
                    statement = c.fake_statement(f"{name}.{event}", sender.name, sub, sent, now_ms // 1000, key)
                    outcome = execution.execute(statement, c.CHECK)
                    cells += 1
                    expected = table.expected(event, sender, state, validity)
                    if outcome is not expected:
                        wrong.append((event, state, sender.name, validity, expected.fact, outcome.fact))
                    if outcome is Outcome.ACCEPTED:  # a refusal leaves no trace; what was taken does
                        execution = BlockExecution(ledger.state, now_ms, ledger.height)
    assert wrong == []
    assert cells == len(states) * len(table.taken) * len(EVERYBODY) * len(KEYS)


def test_each_prepared_ledger_is_in_its_named_state() -> None:
    for state in MOVEMENT_STATES[1:]:
        for version in (1, 2):
            assert movement_in(state, version).movement(c.MRN).state == state.partition("+")[0]
    for state in DECLARATION_STATES[1:]:
        record = declaration_in(state).declaration(c.UCR)
        names = (record.status, record.recognition.state)
        named = {"unrecognised": "refused", "moving": "released", "exited": "released", "returned": "released"}
        assert named.get(state, state.partition("+")[0]) in names
    for state in PROPOSAL_STATES[1:]:
        proposal = load_proposal(WorkingSet(proposal_in(state).state), _subject("governance", state))
        assert proposal is not None
        assert proposal.state == state.partition("+")[0]
    for state in CERTIFICATE_STATES[1:]:
        certificate = PHYTOSANITARY_CONTRACT.record.load(WorkingSet(certificate_in(state).state), CERTIFICATE)
        assert certificate is not None
        assert certificate.state == state
    for state in PARTICIPANT_STATES[1:-1]:
        key = participant_in(state).participant(SUBJECT).key(c.key_of(SUBJECT).kid)
        assert key is not None
        assert key.state == state
