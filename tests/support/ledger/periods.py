"""A ledger in memory whose validators and log keys are replaced, with its trust file and files of every period."""

from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path

from comity._contracts.proofs.certificate import make_certificate
from comity._contracts.proofs.crossing_pass import CrossingPass, parse_pass, sign_pass
from comity._contracts.proofs.pass_facts import pass_facts
from comity._ledger.algorithms import PrivateKey
from comity._ledger.archive.export import export_archive
from comity._ledger.state.status_proof import parse_status_proof
from comity._ledger.statement import Statement
from comity._ledger.tlog.attestation import kid_of
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body, log_signature
from comity._ledger.tlog.cosignature import cosign
from comity._ledger.tlog.membership import MembershipRegister, Role, Step, StepAction, add_step
from comity._ledger.tlog.note import COSIGNATURE_V1, Note, NoteSigner, format_note, format_vkey
from comity._ledger.tlog.policy import Pin
from comity._ledger.tlog.proof import Proof, format_proof
from comity._ledger.tlog.receipt import Receipt, format_transparent, sign_receipt
from comity._ledger.tlog.signed_changes import sign_change, signer_key
from comity._ledger.tlog.trust import TrustFile
from comity._ledger.tlog.trust.history import Decision, KeyHistory, log_key_subject, signature_line, voters_subject
from tests.support.contracts import corridor as c
from tests.support.harnesses.signed_chain import SignedChain, corridor_registrar, crossed
from tests.support.ledger import corridor

KZ, CN = "kz-kgd", "cn-gacc"
DAY_MS = 24 * 3600 * 1000


@dataclass(frozen=True)
class Keys:
    """The signers of one period: a validator and the log key of each authority."""

    validators: dict[str, NoteSigner]
    logs: tuple[NoteSigner, ...]


@dataclass(frozen=True)
class Document:
    name: str
    file: bytes
    statement: bytes | None
    at_s: int


def signer_step(verb: StepAction, side: str, key: PrivateKey, name: str = "registrar") -> Step:
    return Step(verb, side, signer=signer_key(f"{side}/{name}", key.public.cose_key))


class Periods:
    """A ledger with a movement under way. Every method that changes keys also extends the key history."""

    def __init__(self, truck: str = "", after_ms: int = 1000, *, book: SignedChain | None = None) -> None:
        """`book` takes the place of the ledger with the movement, which is costly to build."""
        self.book = book or crossed("start")
        self.chain = self.book.chain
        self.registrars = {name: corridor_registrar(f"{name}/registrar") for name in (KZ, CN)}
        self.register = MembershipRegister.of_genesis(self.book.genesis)
        self.cosigners = dict(corridor.COSIGNERS)
        self.log_keys = {KZ: [corridor.LOG_KEYS["kz"]], CN: [corridor.LOG_KEYS["cn"]]}
        self.changes: list[bytes] = []
        self.decisions: list[Decision] = []
        self.pins: list[Pin] = []
        self.first_day = TrustFile(self.book.genesis, KZ)
        self._facts = pass_facts(
            self.chain.state.get, c.MRN, origin=corridor.ORIGIN, size=1, root=bytes(32), as_of_s=self.now_s
        )
        if book is None:
            self.grow(after_ms, truck)

    @property
    def now_s(self) -> int:
        return self.book.time_ms // 1000

    @property
    def head(self) -> Checkpoint:
        return Checkpoint(corridor.ORIGIN, self.chain.size, self.chain.root)

    def keys(self) -> Keys:
        names = [self.register.of(Role.VOTER, side)[-1].name for side in (KZ, CN)]
        return Keys({name: self.cosigners[name] for name in names}, tuple(each[-1] for each in self.log_keys.values()))

    def grow(self, step_ms: int = 1000, name: str = "") -> Statement:
        name = name or f"kz/truck/at-{self.chain.size}"
        self.book.time_ms += step_ms
        payload = {"key": c.key_of(name).cose_key, "roles": ["truck"]}
        self.statement = self.book.sign("registry.enrol", f"{KZ}/registrar", name, payload)
        self.book.block([self.statement], step_ms=0)
        return self.statement

    def change(self, *steps: Step) -> None:
        change = self.register.change(steps)
        note = change.text().encode()
        for key in self.registrars.values():
            note = sign_change(note, key, self.register)
        before = {each.name for each in self.register.of(Role.VOTER)}
        self.register = self.register.after(change)
        self.changes.append(note)
        if before != {each.name for each in self.register.of(Role.VOTER)}:
            self._pin(voters_subject(change.number))

    def newcomer(self, side: str) -> Step:
        name = f"{side}-{len(self.cosigners) + 1}"
        self.cosigners[name] = NoteSigner(corridor.seed(name))
        key = format_vkey(self.cosigners[name].verifier(name, COSIGNATURE_V1))
        return add_step(name, side, f"host:{len(self.cosigners)}", key)

    def replace_validators(self) -> None:
        added = [self.newcomer(side) for side in (KZ, CN)]
        old = [Step(StepAction.REMOVE, each.name) for each in self.register.of(Role.VOTER)]
        self.change(*added)
        self.change(*(Step(StepAction.PROMOTE, each.name) for each in added), *old)

    def replace_log_keys(self) -> None:
        for side, keys in self.log_keys.items():
            self._pin(log_key_subject(side, len(keys) - 1))
            keys.append(NoteSigner(corridor.seed(f"{side} log {len(keys)}")))
            self.decide(f"log_key/{side}", keys[-1].public_key)

    def decide(self, topic: str, value: bytes) -> None:
        self.decisions.append(Decision(topic, self.chain.size, f"{KZ}/{len(self.decisions)}", value))

    def _pin(self, subject: str) -> None:
        self.pins.append(Pin(subject, self.chain.size, self.chain.root, self.now_s))

    def history(self) -> KeyHistory:
        return KeyHistory(self.register.number, self.register.digest, tuple(self.decisions), tuple(self.pins))

    def signed(self, history: KeyHistory, names: list[str] | None = None) -> bytes:
        text = history.text()
        members = self.register.members
        names = sorted(names or (each.name for each in self.register.of(Role.VOTER)))
        lines = (signature_line(members[name], text, self.cosigners[name].sign(text.encode())) for name in names)
        return format_note(Note(text, tuple(lines)))

    def trust(self) -> TrustFile:
        return replace(self.first_day, changes=tuple(self.changes), history_note=self.signed(self.history()))

    def note(self, keys: Keys | None = None, head: Checkpoint | None = None) -> bytes:
        keys, head = keys or self.keys(), head or self.head
        lines = [log_signature(key, head) for key in keys.logs]
        lines += [cosign(key, name, head, self.now_s) for name, key in keys.validators.items()]
        return format_note(Note(checkpoint_body(head), tuple(lines)))

    def documents(self, keys: Keys | None = None) -> list[Document]:
        """One file of each kind about the present, signed with the present keys or with these."""
        keys, head, raw = keys or self.keys(), self.head, self.statement.raw
        note, index = self.note(keys), self.chain.find(self.statement.id)
        assert index is not None
        path = tuple(self.chain.inclusion_proof(index, head.size))
        receipts = [
            Receipt(
                n, head.origin, kid_of(k.public_key), head.size, index, path, sign_receipt(k, n, head.origin, head.root)
            )
            for n, k in keys.validators.items()
        ]
        facts = replace(self._facts, size=head.size, root=head.root, as_of_s=self.now_s, until_s=self.now_s + 1800)
        status = replace(parse_status_proof(self.book.status_proof(f"escort/{c.MRN}")), checkpoint_note=note)
        entries = self.book.entries(record=True)
        files = {
            "a.tlog-proof": format_proof(Proof(index, path, note)),
            "a.cose": format_transparent(raw, receipts),
            "a.status-proof": status.encode(),
            "a.pass": CrossingPass(facts, tuple(sign_pass(key, facts) for key in keys.validators.values())).encode(),
            "a.crossing": make_certificate(c.MRN, note, head.size, entries, self.book.read_tile, self.book.record()),
        }
        return [
            Document(name, data, raw if name == "a.tlog-proof" else None, self.now_s) for name, data in files.items()
        ]

    def export(self, directory: Path) -> Path:
        export_archive(self.chain, directory, self.trust().encode(), self.note(), changes=b"".join(self.changes))
        return directory

    # As a source of updates.

    def checkpoint(self) -> bytes:
        return self.note()

    def trust_file(self) -> bytes:
        return (self.trust() if self.changes or self.decisions else self.first_day).encode()

    def tile(self, path: str) -> bytes:
        return self.chain.tile(path)


@dataclass(frozen=True)
class Period:
    keys: Keys
    documents: list[Document]
    trust: TrustFile  # as it was then


@cache
def three_periods() -> tuple[Periods, tuple[Period, ...]]:
    """Shared between tests, so do not change it. All validators and both log keys are replaced twice."""
    ledger, periods = Periods(), []
    for number in range(3):
        if number:
            ledger.grow()
            ledger.replace_validators()
            ledger.replace_log_keys()
            ledger.grow()
        periods.append(Period(ledger.keys(), ledger.documents(), ledger.trust() if number else ledger.first_day))
    return ledger, tuple(periods)


def invented(after_ms: int = 1000) -> list[Document]:
    """What the keys of the first period sign of another history, which is shorter than their period."""
    return Periods("kz/truck/invented", after_ms).documents()


def invented_pass() -> Document:
    """A pass for another vehicle that the keys of the first period sign, naming their real last checkpoint."""
    ledger, (first, *_) = three_periods()
    real, pin = next(each for each in first.documents if each.name == "a.pass"), ledger.pins[0]
    facts = replace(parse_pass(real.file).facts, vehicle="KZ/999ZZZ02", size=pin.size, root=pin.root)
    signatures = tuple(sign_pass(key, facts) for key in first.keys.validators.values())
    return replace(real, file=CrossingPass(facts, signatures).encode())


# What editors and mail programs do to a trust file.
SPACING_EDITS = {
    "blank line at the end": lambda data: data + b"\n",
    "blank line at the start": lambda data: b"\n" + data,
    "blank second line": lambda data: data.replace(b"\n", b"\n\n", 1),
    "space after each line": lambda data: data.replace(b"\n", b" \n"),
    "no last line break": lambda data: data[:-1],
}
