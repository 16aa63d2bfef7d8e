"""Ledgers in memory for any two countries, with real contracts and signatures, and journeys across them."""

import itertools
import tempfile
from functools import cache
from hashlib import sha256
from pathlib import Path

from comity._api.documents.certificates.builder import certificate_of_archive
from comity._contracts.catalogue import default_versions
from comity._contracts.declaration.citations import CITATION_KIND
from comity._contracts.declaration.goods_list import fold_if_large
from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.proofs.journey.file import encode_journey
from comity._ledger.archive.export import export_archive
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body, log_signature
from comity._ledger.tlog.cosignature import cosign
from comity._ledger.tlog.entry import Genesis, GenesisAuthority, GenesisValidator
from comity._ledger.tlog.note import COSIGNATURE_V1, ED25519, Note, NoteSigner, format_note, format_vkey
from tests.support.contracts import corridor as c
from tests.support.contracts import tales
from tests.support.harnesses.signed_chain import START_MS, SignedChain, corridor_registrar
from tests.support.ledger.corridor import seed

T = 1_000_000
DAY_MS = 86_400_000
APPLES, PASTE, CIRCUITS = "080810", "200290", "854231"
BOX = c.make_container(1)
ROLES = ("customs.officer", "declarant", "carrier", "terminal")


def citation(certificate, ucr, **changes):
    parsed = parse_certificate(certificate)
    document = {"kind": CITATION_KIND, "number": f"{parsed.mrn} {ucr}", "name": parsed.genesis.origin}
    return document | {"sha256": sha256(certificate).digest()} | changes


def content(tonnes=19, cites=(), goods=None, origin="CN", destination="AZ", **more):
    """`goods` has the net tonnes of each code, or 0 to leave them out."""
    items = goods or {APPLES: tonnes - 2, PASTE: 1}
    return {
        "consignor": "Yili Fruit",
        "consignee": "Baku Foods",
        "origin": origin,
        "destination": destination,
        "gross_mass_g": round(tonnes * T),
        "goods": [
            {"hs": hs, "description": "goods", **({"mass_g": round(net * T)} if net else {})}
            for hs, net in items.items()
        ],
        "containers": [],
        **({"documents": list(cites)} if cites else {}),
        **more,
    }


class CorridorLedger(SignedChain):
    """The ledger on which goods go from `home` to `partner`. Another `founder` has other keys under the same name."""

    def __init__(self, home, partner, day=0, founder="", **governed):
        self.home, self.partner = home, partner
        self.origin = f"comity.example/{home}-{partner}".lower()
        self._signers = {side: NoteSigner(seed(f"{founder} {self.origin} {side}")) for side in (home, partner)}
        self._logs = {side: NoteSigner(seed(f"{founder} {self.origin} {side} log")) for side in (home, partner)}
        parameters = {"posts": " ".join(sorted(f"{side}/POST" for side in self._signers)), **governed}
        authorities = tuple(map(self._authority, (home, partner)))
        first = Genesis(self.origin, START_MS, authorities, parameters, default_versions())
        super().__init__(first=first, is_empty=True)
        self.time_ms = START_MS + (30 + day) * DAY_MS
        self._numbers = itertools.count(1)
        self.block(self._enrolment(side, role) for side in (home, partner) for role in ROLES)

    def _authority(self, side):
        name = self.authority(side)
        validator = GenesisValidator(f"{name}-1", self._signers[side].public_key)
        registrar = corridor_registrar(f"{name}/registrar").public.cose_key
        ca = sha256(name.encode()).digest()
        return GenesisAuthority(
            name, side, self._logs[side].public_key, ca, f"{name}/registrar", registrar, (validator,)
        )

    def _enrolment(self, side, role):
        payload = {"key": tales.key_of(self.who(side, role)).public.cose_key, "roles": [role]}
        return self.sign("registry.enrol", f"{self.authority(side)}/registrar", self.who(side, role), payload)

    def authority(self, side):
        return f"{side.lower()}-customs"

    def who(self, side, role):
        return f"{self.authority(side)}/officer" if role == "customs.officer" else f"{side.lower()}/{role}"

    @property
    def policy(self):
        names = {f"{self.authority(side)}-1": key for side, key in self._signers.items()}
        lines = [f"log {format_vkey(self._logs[self.home].verifier(self.origin, ED25519))}"]
        lines += [f"witness {name} {format_vkey(key.verifier(name, COSIGNATURE_V1))}" for name, key in names.items()]
        return "\n".join([*lines, f"group both all {' '.join(names)}", "quorum both", ""]).encode()

    def note(self):
        checkpoint, at_s = Checkpoint(self.origin, self.size, self.chain.root), self.time_ms // 1000
        lines = [log_signature(key, checkpoint) for key in self._logs.values()]
        lines += [cosign(key, f"{self.authority(side)}-1", checkpoint, at_s) for side, key in self._signers.items()]
        return format_note(Note(checkpoint_body(checkpoint), tuple(lines)))

    def certificate(self, mrn, **options):
        with tempfile.TemporaryDirectory() as folder:
            export_archive(self.chain, Path(folder) / "archive", self.policy, self.note())
            return certificate_of_archive(Path(folder) / "archive", self.policy, mrn, **options)

    def _number(self, side, serial):
        if side == "CN":
            return f"94302026{int(side == self.partner)}{serial:09}"  # the ninth digit marks an import
        return c.make_kz_number(serial) if side == "KZ" else c.make_ucr(serial)

    def declare(self, declared, ucr=None):
        serial = next(self._numbers)
        ucr, officer = ucr or f"{self.home}26-{serial}", self.who(self.home, "customs.officer")
        sides = {"home": self.authority(self.home), "partner": self.authority(self.partner)}
        recognition = c.decision(1, number=self._number(self.partner, serial))
        steps = (
            ("lodge", self.who(self.home, "declarant"), {**sides, "content": declared}),
            ("register", officer, {}),
            ("accept", officer, {"number": self._number(self.home, serial)}),
            ("release", officer, {"version": 1}),
            ("recognise", self.who(self.partner, "customs.officer"), recognition),
        )
        self.block(self.sign(f"declaration.{event}", who, ucr, payload) for event, who, payload in steps)
        return ucr

    def carry(self, ucrs, tonnes=19, until="forward", seals=("CN0000001",), containers=(), weighed=True, **changes):
        """Take a truck as far as an event, and return its MRN. Unless that is `unload`, its seals stay on."""
        serial = next(self._numbers)
        mrn, places = (
            c.make_mrn(serial, self.home),
            [f"{side}/POST@46000000,8{n}000000" for n, side in enumerate(self._logs)],
        )
        officer, far_officer = (self.who(side, "customs.officer") for side in self._logs)
        gate, far_gate = (self.who(side, "terminal") for side in self._logs)
        plan = {
            "declarations": list(ucrs),
            "manned": True,
            "vehicle": "KZ/777ABC18",
            "carrier": self.who(self.home, "carrier"),
            "receiver": self.who(self.partner, "carrier"),
            "containers": list(containers),
            "exit_post": places[0],
            "entry_post": places[1],
            "route": places,
            "corridor_m": 500,
            "limit_to_border_s": 86_400,
            "limit_to_destination_s": 86_400,
        }
        mass = {"mass_g": round((15 + tonnes) * T)} if weighed else {"not_weighed": "out of order"}
        read = {"seals": [{"id": each, "state": "intact"} for each in seals], **mass}
        ending = ("unload", far_officer, {**read, "as_declared": True})
        steps = [
            ("plan", officer, plan | changes),
            ("load", gate, {"containers": list(containers), **mass, **({"tare_g": 15 * T} if weighed else {})}),
            ("seal", gate, {"seals": [{"id": each, "class": "H"} for each in seals], "photo_sha256": c.PHOTO}),
            ("start", officer, {}),
            ("reach_border", gate, {}),
            ("offer", gate, {**read, "photo_sha256": c.PHOTO}),
            ("accept", far_gate, read),
            ("arrive", far_gate, {}),
            ending if until == "unload" else ("forward", far_officer, {**read, "onward": ONWARD}),
        ]
        steps = steps[: [event for event, _, _ in steps].index(until) + 1]
        self.block(self.sign(f"escort.{event}", who, mrn, payload) for event, who, payload in steps)
        return mrn

    def cross(self, declared, tonnes=19, **carried):
        """Declare goods and carry them. Return the certificate and the UCR."""
        ucr = self.declare(declared)
        return self.certificate(self.carry([ucr], tonnes, **carried)), ucr


ONWARD = {"country": "GE", "number": "TD-1"}


def chain_of(countries):
    """Return the certificates and trust files of one load that crosses these countries."""
    certificates, policies, cites = [], [], []
    for day, (home, partner) in enumerate(itertools.pairwise(countries)):
        border = CorridorLedger(home, partner, day)
        certificate, ucr = border.cross(content(cites=cites, origin=countries[0], destination=countries[-1]))
        cites = [citation(certificate, ucr)]
        certificates.append(certificate)
        policies.append(border.policy)
    return certificates, policies


class Journeys:
    """Honest, careless and dishonest journeys from China to Azerbaijan. Each is a file, and the trust files."""

    def __init__(self):
        self.policies = [CorridorLedger("CN", "KZ").policy, CorridorLedger("KZ", "AZ").policy]
        self.first, self.ucr = CorridorLedger("CN", "KZ").cross(content())
        self.cited = citation(self.first, self.ucr)
        self.second = self.onward()
        self.cases = {}
        for part in (
            self._files,
            self._loads,
            self._consolidations,
            self._first_legs,
            self._convoys,
            self._counts,
            self._later_certificates,
        ):
            part()

    def add(self, name, *certificates, policies=None):
        self.cases[name] = (encode_journey(certificates), policies or self.policies)

    def onward(self, declared=None, tonnes=19, border=None, **carried):
        declared = declared or content(cites=[self.cited])
        return (border or CorridorLedger("KZ", "AZ", 3)).cross(declared, tonnes, until="unload", **carried)[0]

    def _files(self):
        first, second = self.first, self.second
        self.add("whole", first, second)
        self.add("without the first leg", second)
        self.add("without the last leg", first)
        self.add("reordered", second, first)
        self.add("repeated", first, first, second)
        self.add("last leg repeated", first, second, second)
        china = CorridorLedger("CN", "KZ")
        china.cross(content())
        self.add("swapped", china.cross(content())[0], second)
        self.add("forged", first.replace(b"KZ/777ABC18", b"KZ/999ABC18"), second)
        self.add("no certificate", b"\x80", second)
        self.add("no trust file", first, second, policies=self.policies[1:])
        self.add("no trust file for the last leg", first, second, policies=self.policies[:1])
        impostor = CorridorLedger("CN", "KZ", founder="impostor")
        false, ucr = impostor.cross(content())
        citing = self.onward(content(cites=[citation(false, ucr)]))
        self.add("same name", false, citing)
        self.add("same name, both trusted", false, citing, policies=[impostor.policy, *self.policies])
        uncited = self.onward(content())
        self.add("uncited", first, uncited)
        self.add("uncited alone", uncited)
        self.add("another movement cited", first, self.onward(content(cites=[self.cited | {"number": "X Y"}])))
        border = CorridorLedger("KZ", "AZ", 3)
        mrn = border.carry([border.declare(content(cites=[self.cited]))], until="start")
        self.add("under way", first, border.certificate(mrn))
        self.add("hidden", first, border.certificate(mrn, declarations=False))

    def _loads(self):
        first, cites = self.first, [self.cited]
        self.add("7 t lost", first, self.onward(tonnes=12))
        self.add("7 t not declared", first, self.onward(content(12, cites), 12))
        self.add("within tolerance", first, self.onward(tonnes=18.83))
        self.add("beyond tolerance", first, self.onward(tonnes=18.829))
        self.add("circuits", first, self.onward(content(19, cites, {CIRCUITS: 18})))
        self.add("proportions", first, self.onward(content(19, cites, {APPLES: 1, PASTE: 17})))
        self.add("net masses left out", first, self.onward(content(19, cites, {APPLES: 0, PASTE: 0})))
        self.add("one net mass left out", first, self.onward(content(19, cites, {APPLES: 0, PASTE: 17})))
        self.add("resealed", first, self.onward(seals=["KZ9999999"]))
        self.add("seal added", first, self.onward(seals=["CN0000001", "KZ9999999"]))
        self.add("reloaded", first, self.onward(vehicle="KZ/111AAA02", trailer="KZ/22BBB02"))
        self.add("transshipped", first, self.onward(vehicle="KZ/111AAA02", seals=["KZ9999999"]))
        self.add("unweighed", first, self.onward(weighed=False))
        self.add("origin changed", first, self.onward(content(19, cites, origin="KZ")))
        self.add("too early", first, self.onward(border=CorridorLedger("KZ", "AZ", -2)))
        self.add("other goods cited", first, self.onward(content(cites=[citation(first, "CN26-9")])))
        border = CorridorLedger("UZ", "AZ", 3)
        self.add("country skipped", first, self.onward(border=border), policies=[*self.policies, border.policy])

    def _consolidations(self):
        border, half = CorridorLedger("KZ", "AZ", 3), content(9.5, [self.cited], {APPLES: 8.5, PASTE: 0.5})
        self.add("cited twice", self.first, self.onward(border=border), self.onward(border=border))
        self.add("split", self.first, *(self.onward(half, 9.5, border) for _ in range(2)))
        ucrs = [border.declare(content(cites=[self.cited])), border.declare(content(5, origin="KZ"))]
        self.add("goods added", self.first, border.certificate(border.carry(ucrs, 24)))
        china = CorridorLedger("CN", "KZ")
        two = [china.cross(content()) for _ in range(2)]
        merged = self.onward(content(38, [citation(*each) for each in two], {APPLES: 34, PASTE: 2}), 38)
        self.add("merged", two[0][0], two[1][0], merged)
        for name, destination in (("groupage", "AZ"), ("goods exchanged", "KZ")):
            ucrs = [china.declare(content(10)), china.declare(content(9, destination=destination))]
            first = china.certificate(china.carry(ucrs))
            border = CorridorLedger("KZ", "AZ", 3)
            second = content(9, [citation(first, ucrs[1])]) if name == "groupage" else content(9, origin="KZ")
            onward = [border.declare(content(10, [citation(first, ucrs[0])])), border.declare(second)]
            self.add(name, first, border.certificate(border.carry(onward)))

    def _first_legs(self):
        def add(name, first, ucr, **carried):
            declared = content(cites=[citation(first, ucr)], containers=list(carried.get("containers", ())))
            self.add(name, first, self.onward(declared, **carried))

        add("unloaded", *CorridorLedger("CN", "KZ").cross(content(), until="unload"))
        add("not crossed", *CorridorLedger("CN", "KZ").cross(content(), until="start"))
        add(
            "without net masses",
            *CorridorLedger("CN", "KZ").cross(content() | {"goods": [{"hs": APPLES, "description": "x"}]}),
        )
        add("arrived without net masses", *CorridorLedger("CN", "KZ").cross(content(goods={APPLES: 0, PASTE: 0})))
        add("part of a declaration", *CorridorLedger("CN", "KZ").cross(content(60)))
        many = content(goods={f"{hs}{n:04}": 0.1 for hs in (APPLES, PASTE) for n in range(60)})
        add("goods list", *CorridorLedger("CN", "KZ").cross(fold_if_large("CN26-1", many, bytes)[0]))
        many["goods"][1]["tariff_codes"] = [{"country": "CN", "code": many["goods"][1]["hs"]}]
        add(
            "goods list with national codes", *CorridorLedger("CN", "KZ").cross(fold_if_large("CN26-1", many, bytes)[0])
        )
        boxed = CorridorLedger("CN", "KZ").cross(content(containers=[BOX]), containers=[BOX])
        add("another tractor", *boxed, containers=[BOX], vehicle="AZ/10AA100")
        add("another container", *boxed, containers=[c.make_container(2)])
        china = CorridorLedger("CN", "KZ")
        mrn = china.carry([ucr := china.declare(content())], until="accept")
        china.must("escort.read", "kz/terminal", mrn, {"mass_g": 27 * T})
        add("open finding", china.certificate(mrn), ucr)
        china.must("escort.resume", "kz-customs/officer", mrn, {"note": "weighed again"})
        lost = china.certificate(mrn)
        add("lost and refilled", lost, ucr)
        self.add("lost and truthful", lost, self.onward(content(12, [citation(lost, ucr)]), 12))
        add("another seal on the container", *boxed, containers=[BOX], vehicle="AZ/10AA100", seals=["KZ9999999"])
        strict = CorridorLedger("CN", "KZ", mass_tolerance_permille=1)
        add("a ledger with finer scales", *strict.cross(content()), tonnes=18.9)
        add("scales below the declarations", *CorridorLedger("CN", "KZ").cross(content(), 18.85), tonnes=18.85)
        for name, code, tonnes in (
            ("coal", "270112", 18.43),
            ("less coal", "270112", 18.42),
            ("apples", APPLES, 18.43),
        ):
            first, ucr = CorridorLedger("CN", "KZ").cross(content(goods={code: 18}))
            self.add(f"{name}, 3% lighter", first, self.onward(content(19, [citation(first, ucr)], {code: 18}), tonnes))

    def _convoys(self):
        def convoy(border, declared, loads, seals=("CN0000001", "CN0000002")):
            ucr = border.declare(declared)
            trucks = zip(loads, seals, ("KZ/777ABC18", "KZ/778ABC18"), strict=True)
            mrns = [border.carry([ucr], tonnes, seals=[seal], vehicle=plate) for tonnes, seal, plate in trucks]
            return [border.certificate(each) for each in mrns], ucr

        first, ucr = convoy(CorridorLedger("CN", "KZ"), content(35), (19, 16))
        declared = content(35, [citation(each, ucr) for each in first])
        for name, *trucks in (
            ("convoy", (19, 16)),
            ("convoy, 3 t lost", (19, 13)),
            ("convoy, 3 t moved under seal", (16, 19)),
            ("convoy, one resealed", (19, 16), ("CN0000001", "KZ9999999")),
        ):
            second, _ = convoy(CorridorLedger("KZ", "AZ", 3), declared, *trucks)
            self.add(name, *first, *second)
        self.add("convoy without a truck", *first, second[0])
        border = CorridorLedger("KZ", "AZ", 3)
        own = [
            self.onward(
                content(tonnes, [citation(each, ucr)], {APPLES: tonnes - 1, PASTE: 0.5}), tonnes, border, **truck
            )
            for each, tonnes, truck in zip(
                first, (19, 16), ({}, {"seals": ["CN0000002"], "vehicle": "KZ/778ABC18"}), strict=True
            )
        ]
        self.add("convoy with a declaration for each truck", *first, *own)

    def _counts(self):
        def counted(pieces="8000", litres="1000", packages=800, cites=()):
            quantities = [{"unit": unit, "amount": n} for unit, n in (("H87", pieces), ("LTR", litres)) if n]
            item = {"hs": APPLES, "description": "goods", "quantities": quantities}
            return content(19, cites) | {"goods": [item | ({"packages": packages} if packages else {})]}

        first, ucr = CorridorLedger("CN", "KZ").cross(counted())
        for name, changes in {
            "counted": {"litres": "995.5"},
            "one piece fewer": {"pieces": "7999"},
            "fewer litres": {"litres": "994.5"},
            "fewer packages": {"packages": 80},
            "counts left out": {"pieces": "", "packages": 0},
        }.items():
            self.add(name, first, self.onward(counted(**changes, cites=[citation(first, ucr)])))

    def _later_certificates(self):
        china = CorridorLedger("CN", "KZ")
        mrn = china.carry([ucr := china.declare(content())], until="accept")
        handed_over = china.certificate(mrn)
        china.must("escort.arrive", "kz/terminal", mrn, {})
        cited = china.certificate(mrn)
        second = self.onward(content(cites=[citation(cited, ucr)]))
        reading = {"seals": [{"id": "CN0000001", "state": "intact"}], "mass_g": 34 * T}
        china.must("escort.forward", "kz-customs/officer", mrn, {**reading, "onward": ONWARD})
        forwarded = china.certificate(mrn)
        china.time_ms += 4 * DAY_MS
        china.declare(content())
        later = china.certificate(mrn)
        china.must("declaration.withdraw_recognition", "kz-customs/officer", ucr, c.decision())
        self.add("not ended", cited, second)
        self.add("earlier than the cited one", handed_over, second)
        self.add("earlier beside the cited one", cited, handed_over, second)
        self.add("forwarded", forwarded, second)
        self.add("later", later, second)
        self.add("later beside the cited one", cited, second, later)
        self.add("withdrawn later", china.certificate(mrn), later, second)
        self.add(
            "one truck cited as two",
            cited,
            later,
            self.onward(content(38, [citation(each, ucr) for each in (cited, later)]), 38),
        )
        self.add(
            "later, of a ledger of that name", CorridorLedger("CN", "KZ", 9, "impostor").cross(content())[0], second
        )
        other = CorridorLedger("CN", "UZ", 9)
        self.add("later, of another ledger", other.cross(content())[0], second, policies=[*self.policies, other.policy])


journeys = cache(Journeys)
