"""Compares an authentic file with a source of its ledger.

Guarantees: nothing is taken on the source's word. Its checkpoint must be valid under the caller's policy, as an answer
about the present. A source that cannot prove its answer raises `SourceUnavailable`, and never passes or fails a file. A
file is presented only to a source whose history contains it.

## Ask whether a file is current

A file stays authentic after a later ruling or withdrawal. To learn of those, `comity verify --against` compares it with
a gateway or an archive, called the *source*. You need no key, and need not trust the source.

The source first proves that the file is part of its history, which also exposes
[a backdated forgery](docs/reference/security.md#retired-keys). If it cannot, the check `history` or `pin` fails. The
source then proves the present hash of the trip's record, and of each standing row and freeing that decides its verdict.

| current | meaning |
| --- | --- |
| `yes` | at the stated time, nothing that decides the verdict had changed |
| `no` | the named records have changed: ask for a new file |
| `not_shown` | nothing in the file has changed, but it lacks records, as a pass or the proof of a statement does |

- **Any change to those counts**, because a hash cannot show what has changed. Further trucks and ordinary imports
  change none of them, so a current file's notices and its line on the imports may be out of date. A document's
  replacement does change them, and so does any refusal or return of the lot's goods.
- An earlier certificate, which has whole records, is compared by the rows that they give. Until its trip has rows, it
  is compared by the records, so another truck with the same declaration or permit gives `no`. A gateway of release
  0.14.0 cannot prove that a trip has no rows, and gives `not_shown` instead of `yes`.
- An archive whose last block is over a day old gives `not_shown` instead of `yes`, and therefore exit status 3.
  `--max-age` sets another limit. For a gateway there is no limit by default, because its ledger may be quiet.
- A source can withhold its newest checkpoint. Read the time in the answer, or refuse an old one with `--max-age`. Only
  new entries make a new checkpoint, so allow for quiet nights.
- A source that is older than the file, or signed with retired keys, gives exit status 3.
- Give `--against` an archive instead of a gateway in two cases: for a proof that a record does not exist, and to
  compare records if your trust file requires national signatures. Evidence of conflicting histories cannot be checked
  with `--against` at all.
- If the archive is newer than the file, the command replays the archive from its first entry, which takes long for a
  large ledger. If it ends at the checkpoint of a status proof or of a certificate with rows, the answer is `yes` as of
  that checkpoint, even if its entries are damaged.
  Use `comity audit` to check the archive itself.
- In Python, pass the result of `comity.verify.open_source` in `Context.sources`.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import cache
from typing import NamedTuple

from comity._contracts.proofs.assessment.result import NOT_AUTHENTIC, Comparison
from comity._contracts.proofs.retired_keys import check_against_pin
from comity._contracts.proofs.verifier_types import Context, Source, SourceUnavailable, Verification
from comity._ledger.errors import LedgerError, Untrue
from comity._ledger.merkle import consistency_proof, root_from_tiles, verify_consistency
from comity._ledger.state.freshness_proof import changed_keys, parse_freshness_proof
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.policy import Pin, Policy, QuorumResult, parse_policy
from comity._ledger.tlog.proof_check import Check, Verdict
from comity._ledger.tlog.tiles import tile_path, tile_width

# The remarks of the topic `not_shown` which say that a certificate lacks one of its records.
LEFT_OUT = ("record", "declaration", "documents", "document")
NO_TREE = "whether it is part of the source's history: this kind of file has no single tree to compare"
AFTERWARDS = "what happened after the source's checkpoint"
# How the lines of `not_checked` begin that a comparison of records answers.
_ANSWERED = ("what happened after the checkpoint", "whether the record has changed since the checkpoint")


class _Head(NamedTuple):
    """A source's checkpoint that the policy accepts."""

    note: bytes
    quorum: QuorumResult


def compare_with_ledger(found: Verification, data: bytes, context: Context) -> Verification:
    """Add what the context's sources prove about the verified file `data`. Raises SourceUnavailable."""
    # Each leg of a journey is compared when it is verified.
    if not context.sources or not found.holds or found.kind == "journey":
        return check_against_pin(found, context)
    if found.tree is None:
        found.not_checked = (*found.not_checked, NO_TREE)
        return found
    source = _source_of(found.tree.origin, context.sources)
    try:
        policy = parse_policy(context.policy).present()
        head = _accepted_head(source, policy)
        is_part = _has_tree(source, head.quorum.checkpoint, found.tree, found.pin)
        comparison = _compare(found, found.tree, data, source, head, policy) if is_part else None
    except LedgerError as error:
        raise SourceUnavailable(f"{source.location}: its answer is not proven under your policy: {error}") from error
    if found.pin is not None:
        check_against_pin(found, replace(context, is_prefix=lambda _tree, _pin: is_part))
    else:
        size = head.quorum.checkpoint.size
        detail = f"its tree {'is' if is_part else 'is not'} part of the ledger of {size} entries at {source.location}"
        verdict = Verdict.HOLDS if is_part else Verdict.FAILS
        found.checks.append(Check(len(found.checks) + 1, "history", verdict, detail))
    if comparison is None:
        found.summary, found.assessment = "", NOT_AUTHENTIC
    else:
        limit_s = getattr(source, "default_max_age_s", None) if context.max_age_s is None else context.max_age_s
        stale = comparison.is_whole and limit_s is not None and comparison.as_of_ms < 1000 * (context.at_s - limit_s)
        found.assessment = replace(found.assessment, comparisons=(comparison,), stale=stale)
    return found


def _source_of(origin: str, sources: Sequence[Source]) -> Source:
    matching = [each for each in sources if each.origin == origin]
    if len(matching) != 1:
        given = ", ".join(f"{each.location} has {each.origin}" for each in sources)
        raise SourceUnavailable(f"expected exactly one source of the ledger {origin}: {given}")
    return matching[0]


def _accepted_head(source: Source, policy: Policy) -> _Head:
    """Return the source's newest checkpoint that the policy accepts. Otherwise raise the newest one's error."""
    refusals = []
    for note in source.checkpoints():
        try:
            return _Head(note, _accepted(note, policy))
        except Untrue as error:
            refusals.append(error)
    raise refusals[0]


def _accepted(note: bytes, policy: Policy) -> QuorumResult:
    result = policy.check(parse_note(note))
    result.check()
    return result


def _has_tree(source: Source, head: Checkpoint, tree: Checkpoint, pin: Pin | None) -> bool:
    """Return whether the source's history has the tree. It must reach to the end of the period of the tree's keys."""

    @cache
    def read_tile(level: int, index: int, _: int) -> bytes:
        return source.tile(tile_path(level, index, tile_width(level, index, head.size)))

    def root_at(size: int) -> bytes:
        # Verifying the tiles' own root first keeps wrong tiles from making a true file look like a fork.
        root = root_from_tiles(size, read_tile)
        verify_consistency(size, root, head.size, head.root, consistency_proof(size, head.size, read_tile))
        return root

    if pin is not None and (head.size < pin.size or root_at(pin.size) != pin.root):
        raise SourceUnavailable(f"{source.location}: does not have the first {pin.size} entries of this ledger")
    if head.size < tree.size:
        raise SourceUnavailable(
            f"{source.location}: is older than the file: expected at least {tree.size} entries, got {head.size}"
        )
    return root_at(tree.size) == tree.root


def _compare(
    found: Verification, tree: Checkpoint, data: bytes, source: Source, head: _Head, policy: Policy
) -> Comparison:
    """Compare the file's records with the source's, and update what was not checked."""
    held = None
    if found.kind in ("crossing", "status-proof"):
        # Imported here, because the proof of a statement needs no contract.
        from comity._contracts.proofs.freshness.records import proven_records

        held = proven_records(data)
    if held is None or not held.values:
        return Comparison(source.location, 1000 * min(head.quorum.timestamps.values(), default=0), is_whole=False)
    changed: tuple[str, ...] = ()
    as_of_ms, follows_standings = found.assessment.as_of_ms or 0, True
    # Even at the source's own checkpoint, a file without rows may be one from which its holder has removed them.
    if head.quorum.checkpoint.size > tree.size or held.trip_key:
        proof = parse_freshness_proof(source.freshness_proof(data, head.note))
        hashes = {key: value_hash for key, value_hash, _ in proof.states}
        has_rows_now = hashes.get(held.trip_key) is not None
        # A gateway of release 0.14.0 knows no rows, and a file may lack a record from which they are projected.
        knows_rows = not held.trip_key or held.trip_key in hashes
        follows_standings = knows_rows and (held.projected is not None or not has_rows_now)
        compared = held.to_compare(has_rows_now=has_rows_now) if knows_rows else held.values
        keys = changed_keys(proof, _accepted(proof.checkpoint_note, policy).checkpoint, tree, compared)
        keys = tuple(key for key in keys if follows_standings or key != held.trip_key)
        changed = tuple(dict.fromkeys(held.record_keys.get(key, key) for key in keys))
        as_of_ms = proof.block.time_ms
    found.not_checked = tuple(AFTERWARDS if line.startswith(_ANSWERED) else line for line in found.not_checked)
    lacks_records = found.kind == "crossing" and any(
        each.topic == "not_shown" and each.value in LEFT_OUT for each in found.assessment.remarks
    )
    return Comparison(source.location, as_of_ms, changed, is_whole=follows_standings and not lacks_records)
