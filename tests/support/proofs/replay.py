"""Statements under `escort` 3, which a test puts in any order. No ledger has accepted them."""

from hashlib import sha256

from comity._contracts.proofs.crossing_history import replay_history
from comity._ledger.statement import Statement
from comity._ledger.tlog.entry import BlockRecord
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import CN, FAR, GATE, KZ, T1
from tests.support.harnesses.signed_chain import CROSSED, DECLARED, OTHER, SignedChain
from tests.support.proofs.certificate import CertificateParts


def move(event, by=KZ, **payload):
    return f"escort.{event}", by, c.MRN, payload


def decide(event, by=KZ, **payload):
    return f"declaration.{event}", by, c.UCR, payload


def until(state, **plan):
    """Return the declaration's steps, and those of the ordinary way to this state."""
    count = [each[0] for each in c.ESCORT_STEPS].index(state) + 1
    planned = {name: value for name, value in c.plan(**plan).items() if value is not None}
    return [*DECLARED, move("plan", **planned), *(each for each in CROSSED[1:count] if each[0] != "escort.position")]


def id_at(index):
    return sha256(b"%d" % index).digest()


def undoing(steps, *between):
    """Return the steps, with the last one undone after some others."""
    return [*steps, *between, move("undo", statement=id_at(len(steps) - 1), reason="wrong truck")]


def statements_of(steps):
    return [
        Statement(bytes(100), 0, b"", kind, by, subject, 0, b"", payload, b"", 0, id_at(index))
        for index, (kind, by, subject, payload) in enumerate(steps)
    ]


def row_of(index, statement):
    return index, index, statement, "kz-kgd" if statement.iss.startswith("kz") else "cn-gacc"


def replayed(steps, listed=()):
    return replay_history(c.MRN, (row_of(*each) for each in enumerate(statements_of(steps))), listed)


def certificate_of(steps):
    """Return a certificate without a record, of a log that has these steps in one block."""
    book = SignedChain(3, is_empty=True)
    signed = {}
    for index, (kind, by, subject, payload) in enumerate(steps):
        undone = {"statement": signed[payload["statement"]].id} if kind == "escort.undo" else {}
        signed[id_at(index)] = book.sign(kind, by, subject, payload | undone)
    block = BlockRecord(1, book.time_ms, 1, len(steps), bytes(32), bytes(32), "kz-kgd-1")
    log = (book.chain.entry(0), *(each.raw for each in signed.values()), block.encode())
    return CertificateParts(c.MRN, log, frozenset(range(len(log))), None, None).encode()


AMENDMENT = decide("request_amendment", content=c.content(consignee="Another Mill"), reason="sold")
REOPEN = decide("reopen", reason="wrong line")
INVALIDATE = decide("invalidate", reason="asked")
CLEAR = decide("clear")
HOLD = move("incident", code="accident")
PLAN = until("planned")[-1]
STARTED = until("started")
DIFFERS = move("accept_with_differences", FAR, seals=c.readings(), mass_g=1000)
DISPUTED = [*until("offered"), DIFFERS]
SEND_BACK = move("send_back", CN, reason="no permit")
TAKE_BACK = move("take_back", seals=c.readings())
SENT_BACK = [*until("handed_over"), SEND_BACK]
REACHED = [move("reach_border", T1), move("reach_border", GATE)]
CONTINUE = move("resolve_overdue", decision="continue", limit_s=3600, reason="storm")
RETURN = [move("resolve", by, decision="returned", reason="too light") for by in (KZ, CN)]
TWO = {"declarations": [c.UCR, OTHER]}
UNLOAD_FIRST = move("unload", CN, as_declared=True, seals=c.readings(), declarations=[c.UCR])
TAKE_OFF = [HOLD, move("resume", taken_off=[OTHER])]
CONTROL = decide("control", control="scan")
REFUSE = decide("refuse", reasons=["prohibited"])
IMPOSSIBLE = {
    "goods whose recognition is suspended": [*DECLARED, decide("suspend_recognition", CN, **c.decision()), PLAN],
    "goods recognised in another version": [*DECLARED[:4], decide("recognise", CN, **c.decision(2)), PLAN],
    "other goods after the plan": [*STARTED, (*DECLARED[0][:2], OTHER, DECLARED[0][3])],
    "a declaration's event about the movement": [*until("offered"), ("declaration.accept", KZ, c.MRN, DECLARED[2][3])],
    "a movement's event before the plan": [
        *DECLARED[:2],
        ("escort.accept", FAR, c.UCR, until("handed_over")[-1][3]),
        *DECLARED[3:],
        PLAN,
    ],
    "an amendment that was refused": [
        *STARTED,
        AMENDMENT,
        decide("refuse_amendment", reason="no"),
        decide("accept_amendment"),
    ],
    "a seal put on twice": [*until("sealed"), until("sealed")[-1]],
    "an unknown seal broken": [*STARTED, move("incident", code="seal_broken", seal="HS9")],
    "taken back with a seal unread": [*SENT_BACK, move("take_back", seals=c.readings()[:1])],
    "unloaded with a seal unread": [*until("arrived"), move("unload", CN, as_declared=True, seals=c.readings()[:1])],
    "a handover undone": undoing(until("handed_over")),
    "an arrival at the border undone": undoing(until("at_border")),
    "an earlier decision undone": undoing(STARTED, HOLD),
    "a dispute undone after one side decided": undoing(DISPUTED, RETURN[0]),
}
# Possible histories, each with the state in which it ends.
STATES = {
    "amended before the plan": (
        [*DECLARED, AMENDMENT, decide("accept_amendment"), decide("recognise", CN, **c.decision(2)), PLAN],
        "planned",
    ),
    "reopened before the plan": ([*DECLARED, INVALIDATE, REOPEN, PLAN], "planned"),
    "imported on the way": ([*STARTED, decide("declare_import", CN, number=c.make_cn_number(5))], "started"),
    "an import is given its truck": (
        [*STARTED, decide("assign_import", CN, number=c.make_cn_number(5), movements=[c.MRN])],
        "started",
    ),
    "cleared again after a return": ([*SENT_BACK, CLEAR, TAKE_BACK, CLEAR], "returned"),
    "an empty truck arrives": (until("arrived", empty=True), "discharged"),
    "a gate reports a truck without a computer": ([*until("started", truck=None), REACHED[1]], "at_border"),
    "an officer reports for the truck": (
        [*STARTED, move("reach_border", in_place_of="truck"), REACHED[1]],
        "at_border",
    ),
    "a held truck reaches the border": ([*STARTED, HOLD, *REACHED, move("resume")], "at_border"),
    "an overdue truck continues abroad": ([*until("handed_over"), CONTINUE], "handed_over"),
    "an extension is undone abroad": (undoing([*until("handed_over"), CONTINUE]), "overdue"),
    "an overdue truck's hold is undone": (undoing([*undoing([*STARTED, CONTINUE]), HOLD], *REACHED), "at_border"),
    "a hold is undone at the border": (undoing([*STARTED, HOLD], *REACHED), "at_border"),
    "an offer is undone after a report": (undoing(until("offered"), move("incident", code="03")), "at_border"),
    "a dispute ends in a return": ([*until("offered", limit_to_destination_s=None), DIFFERS, *RETURN], "returned"),
    "another vehicle is offered anew": ([*until("offered"), HOLD, move("resume", vehicle="fleet/B")], "at_border"),
    "another load is offered anew": ([*until("offered"), HOLD, move("resume", mass_g=1000)], "at_border"),
    "a dispute outlasts a hold": ([*DISPUTED, HOLD, move("resume")], "disputed"),
    "goods stay aboard": ([*until("arrived", **TWO), UNLOAD_FIRST], "handed_over"),
    "the other goods were taken off": ([*until("arrived", **TWO), *TAKE_OFF, UNLOAD_FIRST], "discharged"),
    "goods that are not shown go back": ([*SENT_BACK[len(DECLARED) :], TAKE_BACK], "returned"),
}
