"""Decides what this validator does when a peer has signed a root that differs from ours.

The signed note is always saved as a file. It becomes a bundle that a third party can verify as soon as a checkpoint
contradicts it (`nodes.validator.finality.evidence_store`). There are three cases:

- A quorum of the policy has signed the other root. This validator is wrong, and halts permanently.
- Within `PATIENCE_S`, a checkpoint of that size or larger becomes final here. Both authorities have then signed our
  root, so the other validator is wrong. The status names it, and this validator continues.
- Neither happens. The authorities may have diverged, so this validator halts *in doubt*. It resumes when it can reach
  enough validators of both authorities that have not contradicted it. The pause doubles with each attempt.

One dishonest or faulty validator cannot stop the others permanently, and no validator continues while in doubt. Time in
which this process was stalled does not count towards `PATIENCE_S`, so that it first reads the queued messages.
"""

import collections
from collections.abc import Iterable
from pathlib import Path

import structlog

from comity._api.runtime.backoff import Backoff
from comity._ledger.tlog.policy import Policy
from comity._nodes.validator.finality.cosigning import Divergence
from comity._nodes.validator.finality.evidence_store import EvidenceStore
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.metrics import Metrics

PATIENCE_S = 5.0
# Polls are a second apart. Any gap beyond this is taken for a stall of this process, and does not count.
POLL_GAP_MAX_S = 2.0
# The first and the longest pause before resuming after a halt in doubt.
PAUSE_FIRST_S = 5.0
PAUSE_LAST_S = 600.0
# Divergences recorded per signer. One is enough as evidence; those beyond the limit are only counted.
LIES_MAX = 16
_QUORUM = "a quorum"


class DivergenceMonitor:
    """Tracks divergent signatures and decides whether this validator must halt. Use on the event loop.

    `add` returns a reason to halt permanently, and `verdict` a reason to halt in doubt.
    """

    def __init__(
        self, policy: Policy, directory: Path, metrics: Metrics, files: DataFiles, bundles: EvidenceStore | None = None
    ) -> None:
        self._policy = policy
        self._bundles = bundles
        self._directory = directory
        self._metrics = metrics
        self._files = files
        self._log = structlog.get_logger().bind(part="divergence")
        self._signers: dict[tuple[int, bytes], frozenset[str]] = {}
        self._lies: collections.Counter[str] = collections.Counter()
        # Each signer's undecided divergence: its size, and when it arrived, in running time.
        self._open: dict[str, tuple[int, float]] = {}
        self._polled_s: float | None = None
        self._running_s = 0.0
        # After a halt in doubt: when to resume, in running time, and the length of the next pause.
        self._resume_s, self._backoff = 0.0, Backoff(PAUSE_FIRST_S, PAUSE_LAST_S)
        # Notes that could not be written, by path. They are retried here, because a repeated report is ignored.
        self._unsaved: dict[Path, bytes] = {}
        # Validators that both authorities have outvoted.
        self.odd: dict[str, int] = {}

    def set_policy(self, policy: Policy) -> None:
        """Set the policy that defines a quorum. It changes with the membership."""
        self._policy = policy

    def _running_time(self, now_s: float) -> float:
        """Return how long this process has been running, without stalls."""
        if self._polled_s is not None:
            self._running_s += min(now_s - self._polled_s, POLL_GAP_MAX_S)
        self._polled_s = now_s
        return self._running_s

    def add(self, divergence: Divergence, now_s: float) -> str | None:
        self._metrics.divergences.inc()
        place = (divergence.size, divergence.their_root)
        known = self._signers.get(place, frozenset())
        signers = known | divergence.cosigners | {divergence.signer}
        # Counted separately, so that a quorum's signature is never ignored because one signer reached its limit.
        outvoted = self._policy.quorum_met_by(signers)
        liar = _QUORUM if outvoted else divergence.signer
        if signers == known or self._lies[liar] >= LIES_MAX:
            return None
        self._signers[place] = signers
        self._lies[liar] += 1
        path = self._save(divergence)
        self._log.error(
            "divergence",
            peer=divergence.peer,
            signer=divergence.signer,
            size=divergence.size,
            our_root=divergence.our_root.hex(),
            their_root=divergence.their_root.hex(),
            evidence=str(path),
        )
        if self._bundles is not None:
            self._bundles.add(path, divergence.note)
        if outvoted:
            names = ", ".join(sorted(signers))
            return f"{names} signed another root than ours at size {divergence.size}; evidence is in {self._directory}"
        if divergence.signer not in self.odd:  # a signer that was outvoted before causes no further doubt
            self._open.setdefault(divergence.signer, (divergence.size, self._running_time(now_s)))
        return None

    def verdict(self, final_size: int, now_s: float) -> str | None:
        """Return a reason to halt in doubt, or None. Call once a second."""
        running_s = self._running_time(now_s)
        for signer, (size, since_s) in list(self._open.items()):
            if final_size >= size:
                del self._open[signer]
                self.odd[signer] = size
                self._log.error("outvoted", signer=signer, size=size, final_size=final_size)
            elif running_s - since_s > PATIENCE_S:
                self._resume_s = running_s + self._backoff.next_s()
                return (
                    f"{signer} signed another root than ours at size {size}, and its authority has not signed ours; "
                    f"evidence is in {self._directory}; this validator continues without help if other validators of "
                    "that authority confirm our root"
                )
        return None

    def may_resume(self, responders: Iterable[str], now_s: float) -> bool:
        """Return whether to resume after a halt in doubt. Call once a second.

        `responders` has the reachable validators, including this one. If our root is right, those that have not
        contradicted us will sign it once we resume.
        """
        running_s = self._running_time(now_s)
        others = set(responders).difference(*self._signers.values())
        if running_s < self._resume_s or not self._policy.quorum_met_by(others):
            return False
        self._open = {signer: (size, running_s) for signer, (size, _) in self._open.items()}
        return True

    def _save(self, divergence: Divergence) -> Path:
        signer = divergence.signer.replace(" ", "-")
        path = self._directory / f"{divergence.size}-{signer}-{divergence.their_root.hex()}.note"
        try:
            if not self._files.exists(path):
                self._files.keep(path, divergence.note)
        except OSError as error:
            self._unsaved[path] = divergence.note
            self._log.error("evidence_not_kept", reason=str(error), note=divergence.note.decode())
        return path

    def retry(self) -> None:
        """Retry saving the notes that could not be written. Call once a second, also while halted."""
        for path, note in list(self._unsaved.items()):
            try:
                self._files.keep(path, note)
            except OSError:
                return  # the first failure was logged
            del self._unsaved[path]
            self._log.info("evidence_kept", evidence=str(path))
