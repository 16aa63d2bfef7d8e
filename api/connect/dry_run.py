"""Shows what a connector would do now. It works on a copy of the data, sends nothing and takes no message."""

from collections.abc import Iterator
from contextlib import closing
from functools import partial

from comity._api.connect.config import Folder, Input
from comity._api.connect.data_mark import DataMark
from comity._api.connect.errors import BadMessageError, NotYetError
from comity._api.connect.followers.events import RecordEvent
from comity._api.connect.inputs.decider import Judge
from comity._api.connect.inputs.inbox import InboxMessage
from comity._api.connect.review import Progress, scratch_store
from comity._api.connect.session import Session
from comity._api.connect.store import FILE_NAME, Store
from comity._api.connect.transports.folder_reader import read_limited, waiting_files
from comity._api.connect.workers import start_outputs
from comity._api.protocol.required_versions import OutdatedLedger
from comity._ledger.paths import exists


def dry_run(session: Session, progress: Progress) -> Iterator[dict[str, str]]:
    """Yield an `action` (send, sign, wait, refuse or none) for each message, with `channel`, `name` and `detail`."""
    config = session.config
    with scratch_store() as store:
        mark = DataMark(config, store)
        if exists(config.data / FILE_NAME):
            with closing(Store(config.data)) as real:
                real.copy_into(store)
        session.claim(store)
        mark.notice_loss()
        start_outputs(session, store, progress)
        checkpoint = session.ledger.checkpoint()
        for position in session.follower(store, partial(session.route, store)).follow(checkpoint):
            progress(position, checkpoint.size)
        for channel, raw in store.stream("SELECT output, event FROM outbox ORDER BY output, seq"):
            event = RecordEvent.decode(raw)
            detail = f"{event.kind} about {event.subject}"
            yield {"channel": channel, "name": event.sequence, "action": "send", "detail": detail}
        judge, obstacle = session.judge(store), ""
        try:
            session.check_contract_versions(store)
        except OutdatedLedger as error:
            obstacle = str(error)
        for source in config.inputs:
            for path, _ in waiting_files(source.transport.path) if isinstance(source.transport, Folder) else ():
                action, detail = (
                    ("wait", obstacle) if obstacle else _judged(judge, source, path.name, read_limited(path))
                )
                yield {"channel": source.name, "name": path.name, "action": action, "detail": detail}


def _judged(judge: Judge, source: Input, name: str, body: bytes) -> tuple[str, str]:
    try:
        plan = judge.plan(source, InboxMessage(0, source.name, name), body)
        if plan.unchanged is not None:
            judge.planner.link(plan.unchanged)
        intent = plan.next
        if intent is None or judge.sign(intent) is None:
            return "none", "nothing to sign"
    except NotYetError as error:
        return "wait", str(error)
    except BadMessageError as error:
        return "refuse", str(error)
    return "sign", f"{intent.kind} about {intent.subject}"
