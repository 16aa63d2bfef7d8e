"""Barriers and signs over HTTP, against a stand-in that checks a Digest login by RFC 7616."""

import asyncio
import hashlib
import threading
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.request import parse_http_list, parse_keqv_list

import pytest

from comity._api.bridge.drivers.command_errors import AnswerLost, BarrierFailed, LoginRefused
from comity._api.bridge.health import DeviceHealth
from comity._api.bridge.lane.core.instruction import Instruction
from comity._api.bridge.lane.devices.outputs import SupervisedBarrier, drive_sign
from tests.api.bridge.equipment_support import devices
from tests.support.commands import run_command
from tests.support.harnesses.lane_on_contracts import EXIT, LaneOnContracts, LanePost
from tests.support.lanes.single_trucks import drives_in, trip
from tests.support.waiting import wait_until

ANSWERS = {
    "PUT /ISAPI/Parking/channels/2/barrierGate": "<ResponseStatus><statusCode>1</statusCode></ResponseStatus>",
    "GET /cgi-bin/trafficSnap.cgi?action=openStrobe&channel=2&info.openType=Normal": "OK\r\n",
    "GET /light?green": "",
    "GET /light?wait": "",
    "POST /jammed": "jammed",
}
QUERIES = ("GET /ISAPI/System/deviceInfo", "GET /cgi-bin/magicBox.cgi?action=getDeviceType")


def md5(*parts):
    return hashlib.md5(":".join(parts).encode()).hexdigest()


class Camera(BaseHTTPRequestHandler):
    def do_GET(self):
        body, request = self.rfile.read(int(self.headers.get("Content-Length", 0))), f"{self.command} {self.path}"
        if not self.is_logged_in():
            self.server.refusals += "Authorization" in self.headers
            self.send_response(401)
            self.send_header("WWW-Authenticate", 'Digest realm="camera", qop="auth", nonce="4e6a"')
            self.end_headers()
            return
        if request not in QUERIES:
            self.server.commands.append(self.path)
        if self.path != "/mute":
            is_valid = self.command != "PUT" or b"<ctrlMode>open</ctrlMode></BarrierGate>" in body
            self.send_response(200 if is_valid and request in (*ANSWERS, *QUERIES) else 400)
            self.end_headers()
            self.wfile.write(ANSWERS.get(request, "").encode())

    do_PUT = do_POST = do_GET

    def is_logged_in(self):
        scheme, _, rest = self.headers.get("Authorization", "").partition(" ")
        if scheme != "Digest":
            return False
        given, secret = parse_keqv_list(parse_http_list(rest)), md5("lane", "camera", "hunter2")
        return given["response"] == md5(
            secret, "4e6a", given["nc"], given["cnonce"], "auth", md5(self.command, self.path)
        )

    def log_message(self, *_):
        pass


@pytest.fixture
def camera():
    with HTTPServer(("127.0.0.1", 0), Camera) as server:
        server.commands, server.refusals = [], 0
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server
        server.shutdown()


def settings(camera, path="", more="", user="lane", table="barrier"):
    url = f"http://127.0.0.1:{camera.server_port}{path}"
    return f'[{table}]\nurl = "{url}"\nusername = "{user}"\npassword_file = "password"\n{more}'


@pytest.mark.parametrize("preset", ["hikvision", "dahua"])
def test_check_tries_a_presets_login_and_opens_only_when_asked(camera, tmp_path, preset):
    file = tmp_path / "lane.toml"
    file.write_text('lane = "1"\n' + settings(camera, more=f'preset = "{preset}"\nchannel = 2'))
    (tmp_path / "password").write_text("wrong")
    assert "401" in run_command("bridge", "check", file, status=3).stdout
    (tmp_path / "password").write_text("hunter2")
    assert "accepts the login" in run_command("bridge", "check", file, status=0).stdout
    assert camera.commands == []
    run_command("bridge", "check", file, "--open-barrier", status=0)
    assert len(camera.commands) == 1


async def test_a_refused_login_pauses_and_alerts(camera):
    health, clock = DeviceHealth(), [0]
    barrier = SupervisedBarrier(devices(settings(camera, user="other")).barrier, health, id, lambda: clock[0])
    for clock[0], refusals in ((1, 2), (600, 2), (602, 4)):
        with pytest.raises(BarrierFailed, match='login = "digest"'):
            await barrier.open()
        assert (camera.refusals, health.is_faulty("barrier")) == (refusals, True)


async def test_another_answer_than_the_expected_one_is_a_failure(camera):
    with pytest.raises(BarrierFailed, match="lacks 'done'"):
        await devices(settings(camera, "/jammed", 'expect = "done"')).barrier.open()


@pytest.mark.parametrize("answers", [True, False])
async def test_a_lost_answer_spends_the_clearance_and_is_not_repeated(camera, tmp_path, answers):
    p, health = LanePost(), DeviceHealth()
    mrn, lane = trip(p, "started"), LaneOnContracts(p, tmp_path, EXIT)
    relay = devices(settings(camera, "/mute", f"answers = {str(answers).lower()}")).barrier
    lane.barrier.open = SupervisedBarrier(relay, health, id).open
    for _ in range(2):  # the second truck has the same plates and seals
        await drives_in(lane, mrn)
    assert (camera.commands, health.is_faulty("barrier"), lane.alert.why) == (["/mute"], answers, "already_passed")


async def test_a_sign_says_go_until_the_truck_moves(camera, tmp_path):
    p = LanePost()
    mrn, lane = trip(p, "started"), LaneOnContracts(p, tmp_path, EXIT)
    sign = devices(settings(camera, "/light?{state}", 'method = "GET"\ngo = "green"', table="sign")).sign
    driving = asyncio.create_task(drive_sign(sign, lane.lane.director.sign, DeviceHealth(), id))

    async def shows(word):
        await asyncio.to_thread(wait_until, lambda: camera.commands[-1:] == [f"/light?{word}"], lambda: word)

    await shows("wait")
    assert await drives_in(lane, mrn)
    await shows("green")
    lane.leave()
    await shows("wait")
    driving.cancel()
    with suppress(asyncio.CancelledError):
        await driving


async def test_a_lane_that_stops_leaves_its_sign_at_wait(camera):
    sign = devices(settings(camera, "/light?{state}", 'method = "GET"\ngo = "green"', table="sign")).sign
    driving = asyncio.create_task(drive_sign(sign, lambda: Instruction("go"), DeviceHealth(), id))
    await asyncio.to_thread(wait_until, lambda: camera.commands, "go")
    driving.cancel()
    await asyncio.gather(driving, return_exceptions=True)
    await asyncio.to_thread(wait_until, lambda: camera.commands[-1] == "/light?wait", "wait")


async def test_a_login_that_nobody_asked_for_does_not_count_as_tried(camera, monkeypatch):
    monkeypatch.setattr(Camera, "is_logged_in", lambda _: True)
    assert await devices(settings(camera, more='preset = "dahua"')).barrier.probe() is False


@pytest.mark.parametrize(
    ("script", "outcome"),
    [
        (["hang up"], "failed"),
        ([401, "hang up"], "uncertain"),
        ([401, 303], "uncertain"),
        ([401, 502], "uncertain"),
        ([401, 403, 401, 200], "opened"),
        ([401, 403, 401, 403], "refused"),
        ([401, "stale", 401, 200], "opened"),
        ([401, "stale", 401, "stale"], "failed"),
    ],
)
async def test_a_command_is_repeated_only_if_it_cannot_have_opened(camera, monkeypatch, script, outcome):
    answered = []

    def answer(handler):
        step = script[len(answered)]
        answered.append(step)
        if step != "hang up":
            handler.send_response(401 if step == "stale" else step)
            handler.send_header("WWW-Authenticate", f'Digest realm="camera", nonce="4e", stale={step == "stale"}')
            handler.end_headers()

    monkeypatch.setattr(Camera, "do_GET", answer)
    result = "opened"
    try:
        await devices(settings(camera, "/open", 'method = "GET"')).barrier.open()
    except BarrierFailed as error:
        result = {AnswerLost: "uncertain", LoginRefused: "refused"}.get(type(error), "failed")
    assert (result, answered) == (outcome, script)
