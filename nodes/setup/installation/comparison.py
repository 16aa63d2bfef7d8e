"""Finds what differs between a post and its file, asking the first of its gateways that is ready."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from comity._api.client import http
from comity._api.client.http import ProblemError
from comity._api.client.sdk.blocking_connection import connect
from comity._api.runtime.failures import RefusedError, UsageError
from comity._api.runtime.private_keys import private_key
from comity._nodes.config.installation import Installation, load_installation
from comity._nodes.setup.installation.changes import Changes
from comity._nodes.setup.installation.enrolments import LedgerView
from comity._nodes.setup.installation.plan import Planner, plan_founding


@contextmanager
def planned_changes(file: Path) -> Iterator[Changes]:
    site = load_installation(file)
    if not site.is_founded:
        for url in site.urls:
            # The CA is lost with the folder. Nothing secret is sent, and the answer can only stop this run.
            if _status(url, verify=False).get("authority") == site.authority:
                advice = f"restore the whole of {site.folder} from its backup, or correct `folder`"
                raise UsageError(f"{site.authority} is already founded, and its gateway answers at {url}: {advice}")
        yield plan_founding(site)
        return
    faults = []
    verify = site.gateway_ca or True
    for url in site.urls:
        status = _status(url, verify=verify)
        if not status["ready"]:
            faults.append(f"{url}: {status['state'] or 'not ready'}")
            continue
        key = private_key(site.registrar_key)
        with (
            _advising_on_key(site),
            connect(url, participant=site.registrar, key=key, trust=site.trust, verify=verify) as registrar,
        ):
            yield Planner(site, LedgerView(registrar)).plan()
        return
    changes = Planner(site, None).plan()
    changes.warnings.append(f"the enrolments were not compared, because no gateway is ready ({'; '.join(faults)})")
    yield changes


@contextmanager
def _advising_on_key(site: Installation) -> Iterator[None]:
    try:
        yield
    except ProblemError as error:
        if error.code != "token_untrusted":
            raise
        advice = f"If the key of {site.registrar} was replaced, name the new one as `registrar_key` in {site.path.name}"
        raise RefusedError(f"{error}. {advice}") from error


def _status(url: str, *, verify: Path | bool) -> dict[str, Any]:
    try:
        with http.Client(url, retry=http.Retry(attempts=1), verify=verify) as client:
            return client.status()
    except http.ClientError as error:
        return {"ready": False, "state": str(error)}
