"""`comity recall`: recalls the crossings that relied on a signer, and settles them."""

import datetime
import sys
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from functools import cache
from typing import TYPE_CHECKING, Any

import click

from comity._api.runtime.private_keys import private_key
from comity._ledger.errors import Misuse
from comity._ledger.safe_text import printable_line
from comity._ledger.statement import Statement
from comity._nodes.cli.connection import command_ledger, sign_for
from comity._nodes.cli.days import LOCAL_DAY, OFFSET_HELP, chosen_days
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import stop
from comity._nodes.cli.reliance_text import INCOMPLETE, NOT_FOLLOWED, reliance_lines
from comity._nodes.cli.session import Session, with_session
from comity._nodes.cli.text import table
from comity._nodes.exit_status import EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.client.recalls import Document, RecallSigner

_recall_id = click.argument("recall_id", metavar="RECALL")
_yes = click.option("--yes", is_flag=True, help="Sign without asking.")
_hold = click.option("--hold", is_flag=True, help="Also hold the trucks under way, at this side's lanes.")


@click.group(
    cls=OrderedGroup,
    sections={"Questions": ("show",), "Steps, in their order": ("start", "resume", "acknowledge", "clear", "adverse")},
)
def recall() -> None:
    """Recall the crossings that relied on a faulty scale, a stolen key or a corrupt officer.

    `comity find SIGNER --relied-on` lists them. `comity queue` and `comity participant show` give a recall's id.
    Each command signs only what is missing, so you can repeat it after an interruption.

    Exit status: 0 final, 1 rejected, 2 usage error, 3 the gateway or an authority cannot be reached.
    """


@contextmanager
def _signing(session: Session) -> Iterator[RecallSigner]:
    from comity._api.client.errors import ClientError
    from comity._api.client.recalls import RecallSigner, repeatable

    key = private_key(session.key)
    ledger = cache(lambda: command_ledger(session.client))

    def sign(kind: str, subject: str, payload: Any) -> Statement:
        return sign_for(ledger(), key, session.participant, kind, subject, payload)

    try:
        with repeatable():
            yield RecallSigner(session.client, sign)
    except ClientError as error:
        for note in getattr(error, "__notes__", ()):
            click.echo(note, err=True)
        raise
    except Misuse as error:
        stop(str(error), EXIT_USAGE)


def _confirm(review: Iterable[str], question: str, yes: bool) -> None:
    for line in review:
        click.echo(printable_line(line), err=True)
    if not yes:
        if not sys.stdin.isatty():
            stop("nothing was signed: add --yes to sign", EXIT_USAGE)
        click.confirm(question, abort=True, err=True)


def _review(reliance: Document, rows: Sequence[Document], hold: bool, side: str) -> Iterator[str]:
    yield from reliance_lines(rows)
    yield NOT_FOLLOWED
    if reliance["incomplete"]:
        yield f"warning: {INCOMPLETE}"
    yield f"{len(rows)} of {len(reliance['crossings'])} crossings get a pending note, until they are settled"
    yield "a pending note closes no barrier, but it passes a trip's routine steps to officers"
    under_way = [row for row in rows if row["under_way"]]
    gone = [row["mrn"] for row in under_way if row["left_side"] == side]
    holding = "they will be held" if hold else "--hold would hold them"
    yield f"trips under way that this side's lanes can stop: {len(under_way) - len(gone)}; {holding}"
    if gone:
        yield f"these have left already, so a hold stops only their next trip: {', '.join(gone)}"


def _suspension_lines(starting: Document, suspend: bool) -> Iterator[str]:
    if starting["suspension"] != "impossible" and suspend:
        yield f"keys that will be suspended, until a registrar resumes them: {len(starting['active_keys'])}"
    elif starting["active_keys"]:
        remedy = "ask its registrar to" if starting["suspension"] == "impossible" else "--suspend would"
        yield f"warning: the signer can go on signing; {remedy} suspend it"


def _unreviewed_lines(status: Document) -> Iterator[str]:
    if mrns := status["unreviewed"]:
        yield f"warning: unreviewed crossings that rely on the signer: {len(mrns)}, such as {mrns[0]}"
        if status["open"]:
            yield f"the recall stays open until you add them: comity recall resume {status['id']}"
            yield f"or leave them out: comity recall clear {status['id']} --all --leave-out"
        else:
            yield "they are not recalled, and would need a new recall"


def _status_lines(status: Document) -> Iterator[str]:
    resuming = f"comity recall resume {status['id']}"
    yield f"recall {status['id']}: {'open' if status['open'] else 'closed'}"
    yield f"{status['signer']}, recalled by {status['by']}: {status['reason']}"
    if "crossings" not in status:
        yield f"other crossings are still open: comity recall show {status['id']}"
        return
    counts = Counter(row["state"] for row in status["crossings"])
    yield ", ".join(f"{count} {state}" for state, count in sorted(counts.items())) or "no crossing has its note"
    if status["unsigned"] is None:
        yield "this gateway lacks the reviewed list, so it cannot tell whether every chosen crossing has its note"
    elif status["unsigned"]:
        yield f"{len(status['unsigned'])} still lack their note: {resuming}"
    if status["unheld"]:
        yield f"{len(status['unheld'])} still lack their hold: {resuming}"
    if status["unacknowledged"]:
        yield f"new adverse results: {len(status['unacknowledged'])}; comity recall acknowledge {status['id']}"
    if status["incomplete"]:
        yield INCOMPLETE
    if status["open"] and status["active_keys"]:
        yield "warning: the signer is not suspended, and can go on signing"
    yield from _unreviewed_lines(status)
    may_have_holds = (status["list"] or {}).get("hold") or any(row["under_way"] for row in status["crossings"])
    if not status["open"] and may_have_holds:
        yield "its trucks may still be held: see `comity movement holds`"


def _report(session: Session, status: Document) -> None:
    session.show(status, _status_lines(status))


@recall.command()
@click.argument("signer")
@click.argument("mrns", metavar="[MRN]...", nargs=-1)
@click.option("--from", "first", type=LOCAL_DAY, required=True, help=f"The first day (UTC). {OFFSET_HELP}")
@click.option("--to", "last", type=LOCAL_DAY, help="The last day. Without it, the period has no end.")
@click.option("--kid", default="", metavar="HEX", help="Only this key, as `comity participant show` prints it.")
@click.option("--reason", required=True, help="Why. It can never be erased: do not name a person.")
@click.option("--all", "every", is_flag=True, help="Include the crossings that the other side has confirmed.")
@click.option("--suspend", is_flag=True, help="First suspend the signer's keys, or that of --kid.")
@_hold
@_yes
@with_session
def start(
    session: Session,
    signer: str,
    mrns: Sequence[str],
    first: datetime.datetime,
    last: datetime.datetime | None,
    kid: str,
    reason: str,
    every: bool,
    suspend: bool,
    hold: bool,
    yes: bool,
) -> None:
    """Recall what SIGNER signed in a period, after one review.

    Without an MRN, it takes every crossing that the other side's own reading does not confirm.
    """
    from comity._api.client.recalls import choose_crossings, fetch_reliance

    if every and mrns:
        raise click.UsageError("expected MRNs or --all, got both")
    days = chosen_days(first, last)
    with _signing(session) as signing:
        reliance = fetch_reliance(session.client, signer, kid, days.from_ms, days.until_ms)
        starting = signing.starting(reliance)
        rows = reliance["crossings"] if every else choose_crossings(reliance, mrns or None)
        if rows:
            review = [*_review(reliance, rows, hold, starting["side"]), *_suspension_lines(starting, suspend)]
            _confirm(review, "Recall them?", yes)
        chosen = [row["mrn"] for row in rows]
        status = signing.start(reliance, reason, chosen, hold, suspend)
        _report(session, status)
        # This is no error, because repeating the command must stay safe.
        if settled := [row["mrn"] for row in status["crossings"] if row["mrn"] in chosen and not row["pending"]]:
            problem = f"crossings that this recall has settled already: {len(settled)}, such as {settled[0]}"
            click.echo(f"warning: {problem}; to recall them again, give another reason", err=True)


@recall.command()
@_recall_id
@with_session
def show(session: Session, recall_id: str) -> None:
    """Show which crossings are still open, and who settled the others."""
    with _signing(session) as signing:
        status = signing.status(recall_id)
    columns = {"MRN": "mrn", "VEHICLE": "vehicle", "STATE": "state", "SETTLED BY": "settled_by", "FOUND": "findings"}
    rows = [[row.get(name) or "" for name in columns.values()] for row in status["crossings"]]
    session.show(status, [*_status_lines(status), *table([*columns], rows)])


@recall.command()
@_recall_id
@click.argument("mrns", metavar="[MRN]...", nargs=-1)
@_hold
@_yes
@with_session
def resume(session: Session, recall_id: str, mrns: Sequence[str], hold: bool, yes: bool) -> None:
    """Finish an interrupted recall, and add crossings to it.

    Without an MRN, it adds the unconfirmed crossings that nobody has reviewed.
    If adding a crossing that was left out is interrupted, name its MRN again.
    If the recall was started with --hold, it holds the trucks under way that it has never held.
    """
    from comity._api.client.recalls import fetch_reliance

    with _signing(session) as signing:
        status = signing.status(recall_id)
        added = [*(mrns or status["unreviewed"] or ())]
        held = [row["mrn"] for row in status["crossings"] if hold and row["pending"] and row["under_way"]]
        review = [f"{mrn} will be held, even if an officer has released it" for mrn in held]
        due = [*(status["unsigned"] or ()), *status["unheld"], *added]
        if due or status["list"] is None:
            signing.check(recall_id, "resume", due)
            reliance = fetch_reliance(session.client, **status["scope"])
            rows = [row for row in reliance["crossings"] if row["mrn"] in due]
            review += _review(reliance, rows, hold or status["list"]["hold"], status["authority"])
        if review:
            _confirm(review, "Recall them?" if due else "Hold them?", yes)
            status = signing.resume(recall_id, [*added, *held], hold)
        _report(session, status)


@recall.command()
@_recall_id
@click.argument("mrns", metavar="[MRN]...", nargs=-1)
@click.option("--all", "every", is_flag=True, help="All crossings that are still open.")
@click.option("--except", "kept", multiple=True, metavar="MRN", help="Leave this one open. May be repeated.")
@click.option("--leave-out", is_flag=True, help="Close the recall although crossings are unreviewed.")
@_yes
@with_session
def clear(
    session: Session, recall_id: str, mrns: Sequence[str], every: bool, kept: Sequence[str], leave_out: bool, yes: bool
) -> None:
    """Clear crossings. The last result closes the recall, unless crossings are unreviewed. No hold is lifted."""
    from comity._api.client.recalls import named_rows

    if every == bool(mrns):
        raise click.UsageError("expected either MRNs or --all")
    with _signing(session) as signing:
        if mrns and not (kept or leave_out):  # this needs no other crossing
            signing.check(recall_id, "clear", mrns)
            _confirm(mrns, f"Clear {len(mrns)} crossings?", yes)
            _report(session, signing.settle(recall_id, mrns))
            return
        status = signing.status(recall_id)
        rows = status["crossings"]
        named_rows(rows, [*mrns, *kept], "of this recall")
        named = mrns or [row["mrn"] for row in rows if row["pending"]]
        chosen = [mrn for mrn in named if mrn not in kept]
        if leave_out and status["unsigned"]:
            raise click.UsageError(f"some crossings lack their note: first run `comity recall resume {recall_id}`")
        if leave_out and any(row["pending"] and row["mrn"] not in chosen for row in rows):
            raise click.UsageError("--leave-out only closes a recall, and other crossings are still open")
        left_out = (status["unreviewed"] or []) if leave_out else []
        warnings = [f"{mrn} is left out, without a review" for mrn in left_out] or _unreviewed_lines(status)
        _confirm([*chosen, *warnings], f"Clear {len(chosen)} crossings?", yes)
        _report(session, signing.settle(recall_id, chosen, leave_out=left_out))


@recall.command()
@_recall_id
@click.argument("mrn")
@click.option("--reason", required=True, help="What was found. The firm's certificate shows it: name nobody.")
@with_session
def adverse(session: Session, recall_id: str, mrn: str, reason: str) -> None:
    """Record an adverse result for one crossing, which is then not in order."""
    with _signing(session) as signing:
        _report(session, signing.settle(recall_id, [mrn], reason))


@recall.command()
@_recall_id
@with_session
def acknowledge(session: Session, recall_id: str) -> None:
    """Take the other side's recall, and its adverse results so far, off your side's queue."""
    with _signing(session) as signing:
        _report(session, signing.acknowledge(recall_id))
