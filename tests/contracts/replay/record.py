"""Records the replay corpus of a release with that release's own code, for `make release`.

The release's contract tests supply the statements, random days vary them, and the release decides each block. Only days
under a contract version that is new in the release are kept, because earlier corpora have the others.
"""

import functools
import shutil
from pathlib import Path

from comity._contracts.release_history import PAST_RELEASES

SCRIPTS = Path(__file__).resolve().with_name("in_release")
# Tests of proofs, views and parsers: they take long, and take no path through the rules that the others miss.
IGNORED = (
    "*/proofs/* */reference/* */queries/* */replay/* *certificate* *verifying* *diagram* *crossing_* "
    "*test_crossings.py *dwell* *pass_code* *disclosure* *telemetry* *test_identify.py *audit* *test_reference.py "
    "*json_schema* *writing_a* *many_trucks* *test_frozen.py *test_identifiers.py *test_schema.py"
)


def record_corpus(checkout, new_versions, output):
    """Write the corpus to `output`, beside the earlier ones. `new_versions` are names such as `escort-5`."""
    capture = checkout.folder / "blocks.pickle"
    run = functools.partial(
        checkout.python,
        path=[SCRIPTS],
        COMITY_CAPTURE=str(capture),
        COMITY_NEW_VERSIONS=" ".join(new_versions),
        PYTEST_DISABLE_PLUGIN_AUTOLOAD="1",
    )
    shutil.copy(SCRIPTS / "extra_days.py", checkout.folder / "tests" / "contracts" / "test_extra_days.py")
    ignored = [f"--ignore-glob={pattern}" for pattern in IGNORED.split()]
    # The longer tests only play more of the same random days.
    options = ["-q", "--assert=plain", "--disable-warnings", "--max-cost=1"]
    run("-m", "pytest", "-p", "block_capture", "-p", "pytest_asyncio.plugin", *options, "tests/contracts", *ignored)
    run(SCRIPTS / "day_selection.py", capture, output, *corpora_of_predecessors(new_versions, output.parent))


def corpora_of_predecessors(new_versions, folder):
    """Return the corpora of the versions before these. Each has kept what the earlier days showed of its rules."""
    predecessors = [(name, int(version) - 1) for name, version in (each.rsplit("-", 1) for each in new_versions)]
    releases = [
        release
        for release, versions in PAST_RELEASES.items()
        if any(versions.get(name) == version for name, version in predecessors)
    ]
    return [folder / f"replay-{release}.cbor.xz" for release in releases]
