"""The command `comity mirror`: keeps an archive up to date from a gateway, and verifies what it adds.

Promises: the archive is whole at every moment, also if the command is interrupted. If the gateway shows another
history, the command ends, and keeps both checkpoints.

Does not: check the signatures and the execution of statements. `comity audit` does.
"""

from __future__ import annotations

import json
import signal
import time
from contextlib import closing
from hashlib import sha256
from pathlib import Path
from typing import TYPE_CHECKING, NoReturn

import click

from comity.ledger.atomic_files import replace_file
from comity.ledger.errors import LedgerError, Misuse, Untrue
from comity.ledger.keys.loader import KeyPlace
from comity.ledger.keys.token import KeyUnavailable
from comity.nodes.cli._following import followed, offered_trust
from comity.nodes.cli.gateway_errors import is_no_answer, whom_to_believe
from comity.nodes.cli.offline import genesis_option, led_on, policy_option, progress_bar, read_policy, renewal
from comity.nodes.cli.participant import (
    checkpoint_for,
    connect,
    gateway_option,
    signer_options,
    stop,
)
from comity.nodes.exit_status import EXIT_DOES_NOT_HOLD, EXIT_MISUSE, EXIT_UNAVAILABLE
from comity.nodes.shell_commands import command

if TYPE_CHECKING:
    from comity.api.client.http import Client
    from comity.ledger.archive.export import ExportReport

# Between two attempts while nobody answers: doubled each time, up to this.
MAX_PAUSE_S = 300.0
CONTRADICTION = ".contradiction"


@click.command()
@click.argument("directory", type=click.Path(path_type=Path, file_okay=False))
@gateway_option()
@policy_option
@genesis_option
@signer_options
@click.option(
    "--every",
    "every_s",
    type=click.FloatRange(0.1, 86_400),
    default=10.0,
    show_default=True,
    help="Seconds between two requests.",
)
@click.option("--once", is_flag=True, help="Bring the archive up to date once, and end.")
@click.option("--json", "as_json", is_flag=True, help="Print a line of JSON for each checkpoint.")
def mirror(
    directory: Path,
    gateway: str,
    policy_path: Path,
    genesis_path: Path | None,
    participant_id: str | None,
    key: KeyPlace | None,
    every_s: float,
    once: bool,
    as_json: bool,
) -> None:
    """Keep the archive in DIRECTORY up to date from a gateway, until you stop it (SIGTERM, SIGINT, SIGHUP).

    It adds a checkpoint only if it is final under the policy and continues the archive, and if every hash and entry
    belongs to it. You can interrupt it at any time: the archive stays whole. `comity audit DIRECTORY` checks signatures
    and execution of the statements.

    With a trust file, the mirror follows changes of validators and keys by itself. With a plain policy file it ends
    with exit status 1 at such a change, unless you have put a new file in its place; with --genesis it follows changes
    of validators.

    If a gateway cannot be reached, the mirror asks again. If a gateway shows another history, the mirror ends with exit
    status 1. It keeps both checkpoints, and evidence that `comity verify` accepts, in DIRECTORY.contradiction. Show
    them to the other authority. Existing files are never overwritten.

    Only authorities and auditors may read all entries: say who you are with --as and --key. Exit status: 0 stopped, or
    up to date with --once; 1 what the gateway shows does not hold; 2 misuse; 3 not available (with --once, or the
    disk).
    """
    if participant_id is None:
        stop("only authorities and auditors may read all entries: say who you are with --as and --key", EXIT_MISUSE)
    with closing(_StopRequest()) as told:
        _Mirror(directory, gateway, policy_path, genesis_path, participant_id, key, as_json).run(told, every_s, once)


class _StopRequest:
    """Records that a stop signal has arrived. A second signal ends the process at once, which is also safe.

    It polls: the handler runs in the waiting thread, which may hold the lock of a `threading.Event`.
    """

    _POLL_S = 0.1

    def __init__(self) -> None:
        from comity.api.runtime.stop_signals import stop_signals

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
    """Told to stop in the middle of a round."""


class _Mirror:
    def __init__(
        self,
        directory: Path,
        gateway: str,
        policy_path: Path,
        genesis_path: Path | None,
        participant_id: str,
        key: KeyPlace | None,
        as_json: bool,
    ) -> None:
        self._directory = directory
        self._gateway = gateway
        self._policy_path = policy_path
        self._policy = self._read = read_policy(policy_path)
        self._genesis_path = genesis_path
        self._participant_id = participant_id
        self._key = key
        self._as_json = as_json
        self._recheck = True
        self._silent = False

    def run(self, told: _StopRequest, every_s: float, once: bool) -> None:
        from comity.api.client import http

        failures = 0
        while not told.stop:
            try:
                with connect(self._gateway, self._participant_id, self._key) as client:
                    while not told.stop:
                        self._round(client, told)
                        failures = 0
                        if once or told.wait(every_s):
                            return
            except (http.ClientError, KeyUnavailable) as error:
                if isinstance(error, http.ClientError) and not is_no_answer(error):
                    stop(f"{self._gateway}: {error}", EXIT_DOES_NOT_HOLD)
                if once:
                    stop(f"{self._gateway}: {error}{whom_to_believe(error)}", EXIT_UNAVAILABLE)
                if not failures:
                    click.echo(f"{self._gateway}: {error}{whom_to_believe(error)}; asking again", err=True)
                failures += 1
                told.wait(min(MAX_PAUSE_S, every_s * 2 ** min(failures - 1, 16)))
            except _Stopped:
                return

    def _round(self, client: Client, told: _StopRequest) -> None:
        from comity.api.client import http

        began_s = time.monotonic()
        try:
            self._policy = followed(client, self._policy)
            note = self._final_note(client)
        except http.NotFound as error:  # of a new network nothing may be final yet
            raise http.Unavailable(error.code, error.document) from error
        except LedgerError as error:
            stop(f"{self._gateway}: {error}", EXIT_DOES_NOT_HOLD)
        try:
            changes = "".join(client.membership()["changes"]).encode()
            self._follow(note, changes)
            if self._is_behind(note):
                return
            done = self._export(client, note, changes, told)
        except Untrue as error:
            if error.code == "history_differs":
                self._keep_contradiction(client, note, str(error))
            stop(f"{self._gateway}: {error}", EXIT_DOES_NOT_HOLD)
        except Misuse as error:
            stop(str(error), EXIT_MISUSE)
        except LedgerError as error:
            stop(f"{self._gateway}: {error}", EXIT_DOES_NOT_HOLD)
        except OSError as error:
            stop(f"{self._directory}: {error.strerror or error}", EXIT_UNAVAILABLE)
        self._say(done, time.monotonic() - began_s)

    def _final_note(self, client: Client) -> bytes:
        """Where no log key that we know has signed: is there another policy file since? A log key may be replaced."""
        try:
            return checkpoint_for(client, self._policy)
        except Untrue as error:
            if error.code != "log_signature_missing":
                raise
        if not self._read_again():
            stop(
                f"{self._gateway}: no log key in {self._policy_path} has signed the checkpoint. If an authority has "
                "replaced its log key, write a new file with comity governance policy, and start the mirror again. "
                f"{self._directory} is unchanged",
                EXIT_DOES_NOT_HOLD,
            )
        return checkpoint_for(client, self._policy)

    def _read_again(self) -> bool:
        """Whether there is another policy file than the one that was read last. We go on with that then."""
        present = read_policy(self._policy_path)
        if present == self._read:
            return False
        click.echo(f"{self._policy_path} has changed: using the new file", err=True)
        self._policy = self._read = present
        return True

    def _follow(self, note: bytes, changes: bytes) -> None:
        """Where others have cosigned than the policy names: by a new file, or by the changes that led to them."""
        from comity.ledger.tlog.policy import parse_policy, verify_checkpoint

        try:
            verify_checkpoint(note, parse_policy(self._policy))
            return
        except Untrue as error:
            if error.code != "quorum_not_met":
                raise
            refused = error
        self._read_again()
        try:
            present = led_on(self._policy, note, self._genesis_path, changes)
            verify_checkpoint(note, parse_policy(present))
        except LedgerError as error:
            said = f"{refused}" if self._genesis_path is None else f"{error}"
            stop(
                f"{self._gateway}: {said}. {renewal(self._policy_path)}, or start the mirror with --genesis. "
                f"{self._directory} is unchanged",
                EXIT_DOES_NOT_HOLD,
            )
        if present != self._policy:
            click.echo("validators were replaced: continuing with those that both authorities signed for", err=True)
            self._policy = present

    def _export(self, client: Client, note: bytes, changes: bytes, told: _StopRequest) -> ExportReport:
        from comity.ledger.archive.export import export_archive

        with progress_bar("files") as progress:

            def step(done: int, total: int) -> None:
                if told.stop:
                    raise _Stopped
                if progress is not None:
                    progress(done, total)

            trust = offered_trust(client)
            done = export_archive(
                client, self._directory, self._policy, note, step, changes, recheck=self._recheck, trust=trust
            )
        self._recheck = False
        return done

    def _is_behind(self, note: bytes) -> bool:
        """Whether the gateway knows less than the archive; then what it knows has to be the archive's beginning."""
        from comity.ledger.archive.export import checkpoint_of
        from comity.ledger.archive.proofs import ArchiveFolder, root_of_archive
        from comity.ledger.tlog.policy import parse_policy, verify_checkpoint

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
                f"{self._directory} had another root at {offered.size} entries than the final checkpoint that the "
                "gateway shows: both authorities cosigned two histories",
            )
        return True

    def _keep_contradiction(self, client: Client, offered: bytes, reason: str) -> NoReturn:
        """Keep what shows it, each file under a name of what it holds, so that nothing takes the place of another."""
        from comity.ledger.errors import Malformed
        from comity.ledger.evidence.bundle import SUFFIX

        kept = self._directory.with_name(self._directory.name + CONTRADICTION)
        bundle = None
        why = "it does not hold by this policy"
        try:
            present = (self._directory / "checkpoint").read_bytes()
            for note in (present, offered):
                _keep(kept, note, ".checkpoint")
            bundle = self._evidence(client, present, offered)
            said = None if bundle is None else _keep(kept, bundle, SUFFIX)
        except OSError as error:
            stop(f"{reason}. It could not be kept: {kept}: {error.strerror or error}", EXIT_DOES_NOT_HOLD)
        except (Malformed, Misuse) as error:
            said, why = None, str(error)
        if said is None:
            shown = f"No evidence could be made of it ({why}). Both checkpoints are in {kept}: keep them"
        else:
            shown = f"The evidence is {said}: {command('verify', said, '--policy', 'POLICY')}. Keep it"
        stop(
            f"{reason}. {shown} and {self._directory}, and show them to the other authority; nothing was changed in "
            "the archive",
            EXIT_DOES_NOT_HOLD,
        )

    def _evidence(self, client: Client, present: bytes, offered: bytes) -> bytes | None:
        """A bundle that a stranger believes; None if he would not. The larger tree is here, or the gateway's."""
        from comity.api.client.http import ClientError
        from comity.ledger.audit.archive_tree import ArchiveTree, ServedTree
        from comity.ledger.errors import Malformed
        from comity.ledger.evidence.builder import conflicting_heads
        from comity.ledger.evidence.bundle import SignedHead
        from comity.ledger.evidence.check import check_evidence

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

    def _say(self, done: ExportReport, took_s: float) -> None:
        checkpoint = done.checkpoint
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
                "took_ms": round(took_s * 1000),
            }
            click.echo(json.dumps(shown))
        else:
            click.echo(f"{checkpoint.size} entries, {done.written} files written, root {checkpoint.root.hex()}")


def _keep(folder: Path, data: bytes, suffix: str) -> Path:
    """Raises OSError. A file of that name is that very file, whole: one that was cut short gets no name."""
    folder.mkdir(exist_ok=True)
    path = folder / f"{sha256(data).hexdigest()[:32]}{suffix}"
    if not path.exists():
        replace_file(path, data)
    return path
