"""The command `comity mirror`: keeps an archive up to date from a gateway, and verifies what it adds.

The archive is consistent at every moment, even if the command is interrupted. If the gateway serves a conflicting
history, the command saves both checkpoints and exits. Signatures and execution of statements are checked by `comity
audit`, not here.

## Keep an archive

An archive is a C2SP tlog-tiles log that any web server can serve. **It contains every entry**, so its files are created
readable only by your user. To let a web server or other users read it, run `chmod -R go+rX archive`.

`comity export` and `comity mirror` fetch only new entries, even after a power cut. To detect disk corruption, each run
also verifies the next 1,024 old bundles of 256 entries, and fetches damaged ones again with a warning. The file
`archive.recheck` records the progress.
"""

import json
import signal
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from hashlib import sha256
from pathlib import Path
from typing import TYPE_CHECKING, NoReturn

import click

from comity._api.runtime.backoff import Backoff
from comity._api.runtime.input_files import read_policy
from comity._ledger.archive.recheck import RECHECK_BUNDLES, next_slice
from comity._ledger.atomic_files import replace_file
from comity._ledger.errors import LedgerError, Misuse, Untrue
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.keys.token import KeyUnavailable
from comity._ledger.paths import exists
from comity._nodes.cli.archives.states import add_due_state, fetch_states, warn_of_repairs
from comity._nodes.cli.connection import checkpoint_for, connect, gateway_option, signer_options
from comity._nodes.cli.following import followed
from comity._nodes.cli.gateway_errors import is_retryable, unknown_ca_hint
from comity._nodes.cli.offline import (
    follow_membership,
    genesis_option,
    policy_option,
    progress_bar,
    stale_policy_hint,
    stop,
)
from comity._nodes.cli.units import Duration
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE
from comity._nodes.shell_commands import command

if TYPE_CHECKING:
    from comity._api.client.http import Client
    from comity._ledger.archive.export import ExportReport

# While the gateway is unreachable, the pause between retries doubles up to this limit.
MAX_PAUSE_S = 300.0
CONTRADICTION_SUFFIX = ".contradiction"
_UPKEEP_EVERY_S = 3600

recheck_option = click.option(
    "--recheck",
    metavar="BUNDLES",
    type=click.IntRange(0),
    default=RECHECK_BUNDLES,
    show_default=True,
    help="How many of the archive's old bundles (256 entries each) to verify again in each run, and to fetch if they "
    "are damaged. The next run continues after them.",
)


@click.command()
@click.argument("directory", type=click.Path(path_type=Path, file_okay=False))
@gateway_option()
@policy_option
@genesis_option
@signer_options
@click.option(
    "--every",
    "every_s",
    type=Duration(click.FloatRange(0.1, 86_400)),
    default=10.0,
    show_default=True,
    help="Seconds between two requests.",
)
@click.option("--once", is_flag=True, help="Update the archive once, then exit.")
@recheck_option
@click.option("--json", "as_json", is_flag=True, help="Print a line of JSON for each checkpoint.")
def mirror(
    directory: Path,
    gateway: str,
    policy_path: Path,
    genesis_path: Path | None,
    participant_id: str | None,
    key: KeyLocation | None,
    every_s: float,
    once: bool,
    as_json: bool,
    recheck: int = RECHECK_BUNDLES,
) -> None:
    """Keep the archive in DIRECTORY up to date from a gateway, until you stop it (SIGTERM, SIGINT, SIGHUP).

    A checkpoint is added only if it is final under the policy, extends the archive, and matches every hash and entry.
    You can interrupt the command at any time: the archive stays consistent. `comity audit DIRECTORY` checks signatures
    and execution of the statements. At the start and once an hour, the mirror rechecks a slice of the old files, and
    fetches or makes a finished month's states, in DIRECTORY.states. With them, an audit uses all cores.

    With a trust file, the mirror follows changes of validators and keys automatically. With a plain policy file it
    exits with status 1 at such a change, unless you have replaced the file; with --genesis it follows changes of
    validators.

    If the gateway cannot be reached, the mirror retries. If the gateway serves a conflicting history, the mirror exits
    with status 1. It saves both checkpoints, and evidence that `comity verify` accepts, in DIRECTORY.contradiction.
    Show them to the other authority. Existing files are never overwritten.

    Only authorities and auditors may read all entries: identify yourself with --as and --key. Exit status: 0 stopped,
    or up to date with --once; 1 the gateway's data is invalid; 2 usage error; 3 the disk or, with --once, the gateway
    is unavailable.
    """
    if participant_id is None:
        stop("only authorities and auditors may read all entries: identify yourself with --as and --key", EXIT_USAGE)
    with closing(StopRequest()) as stop_request:
        Mirror(directory, gateway, policy_path, genesis_path, participant_id, key, as_json, recheck).run(
            stop_request, every_s, once, all_months=once
        )


class StopRequest:
    """Records that a stop signal has arrived. A second signal ends the process at once, which is also safe.

    It polls: the handler runs in the waiting thread, which may hold the lock of a `threading.Event`.
    """

    _POLL_S = 0.1

    def __init__(self) -> None:
        from comity._api.runtime.stop_signals import stop_signals

        self.stop = False
        self._before = {number: signal.signal(number, self._on_signal) for number in stop_signals()}

    def _on_signal(self, number: int, _: object) -> None:
        self.stop = True
        signal.signal(number, signal.SIG_DFL)

    def wait(self, seconds: float) -> bool:
        """Sleep until the time is up or a stop is requested. Return whether it was requested."""
        deadline = time.monotonic() + seconds
        while not self.stop and (left_s := deadline - time.monotonic()) > 0:
            time.sleep(min(left_s, self._POLL_S))
        return self.stop

    def close(self) -> None:
        for number, handler in self._before.items():
            signal.signal(number, handler)


class _Stopped(Exception):
    """A stop signal arrived during an update."""


@contextmanager
def _progress_until(stop_request: StopRequest, what: str) -> Iterator[Callable[[int, int], None]]:
    with progress_bar(what) as progress:

        def step(done: int, total: int) -> None:
            if stop_request.stop:
                raise _Stopped
            progress(done, total)

        yield step


class Mirror:
    def __init__(
        self,
        directory: Path,
        gateway: str,
        policy_path: Path,
        genesis_path: Path | None,
        participant_id: str,
        key: KeyLocation | None,
        as_json: bool,
        recheck: int = RECHECK_BUNDLES,
    ) -> None:
        self._directory = directory
        self._gateway = gateway
        self._policy_path = policy_path
        self._policy = self._read = read_policy(policy_path)
        self._genesis_path = genesis_path
        self._participant_id = participant_id
        self._key = key
        self._as_json = as_json
        self._recheck = recheck
        self._next_upkeep_s = time.monotonic()
        self._silent = False
        self.is_behind = False

    def run(self, stop_request: StopRequest, every_s: float, once: bool, *, all_months: bool = False) -> None:
        """A backup leaves `all_months` off, so that making states does not hold up its next runs."""
        from comity._api.client import http

        failures = 0
        while not stop_request.stop:
            try:
                with connect(self._gateway, self._participant_id, self._key) as client:
                    while not stop_request.stop:
                        self._round(client, stop_request, all_months)
                        failures = 0
                        if once or stop_request.wait(every_s):
                            return
            except (http.ClientError, KeyUnavailable) as error:
                if isinstance(error, http.ClientError) and not is_retryable(error):
                    stop(f"{self._gateway}: {error}", EXIT_FAILED)
                if once:
                    stop(f"{self._gateway}: {error}{unknown_ca_hint(error)}", EXIT_UNAVAILABLE)
                if not failures:
                    click.echo(f"{self._gateway}: {error}{unknown_ca_hint(error)}; retrying", err=True)
                stop_request.wait(Backoff(every_s, MAX_PAUSE_S).delay_s(failures))
                failures += 1
            except _Stopped:
                return

    def _round(self, client: Client, stop_request: StopRequest, all_months: bool) -> None:
        from comity._api.client import http

        began_s = time.monotonic()
        is_upkeep_due = began_s >= self._next_upkeep_s
        try:
            self._policy = followed(client, self._policy)
            note = self._final_note(client)
        except http.NotFound as error:  # a new network may have no final checkpoint yet
            raise http.Unavailable(error.code, error.document) from error
        except LedgerError as error:
            stop(f"{self._gateway}: {error}", EXIT_FAILED)
        try:
            changes = "".join(client.membership()["changes"]).encode()
            self._follow(note, changes)
            was_behind, self.is_behind = self.is_behind, self._is_behind(note)
            if self.is_behind:
                if not was_behind:
                    click.echo(f"{self._gateway} is behind {self._directory}: nothing was copied or checked", err=True)
                return
            done = self._export(client, note, changes, stop_request, self._recheck if is_upkeep_due else 0)
        except Untrue as error:
            if error.code == "history_differs":
                self._save_contradiction(client, note, str(error))
            stop(f"{self._gateway}: {error}", EXIT_FAILED)
        except Misuse as error:
            stop(str(error), EXIT_USAGE)
        except LedgerError as error:
            stop(f"{self._gateway}: {error}", EXIT_FAILED)
        except OSError as error:
            stop(f"{self._directory}: {error.strerror or error}", EXIT_UNAVAILABLE)
        self._print_update(done, time.monotonic() - began_s)
        if is_upkeep_due:
            with _progress_until(stop_request, "entries") as progress:
                fetch_states(client, self._directory, self._policy, progress)
                add_due_state(self._directory, self._policy, progress, create=True, all_months=all_months)
            self._next_upkeep_s = time.monotonic() + _UPKEEP_EVERY_S

    def _final_note(self, client: Client) -> bytes:
        """Fetch the newest checkpoint. If no known log key signed it, reload the policy file: the key may be new."""
        try:
            return checkpoint_for(client, self._policy)
        except Untrue as error:
            if error.code != "log_signature_missing":
                raise
        if not self._reload_policy():
            stop(
                f"{self._gateway}: no log key in {self._policy_path} has signed the checkpoint. If an authority has "
                "replaced its log key, write a new file with comity governance policy, and start the mirror again. "
                f"{self._directory} is unchanged",
                EXIT_FAILED,
            )
        return checkpoint_for(client, self._policy)

    def _reload_policy(self) -> bool:
        """Reload the policy file, and return whether it has changed."""
        present = read_policy(self._policy_path)
        if present == self._read:
            return False
        click.echo(f"{self._policy_path} has changed: using the new file", err=True)
        self._policy = self._read = present
        return True

    def _follow(self, note: bytes, changes: bytes) -> None:
        """Update the policy if the checkpoint lacks its quorum: from a new file, or from the membership changes."""
        from comity._ledger.tlog.policy import parse_policy, verify_checkpoint

        try:
            verify_checkpoint(note, parse_policy(self._policy))
            return
        except Untrue as error:
            if error.code != "quorum_not_met":
                raise
            refused = error
        self._reload_policy()
        try:
            present = follow_membership(self._policy, note, self._genesis_path, changes)
            verify_checkpoint(note, parse_policy(present))
        except LedgerError as error:
            reason = f"{refused}" if self._genesis_path is None else f"{error}"
            stop(
                f"{self._gateway}: {reason}. {stale_policy_hint(self._policy_path)}, or start the mirror with "
                f"--genesis. {self._directory} is unchanged",
                EXIT_FAILED,
            )
        if present != self._policy:
            click.echo("validators were replaced: continuing with those that both authorities approved", err=True)
            self._policy = present

    def _export(
        self, client: Client, note: bytes, changes: bytes, stop_request: StopRequest, bundles: int
    ) -> ExportReport:
        from comity._ledger.archive.export import export_archive

        with _progress_until(stop_request, "files") as step, next_slice(self._directory, bundles) as recheck:
            trust = client.trust_file()
            return export_archive(
                client, self._directory, self._policy, note, step, changes, recheck=recheck, trust=trust
            )

    def _is_behind(self, note: bytes) -> bool:
        """Return whether the gateway's log is shorter than the archive. Raises Untrue if it is not a prefix of it."""
        from comity._ledger.archive.export import checkpoint_of
        from comity._ledger.archive.proofs import ArchiveFolder, root_of_archive
        from comity._ledger.tlog.policy import parse_policy, verify_checkpoint

        offered = verify_checkpoint(note, parse_policy(self._policy))
        present = checkpoint_of(self._directory)
        if present is None:
            return False
        folder = ArchiveFolder(self._directory)
        if offered.origin != present.origin or offered.size >= present.size:
            return False
        if root_of_archive(folder, present.size, offered.size) != offered.root:
            raise Untrue(
                "history_differs",
                f"{self._directory} had a different root at {offered.size} entries than the gateway's final "
                "checkpoint: both authorities cosigned two histories",
            )
        return True

    def _save_contradiction(self, client: Client, offered: bytes, reason: str) -> NoReturn:
        """Save both checkpoints and the evidence, then exit. Files are named by hash, so none replaces another."""
        from comity._ledger.errors import Malformed
        from comity._ledger.evidence.bundle import SUFFIX

        kept = self._directory.with_name(self._directory.name + CONTRADICTION_SUFFIX)
        bundle = None
        why = "it is not valid under this policy"
        try:
            present = (self._directory / "checkpoint").read_bytes()
            for note in (present, offered):
                _save_by_hash(kept, note, ".checkpoint")
            bundle = self._evidence(client, present, offered)
            evidence_path = None if bundle is None else _save_by_hash(kept, bundle, SUFFIX)
        except OSError as error:
            stop(f"{reason}. The evidence could not be saved: {kept}: {error.strerror or error}", EXIT_FAILED)
        except (Malformed, Misuse) as error:
            evidence_path, why = None, str(error)
        if evidence_path is None:
            shown = f"No evidence bundle could be built ({why}). Both checkpoints are in {kept}: keep them"
        else:
            shown = (
                f"The evidence is {evidence_path}: {command('verify', evidence_path, '--policy', 'POLICY')}. Keep it"
            )
        stop(
            f"{reason}. {shown} and {self._directory}, and show them to the other authority; nothing was changed in "
            "the archive",
            EXIT_FAILED,
        )

    def _evidence(self, client: Client, present: bytes, offered: bytes) -> bytes | None:
        """Build an evidence bundle that a third party can verify, or return None. Uses the larger of the two trees."""
        from comity._api.client.http import ClientError
        from comity._ledger.audit.archive_tree import ArchiveTree, ServedTree
        from comity._ledger.errors import Malformed
        from comity._ledger.evidence.builder import conflicting_heads
        from comity._ledger.evidence.bundle import SignedHead
        from comity._ledger.evidence.check import check_evidence

        mine, theirs = SignedHead(present), SignedHead(offered)
        size = theirs.checkpoint.size
        tree = ServedTree(client, size) if size > mine.checkpoint.size else ArchiveTree(self._directory)
        try:
            found = conflicting_heads(mine, theirs, tree)
        except ClientError as error:
            raise Malformed("bad_archive", f"{self._gateway}: {error}") from error
        if found is None or not check_evidence([self._policy], found.encode()).holds:
            return None
        return found.encode()

    def _print_update(self, done: ExportReport, took_s: float) -> None:
        checkpoint = done.checkpoint
        warn_of_repairs(self._directory, done.repaired)
        if not done.written and self._silent:
            return
        self._silent = True
        if self._as_json:
            shown = {
                "directory": str(self._directory),
                "origin": checkpoint.origin,
                "size": checkpoint.size,
                "root": checkpoint.root.hex(),
                "files_written": done.written,
                "files_removed": done.removed,
                "files_repaired": done.repaired,
                "took_ms": round(took_s * 1000),
            }
            click.echo(json.dumps(shown))
        else:
            click.echo(f"{checkpoint.size} entries, {done.written} files written, root {checkpoint.root.hex()}")


def _save_by_hash(folder: Path, data: bytes, suffix: str) -> Path:
    """Write data atomically to a file named by its hash, unless it exists, and return the path. Raises OSError."""
    folder.mkdir(exist_ok=True)
    path = folder / f"{sha256(data).hexdigest()[:32]}{suffix}"
    if not exists(path):
        replace_file(path, data)
    return path
