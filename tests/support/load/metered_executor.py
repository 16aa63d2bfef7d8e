"""Executes a key's statements, and measures what they cost a validator."""

import itertools
import time

from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import sign_statement
from comity._ledger.store.interface import batch_bytes
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from comity._nodes.validator.execution.executor import Accepted
from comity._nodes.validator.indexes import log_index
from comity._nodes.validator.ordering.blocks import encode_block
from tests.support.harnesses.validator_processes import Signer
from tests.support.load.block_executor import BlockExecutor
from tests.support.load.processes import AUTHORITIES, ORIGIN

DECLARANT = "kz/exporter"
AGENCY = "kz/inspectorate"
CARRIERS = ("kz/haulier-1", "kz/haulier-2")
SYSTEM = "kz-kgd/system"
ROLES = {DECLARANT: "declarant", AGENCY: "agency", SYSTEM: "customs.system", **dict.fromkeys(CARRIERS, "carrier")}
# These fill a certificate's statement.
LONG_GOODS = [{"hs": "1001", "description": "\U00020000" * 493}] * 16


class MeteredExecutor(BlockExecutor):
    """An executor with a few participants, which counts the bytes that it writes."""

    def __init__(self, folder):
        network = init_network(folder / "network", origin=ORIGIN, authorities=AUTHORITIES)
        super().__init__(network, folder / "ledger")
        self.now_ms = time.time_ns() // 1_000_000
        self.written_bytes = 0
        self._serials = itertools.count()
        registrar = Signer(network)
        self._keys, self._genesis_sha256 = {registrar.issuer: registrar.key}, registrar.genesis_sha256
        self._write = self.store.write
        self.store.write = self._count_and_write
        for name, role in ROLES.items():
            self._keys[name] = PrivateKey.generate()
            payload = {"roles": [role], "key": self._keys[name].public.cose_key}
            if role == "agency":
                payload["document_kinds"] = ["phytosanitary"]
            self.accept([self.sign("registry.enrol", "kz-kgd/registrar", name, payload)])

    def _count_and_write(self, batch, sync=True):
        # Each row also has a checksum, a sequence number and three lengths.
        self.written_bytes += batch_bytes(batch) + 15 * len(batch)
        self._write(batch, sync)

    def sign(self, kind, signer, subject, payload):
        fields = {"kind": kind, "iss": signer, "sub": subject, "iat_s": self.now_ms // 1000}
        return sign_statement(
            self._keys[signer],
            **fields,
            cti=next(self._serials).to_bytes(16),
            payload=payload,
            genesis_sha256=self._genesis_sha256,
        )

    def accept(self, statements):
        self.now_ms += 50
        raws = [each.raw for each in statements]
        executed = self.execution.execute(self.execution.applied + 1, encode_block("kz-kgd-1", self.now_ms, raws), 0)
        self.checks.forget(raws)
        for _, result in executed.results:
            assert isinstance(result, Accepted), result

    def finish_indexes(self):
        while self.lists.list_waiting() or self.log_index.write_deferred():
            pass

    def rebuild_s(self):
        self.store.write({log_index.AT: None})
        began_s = time.process_time()
        index = log_index.LogIndex(self.store, self.chain)
        while index.catch_up() or index.write_deferred():
            pass
        return time.process_time() - began_s


def certificate(number, **more):
    payload = {"number": f"N{number}", "partner": "cn-gacc", "holders": [DECLARANT], "mass_g": 1_000_000, **more}
    return "document.issue", AGENCY, f"phytosanitary/KZ/N{number}", payload
