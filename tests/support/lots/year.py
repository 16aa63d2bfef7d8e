"""Plays a seeded year on the border of `escort`'s models: lots, groupage, imports, amendments and documents.

Each event changes the world, and sends what the people in it would send. No event reads a verdict.
"""

import itertools
import random

from comity._contracts.official_documents.ids import document_id
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import BEEF, PLANTS, WHEAT
from tests.support.contracts.freight import shares
from tests.support.harnesses.memory_post import AGRO, CN, DAY, KZ, MACHINES, T
from tests.support.lots.import_events import REASON, ImportEvents
from tests.support.lots.world import Export, LotTruck, Paper

CERTIFICATE_DAYS = 90
# Waits are multiples of this, so that no event falls on a document's last day.
WAIT_DAYS = 37
WEIGHTS = {
    "declare_export": 2,
    "send_truck": 8,
    "declare_import": 8,
    "decide_import": 12,
    "assign_import": 2,
    "answer_question": 2,
    "declare_again": 3,
    "reuse_number": 2,
    "return_goods": 0.5,
    "stop_paper": 2,
    "clear_paper": 2,
    "replace_certificate": 1,
    "flood_paper": 0.1,
    "decide_recognition": 2,
    "correct_export": 1,
    "close_export": 1,
    "take_sample": 0.5,
    "wait": 2,
}


class Year(ImportEvents):
    """`has_new_versions` says whether `declaration` 5 and `escort` 9 are active."""

    def __init__(self, post, seed, *, has_new_versions):
        self.post = post
        self.has_new_versions = has_new_versions
        self.replaces_declarations = has_new_versions
        self.before_start = lambda truck: None
        self.weights = WEIGHTS
        self.rng = random.Random(seed)
        self.serials = itertools.count(5_000)
        self.day = 0
        self.exports = []
        self.trucks = []
        self.certificates = []
        self.log = []
        self.plant = Paper(post.issue("producer", "KZ-77", KZ), last_day=1_000)
        self.declare_export()

    def act(self):
        (event,) = self.rng.choices(list(self.weights), list(self.weights.values()))
        getattr(self, event)()

    def do(self, kind, who, subject, payload=None):
        self.log.append(f"day {self.day}: {kind} {subject} {payload or ''}")
        self.post.do(kind, who, subject, payload)

    def pick(self, candidates):
        candidates = list(candidates)
        return self.rng.choice(candidates) if candidates else None

    def wait(self):
        days = WAIT_DAYS * self.rng.choice((1, 1, 3))
        if self.day < 365:
            self.day += days
            self.post.wait(days * DAY)
            self.log.append(f"{days} days pass")

    # Exports and trucks.

    def declare_export(self):
        tonnes = self.rng.choice((30, 30, 90, 150))
        export = Export("", tonnes, {"hs": self.rng.choice((WHEAT, WHEAT, BEEF, MACHINES))})
        if export.content["hs"] == WHEAT:
            export.certificate = self.issue_certificate(1_000)
            number = export.certificate.name.rpartition("/")[2]
            export.content["documents"] = [{"kind": "01207", "number": number, "certificate": "phytosanitary"}]
        elif export.content["hs"] == BEEF:
            export.plant = self.plant
            export.content["item"] = {"producer": {"registration": "KZ-77"}}
        export.net_percent = self.rng.choice((100, 90, 60))
        export.ucr = self.post.declare(tonnes, **self.content(export, tonnes))
        self.exports.append(export)
        self.log.append(f"export {export.ucr}: {tonnes} t, {export.net_percent} % net, {export.content}")

    def content(self, export, tonnes):
        item = {**export.content.get("item", {}), "mass_g": tonnes * T * export.net_percent // 100}
        return {**export.content, "item": item}

    def issue_certificate(self, tonnes, **fields):
        name = self.post.certificate(tonnes, str(next(self.serials)), **fields)
        self.certificates.append(Paper(name, self.day + CERTIFICATE_DAYS))
        return self.certificates[-1]

    def is_valid(self, paper):
        return self.day < paper.last_day

    def can_ship(self, export):
        papers = filter(None, (export.certificate, export.plant))
        has_papers = all(self.is_valid(each) and not each.is_bad and not each.awaits_recognition for each in papers)
        is_open = export.recognition == "recognised" and not export.is_cleared and not export.is_mistyped
        return has_papers and is_open and export.left_tonnes > 0

    def send_truck(self):
        ready = [export for export in self.exports if self.can_ship(export)]
        if not ready:
            return
        is_groupage = len(ready) > 1 and self.rng.random() < 0.25
        exports = self.rng.sample(ready, 2 if is_groupage else 1)
        tonnes = {export: min(30 // len(exports), export.left_tonnes) for export in exports}
        ucrs = [export.ucr for export in exports]
        load = {"shares": shares({export.ucr: each for export, each in tonnes.items()})} if is_groupage else None
        is_misdeclared = self.replaces_declarations and not is_groupage and self.rng.random() < 0.2
        planned = [self.post.declare()] if is_misdeclared else ucrs
        mrn = self.post.trip(planned, "planned", mass=15 + sum(tonnes.values()), load=load)
        truck = LotTruck(mrn, tonnes, [export.certificate for export in exports if export.certificate])
        self.log.append(f"truck {mrn}: {ucrs}")
        self.trucks.append(truck)
        for export in exports:
            export.trucks.append(truck)
        if is_misdeclared:
            if self.rng.random() < 0.7:
                self.post.on(mrn, self.rng.choice(("sealed", "at_border")))
            self.do("amend", KZ, mrn, {"declarations": ucrs, "reason_code": "data_error"})
        else:
            if truck.certificates and not is_groupage and self.rng.random() < 0.4:
                truck.certificates = [self.issue_certificate(30, mrn=mrn)]
            self.post.on(mrn, "sealed")
            self.before_start(truck)
        self.post.on(mrn, "discharged")

    def decide_recognition(self):
        export = self.pick(each for each in self.exports if each.trucks)
        if export is None:
            return
        choices = {
            "recognised": (("suspend_recognition", "suspended"), ("withdraw_recognition", "withdrawn")),
            "suspended": (("resume_recognition", "recognised"), ("withdraw_recognition", "withdrawn")),
            "none": (("recognise", "recognised"), ("refuse_recognition", "refused")),
        }
        self.decide(export, *self.rng.choice(choices.get(export.recognition, [("recognise", "recognised")])))

    def decide(self, export, event, state):
        needs_number = event == "recognise" and not self.has_new_versions
        number = {"number": c.make_cn_number(int(export.ucr[-6:]))} if needs_number else {}
        self.do(f"declaration.{event}", CN, export.ucr, c.decision(self.post.declaration(export.ucr).version, **number))
        export.recognition = state

    def correct_export(self):
        """Customs increases a lot, mistypes its mass, or puts that right."""
        export = self.pick(each for each in self.exports if each.trucks)
        if export is None:
            return
        export.is_mistyped = not export.is_mistyped and self.rng.random() < 0.5
        export.tonnes += 30 if export.is_lot and export.tonnes < 150 else 0
        tonnes = 3 if export.is_mistyped else export.tonnes
        content = self.post.content(tonnes, **self.content(export, tonnes))
        self.do("declaration.correct", KZ, export.ucr, {"content": content, **REASON})
        export.recognition = "none"
        export.is_cleared = self.post.declaration(export.ucr).status == "cleared"

    def close_export(self):
        export = self.pick(each for each in self.exports if each.trucks and not each.is_cleared)
        if export is None:
            return
        if not export.asks_invalidation and self.rng.random() < 0.5:
            self.do("declaration.request_invalidation", AGRO, export.ucr, REASON)
            export.asks_invalidation = True
        if self.rng.random() < 0.7:
            export.is_cleared = self.post.clear(export.ucr, rest="cancelled") == "accepted"
            self.log.append(f"clearance of {export.ucr}: {export.is_cleared}")

    def take_sample(self):
        holder = self.pick(each for each in (*self.exports, *self.trucks) if not each.pending_note)
        if holder is not None:
            holder.pending_note = self.note(holder, pending=True)

    def note(self, holder, **fields):
        if isinstance(holder, LotTruck):
            self.do("note", CN, holder.mrn, {"kind": "laboratory", **fields})
            return self.post.movement(holder.mrn).timeline.notes[-1].statement
        self.do("declaration.note", CN, holder.ucr, {"kind": "laboratory", **fields})
        return self.post.declaration(holder.ucr).notes[-1].statement

    # Documents.

    def signer(self, paper, event):
        return CN if event.endswith("recognition") else KZ if paper is self.plant else PLANTS

    def stop_paper(self):
        paper = self.rng.choice((self.plant, *self.certificates))
        if paper.is_bad or paper.awaits_recognition:
            return
        while_valid = ("suspend", "withdraw", "suspend_recognition") if self.is_valid(paper) else ()
        event = self.rng.choice(("note", "withdraw_recognition", *while_valid))
        if event == "note":
            self.do("document.note", CN, paper.name, {"kind": "certificate", "result": "findings"})
            paper.is_forged = True
        else:
            self.do(f"document.{event}", self.signer(paper, event), paper.name, REASON)
            paper.stop = event

    def clear_paper(self):
        """A side resumes a document, or finds it satisfactory, which ends only its own doubts."""
        paper = self.pick(each for each in (self.plant, *self.certificates) if each.is_bad or each.awaits_recognition)
        if paper is None:
            return
        if paper.awaits_recognition:
            if self.is_valid(paper):
                self.do("document.recognise", CN, paper.name)
                paper.awaits_recognition = False
                paper.was_stopped_before_replacement = False
        elif paper.stop.startswith("suspend") and self.is_valid(paper) and self.rng.random() < 0.5:
            event = paper.stop.replace("suspend", "resume")
            self.do(f"document.{event}", self.signer(paper, event), paper.name, REASON)
            paper.stop = ""
        else:
            officer, own_suspension = self.rng.choice(((KZ, "suspend"), (CN, "suspend_recognition")))
            self.do("document.note", officer, paper.name, {"kind": "certificate", "result": "satisfactory"})
            paper.is_forged = paper.is_forged and officer != CN
            if paper.stop == own_suspension and not self.is_valid(paper):
                paper.stop = ""

    def replace_certificate(self):
        paper = self.pick(each for each in self.certificates if self.is_valid(each) and not each.is_forged)
        if paper is None:
            return
        number = str(next(self.serials))
        fields = {"number": number, "partner": "cn-gacc", "holders": [AGRO], "goods": [{"hs": "1001"}]}
        name = document_id("phytosanitary", "KZ", number)
        self.do("document.issue", PLANTS, name, {**fields, "mass_g": 1_000 * T, "replaces": paper.name})
        paper.name = name
        paper.last_day = self.day + CERTIFICATE_DAYS
        paper.was_stopped_before_replacement = paper.is_bad
        paper.awaits_recognition = True
        paper.stop = ""

    def flood_paper(self):
        paper = self.pick(each for each in self.certificates if each.is_bad)
        if paper is not None:
            paper.is_flooded = True
            for _ in range(70):
                self.post.do("document.note", CN, paper.name, {"kind": "remark"})

    # The queues.

    def work_the_queues(self):
        """Do each task that is in a queue, truthfully, and nothing else."""
        for truck in self.trucks:
            if any(task.event == "note" for task in self.post.tasks("escort", self.post.movement(truck.mrn))):
                self.settle_sample(truck)
        for export in self.exports:
            for task in self.post.tasks("declaration", self.post.declaration(export.ucr)):
                self.do_task(export, task.event.split()[0])

    def settle_sample(self, holder):
        self.note(holder, result="satisfactory", settles=holder.pending_note)
        holder.pending_note = b""

    def do_task(self, export, event):
        if event == "assign_import":
            self.answer_questions(export)
        elif event == "release_import":
            for declared in [each for each in export.imports if each.state == "examined"]:
                self.move_import(export, declared, "released")
        elif event == "recognise":
            self.decide(export, "recognise", "recognised")
        elif event == "invalidate":
            self.do("declaration.refuse_invalidation", KZ, export.ucr, REASON)
            export.asks_invalidation = False
        elif event == "note":
            self.settle_sample(export)
