"""Keeps an archive up to date from a gateway, and verifies what it adds.

The archive is consistent at every moment, even if the mirror is interrupted. If the gateway serves a conflicting
history, the mirror saves both checkpoints and stops. Signatures and execution of statements are checked by `comity
audit`, not here.

## Keep an archive

An archive is a C2SP tlog-tiles log that any web server can serve. **It contains every entry**, so its files are created
readable only by your user. To let a web server or other users read it, run `chmod -R go+rX archive`.

`comity export` and `comity mirror` fetch only new entries, even after a power cut. To detect disk corruption, each run
also verifies the next 1,024 old bundles of 256 entries, and fetches damaged ones again with a warning. The file
`archive.recheck` records the progress. Give an archive a folder of its own, because any other file fails its audit.
"""

import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from hashlib import sha256
from pathlib import Path
from typing import NoReturn

from comity._api.client import http
from comity._api.client.error_kinds import is_retryable, unknown_ca_hint
from comity._api.client.following import checkpoint_for, followed
from comity._api.client.http import Client, ClientError
from comity._api.runtime.backoff import Backoff
from comity._api.runtime.failures import RefusedError, UnavailableError, UsageError
from comity._api.runtime.input_files import read_policy
from comity._api.runtime.progress import Feedback, Progress
from comity._api.runtime.shell_commands import command
from comity._api.runtime.stop_signals import StopRequest
from comity._api.runtime.trust_files import follow_membership, stale_policy_hint
from comity._ledger.archive.export import ExportReport, checkpoint_of, export_archive
from comity._ledger.archive.proofs import ArchiveFolder, root_of_archive
from comity._ledger.archive.recheck import RECHECK_BUNDLES, next_slice
from comity._ledger.atomic_files import replace_file
from comity._ledger.audit.archive_tree import ArchiveTree, ServedTree
from comity._ledger.errors import LedgerError, Malformed, Misuse, Untrue
from comity._ledger.evidence.builder import conflicting_heads
from comity._ledger.evidence.bundle import SUFFIX, SignedHead
from comity._ledger.evidence.check import check_evidence
from comity._ledger.keys.token import KeyUnavailable
from comity._ledger.paths import exists
from comity._ledger.tlog.policy import parse_policy, verify_checkpoint
from comity._nodes.archives.state_download import fetch_states
from comity._nodes.archives.states import add_due_state, warn_of_repairs

# While the gateway is unreachable, the pause between retries doubles up to this limit.
MAX_PAUSE_S = 300.0
CONTRADICTION_SUFFIX = ".contradiction"
_UPKEEP_EVERY_S = 3600


class _Stopped(Exception):
    """A stop signal arrived during an update."""


@contextmanager
def _progress_until(stop_request: StopRequest, bar: AbstractContextManager[Progress]) -> Iterator[Progress]:
    with bar as progress:

        def step(done: int, total: int) -> None:
            if stop_request.stop:
                raise _Stopped
            progress(done, total)

        yield step


class Mirror:
    """`report` gets the first update and each later one that wrote a file, with the seconds that it took."""

    def __init__(
        self,
        directory: Path,
        gateway: str,
        policy_path: Path,
        genesis_path: Path | None,
        connect: Callable[[], AbstractContextManager[Client]],
        report: Callable[[ExportReport, float], None],
        feedback: Feedback,
        recheck: int = RECHECK_BUNDLES,
    ) -> None:
        self._directory = directory
        self._gateway = gateway
        self._policy_path = policy_path
        self._policy = self._read = read_policy(policy_path)
        self._genesis_path = genesis_path
        self._connect = connect
        self._report = report
        self._feedback = feedback
        self._recheck = recheck
        self._next_upkeep_s = time.monotonic()
        self._has_reported = False
        self.is_behind = False

    def run(self, stop_request: StopRequest, every_s: float, once: bool, *, all_months: bool = False) -> None:
        """A backup leaves `all_months` off, so that making states does not hold up its next runs."""
        failures = 0
        while not stop_request.stop:
            try:
                with self._connect() as client:
                    while not stop_request.stop:
                        self._round(client, stop_request, all_months)
                        failures = 0
                        if once or stop_request.wait(every_s):
                            return
            except (http.ClientError, KeyUnavailable) as error:
                if isinstance(error, http.ClientError) and not is_retryable(error):
                    raise RefusedError(f"{self._gateway}: {error}") from error
                if once:
                    raise UnavailableError(f"{self._gateway}: {error}{unknown_ca_hint(error)}") from error
                if not failures:
                    self._feedback.tell(f"{self._gateway}: {error}{unknown_ca_hint(error)}; retrying")
                stop_request.wait(Backoff(every_s, MAX_PAUSE_S).delay_s(failures))
                failures += 1
            except _Stopped:
                return

    def _round(self, client: Client, stop_request: StopRequest, all_months: bool) -> None:
        began_s = time.monotonic()
        is_upkeep_due = began_s >= self._next_upkeep_s
        try:
            self._policy = followed(client, self._policy)
            note = self._final_note(client)
        except http.NotFound as error:  # a new network may have no final checkpoint yet
            raise http.Unavailable(error.code, error.document) from error
        except LedgerError as error:
            raise RefusedError(f"{self._gateway}: {error}") from error
        try:
            changes = "".join(client.membership()["changes"]).encode()
            self._follow(note, changes)
            was_behind, self.is_behind = self.is_behind, self._is_behind(note)
            if self.is_behind:
                if not was_behind:
                    self._feedback.tell(f"{self._gateway} is behind {self._directory}: nothing was copied or checked")
                return
            done = self._export(client, note, changes, stop_request, self._recheck if is_upkeep_due else 0)
        except Untrue as error:
            if error.code == "history_differs":
                self._save_contradiction(client, note, str(error))
            raise RefusedError(f"{self._gateway}: {error}") from error
        except Misuse as error:
            raise UsageError(str(error)) from error
        except LedgerError as error:
            raise RefusedError(f"{self._gateway}: {error}") from error
        except OSError as error:
            raise UnavailableError(f"{self._directory}: {error.strerror or error}") from error
        tell = self._feedback.tell
        warn_of_repairs(self._directory, done.repaired, tell)
        if done.written or not self._has_reported:
            self._has_reported = True
            self._report(done, time.monotonic() - began_s)
        if is_upkeep_due:
            with _progress_until(stop_request, self._feedback.progress("entries")) as progress:
                fetch_states(client, self._directory, self._policy, tell, progress)
                add_due_state(self._directory, self._policy, tell, progress, create=True, all_months=all_months)
            self._next_upkeep_s = time.monotonic() + _UPKEEP_EVERY_S

    def _final_note(self, client: Client) -> bytes:
        """Fetch the newest checkpoint. If no known log key signed it, reload the policy file: the key may be new."""
        try:
            return checkpoint_for(client, self._policy)
        except Untrue as error:
            if error.code != "log_signature_missing":
                raise
        if not self._reload_policy():
            raise RefusedError(
                f"{self._gateway}: no log key in {self._policy_path} has signed the checkpoint. If an authority has "
                "replaced its log key, write a new file with comity governance policy, and start the mirror again. "
                f"{self._directory} is unchanged"
            )
        return checkpoint_for(client, self._policy)

    def _reload_policy(self) -> bool:
        """Reload the policy file, and return whether it has changed."""
        present = read_policy(self._policy_path)
        if present == self._read:
            return False
        self._feedback.tell(f"{self._policy_path} has changed: using the new file")
        self._policy = self._read = present
        return True

    def _follow(self, note: bytes, changes: bytes) -> None:
        """Update the policy if the checkpoint lacks its quorum: from a new file, or from the membership changes."""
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
            raise RefusedError(
                f"{self._gateway}: {reason}. {stale_policy_hint(self._policy_path)}, or start the mirror with "
                f"--genesis. {self._directory} is unchanged"
            ) from error
        if present != self._policy:
            self._feedback.tell("validators were replaced: continuing with those that both authorities approved")
            self._policy = present

    def _export(
        self, client: Client, note: bytes, changes: bytes, stop_request: StopRequest, bundles: int
    ) -> ExportReport:
        with (
            _progress_until(stop_request, self._feedback.progress("files")) as step,
            next_slice(self._directory, bundles) as recheck,
        ):
            trust = client.trust_file()
            return export_archive(
                client, self._directory, self._policy, note, step, changes, recheck=recheck, trust=trust
            )

    def _is_behind(self, note: bytes) -> bool:
        """Return whether the gateway's log is shorter than the archive. Raises Untrue if it is not a prefix of it."""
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
        """Save both checkpoints and the evidence, then raise. Files are named by hash, so none replaces another."""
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
            raise RefusedError(
                f"{reason}. The evidence could not be saved: {kept}: {error.strerror or error}"
            ) from error
        except (Malformed, Misuse) as error:
            evidence_path, why = None, str(error)
        if evidence_path is None:
            shown = f"No evidence bundle could be built ({why}). Both checkpoints are in {kept}: keep them"
        else:
            shown = (
                f"The evidence is {evidence_path}: {command('verify', evidence_path, '--policy', 'POLICY')}. Keep it"
            )
        raise RefusedError(
            f"{reason}. {shown} and {self._directory}, and show them to the other authority; nothing was changed in "
            "the archive"
        )

    def _evidence(self, client: Client, present: bytes, offered: bytes) -> bytes | None:
        """Build an evidence bundle that a third party can verify, or return None. Uses the larger of the two trees."""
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


def _save_by_hash(folder: Path, data: bytes, suffix: str) -> Path:
    """Write data atomically to a file named by its hash, unless it exists, and return the path. Raises OSError."""
    folder.mkdir(exist_ok=True)
    path = folder / f"{sha256(data).hexdigest()[:32]}{suffix}"
    if not exists(path):
        replace_file(path, data)
    return path


def download_archive(
    client: Client, directory: Path, policy: bytes, genesis_path: Path | None, feedback: Feedback
) -> tuple[ExportReport, bytes]:
    """Update an archive and its states once. Return what was written, and the policy under which it is final."""
    with feedback.progress("files") as progress:
        try:
            policy = followed(client, policy)
            note = checkpoint_for(client, policy)
            changes = "".join(client.membership()["changes"]).encode()
            policy = follow_membership(policy, note, genesis_path, changes)
            trust = client.trust_file()
            with next_slice(directory) as recheck:
                done = export_archive(client, directory, policy, note, progress, changes, recheck=recheck, trust=trust)
        except LedgerError as error:
            raise RefusedError(str(error)) from error
        except OSError as error:
            raise UnavailableError(f"{directory}: {error.strerror or error}") from error
        fetch_states(client, directory, policy, feedback.tell, progress)
    return done, policy
