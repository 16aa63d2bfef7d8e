"""In-memory founding parts of authorities, including one with public test keys for a golden file."""

import datetime
from functools import cache

from comity._ledger.tlog.membership import Member, Role
from comity._ledger.tlog.note import NoteSigner, decode_base64
from comity._nodes.config.founding_parameters import with_required_values
from comity._nodes.setup.provisioning.founding_documents import AuthorityPart, NetworkTerms, sign_part
from comity._nodes.setup.provisioning.rehearsal_network import AuthorityKeys
from comity._nodes.validator.transport.certificates import certificate_der, create_authority
from tests.support.ledger import corridor
from tests.support.paths import TESTS

GOLDEN = TESTS / "nodes" / "golden.part"
_CONTRACTS = {"declaration": 1, "escort": 2, "governance": 2, "registry": 2}
TERMS = NetworkTerms(corridor.ORIGIN, corridor.TIME_S * 1000, _CONTRACTS, with_required_values({"offer_lapse_s": 3600}))
COUNTRIES = {"kz-kgd": "KZ", "cn-gacc": "CN", "kg-gts": "KG"}


class Side:
    """An authority's part and all the keys that sign it."""

    def __init__(self, name: str, country: str, host: str, validators: int = 2) -> None:
        keys = AuthorityKeys.generate(name, country, validators)
        self.keys = keys
        registrar = keys.role_keys["registrar"]
        members = [
            Member(each, name, Role.OBSERVER, f"{host}:{7000 + number}", key.public_key)
            for number, (each, key) in enumerate(keys.cosigner_keys.items())
        ]
        ca = certificate_der(keys.ca.certificate_pem)
        self.part = AuthorityPart(name, country, ca, keys.log_key.public_key, registrar.public.material, tuple(members))
        self.signers = [keys.log_key.sign, registrar.sign, *(key.sign for key in keys.cosigner_keys.values())]

    @property
    def file(self) -> bytes:
        return sign_part(self.part, self.signers)


@cache
def side(name: str) -> Side:
    """The same one every time, of the authorities that tests have."""
    return Side(name, COUNTRIES[name], f"{COUNTRIES[name].lower()}.example")


def golden() -> bytes:
    """A part with keys that are the hashes of their names. Its CA certificate, which nothing can make again, is that of
    the file.
    """
    if GOLDEN.exists():
        ca = decode_base64(GOLDEN.read_text().split("\n")[2].removeprefix("ca "), "CA certificate")
    else:
        now = datetime.datetime.fromtimestamp(corridor.TIME_S, datetime.UTC)
        ca = certificate_der(create_authority("kz-kgd", "KZ", now).certificate_pem)
    log, registrar = corridor.LOG_KEYS["kz"], NoteSigner(corridor.seed("kz-kgd/registrar"))
    cosigners = {name: corridor.COSIGNERS[name] for name in ("kz-kgd-1", "kz-kgd-2")}
    members = [
        Member(name, "kz-kgd", Role.OBSERVER, f"203.0.113.{number}:7000", key.public_key)
        for number, (name, key) in enumerate(cosigners.items(), start=11)
    ]
    part = AuthorityPart("kz-kgd", "KZ", ca, log.public_key, registrar.public_key, tuple(members))
    return sign_part(part, [log.sign, registrar.sign, *(key.sign for key in cosigners.values())])


if __name__ == "__main__":
    GOLDEN.write_bytes(golden())
