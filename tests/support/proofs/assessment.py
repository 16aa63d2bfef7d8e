"""Plays seeded crossings, honest and troubled. The script alone says what went wrong: it reads no verdict."""

import random
import tempfile
from contextlib import closing
from dataclasses import dataclass, field, replace
from functools import cache, partial
from pathlib import Path

from comity._api.documents.certificates.builder import certificate_of_index
from comity._contracts.proofs.certificate import Abridgement, make_certificate, parse_certificate
from comity._contracts.queries.archive_index.index import ArchiveIndex
from comity._ledger.archive.checked_store import CheckedStore
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.errors import Misuse
from comity._ledger.tlog.policy import parse_policy, verify_checkpoint
from tests.support.contracts import corridor as c
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import (
    AGRO,
    CN,
    CN_SYSTEM,
    DAY,
    FAR,
    GATE,
    KZ,
    KZ_SYSTEM,
    WHY,
    T,
    bolt,
    grams,
)
from tests.support.harnesses.signed_chain import POLICY

SEED = 1


@dataclass
class Crossing:
    """One truck with 30 t. `troubles` and `awaited` are what a bank would want to be told."""

    post: ChainedPost
    ucr: str = ""
    mrn: str = ""
    permit: str = ""
    tonnes: float = 45
    script: list[str] = field(default_factory=list)
    troubles: list[str] = field(default_factory=list)
    awaited: list[str] = field(default_factory=list)
    has_stopped: bool = False
    certificate: bytes = b""

    @property
    def in_order(self):
        return "no" if self.troubles else "not_yet" if self.awaited else "yes"

    def do(self, event, who, payload=None):
        return self.post.do(event, who, self.ucr if event.startswith("declaration.") else self.mrn, payload)

    def reading(self, tonnes=None, **more):
        return self.post.weighed(self.mrn, tonnes or self.tonnes, **more)

    def reseal(self, code, who):
        (seal,) = self.post.movement(self.mrn).seals_in_force()
        self.do("incident", who, {"code": code, "seal": seal})
        self.do("resume", KZ, {"seals": [bolt(f"{seal}A")]})

    def declare_import(self):
        number = c.make_cn_number(900_000 + self.post.height)
        self.do("declaration.declare_import", CN_SYSTEM, {"number": number})
        return number

    def inspect(self, result):
        inspection = {"method": "scan", "result": result}
        self.post.issue("inspection", f"SCAN-{self.mrn}", mrn=self.mrn, inspection=inspection)


def troubled(step):
    def play(x):
        x.troubles.append(step.__name__)
        step(x)

    play.__name__ = step.__name__
    return play


# On the road to the border.


def low_battery(x):
    x.do("incident", GATE, {"code": "05"})


def stopped_by_customs(x):
    x.do("incident", KZ, {"code": "customs_hold"})
    x.do("resume", KZ)


def opened_by_customs(x):
    x.reseal("customs_opened", KZ)


def other_tractor(x):
    x.do("amend", KZ, {"vehicle": f"fleet/T-{x.mrn}", **WHY})


def other_tractor_seen_first(x):
    x.do("read", GATE, {"vehicle": f"fleet/T-{x.mrn}"})
    other_tractor(x)
    if x.post.open(x.mrn):
        x.post.answer(KZ, x.mrn)


def clean_scan(x):
    x.inspect("conforms")


@troubled
def seal_cut(x):
    x.reseal("seal_broken", GATE)


@troubled
def accident(x):
    x.do("incident", GATE, {"code": "accident"})
    x.do("resume", KZ)


@troubled
def partly_destroyed(x):
    x.do("amend", KZ, {"removed": [{"ucr": x.ucr, "mass_g": 5 * T, "fate": "destroyed"}], **WHY})
    x.tonnes -= 5


# At the border.


def offer(x):
    x.do("reach_border", GATE)
    x.do("offer", GATE, x.reading(photo_sha256=c.PHOTO))


def handed_over(x):
    offer(x)
    x.do("accept", FAR, x.reading())


def scale_misread(x):
    offer(x)
    x.do("accept", FAR, x.reading(x.tonnes - 10))
    x.post.answer(CN, x.mrn, "misread")
    x.do("accept", FAR, x.reading())


def crossed_on_paper(x):
    x.post.rule(x.mrn, "handed_over")


def mistaken_for_another_truck(x):
    x.post.rule(x.mrn, "handed_over", breach="uncontrolled")
    x.post.rule(x.mrn, "departing", happened_ms=x.post.now_ms - 150_000)
    x.do("offer", GATE, x.reading(photo_sha256=c.PHOTO))
    x.do("accept", FAR, x.reading())


def still_on_the_road(x):
    x.awaited.append("the crossing")
    x.has_stopped = True


@troubled
def turned_back(x):
    x.do("reach_border", GATE)
    x.do("turn_back", KZ, {"reason_code": "quota"})
    x.do("discharge", KZ_SYSTEM, WHY)
    x.has_stopped = True


@troubled
def loss_unanswered(x):
    offer(x)
    x.do("accept", FAR, x.reading(x.tonnes - 10))
    x.has_stopped = True


@troubled
def crossed_uncontrolled(x):
    x.post.rule(x.mrn, "handed_over", breach="uncontrolled")


# At the destination.


def delivered(x):
    x.post.deliver(x.mrn, x.tonnes)


def ruled_lost_in_error(x):
    x.post.rule(x.mrn, "lost")
    x.post.rule(x.mrn, "delivered", goods_g=grams(x.tonnes - 15))


def unloaded_light(x, verdict):
    x.post.deliver(x.mrn, x.tonnes - 7)
    x.post.answer(CN, x.mrn, verdict)
    x.do("discharge", CN, WHY)


def unloading_misread(x):
    unloaded_light(x, "misread")


@troubled
def unloaded_short(x):
    unloaded_light(x, "confirmed")


def loss_overturned(x):
    unloaded_light(x, "confirmed")
    x.post.rule(x.mrn, "delivered", goods_g=grams(x.tonnes - 15))
    x.do("discharge", CN, WHY)


@troubled
def loss_ruled(x):
    x.post.deliver(x.mrn, x.tonnes)
    x.post.rule(x.mrn, "delivered", goods_g=grams(x.tonnes - 22))
    x.do("discharge", CN, WHY)


@troubled
def seal_found_cut(x):
    x.do("amend", CN, {"seals": [bolt(f"CN{x.mrn[8:16]}")], "reason_code": "seal_damaged"})
    x.post.deliver(x.mrn, x.tonnes)


def not_unloaded_yet(x):
    x.do("arrive", FAR)
    x.awaited.append("the unloading")


@troubled
def theft_confirmed(x):
    x.do("read", FAR, x.reading(x.tonnes - 7))
    x.post.answer(CN, x.mrn)


@troubled
def scan_differs(x):
    x.do("arrive", FAR)
    inspection = {"method": "physical", "result": "differs"}
    x.post.issue("inspection", f"SEARCH-{x.mrn}", mrn=x.mrn, inspection=inspection)


# Afterwards.


def nothing(_):
    pass


def recognition_resumed(x):
    x.do("declaration.suspend_recognition", CN, c.decision())
    x.do("declaration.resume_recognition", CN, c.decision())


def imported_on_guarantee(x):
    x.do("declaration.release_import", CN_SYSTEM, {"number": x.declare_import(), "guarantee": True})


def import_declared_again(x):
    x.do("declaration.cancel_import", CN_SYSTEM, {"number": x.declare_import(), "reason": "wrong code"})
    number = x.declare_import()
    x.do("declaration.amend_import", CN, {"number": number, "figures": {"goods": [{"hs": "843351", "mass_g": 30 * T}]}})
    x.do("declaration.release_import", CN_SYSTEM, {"number": number})


def import_under_control(x):
    x.do("declaration.control_import", CN_SYSTEM, {"number": x.declare_import()})
    x.awaited.append("the import control")


@troubled
def import_refused(x):
    x.do("declaration.cancel_import", CN_SYSTEM, {"number": x.declare_import(), "reason": "pests"})


def imported_as_scrap(x):
    goods = [{"hs": "720449", "mass_g": 30 * T}]
    x.do("declaration.amend_import", CN, {"number": x.declare_import(), "figures": {"goods": goods}})


def ruled_lost_by_one_side(x):
    x.do("rule", CN, {"result": "lost", "happened_ms": x.post.now_ms, **WHY})
    x.awaited.append("the second signature")


@troubled
def scan_shows_a_damaged_seal(x):
    inspection = {"method": "scan", "result": "inconclusive", "findings": [{"code": "seal_damaged"}]}
    x.post.issue("inspection", f"LATE-{x.mrn}", mrn=x.mrn, inspection=inspection)


def sample_taken(x):
    x.do("note", CN, {"kind": "laboratory", "pending": True})
    x.awaited.append("the laboratory")


def sample_clean(x):
    x.do("note", CN, {"kind": "laboratory", "pending": True})
    x.do("note", CN, {"kind": "laboratory", "result": "satisfactory", "settles": x.post.last.id})


@troubled
def sample_bad(x):
    x.do("declaration.note", CN, {"kind": "laboratory", "result": "findings"})


@troubled
def recognition_suspended(x):
    x.do("declaration.suspend_recognition", CN, c.decision())


@troubled
def recognition_withdrawn(x):
    x.do("declaration.withdraw_recognition", CN, c.decision())


@troubled
def permit_withdrawn(x):
    x.post.do("document.withdraw", KZ, x.permit, {"reason": "issued in error"})


# Each stage has steps that leave a crossing in order, and steps that do not.
STAGES = (
    (
        (
            nothing,
            low_battery,
            stopped_by_customs,
            opened_by_customs,
            other_tractor,
            other_tractor_seen_first,
            clean_scan,
        ),
        (seal_cut, accident, partly_destroyed),
    ),
    (
        (handed_over, scale_misread, crossed_on_paper, mistaken_for_another_truck),
        (still_on_the_road, turned_back, loss_unanswered, crossed_uncontrolled),
    ),
    (
        (delivered, ruled_lost_in_error, unloading_misread, loss_overturned),
        (not_unloaded_yet, theft_confirmed, scan_differs, unloaded_short, loss_ruled, seal_found_cut),
    ),
    (
        (nothing, recognition_resumed, imported_on_guarantee, import_declared_again, imported_as_scrap, sample_clean),
        (
            sample_taken,
            ruled_lost_by_one_side,
            scan_shows_a_damaged_seal,
            import_under_control,
            import_refused,
            sample_bad,
            recognition_suspended,
            recognition_withdrawn,
            permit_withdrawn,
        ),
    ),
)


def _scripts(rng):
    """Yield each unusual step among harmless ones, so that nothing else can explain the verdict, and then mixtures."""
    for unusual in (step for harmless, others in STAGES for step in (*harmless[1:], *others)):
        yield [unusual if unusual in (*harmless, *others) else rng.choice(harmless) for harmless, others in STAGES]
    for _ in range(6):
        yield [rng.choice((*harmless, *others)) for harmless, others in STAGES]


def _play(post, steps):
    x = Crossing(post, post.declare())
    x.permit = post.issue("quota", f"Q-{x.ucr}", holders=[AGRO], mass_g=30 * T)
    post.do("document.recognise", CN, x.permit)
    post.do("document.present", AGRO, x.permit, {"ucr": x.ucr})
    x.mrn = post.trip(x.ucr, "started", limit_to_border_s=2 * DAY, limit_to_destination_s=2 * DAY)
    for step in steps:
        if not x.has_stopped:
            x.script.append(step.__name__)
            step(x)
    if post.movement(x.mrn).state == "unloaded":
        x.awaited.append("the discharge")
    return x


@cache
def crossings(seed):
    """Return the crossings of one ledger, each with its certificate."""
    return _on_one_ledger(_scripts(random.Random(seed)))


@cache
def played(*names):
    """Return one crossing with these steps."""
    return _on_one_ledger([[globals()[name] for name in names]])[0]


def _on_one_ledger(scripts):
    post = ChainedPost(5)
    found = [_play(post, steps) for steps in scripts]
    with tempfile.TemporaryDirectory() as folder:
        post.book.export(archive := Path(folder) / "archive")
        note = (archive / "checkpoint").read_bytes()
        checkpoint = verify_checkpoint(note, parse_policy(POLICY))
        # Without an index, each certificate would execute the whole ledger again.
        with closing(CheckedStore(Path(folder) / "index", bytes(32))) as store:
            index = ArchiveIndex(store)
            index.extend(ArchiveFolder(archive), checkpoint, checkpoint.size, lambda *_: None)
            certificate = partial(certificate_of_index, archive, POLICY, note, index)
            return tuple(replace(x, certificate=certificate(x.mrn)) for x in found)


def cut(x, *, statements=lambda _: True, states=lambda _: True, record=True, abridged=False):
    """Return a certificate with only the chosen statements and records, as anybody can make it without a key."""
    whole, book = parse_certificate(x.certificate), x.post.book
    dropped = {index for index, each in whole.statements if not statements(each)}
    # Each statement has a block of its own, and the last block record proves the records.
    dropped |= {index + 1 for index in dropped} - {book.size - 1}
    entries = {index: raw for index, raw in whole.raw_entries if index not in dropped}
    kept = tuple(each for each in whole.states if states(each[0])) if record else None
    abridgement = Abridgement((), (), not record) if abridged else None
    return make_certificate(
        x.mrn, book.note(), book.size, entries, book.read_tile, whole.record if record else None, abridgement, kept
    )


def cuts(x, rng):
    """Yield certificates from which a dishonest holder removed the bad news, or parts at random."""
    ordinary = {"plan", "load", "seal", "start", "reach_border", "offer", "accept", "arrive", "unload"}
    ordinary |= {"lodge", "register", "release", "recognise"}
    needed = {x.post.movement(x.mrn).plan.planned_statement, x.post.movement(x.mrn).custody.since_statement}

    def is_good_news(statement):
        return statement.id in needed or statement.kind.partition(".")[2] in ordinary

    choices = [
        {"statements": is_good_news, "abridged": True},
        {"statements": is_good_news, "abridged": True, "states": lambda key: not key.startswith("declaration/")},
        {"statements": is_good_news, "abridged": True, "states": lambda key: not key.startswith("document/")},
        {"statements": is_good_news, "abridged": True, "states": lambda key: key.startswith("declaration/")},
        {"statements": is_good_news, "record": False},
        {"statements": is_good_news},
        {
            "statements": lambda each: each.id in needed or rng.random() < 0.6,
            "states": lambda _: rng.random() < 0.6,
            "abridged": True,
        },
    ]
    for choice in choices:
        try:
            yield cut(x, **choice)
        except Misuse:
            continue  # the format does not allow this combination
