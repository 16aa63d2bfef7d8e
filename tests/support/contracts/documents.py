"""A ledger with governance, agencies on both sides, and short ways to issue documents and move goods."""

from functools import cache
from typing import Any

from comity._contracts.declaration.required_documents import declaration_coverage
from comity._contracts.escort_views.movement import movement_view
from comity._contracts.execute import genesis_state
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import read_parameters
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.ids import document_id
from comity._contracts.official_documents.record import load_document
from comity._contracts.official_documents.views import coverage_view
from comity._contracts.queries.work import work_of
from tests.support.contracts import corridor as c
from tests.support.contracts import governing, today

T = 1_000_000
ESCORT = 5  # the version of a border by default
KZ, CN = "kz-kgd", "cn-gacc"
OFFICER, PARTNER = "kz-kgd/officer", "cn-gacc/officer"
DECLARANT, OTHER_DECLARANT, CARRIER = "kz/declarant/agro", "kz/declarant/other", "kz/carrier/steppe"
PLANTS, VETS, ROADS, CN_PLANTS = "kz/agency/plants", "kz/agency/vets", "kz/agency/roads", "cn/agency/plants"
AGENCIES = {
    PLANTS: ["phytosanitary", "quota"],
    VETS: ["veterinary", "producer"],
    ROADS: ["road_permit"],
    CN_PLANTS: ["phytosanitary", "quota"],
}
WHEAT, BEEF = "100199", "020230"
WHY = {"reason": "because"}
SCAN = {"method": "scan", "result": "conforms"}


class DocumentLedger(governing.Governed):
    def send(self, kind, iss, sub, payload, *, age_s=0, key=None):
        return super().send(
            kind, iss, sub, payload, age_s=age_s, key=key or (c.key_of(iss) if iss in AGENCIES else None)
        )

    @property
    def working(self):
        return WorkingSet(self.state)

    def enact(self, *changes):
        name = f"kz-kgd/p{self.height}"
        self.agree(name, *changes)
        self.height = self.proposal(name).effect_height
        assert self.empty_block()

    def require(self, **rules):
        self.enact(*(requirement(kind, to=rule) for kind, rule in rules.items()))
        return self

    def try_issue(self, kind, number, who=PLANTS, **fields):
        country, partner = ("KZ", CN) if who.startswith("kz") else ("CN", KZ)
        payload = {"number": number, "partner": partner, **fields}
        payload = {name: value for name, value in payload.items() if value is not None}
        return self.send("document.issue", who, document_id(kind, country, number), payload)

    def issue(self, kind, number, who=PLANTS, *, recognised=True, **fields):
        assert self.try_issue(kind, number, who, **fields) is Outcome.ACCEPTED, self.detail
        name = self.last_statement.sub
        if recognised:
            self.must("document.recognise", PARTNER if who.startswith("kz") else OFFICER, name)
        return name

    def certificate(self, number="1", tonnes=75, **fields):
        defaults = {"holders": [DECLARANT], "goods": [{"hs": "1001"}], "mass_g": round(tonnes * T)}
        return self.issue("phytosanitary", number, **{**defaults, **fields})

    def document(self, name):
        return load_document(self.working, name)

    def lodge(self, number=1, tonnes=75, cites=("1",), who=DECLARANT, **content):
        """Take a declaration of wheat as far as accepted and recognised, and return its UCR."""
        ucr = c.make_ucr(number)
        cited = [{"kind": "01207", "number": each, "certificate": "phytosanitary"} for each in cites]
        defaults = {"gross_mass_g": tonnes * T, "goods": [item(WHEAT, tonnes)], "containers": []}
        content = c.content(**{**defaults, **({"documents": cited} if cited else {}), **content})
        content = {name: value for name, value in content.items() if value is not None}
        self.must("declaration.lodge", who, ucr, {"home": KZ, "partner": CN, "content": content})
        self.must("declaration.register", OFFICER, ucr)
        self.must("declaration.accept", OFFICER, ucr, {"number": c.make_kz_number(number)})
        self.must("declaration.recognise", PARTNER, ucr, c.decision(number=c.make_cn_number(number)))
        return ucr

    def release(self, ucr):
        return self.send("declaration.release", OFFICER, ucr, {})

    def released(self, *arguments, **content):
        ucr = self.lodge(*arguments, **content)
        assert self.release(ucr) is Outcome.ACCEPTED, self.detail
        return ucr

    def needs(self, ucr):
        found = declaration_coverage(self.working, read_parameters(self.state.get), self.now_ms, self.declaration(ucr))
        return coverage_view(found, self.now_ms)

    def causes(self, ucr):
        return [(kind["kind"], each["cause"]) for kind in self.needs(ucr)["kinds"] for each in kind["problems"]]

    def load(self, number, ucrs, tonnes=25):
        """Plan, load and seal a manned truck, and return its MRN."""
        mrn = c.make_mrn(number)
        plan = c.plan(declarations=list(ucrs), containers=[], vehicle=f"fleet/BKT-{number:04}", manned=True)
        del plan["truck"]
        self.must("escort.plan", OFFICER, mrn, plan)
        self.must("escort.load", "kz/terminal/bakhty", mrn, {"containers": [], "mass_g": round(tonnes * T)})
        seals = {"seals": [{"id": f"HS{number:08}", "class": "H"}], "photo_sha256": c.PHOTO}
        self.must("escort.seal", "kz/terminal/bakhty", mrn, seals)
        return mrn

    def start(self, mrn):
        return self.send("escort.start", OFFICER, mrn, {})

    def started(self, number, ucrs, tonnes=25):
        mrn = self.load(number, ucrs, tonnes)
        assert self.start(mrn) is Outcome.ACCEPTED, self.detail
        return mrn

    def reading(self, mrn):
        record = self.movement(mrn)
        return {"seals": c.readings(*record.seals_in_force()), "mass_g": record.loaded_mass_g}

    def offer(self, mrn):
        if self.movement(mrn).gate_at_border_ms is None:
            self.must("escort.reach_border", "kz/terminal/bakhty", mrn)
        return self.send("escort.offer", "kz/terminal/bakhty", mrn, {**self.reading(mrn), "photo_sha256": c.PHOTO})

    def accept(self, mrn):
        return self.send("escort.accept", "cn/terminal/baketu", mrn, self.reading(mrn))

    def hand_over(self, mrn):
        assert self.offer(mrn) is Outcome.ACCEPTED, self.detail
        assert self.accept(mrn) is Outcome.ACCEPTED, self.detail
        assert self.movement(mrn).custody.authority == CN

    def unload(self, mrn):
        self.must("escort.arrive", "cn/terminal/baketu", mrn)
        self.must("escort.unload", PARTNER, mrn, {"as_declared": True, **self.reading(mrn)})

    def open_findings(self, mrn):
        return [each for each in movement_view(self.movement(mrn))["finding_details"] if each["open"]]

    def answer_finding(self, mrn, finding):
        payload = {"findings": [finding["number"]], "verdict": "confirmed", **WHY}
        return self.send("escort.answer", f"{finding['authority']}/officer", mrn, payload)

    def work(self, contract, record):
        return work_of(contract, record, self.working)


def item(code, tonnes=None, producer=None):
    fields = {"mass_g": tonnes and round(tonnes * T), "producer": producer and {"registration": producer}}
    return {"hs": code, "description": "goods", **{name: value for name, value in fields.items() if value}}


def requirement(kind: str, **values: Any):
    return {"document_requirement": {"kind": kind, "exporting": KZ, "importing": CN, **values}}


def new_kind(name="halal", **fields):
    defaults = {"title": "Halal certificate", "applies_to": "goods", "unit": "none", "issued_by": "agency"}
    return {"document_kind": {"name": name, "from": 0, "valid_days": 30, **defaults, **fields}}


@cache
def _prepared():
    begun = today.ledger()
    begun.state.records["governed"] = genesis_state(governing.genesis())["governed"]
    ledger = DocumentLedger(begun.state, begun.now_ms)
    for name, kinds in AGENCIES.items():
        registrar = governing.KZ if name.startswith("kz") else governing.CN
        enrolment = {"key": c.key_of(name).cose_key, "roles": ["agency"], "document_kinds": kinds}
        ledger.must("registry.enrol", registrar, name, enrolment)
    return ledger


def border(escort: int | None = None) -> DocumentLedger:
    prepared = _prepared()
    ledger = DocumentLedger(c.DictState(prepared.state.records), prepared.now_ms, prepared.height)
    for name, version in today.versions_with(escort or ESCORT).items():
        ledger.under(name, version)
    return ledger
