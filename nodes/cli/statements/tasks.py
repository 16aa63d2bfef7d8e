"""Everyday tasks, each of which asks for a few fields of a statement that can say much more."""

import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import click

from comity._api.documents.key_files import read_public_key
from comity._contracts.kernel.identifiers import parse_container, parse_hs, parse_ucr
from comity._nodes.cli.offline import canonical_identifier
from comity._nodes.cli.questions.records import record_of
from comity._nodes.cli.record_text import KID_DIGITS, key_state
from comity._nodes.cli.session import FILE, Session, with_decision
from comity._nodes.cli.statements.commands import decide, schema_of
from comity._nodes.cli.statements.options import options_of, payload_of
from comity._nodes.cli.statements.truck_holds import hold_plate, hold_trip
from comity._nodes.cli.subject_completion import completer
from comity._nodes.cli.subjects import NOUNS, mrn_of, subject_of
from comity._nodes.cli.text import local_time
from comity._nodes.cli.units import MASS_G

_MIN_KID_DIGITS = 8
_truck = click.argument("truck", metavar=NOUNS["escort"], shell_complete=completer("escort"))
_participant = click.argument("subject", metavar=NOUNS["registry"], shell_complete=completer("registry"))


def _with_fields(kind: str, *names: str) -> Callable[[click.Command], click.Command]:
    """Add the options of some fields of a statement, ahead of the connection options."""

    def add(command: click.Command) -> click.Command:
        schema = schema_of(kind)
        at = [each.name for each in command.params].index("dry_run")
        fields = (each for each in schema.fields if each.name in names)
        command.params[at:at] = [option for each in fields for option in options_of(schema, each, has_default=False)]
        return command

    return add


@_with_fields("escort.incident", "reason_code", "photo_sha256")
@click.command()
@_truck
@click.option("--reason", "--note", help="Why. It can never be erased: do not name a person.")
@click.option("--unexpected", is_flag=True, help="Hold a plate that belongs to no open trip. Nothing is signed.")
@with_decision
def hold(session: Session, truck: str, reason: str | None, unexpected: bool = False, **given: Any) -> None:
    """Stop a truck at every lane of this side, until one of its officers runs `resume`.

    It is also signed if the ledger accepts it. For a lane that cannot reach its gateway, use `comity bridge stop`.
    """
    kind = "escort.incident"
    payload = payload_of(schema_of(kind), given) | {"code": "customs_hold"} | ({"note": reason} if reason else {})
    if unexpected:
        hold_plate(session, truck, payload)
        return
    advice = "check the plate with `comity find`, or hold it without a trip with --unexpected"
    hold_trip(session, mrn_of(session.client, truck, "decision", lambda: advice), payload)


@_with_fields("escort.amend", "seals", "unsealed", "reason_code", "reason", "removals_before")
@click.command()
@_truck
@click.option("--mass", "mass_g", required=True, type=MASS_G, help="The mass that was seized, such as 2t or 350kg.")
@click.option("--declaration", metavar="UCR", help="Whose goods they are, if the truck carries several declarations.")
@click.option("--container", metavar="ID", help="The container that they were in.")
@click.option("--hs", metavar="CODE", help="Their tariff code, if the truck carries several.")
@with_decision
def seize(session: Session, truck: str, mass_g: int, declaration: str | None, **given: Any) -> None:
    """Record that customs have seized goods from a truck, which continues with the rest.

    If the load was opened, name all seals that are on it now.

    If at least this mass is on record as lost, the seizure explains that loss, and the load stays as it is. To take it
    from the load, use `amend` with --removed and a new --mass.
    """
    kind, mrn = "escort.amend", mrn_of(session.client, truck, "decision")
    record, payload = record_of(session, "escort", mrn), payload_of(schema_of(kind), given)
    ucrs = [each["ucr"] for each in record["declarations"]]
    if declaration is None and len(ucrs) != 1:
        raise click.UsageError(f"missing: --declaration; {mrn} carries {', '.join(ucrs) or 'no goods'}")
    # Taking the count from the record would let a repeated command seize the same goods twice.
    if payload.setdefault("removals_before", 0) != (count := record.get("removals", 0)):
        check = "check with `comity movement history` that this seizure is not on record"
        raise click.UsageError(f"removals from {mrn} so far: {count}; {check}, then add --removals-before {count}")
    ucr = ucrs[0] if declaration is None else canonical_identifier(parse_ucr, declaration, "--declaration")
    removed = {"ucr": ucr, "mass_g": mass_g, "fate": "seized"}
    for name, parse in (("container", parse_container), ("hs", parse_hs)):
        if given[name] is not None:
            removed[name] = canonical_identifier(parse, given[name], f"--{name}")
    decide(session, kind, mrn, payload | {"removed": [removed]})


def _kid(session: Session, subject: str, typed: str | None, option: str) -> bytes:
    """Return the key that the first digits of its id, or its .pub file, name. An only key needs no name."""
    if typed and typed.endswith(".pub"):
        return read_public_key(Path(typed)).kid
    keys = record_of(session, "registry", subject)["keys"]
    # Revoked keys count too. Otherwise, repeating a revocation would revoke the replacement.
    meant = [each["kid"] for each in keys if each["kid"].startswith((typed or "").lower())]
    if len(meant) != 1 or (typed is not None and len(typed) < _MIN_KID_DIGITS):
        listed = ", ".join(f"{each['kid']:.{KID_DIGITS}} ({key_state(each)})" for each in keys) or "it has none"
        raise click.UsageError(f"{option}: expected one of the keys of {subject}: {listed}")
    return bytes.fromhex(meant[0])


def _key_command(event: str, text: str) -> click.Command:
    @click.command(event, help=text)
    @_participant
    @click.option(
        "--kid", metavar="HEX|FILE", help="The key's id as `show` prints it, or its .pub file, if ID has several."
    )
    @click.option("--reason", required=True, help="Why. It can never be erased: do not name a person.")
    @with_decision
    def command(session: Session, subject: str, kid: str | None, reason: str, every: bool = False) -> None:
        if every and kid is not None:
            raise click.UsageError("expected --kid or --all, got both")
        subject = subject_of(session.client, "registry", subject)
        named = {} if every else {"kid": _kid(session, subject, kid, "--kid")}
        decide(session, f"registry.{event}{'_all' if every else ''}", subject, {"reason": reason, **named})
        if event != "resume" and not session.as_json:
            advice = f"see `comity find {subject} --relied-on`, and `comity recall`"
            click.echo(f"what it has signed still counts: {advice}", err=True)

    if event != "resume":
        command.params.insert(2, click.Option(["--all", "every"], is_flag=True, help="All keys of the participant."))
    return command


revoke = _key_command("revoke", "Revoke a lost or stolen key, for good.")
suspend = _key_command("suspend", "Suspend a key, until it is resumed.")
resume = _key_command("resume", "Make a suspended key valid again.")


def _refuse_if_a_key_stays(session: Session, subject: str) -> None:
    keys = [(each["kid"], key_state(each)) for each in record_of(session, "registry", subject)["keys"]]
    choices = [
        f"--replaces {kid:.{KID_DIGITS}} ({state})" for kid, state in keys if state not in ("revoked", "expired")
    ]
    if choices:
        raise click.UsageError(f"say which key of {subject} ends: {', '.join(choices)}; or --add, if none does")


def _refuse_gap(session: Session, subject: str, payload: dict[str, Any]) -> None:
    """Refuse a new key that begins after the replaced one ends. An overlap never extends a key's life."""
    keys = record_of(session, "registry", subject)["keys"]
    expiries_ms = (key["valid_until_ms"] for key in keys if key["kid"] == payload["replaces"].hex())
    ends_ms = min([int((time.time() + payload.get("overlap_s", 0)) * 1000), *filter(None, expiries_ms)])
    if payload["valid_from_ms"] > ends_ms:
        gap = f"from {local_time(ends_ms)} until {local_time(payload['valid_from_ms'])}"
        advice = "give an earlier --valid-from, or a longer --overlap, which counts from now"
        raise click.UsageError(f"neither key is valid {gap}: {advice}")


@_with_fields("registry.rotate", "valid_from_ms", "valid_until_ms", "overlap_s")
@click.command()
@_participant
@click.option("--public-key", required=True, type=FILE, help="The .pub file of the new key.")
@click.option("--replaces", metavar="HEX|FILE", help="The key that ends: its id, or its .pub file.")
@click.option("--add", is_flag=True, help="Instead of --replaces: every present key stays as it is.")
@with_decision
def rotate(session: Session, subject: str, public_key: Path, replaces: str | None, add: bool, **given: Any) -> None:
    """Replace a participant's key, or add one.

    Say which with --replaces or --add, unless all its keys have expired or been revoked.
    --overlap counts from now, and not from --valid-from.
    """
    kind, subject = "registry.rotate", subject_of(session.client, "registry", subject)
    payload: dict[str, Any] = payload_of(schema_of(kind), given) | {"key": read_public_key(public_key).cose_key}
    if replaces is not None and add:
        raise click.UsageError("expected --replaces or --add, got both")
    if replaces is None and not add:
        _refuse_if_a_key_stays(session, subject)
    if replaces is not None:
        payload["replaces"] = _kid(session, subject, replaces, "--replaces")
        if payload.get("valid_from_ms", 0) > time.time() * 1000:
            _refuse_gap(session, subject, payload)
    decide(session, kind, subject, payload)
