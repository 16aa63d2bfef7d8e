"""A border on real processes with production settings, whose participants use the SDK."""

from contextlib import ExitStack, asynccontextmanager

from comity._ledger.algorithms import PrivateKey
from comity._nodes.setup.provisioning.rehearsal_network import document_statements
from comity.client import connect
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import TripScript, present
from tests.support.harnesses.validator_processes import gateway_of, running
from tests.support.nodes.cast import Cast


class LiveBorder(TripScript):
    """Sends trips to a real network. `deputies` says who signs an event instead of the usual signer."""

    def __init__(self, processes, urls, stack):
        super().__init__()
        self._connections = {}
        self._stack = stack
        self.urls = urls
        self.keys = Cast(processes).keys
        self.trust = {each.name[:2]: each.policy.with_suffix(".trust") for each in processes.network.authorities}
        self.deputies = {}
        for authority, kind, subject, payload in document_statements(processes.network):
            self.do(kind, f"{authority}/registrar", subject, payload)
        for name, (_, roles) in c.CAST.items():
            self.enrol(name, *roles)

    def of(self, who):
        key = self.keys[who]
        if key.public.kid not in self._connections:
            connection = connect(self.urls[who[:2]], participant=who, key=key, trust=self.trust[who[:2]])
            self._connections[key.public.kid] = self._stack.enter_context(connection)
        return self._connections[key.public.kid]

    def enrol(self, name, *roles):
        self.keys[name] = PrivateKey.generate()
        registrar = "cn-gacc/registrar" if name.startswith("cn") else "kz-kgd/registrar"
        self.do(
            "registry.enrol",
            registrar,
            name,
            c.with_steps({"key": self.keys[name].public.cose_key, "roles": list(roles)}),
        )

    def say(self, event, who, subject, payload=None):
        kind = event if "." in event else f"escort.{event}"
        named = {"version": 1} if kind == "declaration.release" else {}
        in_the_open = {"in_the_open": True} if kind == "declaration.lodge" else {}
        fields = present(payload or {}) | named | in_the_open
        result = self.of(self.deputies.get(event, who)).submit(kind, subject, fields)
        return result.state

    do = say


@asynccontextmanager
async def production_network(folder):
    """Yield the arguments of a `LiveBorder`."""
    async with (
        running(folder, validators_per_authority=1, documents=True) as processes,
        gateway_of(processes, "kz-kgd") as kazakh,
        gateway_of(processes, "cn-gacc") as chinese,
    ):
        with ExitStack() as stack:
            yield processes, {"kz": kazakh, "cn": chinese}, stack
