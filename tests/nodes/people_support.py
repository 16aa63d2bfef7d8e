"""Signs statements on a running test network, as its officers, its registrars and a declarant."""

import secrets
import time
from typing import Any

from comity._api.client.http import Client, TokenSigner
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.statement import sign_statement
from comity._nodes.setup.provisioning.rehearsal_network import Network
from tests.support.contracts import corridor as c
from tests.support.harnesses.validator_processes import ORIGIN, required_binding

DECLARANT = "kz/declarant/agro"


class People:
    """Who signs: officers and registrars of both sides with the keys that the network made, and a declarant."""

    def __init__(self, network: Network) -> None:
        self.keys = {
            f"{authority.name}/{role}": PrivateKey.from_pem(authority.key(role).read_bytes())
            for authority in network.authorities
            for role in ("registrar", "officer")
        }
        self.keys[DECLARANT] = PrivateKey.generate(EDDSA)
        self.genesis_sha256 = required_binding(network)
        self._authorities = {f"http://{each.http_address}": each.authority for each in network.gateways}

    def client(self, url: str, name: str) -> Client:
        return Client(url, signer=self.tokens(url, name))

    def tokens(self, url: str, name: str) -> TokenSigner:
        return TokenSigner(self.keys[name], participant=name, origin=ORIGIN, authority=self._authorities[url])

    def say(self, client: Client, kind: str, issuer: str, subject: str, payload: dict[str, Any]) -> None:
        statement = sign_statement(
            self.keys[issuer],
            kind=kind,
            iss=issuer,
            sub=subject,
            iat_s=int(time.time()),
            cti=secrets.token_bytes(16),
            payload=payload,
            genesis_sha256=self.genesis_sha256,
        )
        client.submit(statement.raw, wait="final")

    def enrol(self, client: Client, name: str, registrar: str, role: str) -> None:
        payload = c.with_steps({"key": self.keys[name].public.cose_key, "roles": [role]})
        self.say(client, "registry.enrol", registrar, name, payload)
