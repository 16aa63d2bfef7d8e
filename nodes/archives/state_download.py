"""Downloads states from a gateway, and verifies them."""

from collections.abc import Callable
from pathlib import Path

from comity._api.client.errors import ClientError
from comity._api.client.following import checkpoint_for, followed
from comity._api.client.http import Client
from comity._api.client.state_export import StatesDownload, download_state
from comity._api.runtime.failures import RefusedError
from comity._api.runtime.progress import Feedback, Progress
from comity._ledger.audit.periods.states import KeptStates
from comity._ledger.errors import LedgerError
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.policy import parse_policy, verify_checkpoint
from comity._nodes.archives.reading import archive_errors, states_of, verified_log
from comity._nodes.archives.states import StateFile


def fetch_states(
    client: Client, directory: Path, policy: bytes, tell: Callable[[str], None], progress: Progress
) -> None:
    """Add the states of the gateway's backup to ARCHIVE.states. A failure is only a warning."""
    try:
        StatesDownload(
            client, states_of(directory, None), verified_log(directory, parse_policy(policy))[0], progress
        ).run()
    except (ClientError, LedgerError, OSError) as error:
        tell(f"warning: {directory} is up to date, but its states were not fetched: {error}")


def download_present_state(
    client: Client, gateway: str, policy: bytes, kept: KeptStates, feedback: Feedback
) -> StateFile:
    def checkpoint() -> Checkpoint:
        return verify_checkpoint(checkpoint_for(client, policy), parse_policy(policy))

    with archive_errors(gateway, RefusedError), feedback.progress("parts") as progress:
        policy = followed(client, policy)
        return StateFile.of(kept, *download_state(client, checkpoint, kept, progress))
