"""Reads the metrics of this gateway and of the programs in `[[watched]]`, for its conditions and the upgrade plan."""

import asyncio
import time
from collections.abc import Callable

import httpx
from prometheus_client.parser import text_string_to_metric_families
from prometheus_client.samples import Sample

from comity._api.gateway.config import GatewayConfig, WatchedProgram
from comity._api.gateway.metric_rules import MetricHistory, observe_metrics
from comity._api.protocol.conditions import Observation
from comity._api.runtime.http_clients import local_client

_INTERVAL_S = 10.0
_TIMEOUT_S = 5.0
_PAGE_BYTES = 4 * 1024 * 1024


class PostMonitor:
    def __init__(self, config: GatewayConfig, own_page: Callable[[], bytes]) -> None:
        self._config, self._own_page = config, own_page
        self._histories = {name: MetricHistory() for name in (config.name, *(each.name for each in config.watched))}
        self._answering: dict[str, MetricHistory] = {}
        self.observations: list[Observation] = []

    def programs(self) -> list[dict[str, object]]:
        found: list[dict[str, object]] = []
        for each in self._config.watched:
            samples = self._histories[each.name].samples("program_release")
            release = samples[0].labels.get("release", "") if samples else ""
            found.append({"name": each.name, "reachable": each.name in self._answering, "release": release})
        return found

    def signers(self) -> dict[str, list[tuple[str, str]]]:
        """Return the participant ids and key ids with which each running program signs."""
        found = {
            name: [(sample.labels.get("participant", ""), sample.labels.get("kid", "")) for sample in samples]
            for name, history in self._answering.items()
            if (samples := history.samples("program_signer"))
        }
        # Without `watched`, a new gateway waits for its enrolment in the console, which is routine.
        if self._config.watched and (copying := self._config.copying):
            found[self._config.name] = [(copying.participant, copying.key.public.kid.hex())]
        return found

    async def run(self) -> None:
        while True:
            await self.poll()
            await asyncio.sleep(_INTERVAL_S)

    async def poll(self) -> None:
        watched, own = self._config.watched, self._config.name
        faults = await asyncio.gather(*map(self._read, watched))
        silent = {each.name: fault for each, fault in zip(watched, faults, strict=True) if fault}
        self._histories[own].update(await asyncio.to_thread(_parse, self._own_page()), time.time())
        self._answering = {name: each for name, each in self._histories.items() if name not in silent}
        self.observations = [
            *(
                Observation("program_unreachable", name, f"{own} cannot read its metrics: {why}")
                for name, why in silent.items()
            ),
            *observe_metrics(self._answering, expects_backups=bool(watched)),
        ]

    async def _read(self, program: WatchedProgram) -> str:
        """Return why its metrics cannot be read, without its address, or an empty text."""
        page = bytearray()
        url = f"http://{program.metrics}/metrics"
        try:
            async with (
                asyncio.timeout(_TIMEOUT_S),
                local_client(url, timeout=None) as http,
                http.stream("GET", url) as response,
            ):
                async for chunk in response.raise_for_status().aiter_bytes():
                    page += chunk
                    if len(page) > _PAGE_BYTES:
                        return "its answer is too long"
            self._histories[program.name].update(await asyncio.to_thread(_parse, bytes(page)), time.time())
        except TimeoutError:
            return "it does not answer in time"
        except httpx.NetworkError, httpx.InvalidURL:
            return "it does not run, or its address cannot be reached"
        except httpx.HTTPError, ValueError:
            return "another service answers at its address"
        return ""


def _parse(page: bytes) -> list[Sample]:
    return [sample for family in text_string_to_metric_families(page.decode()) for sample in family.samples]
