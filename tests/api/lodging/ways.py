"""Every caller that lodges, amends or corrects a declaration, driven as its user drives it.

Each takes a list of consignments, and returns what its user is told about each.
"""

import json
import subprocess
import warnings
from dataclasses import dataclass

import httpx

from comity._api.protocol.payload_json import payload_from_json
from comity._ledger import cbor
from comity._nodes.demo.processes import comity_command
from comity.client import Malformed, PayloadError
from tests.api.client.connection_support import command, connected
from tests.support.commands import run_command
from tests.support.formats.lodged_files import FORMATS, JSON, SHEET_FIELDS, content, write
from tests.support.harnesses.connector_network import CN, KZ, TRADER
from tests.support.waiting import PATIENCE_S

OFFICER = "kz-kgd/officer"


@dataclass(frozen=True)
class Event:
    """A statement that has a content: who signs it, its other fields, and the arguments of `lodge` for it."""

    kind: str
    signer: str
    terms: dict
    arguments: dict


LODGE = Event("declaration.lodge", TRADER, {"home": KZ, "partner": CN}, {})
AMEND = Event("declaration.request_amendment", TRADER, {"reason": "weighed"}, {"amend": "weighed"})
_CORRECTION = {"correct": "weighed", "version": 1}
CORRECT = Event("declaration.correct", OFFICER, {"reason": "weighed", "version": 1}, _CORRECTION)
END_CONTROL = Event("declaration.control_result", OFFICER, {"result": "corrected", "version": 1}, _CORRECTION)
EVENTS = (LODGE, AMEND, CORRECT, END_CONTROL)


@dataclass(frozen=True)
class Told:
    is_signed: bool
    text: str


def _fields(form):
    return SHEET_FIELDS if form == "tabular" else {}


def _one_by_one(send):
    return lambda world, folder, event, form, batch: [send(world, folder, event, form, goods) for goods in batch]


@_one_by_one
def by_command(world, folder, event, form, goods):
    options = {"as": event.signer, "key": world.key(event.signer), "policy": world.trust(KZ), "submit": world.urls[KZ]}
    options |= {"ucr": goods.ucr, "out": folder / "out", "home": KZ, "partner": CN, **event.arguments}
    words = [f"--{name}={value}" for name, value in options.items()]
    words += [f"--set={name}={value}" for name, value in _fields(form).items()]
    done = run_command("import", write(goods, form, folder), *words)
    return Told(done.exit_code == 0, done.output)


def by_python(world, folder, event, form, batch):
    with connected(world, event.signer) as connection:
        return [_call_lodge(connection, folder, event, form, goods) for goods in batch]


def _call_lodge(connection, folder, event, form, goods):
    source = content(goods) if form == JSON else write(goods, form, folder)
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        try:
            connection.lodge(source, ucr=goods.ucr, out=folder / "out", overrides=_fields(form), **event.arguments)
        except (Malformed, PayloadError) as error:
            return Told(False, str(error))
    return Told(True, "\n".join(str(each.message) for each in caught))


def by_console(world, folder, event, form, batch):
    """Make the requests of the console's form. Only the sealing route's warnings count, since a file can be edited."""
    headers = {"Authorization": f"Bearer {command(world, event.signer, 'token', status=0).stdout.split()[0]}"}
    with httpx.Client(base_url=world.urls[KZ], headers=headers, trust_env=False, timeout=PATIENCE_S) as http:
        return [_fill_in_the_form(world, http, folder, event, form, goods) for goods in batch]


def _fill_in_the_form(world, http, folder, event, form, goods):
    typed = content(goods)
    if form != JSON:
        query = {"home": KZ, "partner": CN, "ucr": goods.ucr, "set": list(map("=".join, _fields(form).items()))}
        headers = {"Content-Type": "application/octet-stream"}
        data = write(goods, form, folder).read_bytes()
        report = http.post("/v1/import", params=query, content=data, headers=headers).raise_for_status().json()
        if not report["ready"]:
            return Told(False, json.dumps(report["problems"]))
        typed = {"original": {"format": "wco"}} | report["payload"]["content"]
    draft = {"kind": event.kind, "subject": goods.ucr, "payload": event.terms | {"content": typed}}
    response = http.post("/v1/seal/declaration", json=draft)
    answer = response.json()
    if response.is_error or answer["problems"]:
        return Told(False, response.text)
    _submit(world, event, goods, payload_from_json(answer["payload"]))
    return Told(True, "\n".join(each["message"] for each in answer["warnings"]))


def _submit(world, event, goods, payload):
    world.client(event.signer).submit(world.sign(event.kind, event.signer, goods.ucr, payload), wait="final")


@_one_by_one
def by_envelope_seal(world, folder, event, form, goods):
    folder.mkdir(parents=True, exist_ok=True)
    files = {name: folder / f"{goods.ucr}.{name}" for name in ("payload", "out", "envelope", "openings")}
    files["payload"].write_text(json.dumps(event.terms | {"content": content(goods)}))
    options = [f"--{name}={value}" for name, value in (files | {"about": goods.ucr, "policy": world.trust(KZ)}).items()]
    done = command(world, event.signer, "envelope", "seal", *options, status=None)
    if done.exit_code == 0:
        command(world, event.signer, "attachment", "put", files["envelope"], "--kind=envelope", status=0)
        _submit(world, event, goods, cbor.decode(files["out"].read_bytes()))
    return Told(done.exit_code == 0, done.output)


def connector_of(world, folder, who, settings="", form=JSON):
    fields = ", ".join(f'{name} = "{value}"' for name, value in _fields(form).items())
    tables = f'[in.files]\nfolder = "in"\nsettle_s = 0\namend = true\nsheet_fields = {{ {fields} }}\n'
    tables += 'kinds = ["declaration.*"]\n'
    return world.connector(folder, who, tables, settings=settings)


def run_connector(connector):
    """Let a connector's process take its files. Return its log, which is also kept in its folder."""
    words = comity_command("connect", "run", str(connector.config), "--once")
    log = subprocess.run(words, capture_output=True, text=True, timeout=4 * PATIENCE_S, check=False).stderr
    (connector.folder / "connector.log").write_text(log)
    return log


def by_connector(world, folder, event, form, batch):
    connector = connector_of(world, folder, event.signer, form=form)
    for goods in batch:
        if form == JSON:
            payload = event.terms | {"content": content(goods)}
            message = {"id": goods.ucr, "kind": event.kind, "subject": goods.ucr, "payload": payload}
            connector.drop(f"{goods.ucr}.json", message)
        else:
            write(goods, form, folder / "in")
    log = run_connector(connector).splitlines()
    reasons = connector.dead_letters("files")
    names = [goods.ucr + FORMATS[form][0] for goods in batch]
    logged = ["\n".join(line for line in log if f" {name}" in line) for name in names]
    return [Told(" is done" in lines, reasons.get(name, lines)) for name, lines in zip(names, logged, strict=True)]


# For each caller: the module that prepares and seals for it, and how it is driven.
CALLERS = {
    "command": ("api/client/imports/signing.py", by_command),
    "python": ("api/client/sdk/lodging.py", by_python),
    "console": ("api/gateway/routes/files/sealing.py", by_console),
    "connector": ("api/connect/inputs/signing.py", by_connector),
    "envelope": ("api/client/files/envelopes.py", by_envelope_seal),
}
# `comity envelope seal` takes only a payload.
WAYS = [(caller, form) for caller in CALLERS for form in FORMATS if caller != "envelope" or form == JSON]


def send(world, folder, caller, event, form, batch):
    return CALLERS[caller][1](world, folder / f"{caller}-{form}-{event.kind}", event, form, batch)
