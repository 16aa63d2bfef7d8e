"""Two real lanes of one side, their real gateways and the officer's commands, in one process and in virtual time."""

import asyncio
import json
import math
import secrets
import shutil
from contextlib import ExitStack, closing, contextmanager, nullcontext, suppress
from types import SimpleNamespace
from unittest import mock
from urllib.parse import quote

from structlog.testing import capture_logs

from comity._api.bridge import lane_alarms
from comity._api.bridge.health import DeviceHealth
from comity._api.bridge.lane.shell.status import StatusReporter, report_to_all
from comity._api.client.exchange import ClientError, Unreachable
from comity._api.gateway.files.storage import threads
from comity._api.gateway.holds import alarms as alarm_holds
from comity._api.gateway.holds import follower
from comity._nodes.cli import session as sessions
from comity._nodes.cli.bridges import alarms, outage
from comity._nodes.cli.session import Session
from tests.border_day.outage import PassGate, PassLink
from tests.support.commands import run_command
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.lane_on_contracts import ENTRY, EXIT, PassPost
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.memory_post import CN, KZ, WHY, grams
from tests.support.nodes.lane_config import written

GATEWAY = ("--gateway", "http://127.0.0.1")  # never dialled


class SharedLedger(PassPost, IndexedPost):
    """The lanes read it directly, and the gateway through a validator's indexes."""


class SiteLink(PassLink):
    is_down = False  # for this lane alone

    @property
    def ledger(self):
        if self.is_down:
            raise Unreachable("no answer")
        return self._ledger

    def ask(self, path, method, **body):
        return self.ledger.gateway.ask(path, self.participant, method, **body)

    async def _report_lane(self, status):
        return await StatusLink(self, self._ledger.gateway)._report_lane(status)


class StatusLink:
    """A lane's connection to one of the site's gateways."""

    def __init__(self, link, gateway):
        self._link = link
        self._gateway = gateway

    async def _report_lane(self, status):
        if self._link.is_down or self._gateway.is_down:
            raise Unreachable("no answer")
        return self._gateway.ask("lanes/status", self._link.participant, "PUT", json=status) | {"wanted_photos": []}


class SiteLane(PassGate):
    link_type = SiteLink

    def start(self):
        super().start()
        self.reporter = StatusReporter(self.lane, self.link, DeviceHealth(), [], id)
        links = [StatusLink(self.link, gateway) for gateway in self.ledger.gateways[1:]]
        self.further_reporters = [StatusReporter(self.lane, link, DeviceHealth(), [], id) for link in links]
        report_to_all(self.lane, [self.reporter, *self.further_reporters])
        self.file = written(self.folder.parent)
        self.file.write_text(self.file.read_text().replace('data = "lane"', f'data = "{self.folder.name}"'))

    def replace_machine(self):
        was_down = self.link.is_down
        self.device.close()
        self.device = None
        shutil.rmtree(self.folder)
        self.folder.mkdir()
        self.start()
        self.link.is_down = was_down

    async def _tell(self, name, alert):
        body = {"json": alert.document()} if alert else {}
        self.link.ask(f"gates/{quote(name)}", "PUT" if alert else "DELETE", **body)

    async def run_once(self):
        for reporter in self.further_reporters:
            with suppress(ClientError):
                await reporter.report(reporter.status())
        with suppress(ClientError):
            await self.reporter.report(self.reporter.status())
            await self.renew()
        has_opened = await self.work()
        await self.finish_background_work()
        return has_opened


class Site:
    """The portal stands at `first`."""

    def __init__(self, gateways, loop, folder, signs, rules):
        self.gateways = gateways
        self.gateway = gateways[0]
        self.ledger = self.gateway.border
        self.ledger.gateway = self.gateway
        self.ledger.gateways = gateways
        self._loop = loop
        self.lanes = []
        for name in ("first", "second"):
            (folder / name).mkdir()
            self.lanes.append(SiteLane(self.ledger, folder / name, signs, name, **rules))
        self.first, self.second = self.lanes

    def run(self, lane):
        return self._loop.run_until_complete(lane.run_once())

    def reach_gateway(self, lane):
        """Let a lane fetch its orders, and nothing else."""
        with suppress(ClientError):
            self._loop.run_until_complete(lane.reporter.report(lane.reporter.status()))

    def wait(self, *pauses_s):
        for pause_s in pauses_s or (1, 1, 6, 6):
            self.ledger.now_ms += pause_s * 1000
            for gateway in self.gateways:
                gateway.follow()
            for lane in self.lanes:
                self.run(lane)

    def raise_alarm(self, plate=""):
        self.first.hear("portal", answer="alarm", **({"plate": plate} if plate else {}))

    def expire_alerts(self):
        """The gateway keeps an alert for two minutes of real time."""
        for alert in self.gateway.ask("gates")["gates"]:
            self.gateway.ask(f"gates/{quote(alert['lane'])}", alert["terminal"], "DELETE")

    def drive_in(self, lane, mrn):
        view = self.ledger.view(mrn)
        seals = [*self.ledger.movement(mrn).seals_in_force()]
        trailers = view["trailer"] and [view["trailer"]]
        lane.leave()
        self.ledger.now_ms += 11_000
        lane.enter(grams(45), plate=[view["vehicle"]], trailer=trailers, seals=seals, containers=view["containers"])

    def opens(self, lane):
        for pause_s in (0, 6, 6):
            self.ledger.now_ms += pause_s * 1000
            if self.run(lane):
                return True
        return False

    def passes(self, lane, mrn):
        """Return whether the barrier opens for a trip's truck. If it does not, the truck backs out."""
        self.drive_in(lane, mrn)
        has_opened = self.opens(lane)
        lane.leave()
        return has_opened

    # ---- the officer

    def command(self, *words, status=None):
        return self.comity("bridge", *words, status=status)

    def comity(self, *words, **options):
        """Run a command. The lanes work while it waits for them."""
        officer = self.gateway.officer
        with ExitStack() as stack:
            session = Session(stack.enter_context(self.gateway.client()), officer, None, as_json="--json" in words)
            clock = SimpleNamespace(sleep=lambda _: self.wait(1), time=self._now_s, time_ns=self._now_ns)
            for module in (alarms, outage, sessions):
                stack.enter_context(mock.patch.object(module, "open_session", return_value=nullcontext(session)))
            stack.enter_context(mock.patch.object(lane_alarms, "time", clock))
            stack.enter_context(mock.patch.object(Session, "sign", self._sign))
            return run_command(*words, **options)

    def _now_s(self):
        return self.ledger.now_ms / 1000

    def _now_ns(self):
        return self.ledger.now_ms * 1_000_000

    def _sign(self, kind, subject, payload):
        self.ledger.must(kind, self.gateway.officer, subject, payload)
        return SimpleNamespace(id="", index=self.ledger.chain.size - 1)

    def open_alarms(self, *place):
        """Return the numbers of the alarms that the command lists, by default through the gateway."""
        listed = self.command("alarms", *(place or GATEWAY), "--json", status=0).stdout
        return [row["alarm"] for row in json.loads(listed)["alarms"]]

    def answer_findings(self, mrn, verdict="confirmed"):
        for finding in self.ledger.movement(mrn).timeline.open_findings():
            officer = KZ if finding.authority.startswith("kz") else CN
            for each in (verdict, "misread"):  # some findings cannot be confirmed without an amendment
                self.ledger.say("answer", officer, mrn, {"findings": [finding.number], "verdict": each, **WHY})

    def press(self, lane, order):
        """Press a button on the card of the truck in a lane, if the card has it."""
        self.run(lane)
        (shown,) = (each for each in self.gateway.ask("lanes/status")["lanes"] if each["terminal"] == lane.who)
        for truck in (truck for truck in shown["trucks"] if truck["in_lane"] and order in truck["orders"]):
            visit = {"terminal": lane.who, "lane": shown["lane"], "visit": truck["visit"]}
            self.gateway.ask(
                "lanes/orders",
                method="POST",
                idempotency_key=secrets.token_hex(8),
                json=visit | {"movement": truck["movement"], "order": order},
            )

    def held_names(self):
        return {name for hold in self.gateway.gateway.lane_board.holds.all() for name in hold.names}


@contextmanager
def gateway_site(folder, side="kz", gateways=1, **rules):
    authority, signs = ("kz-kgd", EXIT) if side == "kz" else ("cn-gacc", ENTRY)
    with ExitStack() as stack:
        stack.enter_context(capture_logs())
        # These limits are in real time, which a busy machine must not bring into a story.
        stack.enter_context(mock.patch.object(threads, "LANE_TIMEOUT_S", math.inf))
        stack.enter_context(mock.patch.object(alarm_holds, "_TAKE_OVER_TIMEOUT_S", None))
        stack.enter_context(mock.patch.object(follower, "CATCH_UP_TIMEOUT_S", None))
        stack.enter_context(mock.patch.object(follower, "_SENDER_TIMEOUT_S", None))
        ledger = SharedLedger()
        started = [stack.enter_context(local_gateway(authority, ledger)) for _ in range(gateways)]
        for gateway in started:
            gateway.follow()
        site = Site(started, stack.enter_context(closing(asyncio.new_event_loop())), folder, signs, rules)
        for lane in site.lanes:
            stack.callback(lambda lane=lane: lane.device.close())
        yield site
