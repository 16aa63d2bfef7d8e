"""Plays a seeded year in which foreign programs sign for both customs services and for the declarant."""

import itertools
import random
from dataclasses import dataclass, field

from comity._contracts.queries.figures.trade import trade_share
from tests.contracts.declaration.sealing_support import SECRETS, content_with, sealed_export
from tests.contracts.lots.foreign_program import ForeignProgram
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import AGRO, CN, CN_SYSTEM, KZ_SYSTEM, MACHINES, MemoryPost, T
from tests.support.lots.checks import EVENTS, verdict

LOAD_G = 30 * T
# By where the goods are: what their importer may ask for, and where they are once customs approve it.
PROCEDURES = {
    "arrived": {"release": "released", "storage": "stored", "refusal": "destroyed"},
    "stored": {"from_storage": "released", "refusal": "destroyed"},
    "released": {"back_to_storage": "stored", "late_refusal": "destroyed"},
}
WEIGHTS = {
    "send_export": 2,
    "approve_import": 8,
    "refuse_import": 2,
    "withdraw_import": 1,
    "amend_import": 2,
    "cancel_destruction": 1,
    "send_outdated_list": 2,
    "free_truck": 1,
    "report_samples": 0.3,
    "write_version": 6,
    "answer_amendment": 3,
}


@dataclass(eq=False)
class Load:
    ucr: str
    mrn: str
    place: str = "arrived"
    is_imported: bool = False
    was_released: bool = False
    refusals: set[str] = field(default_factory=set)  # the numbers of the imports that refuse it


@dataclass(eq=False)
class NationalImport:
    number: str
    loads: list[Load]
    procedure: str
    is_cancelled: bool = False
    names_trucks: bool = False

    def trucks_by_ucr(self):
        return {load.ucr: [each.mrn for each in self.loads if each.ucr == load.ucr] for load in self.loads}


class ForeignYear:
    def __init__(self, seed, version):
        self.post = MemoryPost(10 if version >= 6 else 9)
        self.rng = random.Random(seed)
        self.importer = ForeignProgram(self.submit, CN_SYSTEM, version)
        self.exporter = ForeignProgram(self.submit, KZ_SYSTEM, version)
        self.declarant = ForeignProgram(self.submit, AGRO, version)
        self.serials = itertools.count(5_000)
        self.loads = []
        self.imports = []
        self.log = []
        self.sealed_ucr = sealed_export(self.post)
        self.confidential = set(SECRETS)
        self.disclosures = []
        self.send_export()

    def submit(self, kind, signer, ucr, payload):
        outcome = self.post.say(kind, signer, ucr, payload)
        self.log.append(f"{signer}: {kind} {ucr} {payload}: {outcome}")
        return outcome == "accepted"

    def pick(self, candidates):
        candidates = list(candidates)
        return self.rng.choice(candidates) if candidates else None

    # Imports.

    def send_export(self):
        trucks = self.rng.choice((1, 1, 2, 3))
        ucr = self.post.declare(30 * trucks)
        self.loads += [Load(ucr, self.post.trip(ucr, "discharged")) for _ in range(trucks)]

    def declare(self):
        """Declare up to three loads in the same place, which may be of different exports."""
        if all(load.place == "destroyed" for load in self.loads):
            self.send_export()
        place = self.pick(load.place for load in self.loads if load.place != "destroyed")
        candidates = [load for load in self.loads if load.place == place]
        loads = self.rng.sample(candidates, min(len(candidates), self.rng.choice((1, 1, 2, 3))))
        declared = NationalImport(c.make_cn_number(next(self.serials)), loads, self.pick(PROCEDURES[place]))
        items = {
            ucr: [{"hs": MACHINES, "mass_g": LOAD_G}] * len(mrns) for ucr, mrns in declared.trucks_by_ucr().items()
        }
        self.importer.declare(declared.number, items, declared.procedure)
        self.imports.append(declared)
        if self.rng.random() < 0.5:
            self.name_trucks(declared)
        return declared

    def name_trucks(self, declared):
        declared.names_trucks = True
        for ucr, mrns in declared.trucks_by_ucr().items():
            self.importer.send("assign_import", ucr, number=declared.number, movements=mrns)

    def decide(self, event, declared, **facts):
        declared.is_cancelled = event == "cancel_import"
        for ucr in declared.trucks_by_ucr():
            self.importer.send(event, ucr, number=declared.number, receipt={"code": "93"}, **facts)

    def approve_import(self):
        declared = self.declare()
        self.decide("release_import", declared)
        for load in declared.loads:
            load.place = PROCEDURES[load.place][declared.procedure]
            if load.place == "destroyed":
                load.refusals.add(declared.number)
            else:
                load.is_imported = True
                load.was_released |= load.place == "released"

    def refuse_import(self):
        declared = self.declare()
        facts = self.pick(({"reason_code": "health"}, {"reason_code": "document_missing", "refused": True}))
        self.decide("cancel_import", declared, **facts)
        for load in declared.loads:
            load.refusals.add(declared.number)

    def withdraw_import(self):
        self.decide("cancel_import", self.declare(), reason_code="data_error", refused=False)

    def amend_import(self):
        """Correct a tariff code. Half of these messages have only what has changed."""
        declared = self.pick(each for each in self.imports if not each.is_cancelled)
        for ucr, mrns in declared.trucks_by_ucr().items() if declared else ():
            figures = {"goods": [{"hs": f"{MACHINES}{next(self.serials)}", "mass_g": LOAD_G * len(mrns)}]}
            procedure = self.pick((declared.procedure, None))
            self.importer.send("amend_import", ucr, number=declared.number, figures=figures, procedure=procedure)

    def refusals(self):
        return [each for each in self.imports if any(each.number in load.refusals for load in each.loads)]

    def cancel_destruction(self):
        if declared := self.pick(each for each in self.refusals() if not each.is_cancelled):
            self.decide("cancel_import", declared, reason="the goods are destroyed")

    def send_outdated_list(self):
        """An officer adds a truck to a refusal, and the system then sends the list that it knows."""
        declared = self.pick(self.refusals())
        known = declared.trucks_by_ucr() if declared else {}
        added = self.pick(load for load in self.loads if load.ucr in known and load not in declared.loads)
        if added is not None:
            payload = {"number": declared.number, "movements": [*known[added.ucr], added.mrn]}
            if declared.is_cancelled and self.submit("declaration.assign_import", CN, added.ucr, payload):
                added.refusals.add(declared.number)
                self.name_trucks(declared)
                declared.loads.append(added)

    def free_truck(self):
        declared = self.pick(each for each in self.refusals() if each.is_cancelled)
        if declared is not None:
            freed = declared.loads.pop()
            freed.refusals.remove(declared.number)
            others = declared.trucks_by_ucr().get(freed.ucr, [])
            self.importer.send("assign_import", freed.ucr, number=declared.number, movements=others, frees=[freed.mrn])

    def report_samples(self):
        ucr = self.pick(self.loads).ucr
        for _ in range(70):
            self.importer.send("note", ucr, kind="laboratory", result="satisfactory")

    # Sealed fields.

    def write_version(self):
        """Each field is sealed, left out or written openly, as a program that has never heard of groups might do."""
        opened = self.rng.sample(("value", "valuation", "goods/0/value", "consignee", "parties"), self.pick((0, 1)))
        sealed = {"consignor", "consignee", *self.pick(((), ("value",), ("goods/0/valuation",)))} - set(opened)
        facts = {"content": content_with(self.post, sealed, opened), "reason": "weighed"}
        author = self.pick(("customs", "the declarant"))
        if author == "customs":
            event = self.pick(("correct", "request_amendment"))
            is_accepted = self.exporter.send(event, self.sealed_ucr, declarant=AGRO, reveals=list(SECRETS), **facts)
        else:
            reveals = [self.pick(SECRETS)] if self.rng.random() < 0.1 else None
            is_accepted = self.declarant.send("request_amendment", self.sealed_ucr, reveals=reveals, **facts)
            if is_accepted:
                self.confidential.difference_update(reveals or ())
        for group in sorted(self.confidential) if is_accepted else ():
            if str(SECRETS[group]) in str(facts):
                self.disclosures.append(f"sealed {group} published by {author}")

    def answer_amendment(self):
        self.exporter.send(self.pick(("accept_amendment", "refuse_amendment")), self.sealed_ucr, reason="checked")

    # The promises.

    def broken_promises(self):
        yield from self.disclosures
        in_doubt = {load.ucr for each in self.refusals() if not each.names_trucks for load in each.loads}
        for load in self.loads:
            answer = verdict(self.post, load.mrn)
            if load.refusals and answer == "yes":
                yield f"yes with {'destroyed' if load.place == 'destroyed' else 'refused'} goods"
            if not load.refusals and load.ucr not in in_doubt and answer != "yes":
                yield f"{answer} without a refusal"
        for ucr in dict.fromkeys(load.ucr for load in self.loads):
            least, most = self.countable_loads(ucr)
            if not LOAD_G * least <= trade_share(self.post.declaration(ucr), "imported_g") <= LOAD_G * most:
                yield "a tonne does not count once"

    def countable_loads(self, ucr):
        """No load counts twice. If its export has a refusal, a stored one may count only once it is released."""
        loads = [load for load in self.loads if load.ucr == ucr]
        released = sum(load.was_released for load in loads)
        imported = sum(load.is_imported for load in loads)
        has_refusal = any(load.refusals for load in loads)
        return (released if has_refusal else imported), imported


def play_foreign_programs(seed, version=6):
    """Return each promise that the year breaks under a version of `declaration`, with the story up to that point."""
    year = ForeignYear(seed, version)
    broken = {}
    for event in year.rng.choices(list(WEIGHTS), list(WEIGHTS.values()), k=EVENTS):
        getattr(year, event)()
        for promise in year.broken_promises():
            if promise not in broken:
                broken[promise] = "\n".join((*year.log, promise))
    return broken
