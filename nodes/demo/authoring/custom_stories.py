"""Builds every story from its steps, whether a scenario lists them or `script` supplies the standard ones.

An invalid step raises an error with its number and what was expected. Rejections that depend on the ledger's state are
not predicted.

### Step by step

For an unusual crossing, list its `steps` and the expected result, in place of the keys that describe a standard one. A
step states only what is unusual. The rest is filled in from the seals, the masses and the truck's last position.

```toml
ends = "discharged"                        # required with steps
custody = "partner"                        # home: where it departed; partner: where it went
steps = [
    { do = "depart" },                     # plan, load, seal, start
    { drive = 3 },                         # three positions
    { do = "incident", by = "seal KZE7001", with = { code = "01", seal = "KZE7001" }, say = "seal broken" },
    { do = "arrive", refused = "movement_transition_not_allowed" },
    { do = "resume", with = { seals = [{ id = "KZ440901", class = "H" }] } },
    { do = "border" },                     # truck and gate report
    { do = "offer" },
    { do = "refuse_handover", by = "partner gate", with = { reason = "Queue closed" } },
    { do = "hand_over" },                  # offer, accept
    { do = "finish" },                     # arrive, unload, clear each declaration
]
```

- `do` is one of these shorthands, `batch` to sign the track, or an [event](docs/reference/contracts.md). Qualify an
  event of another contract, as in `declaration.suspend_recognition`.
- `by` is a participant id, `truck`, `declarant` or `seal NUMBER`. It may also be `home` or `partner`, followed by
  `gate`, `weighbridge`, `yard`, `officer`, `system` or `registrar`. A post's terminal with `instrument = "yard"` and a
  `place` is named in every plan from that post, and loads the trucks of standard crossings. With a `carrier`, it
  serves only that one.
- `with` sets fields of the step's payload, and an empty text removes one. You need no real hashes or keys: for a
  `sha256`, give any text to hash, and for a `key` or `kid`, any name. In a joint ruling (`rule`), times count from the
  crossing's first statement, and may be negative. Without `happened_ms`, the ruled event is dated when the first
  officer signs. `retract_note` retracts the last note with findings.
- `wait` names a state to wait for in real time, such as `overdue`.
- `about` names another subject, `clock_s` offsets the device's clock, and `again = true` resends the statement.

Other records can be scripted in the same way. A declaration takes `steps`, with its expected final state in `ends` and
`recognition`. `[[registrations]]` take `participant` and `steps`. `[[proposals]]` take `id`, `authority`, `title`,
`changes`, `ends` and `steps`. The scenario `border-day` has examples.
"""

from collections.abc import Mapping, Sequence
from hashlib import sha256
from typing import Any, Final

from comity._api.protocol.payload_fields import fields_of
from comity._contracts.declaration.newest import IMPORT_EVENTS
from comity._contracts.escort.incidents import INCIDENTS
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.payloads import SCHEMAS
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._nodes.demo.authoring.ordinary_steps import STEPS, Load, events_from, lodging_of, plan_of
from comity._nodes.demo.authoring.scenario import (
    Authority,
    Crossing,
    CustomStep,
    Declaration,
    Position,
    Proposal,
    Registration,
    Scenario,
    version_field,
)
from comity._nodes.demo.authoring.story import (
    ACCEPTED,
    Payload,
    ScriptStep,
    Story,
    new_seal,
    photo,
    positions_along,
)

SHORTHANDS: Final = {
    "depart": ("plan", *events_from("planned", until="started")),
    "border": ("reach_border truck", "reach_border gate"),
    "hand_over": events_from("at_border", until="handed_over"),
    "finish": (*events_from("handed_over"), "clear"),
}
# The default signer of each event.
DEFAULT_SIGNERS: Final = {
    "declaration.lodge": "declarant",
    "declaration.request_amendment": "declarant",
    "declaration.request_invalidation": "declarant",
    "declaration.reject": "home officer",
    "declaration.control": "home officer",
    "declaration.control_result": "home officer",
    "declaration.refuse": "home officer",
    "declaration.reopen": "home officer",
    "declaration.correct": "home officer",
    "declaration.correct_number": "home officer",
    "declaration.name_carrier": "declarant",
    "declaration.recognise": "partner system",
    "declaration.refuse_recognition": "partner officer",
    "declaration.suspend_recognition": "partner officer",
    "declaration.resume_recognition": "partner officer",
    "declaration.withdraw_recognition": "partner officer",
    "declaration.retract_note": "home officer",
    "declaration.attach": "declarant",
    **{f"declaration.{event}": "partner system" for event in IMPORT_EVENTS},
    "declaration": "home system",
    **{f"escort.{event}": step.signer for event, step in STEPS.items() if event not in ("reach_border", "unload")},
    "escort.position": "truck",
    "escort.reach_border": "truck",
    "escort.accept_with_differences": "partner weighbridge",
    "escort.refuse_handover": "partner officer",
    "escort.unload": "partner officer",
    "escort.discrepancy": "partner officer",
    "escort.incident": "truck",
    "escort.plan": "home system",
    "escort.forward": "partner officer",
    "escort.release_loaded": "partner officer",
    "escort.send_back": "partner officer",
    "escort.take_back": "gate",
    "escort.reroute": "home officer",
    "escort.control": "scanner",
    "escort.seen": "gate",
    "escort.read": "weighbridge",
    "escort.refuse_start": "home officer",
    "escort": "officer",
    "registry": "home registrar",
    "governance.propose": "home registrar",
    "governance.withdraw": "home registrar",
    "governance": "partner registrar",
}
# Declaration events whose default payload is only a reason.
REASON_ONLY_EVENTS: Final = ("reopen", "name_carrier", "correct_number", "retract_note")
BATCH: Final = "batch"
# The default reasons.
DEFAULT_REASONS: Final = (
    ON_PAPER := "Decided on the documents",
    AT_POST := "Decided at the post",
    BY_REGISTRAR := "Said by the registrar",
    BY_BOTH := "Decided by the two sides",
)
INSTRUMENTS: Final = ("gate", "weighbridge", "scanner", "yard")
_HEAVIEST_CONTAINER_G: Final = 5_000_000
# What the dashboard says of a truck after an event.
_CAPTIONS: Final = {
    "plan": "planned at {post}",
    "load": "loaded at {post}",
    "seal": "sealed at {post}",
    "start": "leaving {post}",
    "reach_border": "at the border, {post} side",
    "offer": "offered to {partner}",
    "accept": "weighed by {partner}",
    "rule": "joint ruling signed",
    "arrive": "arrived at {post}",
    "unload": "unloaded at {post}",
    "clear": "cleared",
}


class InvalidStep(Exception):
    """A custom step is invalid. `number` is its index, from 0."""

    def __init__(self, number: int, message: str) -> None:
        super().__init__(f"step {number + 1}: {message}")
        self.number = number
        self.message = message


class _CustomStoryBuilder:
    """Base class that converts a scenario's custom steps into script steps."""

    def __init__(self, scenario: Scenario, home: Authority, subject: str, contract: str) -> None:
        self.scenario = scenario
        self.home, self.partner = home, scenario.partner(home.name)
        self.subject = subject
        self.contract = contract
        self.steps: list[ScriptStep] = []
        self._keys: dict[str, PrivateKey] = {}

    def tell(self, custom: Sequence[CustomStep]) -> None:
        for number, item in enumerate(custom):
            try:
                self._tell(item)
            except (PayloadError, ValueError) as error:
                raise InvalidStep(number, str(error)) from error

    def _tell(self, custom: CustomStep) -> None:
        if custom.wait:
            where = custom.say or f"waits until {custom.wait}"
            self.steps.append(ScriptStep("", self.ground().name, "", self.subject, {}, where, wait=custom.wait))
            return
        for _ in range(custom.drive):
            self.drive()
        if custom.do in SHORTHANDS and (custom.payload or custom.by or custom.refused != ACCEPTED):
            raise ValueError(f"{custom.do} stands for several steps: expected it alone")
        if custom.do == BATCH:
            self.batch(custom)
            return
        for word in SHORTHANDS.get(custom.do, (custom.do,) if custom.do else ()):
            event, _, by = word.partition(" ")
            self._add_statement(custom, event, custom.by or by)

    def _add_statement(self, custom: CustomStep, event: str, by: str) -> None:
        kind = event if "." in event else f"{self.contract_of(event)}.{event}"
        if kind not in SCHEMAS:
            raise ValueError(
                f"expected an event that a contract knows, or one of {', '.join((*SHORTHANDS, BATCH))}, got {event!r}"
            )
        contract = kind.partition(".")[0]
        by = by or DEFAULT_SIGNERS.get(kind) or DEFAULT_SIGNERS[contract]
        actor, authority = self.actor(by)
        for subject in (custom.about,) if custom.about else self.subjects(kind):
            spelled = self._spelled(custom.payload)
            usual = {**self.usual(kind, subject, spelled), **spelled}
            payload = {name: value for name, value in usual.items() if value != ""}
            has_fix = custom.has_fix or (kind == "escort.position" and "fix" not in payload)
            step = ScriptStep(
                actor, authority.name, kind, subject, payload, custom.say or self.where(event), outcome=custom.refused,
                remark=custom.say if custom.refused == ACCEPTED else "", clock_s=custom.clock_s, again=custom.again,
                fix=self.position() if has_fix else None, names_proposal=self.names_proposal(kind),
                names_decision=kind == "escort.undo",
                rules_on_present=kind == "escort.rule" and "happened_ms" not in spelled,
                names_amendment="amendment" in fields_of(kind),
            )  # fmt: skip
            step.check()
            self.steps.append(step)
            if step.outcome == ACCEPTED:
                self.took(kind, payload, authority)

    def _spelled(self, payload: Mapping[str, Any]) -> dict[str, Any]:
        """Convert the scenario's text values to a statement's bytes: a label becomes a hash or a key."""
        spelled: dict[str, Any] = {}
        for name, value in payload.items():
            if isinstance(value, Mapping):
                spelled[name] = self._spelled(value)
            elif isinstance(value, list):
                spelled[name] = [self._spelled(item) if isinstance(item, Mapping) else item for item in value]
            elif isinstance(value, str) and name.endswith("sha256"):
                spelled[name] = photo(value)
            elif isinstance(value, str) and name in ("kid", "replaces"):
                spelled[name] = self._key(value).public.kid
            elif isinstance(value, str) and name == "key":
                spelled[name] = self._key(value).public.cose_key
            else:
                spelled[name] = value
        return spelled

    def _key(self, name: str) -> PrivateKey:
        return self._keys.setdefault(name, PrivateKey.generate(EDDSA))

    def actor(self, by: str) -> tuple[str, Authority]:
        """Resolve `by` (`partner officer`, `gate` or a participant id) to the signer and the authority where it is."""
        side, _, role = by.rpartition(" ")
        authority = {"": self.ground(), "home": self.home, "partner": self.partner}.get(side)
        if authority is not None and role in ("officer", "system", "registrar"):
            return f"{authority.name}/{role}", authority
        participant = self.scenario.participants.get(by)
        if participant is None:
            raise ValueError(f"by: expected a participant of this scenario or a word for one, got {by!r}")
        return by, self.scenario.authority(participant.authority)

    # Hooks for each kind of story.

    def contract_of(self, event: str) -> str:
        return self.contract

    def ground(self) -> Authority:
        return self.home

    def subjects(self, kind: str) -> tuple[str, ...]:
        return (self.subject,)

    def where(self, event: str) -> str:
        return event.replace("_", " ")

    def usual(self, kind: str, subject: str, given: Payload) -> dict[str, Any]:
        return {}

    def took(self, kind: str, payload: Payload, authority: Authority) -> None:
        return None

    def drive(self) -> None:
        raise ValueError("drive: expected in the steps of a crossing alone")

    def batch(self, custom: CustomStep) -> None:
        raise ValueError("batch: expected in the steps of a crossing alone")

    def position(self) -> Position | None:
        """Return the truck's last position, if the story has a truck."""
        return None

    def names_proposal(self, kind: str) -> bool:
        """Return whether the statement refers to the proposing statement."""
        return False


class _DeclarationStoryBuilder(_CustomStoryBuilder):
    """Builds the script steps of a declaration from its custom steps."""

    def __init__(self, scenario: Scenario, declaration: Declaration) -> None:
        super().__init__(scenario, scenario.authority(declaration.home), declaration.ucr, "declaration")
        self._declaration = declaration
        self._lodging = lodging_of(declaration, self.partner.name)
        self._version = 1
        self._numbered = False

    def actor(self, by: str) -> tuple[str, Authority]:
        return (self._declaration.declarant, self.home) if by == "declarant" else super().actor(by)

    def usual(self, kind: str, subject: str, given: Payload) -> dict[str, Any]:
        if kind == "document.recognise":  # it takes none of the fields of a declaration's recognition
            return {}
        event, numbers = kind.partition(".")[2], self._declaration.numbers
        number = {"number": numbers.get(self.home.name, "")}
        reason = {"reason": self._declaration.reason or ON_PAPER}
        if event == "recognise":
            return {**ordinary_recognition(self.scenario, self._version), "number": numbers.get(self.partner.name, "")}
        if event.endswith(("recognise", "_recognition")):
            return recognition_of(self.scenario, self._version, reason["reason"])
        if event in IMPORT_EVENTS:
            return {"number": numbers.get(self.partner.name, ""), **(reason if event == "cancel_import" else {})}
        payloads: dict[str, dict[str, Any]] = {
            "lodge": self._lodging,
            "attach": {"attachments": [photo(f"document {len(self.steps)} of {subject}")]},
            "accept": number,
            "note": {"kind": "remark"},
            "accept_amendment": {} if self._numbered else number,
            "refuse_amendment": reason if self._numbered else {**reason, **number},
            "control": {"control": "documentary"},
            "control_result": {"content": self._lodging["content"]}
            if "result" in given
            else {"result": "satisfactory"},
            "reject": {"reasons": [reason["reason"]]},
            "refuse": {"reasons": [reason["reason"]]},
            "request_amendment": {"content": self._lodging["content"], **reason},
            "correct": {"content": self._lodging["content"], **reason},
        }
        reasoned = event.endswith(("invalidation", "invalidate")) or event in REASON_ONLY_EVENTS
        return payloads.get(event, reason if reasoned else {}) | version_field(kind, self._version)

    def took(self, kind: str, payload: Payload, authority: Authority) -> None:
        self._numbered = self._numbered or "number" in payload
        corrected = payload.get("result") == "corrected"
        self._version += kind in ("declaration.accept_amendment", "declaration.correct") or corrected


def recognition_of(scenario: Scenario, version: int, reason: str) -> dict[str, Any]:
    """Return the fields that every recognition decision has."""
    basis = scenario.legal_basis
    cited = {"agreement": basis.agreement, "article": basis.article, "effective": basis.effective.isoformat()}
    return {"version": version, "reason": reason, "legal_basis": cited}


def ordinary_recognition(scenario: Scenario, version: int = 1) -> dict[str, Any]:
    """Give the reason as a code, so that each side reads it in its own language."""
    recognition = recognition_of(scenario, version, "checked")
    recognition["reason_code"] = recognition.pop("reason")
    return recognition


def custom_declaration_story(scenario: Scenario, declaration: Declaration) -> Story:
    teller = _DeclarationStoryBuilder(scenario, declaration)
    teller.tell(declaration.steps)
    return Story(declaration.ucr, tuple(teller.steps), declaration.ends, recognition=declaration.recognition)


def _containers_tare_g(scenario: Scenario, crossing: Crossing) -> int:
    """Return what the load weighs beyond its declarations, or 0 if that is too much for its containers."""
    goods_g = crossing.share_g or sum(scenario.declarations[ucr].gross_mass_g for ucr in crossing.declarations)
    tare_g = crossing.mass_g - goods_g
    return tare_g if 0 < tare_g <= _HEAVIEST_CONTAINER_G * len(crossing.containers) else 0


class _CrossingStoryBuilder(_CustomStoryBuilder):
    """Builds the script steps of a crossing from its custom steps."""

    def __init__(self, scenario: Scenario, crossing: Crossing, tare_g: int) -> None:
        departs, arrives = scenario.departure(crossing), scenario.destination(crossing)
        super().__init__(scenario, scenario.authority(departs.authority), crossing.mrn, "escort")
        self._crossing = crossing
        self._posts = {self.home.name: departs, self.partner.name: arrives}
        self._truck = crossing.truck
        self._seals: dict[str, str] = {}  # seal number -> last reading
        self._tare_g = tare_g
        self._mass_g = crossing.mass_g + tare_g
        self._over = self._vehicle_changed = False
        self._decisions: dict[str, str] = {}
        self._here = scenario.routes[crossing.route].points[0]
        self._points = iter(
            positions_along(scenario.routes[crossing.route].points, max(1, sum(s.drive for s in crossing.steps)))
        )

    def contract_of(self, event: str) -> str:
        return "declaration" if event == "clear" else "escort"

    def ground(self) -> Authority:
        return self.partner if self._over else self.home

    def subjects(self, kind: str) -> tuple[str, ...]:
        return self._crossing.declarations if kind.startswith("declaration.") else (self.subject,)

    def where(self, event: str) -> str:
        post = self._posts[self.ground().name].title
        caption = _CAPTIONS.get(event, event.replace("_", " ") + " at {post}")
        return caption.format(post=post, partner=self.partner.name)

    def drive(self) -> None:
        where = f"on the road at {self._posts[self.ground().name].title}"
        point = self._here = next(self._points)
        step = ScriptStep(
            self._truck, self.ground().name, "escort.position", self.subject, {}, where, point, driving=True
        )
        self.steps.append(step)

    def batch(self, custom: CustomStep) -> None:
        actor, authority = self.actor(custom.by or "truck")
        where = custom.say or f"its track signed at {self._posts[self.ground().name].title}"
        self.steps.append(
            ScriptStep(actor, authority.name, "escort.position", self.subject, {}, where, remark=custom.say, batch=True)
        )

    def position(self) -> Position | None:
        return self._here

    def actor(self, by: str) -> tuple[str, Authority]:
        if by == "truck":
            return self._truck, self.ground()
        side, _, instrument = by.rpartition(" ")
        if instrument in INSTRUMENTS and side in ("", "home", "partner"):
            authority = self.partner if side == "partner" else self.home
            post, carrier = self._posts[authority.name].name, self.scenario.trucks[self._truck].carrier
            own_yard = self.scenario.yard(post, carrier) if instrument == "yard" else None
            return (own_yard or self.scenario.terminal(post, instrument)).id, authority
        if side == "seal":
            device = next((seal.device for seal in self._crossing.seals if seal.number == instrument), None)
            if device is None:
                raise ValueError(f"by: expected an electronic seal used in this crossing, got {instrument!r}")
            return device, self.ground()
        actor, authority = super().actor(by)
        return actor, self.ground() if actor in self.scenario.trucks else authority

    def _load(self, *, is_weighed: bool) -> Load:
        crossing = self._crossing
        # An attested tare counts only if customs have read whose it is.
        marks = {"vehicle": self.scenario.trucks[crossing.truck].vehicle, "containers": list(crossing.containers)}
        return Load(
            crossing.containers,
            [new_seal(seal) for seal in crossing.seals],
            [*self._seals],
            self._mass_g if is_weighed else None,
            self._tare_g + _containers_tare_g(self.scenario, crossing),
            marks if self._tare_g else {},
        )

    def usual(self, kind: str, subject: str, given: Payload) -> dict[str, Any]:
        crossing, event = self._crossing, kind.partition(".")[2]
        reason = {"reason": AT_POST}
        if kind.startswith("declaration."):
            return {} if event in ("clear", "free_trucks") else recognition_of(self.scenario, 1, reason["reason"])
        if kind.startswith(("phytosanitary.", "document.")):
            return reason if event in ("refuse", "suspend", "withdraw") else {}
        if event == "plan":
            empty = {} if crossing.declarations else {"empty": True, "partner": self.partner.name}
            goods = {"declarations": list(crossing.declarations), "containers": list(crossing.containers)}
            plan = plan_of(self.scenario, self.scenario.trucks[crossing.truck], self.scenario.routes[crossing.route])
            return {**empty, **goods, **plan, "receiver": crossing.receiver}
        pictured = {"photo_sha256": photo(subject, event)} if event in ("seal", "offer") else {}
        if event == "seal" and "unsealed" in given:
            return pictured
        report = self._load(is_weighed="not_weighed" not in given and bool(crossing.declarations)).report(event)
        payloads: dict[str, dict[str, Any]] = {
            "discrepancy": {"findings": ["Not as declared"]},
            "incident": {"code": "04"},
            "control": {"control": "scan"} if "not_done" in given else {"control": "scan", "result": "satisfactory"},
            "answer": {"findings": [1], "verdict": "confirmed", **reason},
            "rule": {"result": "handed_over", "happened_ms": 0, **reason},
            "note": {"kind": "remark"},
        }
        return payloads.get(event, reason) if report is None else report | pictured

    def took(self, kind: str, payload: Payload, authority: Authority) -> None:
        """Update the state from which later default payloads are derived."""
        if not kind.startswith("escort."):
            return
        given: Any = payload
        event = kind.partition(".")[2]
        if event == "incident":
            rule = INCIDENTS[given["code"]]
            self._vehicle_changed = rule.changes_vehicle
            if rule.breaks_seal or rule.opens_seal:
                self._seals.pop(given["seal"], None)
        if event == "accept_with_differences":
            self._seals.update({item["id"]: item["state"] for item in given["seals"] if item["id"] in self._seals})
        if event == "resume" and self._vehicle_changed:
            if "seals" in given or "unsealed" in given:
                self._seals.clear()
            self._vehicle_changed = False
            self._truck, self._mass_g = given.get("truck", self._truck), given.get("mass_g", self._mass_g)
        if event in ("seal", "resume", "resolve") and "seals" in given:
            self._seals = {number: "intact" for number, state in self._seals.items() if state == "intact"}
            self._seals.update({item["id"]: "intact" for item in given["seals"]})
        if event == "seal" and "unsealed" in given:
            self._seals.clear()
        if event == "amend":
            self._truck = given.get("truck", self._truck)
            if "seals" in given:
                self._seals = {item["id"]: "intact" for item in given["seals"]}
        if event in ("resume", "amend"):
            self._mass_g = given.get("mass_g", self._mass_g)
        if event in ("offer", "accept"):
            self._mass_g = given.get("mass_g", self._mass_g)
        if event == "unload":
            self._seals = {item["id"]: "intact" for item in given.get("new_seals", ())}
        if event in ("resolve", "rule"):
            self._decisions[authority.name] = given.get("decision") or given["result"]
        agreed = list(self._decisions.values()) == ["handed_over", "handed_over"]
        self._over = (self._over or event == "accept" or agreed) and event != "take_back"


def custom_crossing_story(scenario: Scenario, crossing: Crossing, tare_g: int = 0) -> Story:
    """`tare_g` is the truck's attested tare, which the scales add to the crossing's mass."""
    teller = _CrossingStoryBuilder(scenario, crossing, tare_g)
    teller.tell(crossing.steps)
    home, partner = teller.home.name, teller.partner.name
    custody = partner if crossing.custody == "partner" else home
    return Story(crossing.mrn, tuple(teller.steps), crossing.ends, custody=custody)


class _RegistrationStoryBuilder(_CustomStoryBuilder):
    """Builds the script steps of a participant's registration from its custom steps."""

    def __init__(self, scenario: Scenario, registration: Registration) -> None:
        participant = scenario.participants[registration.participant]
        super().__init__(scenario, scenario.authority(participant.authority), participant.id, "registry")

    def usual(self, kind: str, subject: str, given: Payload) -> dict[str, Any]:
        event = kind.partition(".")[2]
        if event == "publish_envelope_key":
            return {"authority": self.home.name, "key": sha256(f"envelopes of {self.home.name}".encode()).digest()}
        return {} if event in ("rotate", "enrol") else {"reason": BY_REGISTRAR}


def custom_registration_story(scenario: Scenario, registration: Registration) -> Story:
    teller = _RegistrationStoryBuilder(scenario, registration)
    teller.tell(registration.steps)
    return Story(registration.participant, tuple(teller.steps), "enrolled")


class _ProposalStoryBuilder(_CustomStoryBuilder):
    """Builds the script steps of a governance proposal from its custom steps."""

    def __init__(self, scenario: Scenario, proposal: Proposal) -> None:
        super().__init__(scenario, scenario.authority(proposal.authority), proposal.id, "governance")
        self._proposal = proposal

    def usual(self, kind: str, subject: str, given: Payload) -> dict[str, Any]:
        event = kind.partition(".")[2]
        if event == "propose":
            return {"title": self._proposal.title, "changes": [self._spelled(each) for each in self._proposal.changes]}
        return {} if event == "approve" else {"reason": BY_BOTH}

    def names_proposal(self, kind: str) -> bool:
        return kind.startswith("governance.") and kind not in ("governance.propose", "governance.note")


def custom_proposal_story(scenario: Scenario, proposal: Proposal) -> Story:
    teller = _ProposalStoryBuilder(scenario, proposal)
    teller.tell(proposal.steps)
    return Story(proposal.id, tuple(teller.steps), proposal.ends)
