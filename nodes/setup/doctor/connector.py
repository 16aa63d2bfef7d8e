"""The checks of `comity connect check`. They send and take no message, and create nothing."""

import os
import sqlite3
import ssl
from collections.abc import Iterator
from contextlib import ExitStack, closing
from pathlib import Path

from comity._api.bridge.check_result import BridgeCheckResult as Result
from comity._api.client.error_kinds import is_retryable, unknown_ca_hint
from comity._api.client.errors import ClientError, NotFound
from comity._api.client.http import Client
from comity._api.client.planning import corridor_in_force
from comity._api.connect.config import (
    CERTIFICATE_FILE,
    CLOUDEVENTS,
    Amqp,
    ConnectorConfig,
    Folder,
    Input,
    Listener,
    Routine,
    Tables,
    Webhook,
)
from comity._api.connect.session import Secrets, Session
from comity._api.connect.store import FILE_NAME, DataMismatchError, Store
from comity._api.connect.transports import amqp as _amqp
from comity._api.connect.transports.webhooks import WebhookSender
from comity._api.protocol.required_versions import refusal_text, versions_in_force
from comity._api.runtime.listeners import bind_listeners, close_listeners
from comity._api.tables.database import TablesDatabase
from comity._contracts.catalogue import contract_of
from comity._contracts.escort.base.guards import place_of
from comity._contracts.escort.lane_steps import LANE_STEPS
from comity._contracts.kernel.machine import OFFICER, SYSTEM, TERMINAL, kind_parts
from comity._contracts.payloads import SCHEMAS
from comity._contracts.queries.terminal_gaps import terminal_gap
from comity._contracts.registry.record import REVOKED
from comity._contracts.registry.terminal_steps import CUSTOMS_STEPS
from comity._ledger.atomic_files import lock_exclusively
from comity._ledger.errors import LedgerError
from comity._ledger.paths import exists, is_dir
from comity._nodes.config.connect import IMPORT_KINDS, kinds_line

# Fields that a message brings along without a path for them.
_IMPLIED_FIELDS = ("number", "version")


def check_connector(config: ConnectorConfig, secrets: Secrets) -> list[Result]:
    results = [_creatable("data", config.data), _creatable("dead letters", config.dead_letters)]
    results += _ledger(config, secrets)
    results += (_transport(f"out.{each.name}", each.transport, min(each.kinds)) for each in config.outputs)
    results += (_transport(f"in.{each.name}", each.transport) for each in config.inputs)
    results += (result for each in config.inputs for result in _signed_kinds(each))
    results += (_openings(each.name, each.openings) for each in config.inputs if each.openings is not None)
    results += _ports(config)
    if config.tables is not None:
        results.append(_tables(config.tables, config.tables_file))
    return results


def _tables(tables: Tables, path: Path) -> Result:
    from comity._api.tables.postgres import PostgresCopy, writer_name

    what = f"tables: {path}"
    try:
        with ExitStack() as stack:
            database = stack.enter_context(closing(TablesDatabase(path, read_only=True))) if exists(path) else None
            if tables.postgres:
                what = "tables: PostgreSQL"
                with closing(PostgresCopy(tables.postgres, tables.schema, writer_name(path))) as copy:
                    copy.check(database)
    except (OSError, LedgerError) as error:
        return Result(what, str(error), unavailable=isinstance(error, OSError))
    return Result(what)


def _signed_kinds(source: Input) -> Iterator[Result]:
    yield Result(f"in.{source.name}: signs only {', '.join(sorted(source.kinds))}")
    if source.has_implied_kinds and not source.kinds >= IMPORT_KINDS:
        line = kinds_line(source.kinds | IMPORT_KINDS)
        yield Result(f"in.{source.name}: if your customs system puts import declarations or receipts there, add {line}")


def _openings(name: str, folder: Path) -> Result:
    return Result(f"in.{name}: openings", _folder_trouble(folder, folder.parent))


def _is_running(data: Path) -> bool:
    try:
        with (data / "lock").open("rb") as file:
            lock_exclusively(file)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False


def _ports(config: ConnectorConfig) -> Iterator[Result]:
    """Listen at all addresses together, for a moment. Those of a connector that is running are its own."""
    addresses = {} if config.metrics is None else {"metrics": config.metrics}
    for source in config.inputs:
        if isinstance(source.transport, Listener):
            addresses[f"in.{source.name}"] = source.transport.host, source.transport.port
    with ExitStack() as stack:
        for name, (host, port) in addresses.items():
            trouble = ""
            try:
                stack.callback(close_listeners, bind_listeners(host, port))
            except OSError as error:
                trouble = "" if _is_running(config.data) else error.strerror or str(error)
            yield Result(f"{name}: listening at port {port}", trouble)


def _data(session: Session) -> Iterator[Result]:
    path = session.config.data / FILE_NAME
    try:
        if not exists(path):
            return
        trouble = "" if os.access(path, os.R_OK | os.W_OK) else "this user may not write to it"
        with closing(Store(path.parent, upgrade=False)) as store:
            session.verify_store(store)
    except (DataMismatchError, sqlite3.Error, OSError) as error:
        trouble = str(error)
    yield Result(f"data: {path}", trouble)


def _creatable(what: str, folder: Path) -> Result:
    return Result(f"{what}: {folder}", _folder_trouble(folder, *folder.parents))


def _folder_trouble(*candidates: Path) -> str:
    """Return why the first of these that exists is no writable folder, or an empty text."""
    try:
        folder = next(filter(exists, candidates), candidates[-1])
        if not is_dir(folder):
            return f"{folder} is not a folder: create it"
    except OSError as error:
        return f"{error.filename}: {error.strerror}"
    return "" if os.access(folder, os.R_OK | os.W_OK | os.X_OK) else f"this user may not write to {folder}"


def _ledger(config: ConnectorConfig, secrets: Secrets) -> Iterator[Result]:
    what = f"{config.participant} is enrolled at {config.gateway}, and the trust file confirms it"
    try:
        with closing(Session.open(config, secrets)) as session:
            yield Result(what)
            can_sign = config.inputs or config.routine is not None
            if can_sign and (refusal := refusal_text(versions_in_force(session.ledger.client.governance()))):
                yield Result("contract versions", refusal)
            yield from _data(session)
            yield from _opening(session)
            yield from _codes(session)
            if config.routine is not None:
                yield Result(f"routine steps: {', '.join(config.routine.rules)}", session.routine_trouble())
                if not session.routine_trouble():
                    yield from _routes(session.ledger.client, config.routine)
                    yield from _routine_names(session.ledger.client, config.routine)
                    yield from _unnamed_yards(session.ledger.client, config.routine, session.me.authority)
            if config.tables is not None and not session.reads_whole_log:
                yield Result("tables", "they need the key of customs or an auditor")
    except ClientError as error:
        yield Result(what, f"{error}{unknown_ca_hint(error)}", unavailable=is_retryable(error))
    except LedgerError as error:
        yield Result(what, str(error))


def _routes(client: Client, routine: Routine) -> Iterator[Result]:
    if "plan" in routine.rules and not corridor_in_force(client).routes:
        trouble = (
            "the ledger has no agreed route, so no request is planned: a registrar proposes a corridor file with "
            "routes (`comity governance propose --corridor FILE`), and the other side approves it"
        )
        yield Result("routine.plan", trouble)


def _routine_names(client: Client, routine: Routine) -> Iterator[Result]:
    """A misspelt name matches nothing, and would leave every truck to the officers."""
    posts = [each.code for each in corridor_in_force(client).posts]
    for step, rule in routine.rules.items():
        for post in rule.posts:
            if post not in posts:
                yield Result(f"routine.{step}.posts", f"expected one of {', '.join(posts)}, got {post}")
        for key in ("carriers", "receivers", "yards", "trucks"):
            names = getattr(rule, key)
            for name in names:
                try:
                    client.participant(name)
                except NotFound:
                    yield Result(f"routine.{step}.{key}", f"{name} is not enrolled")


def _unnamed_yards(client: Client, routine: Routine, authority: str) -> Iterator[Result]:
    """A yard signs only for plans that name its place, so its trucks would wait for an officer."""
    if "plan" not in routine.rules:
        return
    corridor = corridor_in_force(client)
    named = {place_of(place).code for places in routine.rules["plan"].yards.values() for place in places}
    for terminal in client._participants(TERMINAL):
        steps, post = terminal.get("steps", ()), terminal["post"]
        gap = terminal_gap(terminal["id"], terminal["authority"], terminal, corridor)
        is_placed_yard = bool(steps) and CUSTOMS_STEPS.isdisjoint(steps) and gap is None
        if not is_placed_yard or not post or all(key["state"] == REVOKED for key in terminal["keys"]):
            continue
        side = "departure" if terminal["authority"] == authority else "destination"
        if place_of(post).code not in named and any(LANE_STEPS[step].side == side for step in steps):
            trouble = f"no plan would name the yard {terminal['id']}: list {post} under each firm that uses it"
            yield Result("routine.plan.yards", trouble)


def _opening(session: Session) -> Iterator[Result]:
    config, me = session.config, session.me
    if not config.envelope_keys:
        drafts = [each.name for each in config.outputs if each.format not in (CLOUDEVENTS, CERTIFICATE_FILE)]
        if drafts and not {OFFICER, SYSTEM, "declarant"} & set(me.roles):
            yield Result(f"out.{drafts[0]}: drafts", f"sealed content is not opened for {me.id}")
        return
    shown = session.ledger.client.envelope_keys()["authorities"]
    published = [key["public"] for each in shown if each["authority"] == me.authority for key in each["keys"]]
    ours = {key.public.hex() for key in session.secrets.envelope_keys}
    trouble = "" if published and published[-1] in ours else f"none of them is the newest that {me.authority} published"
    yield Result("envelope_keys", trouble)


def _codes(session: Session) -> Iterator[Result]:
    for source in session.config.inputs:
        troubles = []
        for code, steps in source.codes.items():
            for step in steps:
                if not _roles_for(step.kind) & set(session.me.roles):
                    troubles.append(f"{code}: no role of {session.me.id} may sign {step.kind}")
                known = {*step.payload, *source.paths, *source.defaults, *_IMPLIED_FIELDS}
                known |= {"reasons"} if "reason" in known else set()
                lacking = [each.name for each in SCHEMAS[step.kind].fields if each.required and each.name not in known]
                if lacking:
                    troubles.append(f"{code}: {step.kind} needs {', '.join(lacking)}: give a path or a default")
        if source.codes:
            yield Result(f"in.{source.name}: {len(source.codes)} codes", "; ".join(troubles))


def _roles_for(kind: str) -> set[str]:
    name, event = kind_parts(kind)
    contract = contract_of(name)
    machines = () if contract is None else contract.machines
    rows = (row for machine in machines for (_, each), row in machine.transitions.items() if each == event)
    return {who.role for row in rows for who in row.who}


def _transport(name: str, transport: Folder | Webhook | Listener | Amqp, kind: str = "") -> Result:
    """`kind` is one that an output sends."""
    if isinstance(transport, Folder):
        return Result(f"{name}: folder", _folder_trouble(transport.path))
    what = f"{name}: {'broker' if isinstance(transport, Amqp) else 'webhook'}"
    try:
        if isinstance(transport, Amqp):
            _amqp.probe(transport, reads=not kind, kind=kind)
        elif isinstance(transport, Webhook):
            with closing(WebhookSender(transport)) as sender:
                sender.probe()
        elif transport.certificate is not None:
            ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(transport.certificate, transport.certificate_key)
    except OSError as error:
        return Result(what, str(error), unavailable=isinstance(error, ConnectionError))
    return Result(what)
