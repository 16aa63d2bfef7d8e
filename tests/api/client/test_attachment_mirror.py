"""The attachment mirror copies every referenced file once, and retries only the missing ones."""

import hashlib
from typing import Any

import pytest

from comity._api.client import attachment_mirror
from comity._api.client.attachment_mirror import mirror
from comity._api.client.exchange import NotFound, ProblemError, error_of
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.kinds import KINDS
from comity._api.documents.attachments.sealing import seal_content
from comity._api.protocol.problems import Problem
from comity._contracts.escort.telemetry import Fix, batch_payload, encode_telemetry
from comity._ledger.tlog.tiles import encode_entry_bundle, parse_tile_path
from tests.support.contracts import large
from tests.support.gateway.fake_validator import signed_statement

BATCHES = [encode_telemetry([Fix(number, 0, 0, 0)]) for number in range(1, 5)]


def sha(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


class FakeGateway:
    """A log in a list, attachments in a dict, and what was asked for."""

    def __init__(self) -> None:
        self.entries: list[bytes] = [b"genesis"]
        self.kept: dict[str, bytes] = {}
        self.asked: list[str] = []
        self.full: ProblemError | None = None

    def refer(self, *batches: bytes) -> None:
        for batch in batches:
            self.entries += [signed_statement(payload={"batch": batch_payload(batch)}).raw, b"block record"]

    def status(self) -> dict[str, Any]:
        return {"final_size": len(self.entries)}

    def tile(self, path: str) -> bytes:
        _, index, width = parse_tile_path(path)
        return encode_entry_bundle(self.entries[index * 256 : index * 256 + width])

    def has_attachment(self, sha256: str) -> bool:
        return sha256 in self.kept

    def attachments_about(self, subject: str) -> list[dict[str, Any]]:
        return []

    def attachment(self, sha256: str, *, statement_id: str | None = None) -> bytes:
        self.asked.append(sha256)
        if sha256 not in self.kept:
            raise NotFound("not_found", {"status": 404})
        return self.kept[sha256]

    def put_attachment(self, media_type: str, data: bytes, *, statement_id: str | None = None) -> bool:
        if self.full is not None:
            raise self.full
        assert media_type in (each.media_type for each in KINDS.values())
        self.kept[sha(data)] = data
        return True


@pytest.fixture
def source() -> FakeGateway:
    gateway = FakeGateway()
    gateway.refer(*BATCHES)
    gateway.kept = {sha(batch): batch for batch in BATCHES}
    return gateway


def test_everything_referred_to_is_copied_once_and_then_only_what_is_new(source: FakeGateway) -> None:
    own = FakeGateway()
    first = mirror(source, own)
    assert (first.copied, first.there, first.missing, first.next) == (4, 0, 0, len(source.entries))
    assert own.kept == source.kept
    new = encode_telemetry([Fix(9, 0, 0, 0)])
    source.refer(new)
    source.kept[sha(new)] = new
    source.asked.clear()
    again = mirror(source, own, first.next)
    assert (again.copied, source.asked) == (1, [sha(new)])
    assert mirror(source, own).there == 5


def test_the_other_authority_copies_goods_list_and_envelope_of_a_large_declaration(source: FakeGateway) -> None:
    keys = {name: EnvelopePrivateKey.generate().public for name in ("kz-kgd", "cn-gacc")}
    sealed = seal_content("KZ26-1", large.content(count=200, chars=20), ["goods/150/value"], keys)
    assert sealed.goods is not None
    attached = {sha(data): data for data in (sealed.goods.encode(), sealed.envelope.encode())}
    lodged = signed_statement(kind="declaration.lodge", sub="KZ26-1", payload={"content": sealed.content})
    source.entries += [lodged.raw, b"block record"]
    source.kept |= attached
    own = FakeGateway()
    assert mirror(source, own, first=9).copied == 2
    assert own.kept == attached


def test_photos_are_copied_and_a_missing_photo_is_not_an_error(
    source: FakeGateway, monkeypatch: pytest.MonkeyPatch
) -> None:
    own, (seal, scan, late) = FakeGateway(), (b"\xff\xd8\xff seal", b"\xff\xd8\xff scan", b"\xff\xd8\xff late")
    for kind, name, picture in (
        ("escort.accept_with_differences", "photo_sha256", seal),
        ("escort.control", "sha256", scan),
        ("escort.resolve", "photo_sha256", late),
    ):
        source.entries.append(signed_statement(kind=kind, payload={name: hashlib.sha256(picture).digest()}).raw)
    source.kept |= {sha(picture): picture for picture in (seal, scan)}
    done = mirror(source, own)
    assert (done.copied, done.missing, done.unsent, done.is_whole) == (6, 0, 1, True)
    assert own.kept == source.kept
    source.kept[sha(late)] = late
    assert mirror(source, own, done.next, done.waiting).copied == 1
    monkeypatch.setattr(attachment_mirror, "PHOTO_MAX_ENTRIES", 0)
    own.kept, source.kept = {}, {}
    assert len(mirror(source, own).waiting) == len(BATCHES), "nobody waits for photos for ever"


def test_only_missing_files_are_retried(source: FakeGateway) -> None:
    own, late = FakeGateway(), sha(BATCHES[1])
    data = source.kept.pop(late)
    done = mirror(source, own)
    assert (done.copied, done.missing, done.next, done.waiting) == (3, 1, len(source.entries), [3])
    for _ in range(2):  # it may never come
        done = mirror(source, own, done.next, done.waiting)
        assert (done.copied, done.there, done.missing, done.waiting) == (0, 0, 1, [3])
    source.kept[late] = data
    done = mirror(source, own, done.next, done.waiting)
    assert (done.copied, done.there, done.missing, done.next) == (1, 0, 0, len(source.entries))
    assert (done.waiting, own.kept) == ([], source.kept)


def test_many_missing_files_are_retried_in_turn(source: FakeGateway, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(attachment_mirror, "RETRIES_PER_RUN", 2)
    own = FakeGateway()
    source.kept = {}
    done = mirror(source, own)
    assert done.waiting == [1, 3, 5, 7]
    source.asked.clear()
    for turn in ([0, 1], [2, 3], [0, 1]):
        done = mirror(source, own, done.next, done.waiting)
        assert source.asked == [sha(BATCHES[number]) for number in turn]
        source.asked.clear()
    assert sorted(mirror(FakeGateway(), own, done.next, done.waiting).waiting) == [1, 3, 5, 7]
    monkeypatch.setattr(attachment_mirror, "WAITING_MAX", 3)
    assert mirror(source, own).waiting == [3, 5, 7]


def test_no_file_is_skipped_while_the_destination_is_full(source: FakeGateway, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(attachment_mirror, "WAITING_MAX", 2)
    own = FakeGateway()
    missing = source.kept.pop(sha(BATCHES[0]))
    own.full = error_of(Problem("attachments_full").document())
    done = mirror(source, own)
    assert (done.next, done.waiting, done.is_whole) == (3, [1], False)
    assert "no room" in done.full
    # What was missing has come, and there is still no room for it.
    source.kept[sha(missing)] = missing
    done = mirror(source, own, done.next, done.waiting)
    assert (done.next, done.waiting) == (3, [1])
    own.full = None
    done = mirror(source, own, done.next, done.waiting)
    assert (own.kept, done.is_whole, done.next) == (source.kept, True, len(source.entries))


@pytest.mark.parametrize("status", [502, 503, 504])
def test_an_unreachable_destination_ends_the_run(source: FakeGateway, status: int) -> None:
    own = FakeGateway()
    own.full = error_of({"type": "about:blank", "status": status})
    with pytest.raises(ProblemError):
        mirror(source, own)


def test_a_server_error_for_one_file_does_not_stop_the_others(source: FakeGateway) -> None:
    own = FakeGateway()
    own.full = error_of(Problem("internal").document())
    done = mirror(source, own)
    assert (done.refused, done.waiting, done.next) == (4, [1, 3, 5, 7], len(source.entries))


def test_a_log_of_many_bundles_resumes_at_the_last_position() -> None:
    source, own = FakeGateway(), FakeGateway()
    batches = [encode_telemetry([Fix(number, 1, 0, 0)]) for number in range(1, 301)]
    source.refer(*batches)
    source.kept = {sha(batch): batch for batch in batches}
    assert mirror(source, own, 400).copied == 100
    assert mirror(source, own).copied == 200


def test_a_file_deleted_at_the_destination_is_neither_restored_nor_awaited(source: FakeGateway) -> None:
    class Erased(FakeGateway):
        def attachments_about(self, subject: str) -> list[dict[str, Any]]:
            return [{"sha256": sha(batch), "state": "deleted"} for batch in BATCHES[:2]]

        def put_attachment(self, media_type: str, data: bytes, *, statement_id: str | None = None) -> bool:
            if data in BATCHES[:2]:
                raise ProblemError("attachment_deleted", {"status": 410})
            return super().put_attachment(media_type, data)

    del source.kept[sha(BATCHES[0])]  # erased on both sides
    done = mirror(source, Erased())
    assert (done.copied, done.deleted, done.missing, done.refused, done.waiting) == (2, 2, 0, 0, [])
