"""Certificates of ledgers in memory, and every part of one, so that a test can change it."""

from dataclasses import dataclass, replace

from comity._contracts.escort.record import decode_movement
from comity._contracts.proofs.certificate import Abridgement, make_certificate
from comity._contracts.proofs.certificate_check import check_certificate
from comity._ledger.merkle import leaf_hash, root_from_tiles
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import BlockRecord, parse_entry
from tests.support.contracts import corridor as c
from tests.support.harnesses.signed_chain import COSIGNERS, POLICY
from tests.support.ledger import corridor
from tests.support.proofs.proving import Proven
from tests.support.proofs.standings import whole_records

ABRIDGED = Abridgement((), (), False)


@dataclass(frozen=True)
class CertificateParts:
    """The hashes always fit, and the cosigners sign whatever `log` has. It must fit into one tile."""

    mrn: str
    log: tuple
    shown: frozenset
    record: tuple | None
    states: tuple | None
    abridgement: Abridgement | None = None
    cosigners: tuple = COSIGNERS

    def encode(self):
        tile = b"".join(map(leaf_hash, self.log))
        size = len(self.log)
        checkpoint = Checkpoint(corridor.ORIGIN, size, root_from_tiles(size, lambda *_: tile))
        note = corridor.cosigned(checkpoint, *self.cosigners)
        entries = {index: self.log[index] for index in self.shown}
        return make_certificate(
            self.mrn, note, size, entries, lambda *_: tile, self.record, self.abridgement, self.states
        )

    def check(self):
        return check_certificate(POLICY, self.encode())

    def but(self, **changes):
        return replace(self, **changes)

    @property
    def last(self):
        return len(self.log) - 1

    def index_of(self, kind, *, is_shown=True):
        found = (index for index, raw in enumerate(self.log) if f"comity.{kind}.v1".encode() in raw)
        return max(index for index in found if (index in self.shown) == is_shown)

    def without(self, *kinds):
        """Leave out the last statement of each kind, and the record of its block."""
        return self.but(shown=self.shown - {self.index_of(kind) + offset for kind in kinds for offset in (0, 1)})

    def with_foreign(self, kind):
        index = self.index_of(kind, is_shown=False)
        return self.but(shown=self.shown | {index, index + 1})

    def without_record(self):
        return self.but(record=None, states=None, shown=self.shown - {self.last})

    def without_states(self, *prefixes):
        return self.but(states=tuple(each for each in self.states if not each[0].startswith(prefixes)))

    # Only validators that lie would cosign the following logs.

    def with_block(self, index, **changes):
        raw = replace(BlockRecord.decode(self.log[index]), **changes).encode()
        return self.but(log=(*self.log[:index], raw, *self.log[index + 1 :]))

    def with_appended(self, raw):
        log = (*self.log[:-1], raw, self.log[-1])
        return self.but(log=log, shown=self.shown | {self.last, self.last + 1}).with_block(self.last + 1, count=1)

    def with_repeated(self, kind):
        return self.with_appended(self.log[self.index_of(kind)])

    def with_record(self, raw):
        key = f"escort/{self.mrn}"
        state = Proven({key: raw}).state
        changed = self.but(record=(raw, state.prove(key).encode()), states=self.states and ())
        return changed.with_block(self.last, state_root=state.root)


def parts_of(book, mrn=c.MRN):
    """End the ledger with an empty block, and return the parts of a movement's certificate."""
    if parse_entry(book.chain.entry(book.size - 1)).count:
        book.block([])
    state = book.chain.state
    record = book.record(mrn)
    movement = decode_movement(record[0])
    states = tuple((key, state.get(key), state.prove(key).encode()) for key in sorted(whole_records(movement, state)))
    shown = frozenset(book.entries(mrn, movement.came_with(), record=True))
    return CertificateParts(
        mrn, tuple(book.chain.entries(0, book.size)), shown, record, states if movement.timeline else None
    )
