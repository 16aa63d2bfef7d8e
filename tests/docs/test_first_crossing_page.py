"""Two administrators follow docs/guides/install.md, each in a folder of their own, on real nodes."""

import json
import random
import re
import shutil

import httpx
import pypdfium2
import pytest

from comity._ledger.algorithms import PrivateKey
from comity._nodes.cli.enrol_request import key_digits
from tests.support.manual.documented_commands import processes as processes
from tests.support.manual.operator_guides import Operator, section
from tests.support.manual.tutorial import DOCS
from tests.support.waiting import PATIENCE_S, wait_until

PAGE = "guides/install.md"
OTHER = {"Russia": "China", "China": "Russia"}
GATEWAYS = {"Russia": "http://127.0.10.1:8080", "China": "http://127.0.20.1:8080"}
SECOND_CROSSING = """
[[posts]]
code = "RU/ZABAIKALSK"
names = { ru = "Забайкальск" }
position = [49.64, 117.33]

[[posts]]
code = "CNMLX"
names = { en = "Manzhouli" }
position = [49.62, 117.35]

[[routes]]
posts = ["RU/ZABAIKALSK", "CNMLX"]
corridor_m = 300
limit_to_border_min = 60
limit_to_destination_min = 60
"""


class Administrators:
    """Types the page's blocks. What people read off a screen replaces the page's example values."""

    def __init__(self, folder, processes):
        self.sides, self.read_out, self.mrn = {}, {}, ""
        self.subnet = f"127.{random.SystemRandom().randrange(1, 255)}."  # so that the ports are free
        ports = {}
        for side, gateway in GATEWAYS.items():
            (folder / side).mkdir()
            self.sides[side] = Operator(folder / side, processes, ports)
            self.sides[side].run(f"GATEWAY={gateway.replace('127.0.', self.subnet)}")

    def caught_up(self, side):
        def is_current():
            own, other = (self.sides[each].get("/v1/status") for each in (side, OTHER[side]))
            return own["ready"] and own["final_size"] >= other["size"]

        wait_until(is_current, retry_on=httpx.TransportError)

    def follow(self, step):
        side = re.match(r"# (\w+)", step.commands)[1]
        operator, commands = self.sides[side], step.commands
        if all(each.nodes for each in self.sides.values()):
            self.caught_up(side)
        if "network agree" in commands and "--fingerprint" not in commands:
            self._receive_files(side)
        commands = re.sub(r"(?<=--fingerprint )\S+", lambda _: self.read_out[OTHER[side]], commands)
        commands = re.sub(r"(?<=MRN=)\w+", self.mrn, commands)
        commands = re.sub(r'(?<=--request )"[0-9 ]+"', lambda _: _ask_in_the_console(operator), commands)
        commands = commands.replace("127.0.", self.subnet)
        commands = re.sub(r"cp (examples/(\S+)) \.", rf"sed s/127.0./{self.subnet}/ \1 > \2", commands)
        output = operator.follow([step._replace(commands=commands)])
        if "Carry these folders" in output:
            assert not operator.nodes
            for kind in ("validator", "gateway"):
                for config in operator.folder.glob(f"*/machines/*/var/lib/comity/*/*/{kind}.toml"):
                    operator.start(config)
        if heard := re.search(r"read to the other side: +(\S+)", output):
            assert "country RU: UTC+09:00, ru" in output
            self.read_out[side] = heard[1]
        if "movement plan" in commands:
            self.mrn = re.search(r"(\w+): planned", output)[1]

    def _receive_files(self, side):
        sentence = re.search(rf"{OTHER[side]} sends (.*?`)\. ", (DOCS / PAGE).read_text())[1]
        for name in re.findall(r"`(.*?)`", sentence):
            sent = self.sides[OTHER[side]].folder / name
            assert b"PRIVATE" not in sent.read_bytes()
            shutil.copy(sent, self.sides[side].folder)


def _ask_in_the_console(operator):
    key = PrivateKey.generate().public
    request = {"participant": "ru-fts/deputy", "key": key.cose_key.hex(), "roles": ["customs.registrar"]}
    httpx.post(f"{operator.variables['GATEWAY']}/v1/enrolments", json=request, timeout=PATIENCE_S).raise_for_status()
    return f'"{key_digits(key)}"'


@pytest.mark.processes
def test_two_administrators_reach_a_verified_crossing_and_add_a_post(tmp_path, processes):
    both = Administrators(tmp_path, processes)
    for step in section(PAGE, "A network of two authorities", "Enrol", "The first crossing", "Verify"):
        both.follow(step)
    russia, china = both.sides.values()
    assert "state: discharged" in china.run("comity movement show $MRN -c cn-officer")
    china.run("comity find RU/A123BC28 --out trips -c cn-officer")
    for policy in (china.folder / "cn-gacc/policy").iterdir():
        assert "Authentic: Yes" in china.run(f"comity verify trips/$MRN.crossing --policy {policy}")
    for side in (russia, china):
        advice = [each["code"] for each in side.get("/v1/status")["conditions"] if each["severity"] == "advice"]
        assert advice == ["single_membership_key"]
    assert "quorum majority" in (china.folder / "cn-gacc/policy/cn-gacc.trust").read_text()

    russia.run("comity crossing pdf $MRN.crossing --out a.pdf")
    printed = "".join(each.get_textpage().get_text_range() for each in pypdfium2.PdfDocument(russia.folder / "a.pdf"))
    assert all(text in printed for text in ("Kani-Kurgan", "Heihe", "UTC+9", "UTC+8"))
    assert "Тасымалдау" not in printed
    doctor = russia.attempt("comity doctor --config ru-fts/machines/post/var/lib/comity/gateways/*/gateway.toml")
    assert re.search(r"corridor.*zones RU\+0900 CN\+0800", doctor.output)
    _add_a_crossing(both)
    _change_the_file(russia)


def _change_the_file(russia):
    assert russia.run("comity install plan ru-fts.toml --check") == "No changes.\n"
    assert not list(russia.folder.rglob("first-start"))
    russia.run("""sed -i 's/"reach_border", //' ru-fts.toml""")
    assert "registry.assign_steps ru/lane/exit (offer)" in russia.run("comity install apply ru-fts.toml")
    kid = PrivateKey.from_pem((russia.folder / "ru-fts/lanes/exit/participant.key").read_bytes()).public.kid
    russia.run(f"comity participant revoke ru/lane/exit --kid {kid.hex()} --reason stolen -c ru-registrar")
    result = json.loads(russia.run("comity install apply ru-fts.toml --json"))
    assert result["changes"] == []
    assert "is not enrolled again" in result["warnings"][0]
    russia.run("""sed -i '/lanes.exit/a participant = "ru/lane/other"' ru-fts.toml""")
    assert "was enrolled before" in russia.attempt("comity install apply ru-fts.toml").output


def _add_a_crossing(both):
    """The ledger is otherwise idle."""
    russia, china = both.sides.values()
    russia.run("comity governance corridor --gateway $GATEWAY --out changed.toml")
    with (russia.folder / "changed.toml").open("a") as file:
        file.write(SECOND_CROSSING)
    russia.run("comity governance propose ru-fts/2 -c ru-registrar --title Zabaikalsk --corridor changed.toml")
    both.caught_up("China")
    shown = china.run("comity governance show ru-fts/2 --gateway $GATEWAY")
    assert re.findall(r"(?m)^ +([+-] \w+)", shown) == ["+ post", "+ post", "+ route"]
    china.run("comity governance approve ru-fts/2 -c cn-registrar")
    wait_until(lambda: len(russia.get("/v1/corridor")["posts"]) == 4, retry_on=httpx.TransportError)

    plan = "comity movement plan -c ru-officer --empty --no-containers --manned --vehicle RU/B1 --carrier ru/amur-soy"
    assert "--exit-post, one of RU/KANIKURGAN, RU/ZABAIKALSK" in russia.attempt(plan).output
    mrn = json.loads(russia.run(f"{plan} --tare-kg 15000 --exit-post RU/ZABAIKALSK --json"))["subject"]
    assert "entry_post: CNMLX" in russia.run(f"comity movement show {mrn} -c ru-officer")
