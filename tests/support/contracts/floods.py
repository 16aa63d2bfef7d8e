"""Ledgers on which one party, or two together, sent far more statements than a certificate has room for."""

from collections.abc import Callable, Iterable
from functools import cache

from comity._contracts.escort.record import decode_movement
from comity._contracts.proofs.certificate import make_certificate
from comity._contracts.proofs.certificate_selection import StatementSelector
from comity._ledger.statement import Statement
from comity._ledger.tlog.entry import parse_entry
from tests.support.contracts import corridor as c
from tests.support.harnesses.signed_chain import CROSSED, DECLARED, SignedChain, Step

TRUCK, OFFICER, DECLARANT, GATE = "kz/truck/t-001", "kz-kgd/officer", "kz/declarant/agro", "kz/terminal/bakhty"
COUNT = 1100
_BLOCK = 200


def _incident(iss: str, code: str, **more: str) -> Step:
    return "escort.incident", iss, c.MRN, {"code": code, **more}


def _plate(number: int) -> str:
    return f"KZ/{number % 1000:03}AB{'CDEF'[number // 1000]}02"


def _large_content(number: int) -> dict[str, object]:
    goods = [{"hs": "100199", "description": f"{number} " + "wheat " * 40, "mass_g": 300_000}] * 99
    return c.content(goods=goods)


def _amended(number: int) -> list[Step]:
    return [
        ("declaration.request_amendment", DECLARANT, c.UCR, {"content": _large_content(number), "reason": "again"}),
        ("declaration.accept_amendment", OFFICER, c.UCR, {}),
    ]


_RESUME: Step = ("escort.resume", OFFICER, c.MRN, {})
_SEALS = {"seals": c.readings()}
# By name: how many steps of the happy path come first, the number of rounds, and the statements of one round.
FLOODS: dict[str, tuple[int, int, Callable[[int], list[Step]]]] = {
    "same incident": (4, COUNT, lambda n: [_incident(TRUCK, "03")]),
    "different incidents": (4, COUNT, lambda n: [_incident(TRUCK, "deviation", note=f"detour {n}")]),
    "carriers": (
        4,
        COUNT,
        lambda n: [("declaration.name_carrier", DECLARANT, c.UCR, {"reason": f"change {n}"})],
    ),
    "holds": (4, COUNT // 2, lambda n: [_incident(TRUCK, "accident"), _RESUME]),
    "offers": (
        7,
        COUNT // 2,
        lambda n: [
            ("escort.offer", GATE, c.MRN, {**_SEALS, "mass_g": c.MASS + n, "photo_sha256": c.PHOTO}),
            ("escort.refuse_handover", "cn-gacc/officer", c.MRN, {"reason": f"try {n}"}),
        ],
    ),
    "large amendments": (len(CROSSED), 160, _amended),
}


def _send_in_blocks(book: SignedChain, steps: Iterable[Step]) -> None:
    signed = [book.sign(*step) for step in steps]
    for at in range(0, len(signed), _BLOCK):
        book.block(signed[at : at + _BLOCK], step_ms=1)


@cache
def flooded(name: str, escort: int = 3) -> SignedChain:
    """A whole crossing with a flood in it. In the middle of the flood an officer reports one incident, if possible."""
    before, rounds, statements = FLOODS[name]
    book = SignedChain(contracts={**SignedChain(escort).genesis.contracts, "declaration": 2})
    book.send(*DECLARED, *CROSSED[:before])
    _send_in_blocks(book, (step for number in range(rounds // 2) for step in statements(number)))
    if before < len(CROSSED):
        book.send(_incident(OFFICER, "03", note="seen at a warehouse"))
    _send_in_blocks(book, (step for number in range(rounds // 2, rounds) for step in statements(number)))
    return book.send(*CROSSED[before:])


@cache
def with_ever_new_vehicles() -> SignedChain:
    """A truck and an officer change the vehicle hundreds of times: the movement is never twice in one condition."""
    book = SignedChain(3).send(*DECLARED, *CROSSED[:4])
    resume = ("escort.resume", OFFICER, c.MRN)
    rounds = ([_incident(TRUCK, "accident"), (*resume, {"vehicle": _plate(n)})] for n in range(COUNT // 2))
    _send_in_blocks(book, (step for steps in rounds for step in steps))
    return book.send(*CROSSED[4:])


def certificate(book: SignedChain, record: bool = True) -> bytes:
    """The certificate of the ledger's movement, selected as archives and gateways select it."""
    selector = StatementSelector(c.MRN, (c.UCR,), book.genesis, book.size)
    for index, raw in enumerate(book.chain.entries(0, book.size)):
        if isinstance(entry := parse_entry(raw), Statement):
            selector.add(index, entry)
    proven = book.record() if record else None
    selection = selector.select(decode_movement(proven[0]) if proven else None)
    blocks = (book.chain.block_of(each.index) for each in selection.statements)
    indexes = {0, *(each.index for each in selection.statements), *(block.first + block.count for block in blocks)}
    entries = {index: book.chain.entry(index) for index in indexes | ({book.size - 1} if record else set())}
    return make_certificate(c.MRN, book.note(), book.size, entries, book.read_tile, proven, selection.abridgement)
