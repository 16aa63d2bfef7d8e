"""The guides for programmers, followed on a practice network with the installed packages and generated clients."""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import time
from pathlib import Path

import cddl_verifier
import pytest

from tests.support.manual.go_client import build_go_client
from tests.support.manual.tutorial import DOCS, is_shown, practice_network, steps
from tests.support.paths import ROOT
from tests.support.releases import installed, installed_typescript
from tests.support.waiting import PATIENCE_S, scaled

BLOCK = re.compile(r"(?s)```(\w+)\n(.*?)```\n(?:\n```output\n(.*?)```)?")
TSC = "npx tsc --strict --module nodenext --types node"
EXAMPLES = {"python.md": "crossing.py", "typescript.md": "crossing.mts"}


def blocks(page):
    """Return the language, the text and the shown output of each block."""
    return BLOCK.findall((DOCS / "guides" / page).read_text(encoding="utf-8"))


class Reader:
    def __init__(self, folder, terminals):
        self.folder, self.terminals = folder, terminals
        self.environment = os.environ | dict(zip(("GATEWAY", "GATEWAY_CN"), terminals.gateways, strict=True))
        self.environment["PATH"] = f"{folder}/env/bin:{Path(sys.executable).parent}:{os.environ['PATH']}"

    def run(self, script, status=0):
        where = {"cwd": self.folder, "env": self.environment, "timeout": scaled(2 * PATIENCE_S)}
        done = subprocess.run(["bash", "-euc", script], capture_output=True, text=True, **where)
        assert done.returncode == status, (script, done.stdout[-3000:], done.stderr[-3000:])
        return done.stdout

    def issue_documents(self):
        """Follow the part of the guide on permits to which the Python page sends its reader."""
        for _, text, _ in blocks("permits.md"):
            if re.search("comity document (issue|recognise)", text):
                self.terminals.run(text)

    def follow(self, page, suffix, runner):
        """Save each program, and run each block that shows its output. Return the programs' names."""
        names = []
        for language, text, shown in blocks(page):
            if language in ("python", "ts"):
                names.append(f"program_{len(names)}{suffix}" if names else f"declare{suffix}")
                (self.folder / names[-1]).write_text(text)
                text = runner.format(name=Path(names[-1]).stem)
            elif language == "sh" and " -c " in text:
                if "release WHEAT-8" in text:
                    self.issue_documents()
                self.terminals.run(text)
            if shown:
                printed = self.run(text)
                assert re.fullmatch(re.escape(shown).replace("…", ".*"), printed), printed
        return names


@pytest.fixture(scope="module")
def reader(tmp_path_factory, full_size):
    folder = tmp_path_factory.mktemp("programmer")
    wheel = installed.build("wheel", ROOT, folder / "dist")
    installed.pip(
        installed.empty_environment(folder / "env", "client", "formats"), "install", f"{wheel}[client,formats]"
    )
    installed_typescript.project(folder)
    with practice_network(folder, full_size) as terminals:
        terminals.run("".join(text for _, text, _ in blocks("python.md") if "cp $PEOPLE" in text))
        yield Reader(folder, terminals)


@pytest.mark.parametrize(("page", "name"), EXAMPLES.items())
def test_the_page_shows_the_whole_crossing_in_30_lines(page, name):
    program = (DOCS / "examples" / name).read_text()
    assert program in [text for _, text, _ in blocks(page)]
    assert len(program.splitlines()) <= 30
    assert max(map(len, program.splitlines())) <= 120


def test_the_page_shows_a_trucks_program_in_20_lines():
    (program,) = (text for _, text, _ in blocks("python.md") if "outbox=" in text)
    assert len(program.splitlines()) <= 20


@pytest.mark.processes
def test_the_python_page_runs_and_passes_the_type_checker(reader):
    names = reader.follow("python.md", ".py", "python {name}.py")
    reader.terminals.run("comity export archive -c kz-auditor\n")
    archived = b"".join(each.read_bytes() for each in (reader.folder / "archive").rglob("*") if each.is_file())
    assert b"KZ26-PY-1" in archived
    assert b"WHEAT-8" in archived
    assert b"Emin Noodle Works" not in archived
    assert b"Emin Starch Works" not in archived
    crossing = (reader.folder / "examples/crossing.py").read_text()
    misspelt = crossing.replace("tare_g", "tara_g").replace('"class"', '"klass"').replace(".open_findings", ".open")
    (reader.folder / "misspelt.py").write_text(misspelt)
    mypy = f"{shlex.quote(sys.executable)} -m mypy --strict --python-executable env/bin/python"
    errors = re.findall(r"(?m)^(\S+):\d+: error: (.*)", reader.run(f"{mypy} misspelt.py {' '.join(names)}", status=1))
    assert {name for name, _ in errors} == {"misspelt.py"}
    assert all(f'"{word}"' in str(errors) for word in ("tara_g", "klass", "open"))
    certificate = (reader.folder / "python.crossing").read_bytes()
    assert cddl_verifier.validate(
        reader.folder / "examples/certificate.cddl", certificate, root_type="certificate"
    ).valid


@pytest.mark.processes
def test_the_typescript_page_runs_and_passes_the_type_checker(reader):
    reader.follow("typescript.md", ".mts", TSC + " {name}.mts && node {name}.mjs")
    crossing = (reader.folder / "examples/crossing.mts").read_text()
    (reader.folder / "misspelt.mts").write_text(crossing.replace("tare_g", "tara_g").replace(".open_findings", ".open"))
    errors = reader.run(f"{TSC} misspelt.mts", status=2)
    assert {line.partition("(")[0] for line in errors.splitlines()} == {"misspelt.mts"}
    assert all(f"'{word}'" in errors for word in ("tara_g", "open"))


# Optimising the large generated package costs more than it saves in so short a run.
GO_BUILD = "GOGC=400 go build -gcflags='./...=-N -l -dwarf=false' -ldflags=-w"


@pytest.fixture(scope="module")
def generated(reader):
    if not all(map(shutil.which, ("go", "java", "mvn"))):
        pytest.skip("the generated clients need Go, Java and Maven")
    shutil.copytree(ROOT / "tests/interop/openapi/readers", reader.folder, dirs_exist_ok=True)
    (commands,) = (text for _, text, _ in blocks("other-languages.md") if "openapi-generator-cli" in text)
    reader.environment["JAVA_TOOL_OPTIONS"] = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
    reader.run(commands)
    return reader


@pytest.mark.processes
def test_generated_clients_compile_and_read_a_real_movement(generated):
    generated.run(f"{TSC} read.mts && {GO_BUILD} -o read-go ./read")
    token = "TOKEN=$(comity token --gateway $GATEWAY --as kz-kgd/officer --key kz-officer.key)"
    expected = generated.run("python read.py")
    mrn, planned_ms = expected.split()
    assert int(planned_ms) > 2**32
    for program in ("node read.mjs", "./read-go"):
        assert generated.run(f"{token} {program} {mrn}") == expected


def truck_under_way(reader, serial, algorithm="eddsa"):
    """Return the MRN of a new truck's trip. Its key and a position are in files named after the serial."""
    fix = {"at_ms": int(time.time() + 2) * 1000, "latitude_udeg": 46672000, "longitude_udeg": 82735000}
    (reader.folder / f"{serial}.json").write_text(json.dumps({"fix": fix}))
    printed = reader.terminals.run(f"""comity keys new {serial}.key --alg {algorithm} >&2
        comity enrol --participant kz/truck/t-{serial} --public-key {serial}.key.pub --role truck -c kz-registrar >&2
        MRN=$(comity movement plan --truck kz/truck/t-{serial} --vehicle KZ/{serial}CUR18 --tare 15t --empty \\
          --carrier kz/zhetysu-trans -c kz-officer --json | jq -r .subject)
        comity movement start $MRN -c kz-officer >&2
        echo $MRN
""")
    return printed.split()[-1]


def has_position(reader, mrn):
    return "position" in reader.terminals.run(f"comity movement history {mrn} --positions -c kz-officer\n")


@pytest.mark.processes
@pytest.mark.parametrize(
    ("serial", "build", "program"),
    [
        (911, f"{GO_BUILD} -o append-go ./append", "./append-go"),
        (
            912,
            "mvn --quiet -f gateway-java/pom.xml compile dependency:copy-dependencies",
            "java -cp 'gateway-java/target/classes:gateway-java/target/dependency/*' Append.java",
        ),
    ],
    ids=["go", "java"],
)
def test_a_generated_client_appends_an_event_and_fetches_a_certificate(generated, serial, build, program):
    generated.run(build)
    mrn = truck_under_way(generated, serial)
    truck = f"--as kz/truck/t-{serial} --key {serial}.key"
    generated.run(
        f"comity sign --kind escort.position --about {mrn} --payload {serial}.json --ledger kz-kgd.trust {truck} "
        f"--out {serial}.cose"
    )
    token = "TOKEN=$(comity token --gateway $GATEWAY --as kz/zhetysu-trans --key carrier.key)"

    printed = generated.run(f"{token} {program} {mrn} {serial}.cose {serial}.crossing")

    assert printed.split() == [mrn]
    assert has_position(generated, mrn)
    generated.run(f"comity verify {serial}.crossing --policy kz-kgd.trust --require authentic")


@pytest.fixture(scope="module")
def go_client(reader):
    """Return the start of a command line, to which the participant's variables and `./client` are added."""
    (reader.folder / "go-client").mkdir()
    build_go_client(reader.folder / "go-client")
    genesis = reader.run("curl -fsS $GATEWAY/v1/status | jq -r .genesis_sha256").strip()
    return f"cd go-client; GENESIS_SHA256={genesis}"


@pytest.mark.processes
def test_the_go_client_sends_what_it_signed_before_it_was_stopped(reader, go_client):
    mrn = truck_under_way(reader, 913, "es256")
    truck = f"{go_client} PARTICIPANT=kz/truck/t-913 KEY=../913.key"
    reader.run(f"{truck} GATEWAY=unreachable: timeout 2 ./client send escort.position {mrn} ../913.json", status=124)
    assert not has_position(reader, mrn)

    printed = reader.run(f"{truck} ./client send")

    assert json.loads(printed)["state"] == "final"
    assert has_position(reader, mrn)
    assert reader.run(f"{truck} ./client send") == ""


@pytest.mark.processes
def test_the_go_client_collects_each_certificate_once(reader, go_client):
    def collect():
        carrier = f"{go_client} PARTICIPANT=kz/zhetysu-trans KEY=../carrier.key"
        return reader.run(f"{carrier} timeout {scaled(8)} ./client collect", status=124).split()

    first, second = collect(), collect()

    assert first
    assert not {*first} & {*second}
    reader.run("comity verify go-client/certificates/*.crossing --policy kz-kgd.trust --require authentic")


@pytest.mark.processes
def test_curl_reads_a_record_with_a_token(reader):
    (step,) = (each for each in steps(DOCS / "guides/other-languages.md") if "comity token" in each.commands)
    assert is_shown(reader.terminals.run(f"{step.commands}echo\n"), step.shown)
