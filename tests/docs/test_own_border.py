"""One command founds another corridor, and a rule of one's own needs no change to Comity."""

import json
import re
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from tests.support.manual.tutorial import DOCS, terminals

PAGE = DOCS / "start" / "own-border.md"
HEAVY_TRUCK = """
for truck in 042:42t 044:44t 045:45t; do
  comity movement plan --empty --vehicle KZ/${truck%:*}ABC18 --manned --tare ${truck#*:} \\
    --carrier kz/zhetysu-trans -c kz-officer
  comity movement start ${truck%:*}ABC18 -c kz-officer
  comity movement read ${truck%:*}ABC18 --mass ${truck#*:} -c kz-gate
done
"""


def test_the_readme_shows_the_program_which_has_at_most_25_lines():
    program = (DOCS / "examples/first_truck.py").read_text()
    assert f"```python\n{program}```" in (DOCS.parent / "README.md").read_text(encoding="utf-8")
    assert len([line for line in program.splitlines() if line.strip()]) <= 25


@pytest.mark.processes
def test_an_unmanned_truck_crosses_a_new_corridor(tmp_path):
    with terminals(tmp_path, PAGE) as reader:
        reader.run("comity examples\n")
        reader.follow(PAGE)

        assert "cn-auditor" in reader.run("comity context list\n")
        assert reader.stop_network() == 0


@contextmanager
def lane():
    """Yield the address of a lane's listener, and the messages that it gets."""
    messages = []

    class Listener(BaseHTTPRequestHandler):
        def do_POST(self):
            messages.append((self.path, json.loads(self.rfile.read(int(self.headers["content-length"])))))
            self.send_response(204)
            self.end_headers()

    with HTTPServer(("127.0.0.1", 0), Listener) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"127.0.0.1:{server.server_port}", messages
        server.shutdown()


@pytest.mark.processes
def test_the_limit_answers_no_for_45_tonnes(tmp_path):
    with terminals(tmp_path) as reader, lane() as (address, messages):
        reader.run(f"{HEAVY_TRUCK}python docs/examples/mass_limit.py $COMITY_CONTEXTS/kz-system.toml {address}\n")

    reader_name = re.search(r'name = "(\w+)", kind = "message"', PAGE.read_text())[1]
    assert {path for path, _ in messages} == {f"/{reader_name}"}
    assert {each["plate"]: each["answer"] for _, each in messages} == {"KZ/042ABC18": "yes", "KZ/045ABC18": "no"}
