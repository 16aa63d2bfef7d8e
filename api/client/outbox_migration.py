"""Opens a participant's outbox, and moves into it what releases up to 0.5.0 left in the folder.

The old files are deleted only after one transaction has stored all of them. After a power cut the move is repeated.
"""

import base64
import hashlib
import json
import time
from contextlib import suppress
from pathlib import Path

from comity._api.client.errors import ProblemError, error_of
from comity._api.client.old_outbox import LENGTH_BYTES, locked_outbox, pending_statements
from comity._api.client.sender.database import LOCK_WAIT_S, OutboxDamaged, OutboxLocked
from comity._api.client.sender.files import File
from comity._api.client.sender.queue import NO_STATEMENT, SUFFIX, Queue, path_of
from comity._api.client.sender.repair import add_report
from comity._api.client.track import read_track
from comity._api.documents.attachments.kinds import TELEMETRY, references_of
from comity._api.protocol.problems import problem_from_rejection
from comity._contracts.escort.telemetry import encode_telemetry
from comity._contracts.kernel.outcome import Outcome
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, sync, write_new_file
from comity._ledger.errors import Malformed
from comity._ledger.paths import exists, matching, read_if_present
from comity._ledger.statement import MAX_STATEMENT_BYTES, Statement, parse_statement

# Another process may be moving the same files. One of an earlier release would keep its lock for good.
_LOCK_WAIT_S = 3.0


def open_queue(folder: Path, participant: str, lock_wait_s: float = LOCK_WAIT_S) -> Queue:
    """Raises OSError, OutboxDamaged, and OutboxLocked while a program of an earlier release uses the folder."""
    queue = Queue(path_of(folder, participant, SUFFIX), lock_wait_s)
    end_s = time.monotonic() + _LOCK_WAIT_S
    signed_path = path_of(folder, participant, ".signed")
    while exists(signed_path):
        try:
            with locked_outbox(folder, participant):
                if exists(signed_path):  # another process may have moved it meanwhile
                    _move(pending_statements(folder, participant), queue, folder, participant)
        except OutboxDamaged as error:
            _save_damaged(queue, folder, participant, error)
        except OutboxLocked:
            if time.monotonic() > end_s:
                raise
            time.sleep(0.05)
    return queue


def _move(pending: list[Statement], queue: Queue, folder: Path, participant: str) -> None:
    batches = matching(path_of(folder, participant, ".batches"))
    fixes = read_track(path_of(folder, participant, ".track"))[1]
    of_track = hashlib.sha256(encode_telemetry(fixes)).hexdigest() if fixes else ""
    owners: dict[str, int] = {}
    with queue.transaction():
        refused = _refused(path_of(folder, participant, ".refused"))
        for statement, error in [*refused, *((each, None) for each in pending)]:
            seq = queue.add(statement, is_own=statement.iss == participant)
            owners |= {each.hex(): seq for each in references_of(statement.kind, statement.payload)}
            if error is not None and (entry := queue.entry(seq)) is not None:
                queue.refuse(entry, error)
        for path in batches:
            # A batch that was written but never signed is still in the track.
            if not path.suffix and (path.name in owners or path.name != of_track):
                queue.add_file(File(TELEMETRY.media_type, path.read_bytes()), owners.get(path.name, NO_STATEMENT))
            elif path.suffix == ".refused":
                reason = ProblemError("bad_attachment", {"detail": "refused under an earlier release"})
                queue.add_file(File(TELEMETRY.media_type, path.read_bytes()), error=reason)
    for path in (*batches, path_of(folder, participant, ".signed"), path_of(folder, participant, ".final")):
        if path.suffix in ("", ".part", ".signed", ".final"):
            path.unlink(missing_ok=True)
    sync(folder)


def _save_damaged(queue: Queue, folder: Path, participant: str, cause: OutboxDamaged) -> None:
    """Queue each statement that can still be read and is not known to be final, and set the old files aside."""
    signed, final = (path_of(folder, participant, each) for each in (".signed", ".final"))
    data, ids, at = signed.read_bytes(), read_if_present(final) or b"", 0
    with queue.transaction() as db:
        while at + LENGTH_BYTES < len(data):
            length = int.from_bytes(data[at : at + LENGTH_BYTES])
            length = length if length <= MAX_STATEMENT_BYTES else 0
            try:
                statement = parse_statement(data[at + LENGTH_BYTES : at + LENGTH_BYTES + length])
            except Malformed:
                at += 1
                continue
            at += LENGTH_BYTES + length
            if statement.id not in ids:
                queue.add(statement)  # as another's, so that damaged fields are never signed again
        add_report(db, f"{cause}: what could be read was saved, and other statements may be lost")
    for path, content in ((final, ids), (signed, data)):
        with suppress(FileExistsError):  # from before a power cut
            write_new_file(path.with_name(f"{path.name}.damaged"), content, PRIVATE_FILE_MODE)
    # Emptied and not deleted, because the batches and the refusals are still to be moved.
    for path in (signed, final):
        path.write_bytes(b"")


def _refused(path: Path) -> list[tuple[Statement, ProblemError]]:
    codes, found = {each.fact: int(each) for each in Outcome}, []
    for line in (read_if_present(path) or b"").splitlines():
        with suppress(ValueError, KeyError, Malformed):  # a line that a power cut has torn; the file stays
            note = json.loads(line)
            problem = problem_from_rejection(codes.get(note["outcome"], 0), note["outcome"], note["detail"])
            found.append((parse_statement(base64.b64decode(note["statement"])), error_of(problem.document())))
    return found
