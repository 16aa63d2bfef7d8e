"""A ledger of exports and imports whose values are sealed."""

import shutil

from comity._api.documents.attachments.sealing import seal_content
from comity._api.documents.inbound.figures import seal_figures
from comity._contracts.catalogue import default_versions
from tests.support.contracts import corridor
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.memory_post import AGRO, CN_SYSTEM, KZ_SYSTEM, present
from tests.support.harnesses.signed_chain import POLICY, SignedChain
from tests.support.tables.log import KEYS

PUBLIC_KEYS = {side: key.public for side, key in KEYS.items()}


def item(amount, tonnes=20, hs="843351", currency="USD"):
    return {"hs": hs, "mass_g": tonnes * 10**6, "value": {"amount": amount, "currency": currency}}


class ValuedTrade:
    def __init__(self, folder):
        self.folder = folder
        self.book = IndexedPost(default_versions()["escort"], versions=default_versions())
        self.count = 0
        (folder / "files").mkdir()
        (folder / "policy").write_bytes(POLICY)
        (folder / "key").touch(0o600)
        (folder / "key").write_bytes(KEYS["cn-gacc"].to_pem())
        self.opening = "--attachment", folder / "files", "--envelope-key", folder / "key"

    def _keep(self, envelope):
        self.last_envelope = self.folder / "files" / envelope.sha256.hex()
        self.last_envelope.write_bytes(envelope.encode())

    def exported(self, *items, **whole):
        self.count += 1
        ucr = corridor.make_ucr(self.count)
        content = self.book.content(20, **whole)
        content["goods"] = [present(content["goods"][0] | goods) for goods in items]
        content["value"] = {"amount": sum(goods["value"]["amount"] for goods in items), "currency": "USD"}
        fields = [*(f"goods/{number}/value" for number in range(len(items))), "value"]
        sealed = seal_content(ucr, content, fields, PUBLIC_KEYS)
        self._keep(sealed.envelope)
        self.book.do(
            "declaration.lodge", AGRO, ucr, {"home": "kz-kgd", "partner": "cn-gacc", "content": sealed.content}
        )
        self.book.do("declaration.register", KZ_SYSTEM, ucr, {})
        self.book.do("declaration.accept", KZ_SYSTEM, ucr, {"number": corridor.make_kz_number(self.count)})
        return ucr

    def figures(self, ucr, *items):
        figures, envelope = seal_figures(ucr, {"goods": list(items)}, PUBLIC_KEYS)
        self._keep(envelope)
        return figures

    def imported(self, ucr, *items):
        self.count += 1
        number = corridor.make_cn_number(self.count)
        self.decide("declare_import", ucr, number=number, figures=self.figures(ucr, *items))
        return number

    def decide(self, event, ucr, **payload):
        self.book.do(f"declaration.{event}", CN_SYSTEM, ucr, payload)

    def archive(self):
        """Export the ledger, and return the arguments that name it."""
        self.book.time_ms = self.book.now_ms
        shutil.rmtree(self.folder / "archive", ignore_errors=True)
        SignedChain.export_for_audit(self.book, self.folder / "archive")
        return self.folder / "archive", "--policy", self.folder / "policy"
