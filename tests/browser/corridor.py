"""A running demo corridor for browser tests, with scripted trucks and automatically enrolled users."""

from __future__ import annotations

import asyncio
import json
import threading
from collections.abc import Coroutine
from concurrent.futures import Future
from pathlib import Path
from typing import Any, TypeVar

from comity.ledger.algorithms import ES256, PrivateKey
from comity.nodes.demo.traffic import DIFFERS, TrafficTiming, Trip
from comity.nodes.demo.up import DemoNetwork, demonstration
from tests.browser.driving import PATIENCE_S, Browser, Page

KZ, CN = "kz-kgd", "cn-gacc"
T = TypeVar("T")


class Corridor:
    """The network. It runs on its own event loop, so that tests can drive browsers and devices in turn."""

    def __init__(self, folder: Path) -> None:
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()
        folder.mkdir(exist_ok=True)
        self.folder = folder
        self._context = demonstration(folder, TrafficTiming(step_s=0.05, patience_s=3600))
        self.running: DemoNetwork = self.do(self._context.__aenter__())
        self._waiting: list[Future[None]] = []
        self._number = self.running.traffic._number

    def do(self, doing: Coroutine[Any, Any, T]) -> T:
        return asyncio.run_coroutine_threadsafe(doing, self._loop).result(PATIENCE_S * 3)

    def begin(self, doing: Coroutine[Any, Any, None]) -> Future[None]:
        """Let it go on beside the test; it ends with the corridor."""
        future = asyncio.run_coroutine_threadsafe(doing, self._loop)
        self._waiting.append(future)
        return future

    def trip(self, turn: int = 0, country: str = "kz") -> Trip:
        """A truck of one side, whose story the test tells."""
        self._number += 1
        trucks = [each for each in self.running.scenario.trucks.values() if each.id.startswith(f"{country}/")]
        return Trip(self.running.traffic, trucks[self._number % len(trucks)], self._number, turn)

    def sealed_and_broken(self) -> Trip:
        trip = self.trip()

        async def until_it_stands() -> None:
            await self._on_the_road(trip)
            await trip.break_seal()

        self.do(until_it_stands())
        return trip

    def disputed(self) -> Trip:
        trip = self.trip(DIFFERS)

        async def until_it_differs() -> None:
            await self._on_the_road(trip)
            await trip.reach_border()
            await trip.offer()
            await trip.answer()

        self.do(until_it_differs())
        return trip

    def offered(self) -> Trip:
        trip = self.trip()

        async def until_it_is_offered() -> None:
            await self._on_the_road(trip)
            await trip.reach_border()
            await trip.offer()

        self.do(until_it_is_offered())
        return trip

    def decided_by_the_other_side(self, trip: Trip) -> None:
        """China's officer wants the truck over."""
        decision = {"decision": "handed_over", "reason": "Weighed again"}
        self.do(self.running.traffic.say(f"{CN}/officer", CN, "escort.resolve", trip.mrn, decision))

    def waits_for_recognition(self, trip: Trip) -> None:
        """Its declaration is released, and the partner's officer has the word."""
        self.begin(trip.declare())

    def crossed(self, trip: Trip) -> None:
        """From the declaration to the discharge."""
        self.do(trip.take())

    def on_the_road(self, trip: Trip) -> None:
        self.do(self._on_the_road(trip))

    async def _on_the_road(self, trip: Trip) -> None:
        for step in (trip.declare, trip.plan, trip.load, trip.seal, trip.start):
            await step()

    def record(self, trip: Trip) -> dict[str, Any]:
        return self.do(self.running.traffic.record(KZ, "movements", trip.mrn))

    def close(self) -> None:
        for story in self._waiting:
            story.cancel()
        self.do(self._context.__aexit__(None, None, None))
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join(30)
        self._loop.close()


def come_in(
    browser: Browser, corridor: Corridor, authority: str = KZ, role: str = "customs.officer", **how: Any
) -> Page:
    """The way in of the demonstration: one click."""
    page = browser.page(f"{corridor.running.console(authority)}#try={role}", **how)
    page.click("#try")
    page.until("document.querySelector('.screen')?.dataset.ready")
    return page


_OWN_KEY = """new Promise((done) => { const asked = indexedDB.open('comity'); asked.onsuccess = () => {
  const read = asked.result.transaction('keys').objectStore('keys').get('own');
  read.onsuccess = () => done([Array.from(read.result.cose), read.result.privateKey.extractable]); }; })"""


def join(browser: Browser, corridor: Corridor, role: str, who: str) -> Page:
    """A participant that there is already, at a browser of its own: the registrar adds the key that it made."""
    own = browser.page(corridor.running.console(KZ))
    own.until("document.querySelector('select[name=role]')")
    own.run(f"void (document.querySelector('select[name=role]').value = '{role}')")
    own.type("input[name=id]", who)
    own.click("button.main")
    own.until("document.querySelector('.digits')")
    key, is_extractable = own.run(_OWN_KEY)
    assert is_extractable is False, "the private key cannot be taken out of the browser"
    corridor.do(corridor.running.traffic.say(f"{KZ}/registrar", KZ, "registry.rotate", who, {"key": bytes(key)}))
    own.until("document.querySelector('.screen')?.dataset.ready")
    return own


_KEY = """new Promise((done) => { const asked = indexedDB.open('comity'); asked.onsuccess = () => {
  const read = asked.result.transaction('keys').objectStore('keys').get('own');
  read.onsuccess = () => done([read.result.participant, Array.from(read.result.kid)]); }; })"""


def end_key(corridor: Corridor, page: Page, after_s: int = 0) -> str:
    """The key with which somebody works ends, now or soon: another takes its place that nobody has. Whose it was."""
    who, kid = page.run(_KEY)
    other = PrivateKey.generate(ES256).public.cose_key
    ending = {"key": other, "replaces": bytes(kid), "overlap_s": after_s}
    corridor.do(corridor.running.traffic.say(f"{KZ}/registrar", KZ, "registry.rotate", who, ending))
    page.ask("Page.reload")
    return str(who)


def speak(page: Page, language: str) -> None:
    """Choose a language, as a person does."""
    choose = f"s.value = '{language}'; s.dispatchEvent(new Event('change'))"
    page.run(f"(() => {{ const s = document.querySelector('header select'); {choose}; }})()")


def go(page: Page, address: str) -> None:
    page.run(f"void (location.hash = {json.dumps(address)})")
    page.until("document.querySelector('.screen')?.dataset.ready || document.querySelector('button.main')")


def fill_in(page: Page, mrn: str, kind: str) -> None:
    """Open the form of a decision."""
    page.run(f"void (location.hash = '#/sign/{kind}/{mrn}')")
    page.until(f"document.querySelector('h1').innerText.includes('{mrn}') && document.querySelector('button.main')")


def final(page: Page) -> None:
    page.until("document.querySelector('.way')?.dataset.state === 'final'")
