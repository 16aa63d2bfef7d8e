"""Puts the parts of a connector together, once a gateway has said who the participant is."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from comity._api.connect.config import ConnectorConfig, Output
from comity._api.connect.content import ContentOpener
from comity._api.connect.followers.agenda import Agenda
from comity._api.connect.followers.events import RecordEvent, is_wanted
from comity._api.connect.followers.follower import EventSink
from comity._api.connect.followers.log_follower import LogFollower
from comity._api.connect.followers.records import Records
from comity._api.connect.followers.stream_follower import StreamFollower
from comity._api.connect.followers.trip_index import TripIndex
from comity._api.connect.inputs.decider import Judge
from comity._api.connect.inputs.exports import ExportPlanner
from comity._api.connect.inputs.identity import Identifier
from comity._api.connect.inputs.inbox import Inbox
from comity._api.connect.inputs.planning import Planner
from comity._api.connect.inputs.signing import Signer
from comity._api.connect.ledger import Ledger, reads_whole_log
from comity._api.connect.links import Links
from comity._api.connect.outputs.outbox import Outbox
from comity._api.connect.outputs.rendering import Renderer
from comity._api.connect.outputs.verdicts import SentVerdicts
from comity._api.connect.store import DataMismatchError, Store
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.ucr import secret_of
from comity._api.protocol.required_versions import FREIGHT_CONTRACTS, check_required_versions, versions_in_force
from comity._api.runtime.program_metrics import export_signer
from comity._contracts.governance.record import contract_version
from comity._contracts.kernel.machine import SYSTEM
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import Participant
from comity._ledger.algorithms import PrivateKey


@dataclass(frozen=True, slots=True)
class Secrets:
    """What the files that the configuration names contain."""

    trust: bytes
    key: PrivateKey
    envelope_keys: tuple[EnvelopePrivateKey, ...] = ()


@dataclass(frozen=True, slots=True)
class Session:
    config: ConnectorConfig
    secrets: Secrets
    ledger: Ledger
    me: Participant

    @classmethod
    def open(cls, config: ConnectorConfig, secrets: Secrets) -> Session:
        """Raises the client's errors, and Untrue."""
        export_signer(config.participant, secrets.key.public.kid)
        urls = (config.gateway, *config.other_gateways)
        ledger = Ledger.open(urls, secrets.trust, config.participant, secrets.key, config.gateway_ca)
        try:
            return cls(config, secrets, ledger, ledger.participant(config.participant))
        except BaseException:
            ledger.client.close()
            raise

    def close(self) -> None:
        self.ledger.client.close()

    @property
    def reads_whole_log(self) -> bool:
        return reads_whole_log(self.me)

    @property
    def _reads(self) -> str:
        return "the whole log" if self.reads_whole_log else "its own statements"

    def routine_trouble(self) -> str:
        """Return why this participant cannot take the routine steps of its file, or nothing."""
        if self.config.routine is None or SYSTEM in self.me.roles:
            return ""
        return f"routine steps need the role {SYSTEM}, which {self.me.id} does not have"

    def verify_store(self, store: Store) -> None:
        """Raises DataMismatchError if the store was filled for another ledger or participant, or with other rights."""
        store.verify_owner(self.ledger.genesis_sha256, self.me.id)
        if (before := store.meta("reads", reads := self._reads)) != reads:
            raise DataMismatchError(f"{self.me.id} read {before}, and now reads {reads}: use a new folder for `data`")

    def claim(self, store: Store) -> None:
        """Verify a store, and bind a new one to this ledger and participant."""
        if trouble := self.routine_trouble():
            raise DataMismatchError(trouble)
        self.verify_store(store)
        store.claim(self.ledger.genesis_sha256, self.me.id)
        store.set_meta("reads", self._reads)

    def check_contract_versions(self, store: Store) -> None:
        """Raise OutdatedLedger if the ledger lacks a version that the connector's statements need."""
        if self.reads_whole_log:  # statements are tried on the state in the store, which may be behind the gateway's
            working = WorkingSet(store)
            in_force = {name: contract_version(working, name) for name in FREIGHT_CONTRACTS}
        else:
            in_force = versions_in_force(self.ledger.client.governance())
        check_required_versions(in_force)

    def follower(self, store: Store, sink: EventSink) -> LogFollower | StreamFollower:
        if self.reads_whole_log:
            return LogFollower(self.ledger.client, store, self.me.id, sink)
        return StreamFollower(self.ledger, store, self.me.id, sink)

    def wanted(self, output: Output, events: Iterable[RecordEvent], first: int) -> list[RecordEvent]:
        return [each for each in events if each.index >= first and is_wanted(output, each, self.me.authority)]

    def route(self, store: Store, events: Sequence[RecordEvent]) -> None:
        """Queue new events for the outputs, and wake the incoming messages that wait for their records."""
        for output in self.config.outputs:
            outbox = Outbox(store, output.name)
            for event in self.wanted(output, events, store.meta(f"first/{output.name}", 0)):
                outbox.put_new(event)
        links, inbox = Links(store), Inbox(store)
        for ucr, version in {(each.subject, each.version) for each in events if each.contract == "declaration"}:
            if version is not None:
                links.add_version(ucr, version)
        for key in {each.key for each in events}:
            inbox.wake(key)
        TripIndex(store).follow(events)  # routine steps may be turned on later
        if self.config.routine is not None:
            Agenda(store).follow(events)

    def _opener(self) -> ContentOpener:
        return ContentOpener(self.ledger.client, self.secrets.envelope_keys)

    def renderer(self, output: Output, store: Store) -> Renderer:
        return Renderer(
            output, self.ledger, self._opener(), CodeTables(self.config.code_tables), SentVerdicts(store, output.name)
        )

    def judge(self, store: Store) -> Judge:
        records = Records(store, self.me, self.ledger.genesis_sha256, is_complete=self.reads_whole_log)
        links, tables = Links(store), CodeTables(self.config.code_tables)
        secret = secret_of(self.secrets.key)
        exports = ExportPlanner(records, links, self._opener(), self.ledger.genesis, tables, self.ledger.client, secret)
        signer = Signer(self.ledger, records, self.secrets.key)
        identifier = Identifier(Inbox(store), [each.name for each in self.config.inputs])
        return Judge(records, Planner(records, links, exports), signer, tables, identifier)
