"""A ledger that goes on after files were made of it, and true and false answers about those files."""

import tempfile
from dataclasses import replace
from functools import cache
from hashlib import sha256
from pathlib import Path
from types import SimpleNamespace

from comity._api.documents.certificates.builder import certificate_of_archive
from comity._contracts.proofs.freshness.records import proven_records
from comity._ledger.state.freshness_proof import make_freshness_proof, parse_freshness_proof
from comity._ledger.tlog.checkpoint import parse_checkpoint
from comity._ledger.tlog.entry import BlockRecord
from comity._ledger.tlog.note import parse_note
from tests.support.contracts import corridor as c
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import CN
from tests.support.harnesses.signed_chain import POLICY


def answer_of(book, file, note=None):
    """Return the true freshness proof for a file, as of the ledger's last block."""
    held = proven_records(file)
    tree, values = held.tree, held.to_compare(has_rows_now=bool(held.trip_key and book.chain.state.get(held.trip_key)))
    states = [(key, book.chain.state.get(key), book.chain.state.prove(key).encode()) for key in values]
    block = BlockRecord.decode(book.chain.entry(book.size - 1))
    return make_freshness_proof(tree.size, note or book.note(), block, states, book.read_tile)


class Showing:
    """A source with a ledger in memory. `changes` replace its methods."""

    location = "there"

    def __init__(self, book, note=None, **changes):
        self.book, self.note, self.tile, self.presented = book, note or book.note(), book.chain.tile, []
        self.origin = parse_checkpoint(parse_note(self.note).text).origin
        vars(self).update(changes)

    def checkpoints(self):
        yield self.note

    def freshness_proof(self, file, note):
        self.presented.append(file)
        return answer_of(self.book, file, note)


def _files(post, mrns):
    book = post.book
    with tempfile.TemporaryDirectory() as folder:
        archive = Path(folder) / "archive"
        book.export(archive)
        files = {name: certificate_of_archive(archive, POLICY, mrn) for name, mrn in mrns.items()}
        for name in ("unchanged", "ruled", "withdrawn"):
            files[f"{name}, cut"] = certificate_of_archive(archive, POLICY, mrns[name], declarations=False)
    return files | {f"{name}, status": book.status_proof(f"escort/{mrns[name]}") for name in ("unchanged", "ruled")}


@cache
def later_day():
    """Return the ledger, its files of an earlier time, and an answer of before the changes. Do not change them."""
    post = ChainedPost(5)
    ucrs = {name: post.declare() for name in ("unchanged", "ruled", "withdrawn", "inspected")}
    mrns = {name: post.trip(ucr, "discharged" if name == "unchanged" else "started") for name, ucr in ucrs.items()}
    files, absence = _files(post, mrns), post.book.status_proof(f"declaration/{c.make_ucr(999)}")
    post.declare()
    old_answer, old_ms = answer_of(post.book, files["ruled"]), post.now_ms
    post.rule(mrns["ruled"], "handed_over", breach="uncontrolled")
    post.do("declaration.withdraw_recognition", CN, ucrs["withdrawn"], c.decision())
    post.issue("inspection", "SCAN-1", mrn=mrns["inspected"], inspection={"method": "scan", "result": "conforms"})
    return SimpleNamespace(
        book=post.book, files=files, absence=absence, mrns=mrns, ucrs=ucrs, old_answer=old_answer, old_ms=old_ms
    )


@cache
def fork():
    """Return a longer ledger of the same name and keys with another history, and a status proof of it."""
    post = ChainedPost(5)
    mrn = post.trip(post.declare(), "started")
    file = post.book.status_proof(f"escort/{mrn}")
    while post.book.size <= later_day().book.size:
        post.book.block([], step_ms=1)
    return post.book, file


def false_answers():
    """Return what a gateway might answer to hide the ruling on the file `ruled`, by name."""
    day = later_day()
    file, key = day.files["ruled"], f"escort/{day.mrns['ruled']}"
    true, old = parse_freshness_proof(answer_of(day.book, file)), parse_freshness_proof(day.old_answer)
    others = tuple(each for each in true.states if each[0] != key)
    state_proof = next(proof for each, _, proof in true.states if each == key)

    def with_hash(value_hash):
        return replace(true, states=(*others, (key, value_hash, state_proof)))

    held = sha256(proven_records(file).values[key]).digest()
    proofs = {
        "the old hash": with_hash(held),
        "no such record": with_hash(None),
        "the changed record left out": replace(true, states=others),
        "another record in its place": replace(true, states=(*others, others[-1])),
        "no records": replace(true, states=()),
        "old states": replace(true, states=old.states),
        "an old block": replace(true, block=old.block, states=old.states),
        "an old block with its path": replace(old, checkpoint_note=true.checkpoint_note, consistency=true.consistency),
        "one authority's signature": replace(true, checkpoint_note=day.book.note("kz-kgd-1")),
        "no consistency proof": replace(true, consistency=()),
        "another consistency proof": replace(true, consistency=true.consistency[::-1]),
    }
    return {name: each.encode() for name, each in proofs.items()} | {
        "about another file": answer_of(day.book, day.files["unchanged"]),
        "of another history": answer_of(fork()[0], file),
        "truncated": true.encode()[:-1],
        "empty": b"",
        "too large": true.encode() + bytes(1024 * 1024),
    }
