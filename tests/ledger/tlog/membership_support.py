"""A membership of two authorities with their registrars' keys, and helpers to test changes to it."""

from collections.abc import Callable
from dataclasses import dataclass, field
from hashlib import sha256

import pytest

from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.tlog.entry import Genesis, GenesisAuthority, GenesisValidator
from comity._ledger.tlog.membership import (
    MembershipChange,
    MembershipRegister,
    Step,
    StepAction,
    add_step,
)
from comity._ledger.tlog.note import COSIGNATURE_V1, NoteSigner, VerifierKey, format_vkey
from comity._ledger.tlog.signed_changes import (
    sign_change,
)


def vkey(name: str, signer: NoteSigner) -> str:
    return format_vkey(VerifierKey(name, COSIGNATURE_V1, signer.public_key))


@dataclass
class Two:
    """Two authorities, two validators each, and the keys of their registrars."""

    origin: str = "comity.example/test"
    alg: int = EDDSA
    registrars: dict[str, PrivateKey] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self.registrars = {name: PrivateKey.generate(self.alg) for name in ("kz-kgd", "cn-gacc")}
        self.signers = {f"{name}-{number}": NoteSigner.generate() for name in self.registrars for number in (1, 2)}
        self.genesis = Genesis(
            origin=self.origin,
            time_ms=1,
            authorities=tuple(
                GenesisAuthority(
                    name=name,
                    country=name[:2].upper(),
                    log_key=NoteSigner.generate().public_key,
                    ca_sha256=sha256(name.encode()).digest(),
                    registrar_id=f"{name}/registrar",
                    registrar_key=key.public.cose_key,
                    validators=tuple(
                        GenesisValidator(f"{name}-{number}", self.signers[f"{name}-{number}"].public_key)
                        for number in (1, 2)
                    ),
                )
                for name, key in self.registrars.items()
            ),
            parameters={},
            contracts={"registry": 1},
        )
        self.register = MembershipRegister.of_genesis(self.genesis)

    def add(self, name: str, party: str = "kz-kgd", address: str = "10.0.0.3:7000") -> Step:
        return add_step(name, party, address, vkey(name, NoteSigner.generate()))

    def sign(self, change: MembershipChange, *names: str) -> bytes:
        data = change.text().encode()
        for name in names or self.registrars:
            data = sign_change(data, self.registrars[name], self.genesis)
        return data


def remove(name: str) -> Step:
    return Step(StepAction.REMOVE, name)


def refused(call: Callable[[], object]) -> str:
    with pytest.raises((Untrue, Malformed)) as error:
        call()
    return error.value.code
