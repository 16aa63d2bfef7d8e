"""Declarants who lodge many large declarations at once, and resubmit them until they are accepted."""

from comity._ledger.statement import Statement, sign_statement
from tests.simulation.clients import Errand, SimulatedClient
from tests.simulation.corridor import COUNTRIES, START_MS, participant_key
from tests.simulation.world import MS
from tests.support.load.large_declarations import large_lodging

LOOK_US = 100 * MS


class BulkSender:
    """One authority's declarant. It is enrolled before its first burst."""

    def __init__(self, client: SimulatedClient) -> None:
        self._client = client
        self._corridor = client.corridor
        self._home = client.authority
        self._partner = next(name for name in self._corridor.authorities if name != self._home)
        self._name = f"{COUNTRIES[self._home].lower()}/declarant/bulk"
        self._enrolment: Errand | None = None
        self.errands: list[Errand] = []

    def burst(self, count: int) -> None:
        client = self._client
        if self._enrolment is None:
            self._enrolment = _errand(self._corridor.told(self._name, self._enrol))
            client.send([self._enrolment])
        if client.resting:
            return
        if not self._enrolment.done:
            client.world.after(LOOK_US, lambda: self.burst(count))
            return
        numbers = range(len(self.errands), len(self.errands) + count)
        errands = [_errand(self._corridor.told(f"{self._name} {n}", lambda n=n: self._lodge(n))) for n in numbers]
        self.errands += errands
        if errands:
            client.send(errands)

    def _enrol(self) -> Statement:
        return sign_statement(
            self._corridor.registrars[self._home],
            kind="registry.enrol",
            iss=f"{self._home}/registrar",
            sub=self._name,
            iat_s=START_MS // 1000,
            cti=self._corridor.cti(self._name, self._name),
            payload={"key": participant_key(self._name).public.cose_key, "roles": ["declarant"]},
        )

    def _lodge(self, number: int) -> Statement:
        ucr, payload = large_lodging(number, self._home, self._partner)
        return sign_statement(
            participant_key(self._name),
            kind="declaration.lodge",
            iss=self._name,
            sub=ucr,
            iat_s=START_MS // 1000,
            cti=self._corridor.cti(ucr, ucr),
            payload=payload,
        )


def _errand(statement: Statement) -> Errand:
    return Errand(statement.raw, statement)
