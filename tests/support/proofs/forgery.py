"""Forged certificates, which `comity verify` and the verification page must both refuse."""

from collections.abc import Callable
from dataclasses import replace
from typing import NamedTuple

from comity._contracts.escort.record import decode_movement
from comity._contracts.proofs.certificate import (
    MAX_CERTIFICATE_RECORD_BYTES,
    MAX_CERTIFICATE_STATES,
    MAX_OMITTED_ROWS,
    Abridgement,
    make_certificate,
    parse_certificate,
)
from comity._ledger import cbor
from comity._ledger.merkle import MAX_TREE_SIZE
from comity._ledger.tlog.note import MAX_NOTE_BYTES
from tests.support.contracts import corridor as c
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.chained_post import ChainedPost, eventful_day
from tests.support.harnesses.memory_post import AGRO, FAR, KZ, T1
from tests.support.harnesses.signed_chain import CROSSED, DECLARED, OTHER, SignedChain, lodging
from tests.support.proofs.certificate import ABRIDGED, CertificateParts, parts_of

MEMBERS = ("tag", "mrn", "note", "hashes", "entries", "record", "abridgement", "states")


def genuine_certificates():
    """Return a certificate whose history is `recorded`, and one of `escort` 3, whose history is `replayed`."""
    post = ChainedPost(NEWEST_ESCORT)
    post.trip(post.declare(), "loaded")
    mrn = post.trip(post.declare(), "started", truck=T1, manned=None)
    post.do("position", T1, mrn, {"fix": c.FIX})
    post.on(mrn, "handed_over")
    post.do("seen", FAR, mrn)
    book = SignedChain(contracts={**c.genesis().contracts, "escort": 3, "declaration": 2})
    book.send(("declaration.lodge", AGRO, OTHER, lodging(OTHER)), *DECLARED, *CROSSED[:11])
    book.send(("escort.seen", FAR, c.MRN, {}), ("declaration.name_carrier", KZ, c.UCR, {"reason": "wrong id"}))
    return {"recorded": parts_of(post.book, mrn), "replayed": parts_of(book)}


class Forgery(NamedTuple):
    history: str
    name: str
    change: Callable
    check: str  # the only one that fails
    code: str

    def file(self, genuine):
        forged = self.change(genuine[self.history])
        return forged.encode() if isinstance(forged, CertificateParts) else forged

    def __str__(self):
        return f"{self.history}, {self.name}"


def _edited(name, value):
    """Replace one member of the file. A function is given the genuine member."""

    def change(parts):
        members = cbor.decode(parts.encode())
        at = MEMBERS.index(name)
        members[at] = value(members[at]) if callable(value) else value
        return cbor.encode(members)

    return change


def _last_entry(change):
    return _edited("entries", lambda entries: [*entries[:-1], change(*entries[-1])])


def _omitting(*rows):
    return _edited("abridgement", [list(rows), [], False])


def _listing(indexes):
    def change(parts):
        abridgement = [[], indexes(parts.index_of("escort.seen")), False]
        return _edited("abridgement", abridgement)(parts.but(abridgement=ABRIDGED))

    return change


def _listed_foreign(kind):
    def change(parts):
        listed = (parts.index_of(kind, is_shown=False),)
        return parts.with_foreign(kind).but(abridgement=replace(ABRIDGED, listed=listed))

    return change


def _with_statement(kind, subject, payload):
    def change(parts):
        return parts.with_appended(SignedChain(is_empty=True).sign(kind, KZ, subject or parts.mrn, payload).raw)

    return change


def _first_state(value):
    return lambda it: it.but(states=((it.states[0][0], value(it.states[0][1]), it.states[0][2]), *it.states[1:]))


def ending_earlier(parts):
    """Prove the record under the block before the last, which would hide a later change."""
    parts = parts.with_record(parts.record[0])
    root = cbor.decode(parts.log[-1])["state_root"]
    return parts.with_block(parts.last - 1, state_root=root).but(shown=parts.shown - {parts.last})


def _forgeries(histories, check, code, changes):
    return [Forgery(history, name, change, check, code) for history in histories for name, change in changes.items()]


RECORDED = ("recorded",)
REPLAYED = ("replayed",)
BOTH = (*RECORDED, *REPLAYED)
_ROW = [c.MRN, "escort.seen", 1]
_OF_STATEMENTS = {
    "a statement about other goods": lambda it: it.with_foreign("declaration.lodge"),
    "a statement about another truck": _with_statement("escort.seen", c.make_mrn(99), {}),
    "a declaration named like the movement": _with_statement("declaration.register", None, {}),
    "a position": lambda it: it.with_foreign("escort.position"),
    "a repeated statement": lambda it: it.with_repeated("escort.seen"),
    "a repeated handover": lambda it: it.with_repeated("escort.accept"),
    "no plan": lambda it: it.without("escort.plan"),
    "no start": lambda it: it.without("escort.start"),
    "no handover": lambda it: it.without("escort.accept"),
    "abridged by the plan": lambda it: it.without("escort.plan").but(abridgement=ABRIDGED),
    "abridged by the handover": lambda it: it.without("escort.accept").but(abridgement=ABRIDGED),
    "no statement": lambda it: it.but(shown={0, it.last}),
}
_OF_RECORDED_STATEMENTS = {
    "another truck's loading": lambda it: it.with_foreign("escort.load"),
    "a movement named like the declaration": _with_statement("escort.seen", c.make_ucr(3), {}),
    "a repeated release": lambda it: it.with_repeated("declaration.release"),
    "passed off as one of escort 3": CertificateParts.without_record,
}
_OF_REPLAYED_STATEMENTS = {
    "a listed statement about other goods": _listed_foreign("declaration.lodge"),
    "a listed position": _listed_foreign("escort.position"),
    "a repeated statement about the goods": lambda it: it.with_repeated("declaration.name_carrier"),
    "partial, without a plan": lambda it: it.without("escort.plan").but(abridgement=replace(ABRIDGED, is_partial=True)),
    "no lodging": lambda it: it.without("declaration.lodge"),
    "no release": lambda it: it.without("declaration.release"),
    "no recognition": lambda it: it.without("declaration.recognise"),
}
_OF_BLOCKS = {
    "no block of the start": lambda it: it.but(shown=it.shown - {it.index_of("escort.start") + 1}),
    "no block of the last statement": lambda it: it.but(shown=it.shown - {it.last - 1, it.last}),
    "a block without its statement": lambda it: it.but(shown=it.shown - {it.index_of("escort.seen")}),
    "a last block that proves no record": lambda it: it.but(record=None, states=None),
    "a block that ends elsewhere": lambda it: it.with_block(it.last, count=1),
    "overlapping blocks": lambda it: it.with_block(it.last, first=it.last - 1, count=1),
    "a block of an earlier time": lambda it: it.with_block(it.last, time_ms=1),
    "a block of a lower height": lambda it: it.with_block(it.last, height=2),
}
_OF_THE_LAST_BLOCK = {"a record of an earlier block": ending_earlier}
_OF_RECORDS = {
    "a changed record": lambda it: it.but(record=(it.record[0].replace(b"cn-gacc", b"cn-gacd"), it.record[1])),
}
_OF_STATES = {
    "a changed declaration": _first_state(lambda raw: raw + b"\0"),
    "a denied declaration": _first_state(lambda raw: None),
}
_OF_COMPARED_RECORDS = {
    "no last step": lambda it: it.without("escort.arrive"),
    "abridged by the last step": lambda it: it.without("escort.arrive").but(abridgement=ABRIDGED),
    "an invented incident": lambda it: it.but(abridgement=Abridgement(((c.MRN, "escort.incident", 1),), (), True)),
    "another vehicle": lambda it: it.with_record(decode_movement(it.record[0]).amended(vehicle="fleet/X").encode()),
    "passed off as one with a recorded history": lambda it: it.but(states=()),
    "passed off as one with a restated seal": lambda it: it.with_repeated("escort.seal").but(states=()),
}
_OF_THE_FORMAT = {
    "an overlong checkpoint": _edited("note", bytes(MAX_NOTE_BYTES + 1)),
    "a number for the entries": _edited("entries", 1),
    "a number for an entry": _last_entry(lambda index, raw: index),
    "a text for an index": _last_entry(lambda index, raw: [str(index), raw]),
    "an index beyond any log": _last_entry(lambda index, raw: [MAX_TREE_SIZE, raw]),
    "a number for an entry's bytes": _last_entry(lambda index, raw: [index, 1]),
    "one entry twice": _edited("entries", lambda entries: [*entries, entries[-1]]),
    "a second genesis record": _edited("entries", lambda entries: [entries[0], [1, entries[0][1]], *entries[1:]]),
    "no record": _edited("record", None),
    "a text for the record": _edited("record", ["record", b""]),
    "a number for the states": _edited("states", 1),
    "too many states": _edited("states", [[f"{n:03}", None, b""] for n in range(MAX_CERTIFICATE_STATES + 1)]),
    "a key that is not ASCII": _edited("states", [["é", None, b""]]),
    "a listed statement": _listing(lambda index: [index]),
    "a partial replay": _edited("abridgement", [[], [], True]),
    "too many omissions": _omitting(*([f"{n:04}", *_ROW[1:]] for n in range(MAX_OMITTED_ROWS + 1))),
    "an omission twice": _omitting(_ROW, _ROW),
    "an omission of none": _omitting([*_ROW[:2], 0]),
    "an omission without a number": _omitting([*_ROW[:2], True]),
    "an omission with a long subject": _omitting(["x" * 65, *_ROW[1:]]),
    "an omission with a message": _omitting([c.MRN, "nothing was omitted", 1]),
}
_OF_THE_OLDER_FORMAT = {
    "an overlong record": _edited("record", [bytes(MAX_CERTIFICATE_RECORD_BYTES + 1), b""]),
    "a statement listed twice": _listing(lambda index: [index, index]),
    "a listed block": _listing(lambda index: [index + 1]),
    "a listed array": _listing(lambda index: [[]]),
}
FORGERIES = [
    *_forgeries(BOTH, "quorum", "quorum_not_met", {"one authority": lambda it: it.but(cosigners=("kz-kgd-1",))}),
    *_forgeries(BOTH, "story", "story_breaks", _OF_STATEMENTS),
    *_forgeries(RECORDED, "story", "story_breaks", _OF_RECORDED_STATEMENTS),
    *_forgeries(REPLAYED, "story", "story_breaks", _OF_REPLAYED_STATEMENTS),
    *_forgeries(BOTH, "blocks", "bad_blocks", _OF_BLOCKS),
    *_forgeries(
        RECORDED, "record", "bad_state_proof", {"a log without a block": lambda it: it.but(log=it.log[:1], shown={0})}
    ),
    *_forgeries(BOTH, "record", "bad_state_proof", _OF_THE_LAST_BLOCK),
    *_forgeries(BOTH, "record", "state_root_mismatch", _OF_RECORDS),
    *_forgeries(RECORDED, "record", "state_root_mismatch", _OF_STATES),
    *_forgeries(REPLAYED, "record", "record_differs", _OF_COMPARED_RECORDS),
    *_forgeries(RECORDED, "certificate", "bad_certificate", _OF_THE_FORMAT),
    *_forgeries(REPLAYED, "certificate", "bad_certificate", _OF_THE_OLDER_FORMAT),
]


def forged_certificates(book, raw, escort=4):
    """Return forgeries of a disputed movement's certificate, each with the check that must fail."""
    good = parse_certificate(raw)

    def remade(entries=good.raw_entries, record=good.record, states=good.states):
        return make_certificate(good.mrn, book.note(), book.size, dict(entries), book.read_tile, record, None, states)

    accept = next(index for index, each in good.statements if each.kind == "escort.accept")
    without_accept = [each for each in good.raw_entries if each[0] not in (accept, accept + 1)]
    foreign = [(index, book.chain.entry(index)) for index in (accept + 2, accept + 3)]
    key, value, proof = good.states[0]
    return {
        "read by the rules of version 3": (remade(good.raw_entries[:-1], None, None), "story"),
        "without the statement that found the loss": (remade(without_accept), "story"),
        "with a statement about other goods": (remade([*good.raw_entries, *foreign]), "story"),
        "with another movement's record": (remade(record=book.record(eventful_day(escort)[1].plain)), "record"),
        "with a changed declaration": (remade(states=((key, value + b"\x00", proof), *good.states[1:])), "record"),
        "with a declaration denied": (remade(states=((key, None, proof), *good.states[1:])), "record"),
    }
