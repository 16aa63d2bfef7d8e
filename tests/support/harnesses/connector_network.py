"""Real processes of one validator and one gateway on each side, for tests of connectors and SDKs.

The usual participants are enrolled. Each connector gets a folder of its own.

    def test_a_lodged_declaration_can_be_read(tmp_path):
        with ConnectorNetwork(tmp_path).running() as network:
            network.say("declaration.lodge", TRADER, c.UCR, {"home": KZ, "partner": CN, "content": c.content()})

            assert network.kinds(c.UCR) == ["lodge"]
"""

import json
import secrets
import time
from contextlib import contextmanager

import httpx

from comity._api.client.http import Client, TokenSigner
from comity._ledger.binding import genesis_sha256_of
from comity._ledger.keys.loader import private_key
from comity._ledger.statement import sign_statement
from comity._nodes.demo.processes import NodeProcess, NodeProcesses, comity_command
from comity._nodes.setup.provisioning.rehearsal_network import contracts_of, document_statements, init_network
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.contracts.tales import key_of
from tests.support.harnesses.validator_processes import AUTHORITIES, ORIGIN
from tests.support.paths import ROOT
from tests.support.waiting import PATIENCE_S, wait_until

KZ, CN = "kz-kgd", "cn-gacc"
TRADER = "kz/declarant/agro"
EXAMPLES = ROOT / "docs" / "examples"
BASIS = 'legal_basis = { agreement = "Smart Customs pilot", article = "4", effective = 2025-07-01 }'


def responds(url):
    try:
        return httpx.get(url, trust_env=False, timeout=PATIENCE_S).status_code == 200
    except httpx.TransportError:
        return False


def side_of(who):
    return KZ if who.startswith("kz") else CN


class ConnectorNetwork:
    def __init__(self, folder, contracts=(), **parameters):
        self.folder = folder
        self.network = init_network(
            folder / "network",
            origin=ORIGIN,
            authorities=AUTHORITIES,
            validators_per_authority=1,
            contracts=contracts_of(contracts),
            documents=True,
            parameters=parameters or None,
        )
        self.ledger = genesis_sha256_of(self.network.genesis.read_bytes())
        self.urls = {each.authority: f"http://{each.http_address}" for each in self.network.gateways}
        self._clients = {}
        self._serial = 100

    @contextmanager
    def running(self, *, enrolled=True):
        nodes = [("validator", each) for each in self.network.validators]
        nodes += [("gateway", each) for each in self.network.gateways]
        started = [
            NodeProcess(each.name, comity_command(kind, "run", "--config", str(each.config)), self.folder / each.name)
            for kind, each in nodes
        ]
        with NodeProcesses(started) as processes:
            processes.start()
            wait_until(lambda: all(responds(f"http://{each.http_address}/readyz") for _, each in nodes), "the network")
            if enrolled:
                self._enrol()
            try:
                yield self
            finally:
                for client in self._clients.values():
                    client.close()

    def _enrol(self):
        raws = [
            self.sign(kind, f"{side}/registrar", sub, payload)
            for side, kind, sub, payload in document_statements(self.network)
        ]
        for who, (_, roles) in c.CAST.items():
            payload = {
                "key": private_key(self.key(who)).public.cose_key,
                "roles": list(roles),
            }
            raws.append(self.sign("registry.enrol", f"{side_of(who)}/registrar", who, c.with_steps(payload)))
        receipts = self.client(f"{KZ}/system").submit_many(raws, wait="final")
        assert all(getattr(each, "final", False) for each in receipts), receipts
        self.seen_everywhere(max(each.index for each in receipts))

    def key(self, who):
        side, _, role = who.partition("/")
        if side in self.urls:
            return self.folder / "network" / "authorities" / side / f"{role}.key"
        path = self.folder / f"{who.replace('/', '_')}.key"
        if not path.exists():
            path.touch(0o600)
            path.write_bytes(key_of(who).to_pem())
        return path

    def trust(self, side):
        return self.folder / "network" / "policy" / f"{side}.trust"

    def client(self, who):
        if who not in self._clients:
            signer = TokenSigner(private_key(self.key(who)), participant=who, origin=ORIGIN, authority=side_of(who))
            self._clients[who] = Client(self.urls[side_of(who)], signer=signer)
        return self._clients[who]

    def sign(self, kind, who, subject, payload):
        key, now_s, cti = private_key(self.key(who)), int(time.time()), secrets.token_bytes(16)
        return sign_statement(
            key, kind=kind, iss=who, sub=subject, iat_s=now_s, cti=cti, payload=payload, genesis_sha256=self.ledger
        ).raw

    def say(self, kind, who, subject, payload=None):
        receipt = self.client(who).submit(self.sign(kind, who, subject, payload or {}), wait="final")
        self.seen_everywhere(receipt.index)
        return receipt

    def size(self, side=KZ):
        return int(self.client(f"{side}/system").checkpoint().split(b"\n")[1])

    def seen_everywhere(self, index):
        wait_until(lambda: all(self.size(side) > index for side in self.urls), f"entry {index} at both gateways")

    def record(self, ucr):
        return self.client(f"{KZ}/system").declaration(ucr)["record"]

    def kinds(self, subject):
        events = self.client(f"{KZ}/system").events(subject=subject, until=self.size())
        return [event.kind.partition(".")[2] for event in events]

    def numbers(self):
        """Return a UCR, a Kazakh and a Chinese number that no other test has."""
        self._serial += 1
        today = time.gmtime()
        kazakh = f"57301/{time.strftime('%d%m%y', today)}/{self._serial:07}"
        return f"KZ-TEST-{self._serial}", kazakh, f"9405{today.tm_year}1{self._serial:09}"

    def lodged(self, **content):
        ucr, *numbers = self.numbers()
        self.say("declaration.lodge", TRADER, ucr, {"home": KZ, "partner": CN, "content": c.content(**content)})
        return ucr, *numbers

    def trip(self, serial, last, **plan):
        """Take a truck with a declaration of its own up to the event `last`, and return its MRN."""
        box, mrn, seal = c.make_container(serial), c.make_mrn(serial), f"HS{serial:08}"
        ucr, number, chinese_number = self.lodged(containers=[box])
        numbers = {"accept": {"number": number}, "recognise": {"number": chinese_number}}
        for event, who, payload in c.NAMED_DECLARATION_STEPS[1:]:
            self.say(f"declaration.{event}", who, ucr, payload | numbers.get(event, {}))
        for _, event, who, given in c.ESCORT_STEPS:
            seals = [{"id": seal, "class": "H", "container": box}] if event == "seal" else c.readings(seal)
            own = {
                "declarations": [ucr],
                "containers": [box],
                "seals": seals,
                "truck": f"kz/truck/t-00{1 + serial % 2}",
            }
            own |= {"vehicle": f"fleet/BKT-{serial}", **plan}
            payload = {name: own.get(name, value) for name, value in given.items() if name != "fix"}
            if event != "position":
                self.say(f"escort.{event}", own["truck"] if "truck" in who else who, mrn, payload)
            if event == last:
                break
        return mrn

    def connector(self, folder, who, tables, *, keys=False, settings=""):
        return ConnectorFolder(self, folder, who, tables, keys, settings)


class ConnectorFolder:
    """Has the folders `in` and `out`, and the file with these tables."""

    def __init__(self, world, folder, who, tables, keys, settings):
        self.folder, self.config = folder, folder / "connect.toml"
        for name in ("in", "out"):
            (folder / name).mkdir(parents=True, exist_ok=True)
        side = side_of(who)
        envelope_keys = f'envelope_keys = ["{world.key(f"{side}/envelope")}"]' if keys else ""
        self.config.write_text(
            f'gateway = "{world.urls[side]}"\npolicy = "{world.trust(side)}"\nparticipant = "{who}"\n'
            f'key = "{world.key(who)}"\ndata = "data"\npoll_ms = 50\n{envelope_keys}\n{settings}\n{tables}',
            encoding="utf-8",
        )

    def command(self, name, *arguments, status=0):
        return run_command("connect", name, str(self.config), *arguments, status=status)

    def once(self, status=0):
        """Run until idle, and return the status of each channel."""
        found = json.loads(self.command("run", "--once", "--json", status=status).stdout)
        return {each["name"]: each for each in found["channels"]}

    def drop(self, name, message):
        data = message if isinstance(message, bytes) else json.dumps(message).encode()
        (self.folder / "in" / name).write_bytes(data)

    def take(self, folder="out"):
        """Consume the delivered files, in the order of their names."""
        files = sorted((self.folder / folder).glob("[!.]*"))
        found = [each.read_bytes() for each in files]
        for each in files:
            each.unlink()
        return found

    def dead_letters(self, channel):
        notes = (
            json.loads(each.read_bytes())
            for each in (self.folder / "data/dead-letters" / channel).glob("*.reason.json")
        )
        return {note["message"].partition("-")[2]: note["reason"] for note in notes}

    @contextmanager
    def in_background(self):
        process = NodeProcess("connector", comity_command("connect", "run", str(self.config)), self.folder / "log")
        with NodeProcesses([process]) as processes:
            processes.start()
            yield process
            assert processes.stop() == {"connector": 0}, process.log_tail()
