"""The commands `comity pass`: fetch a crossing pass, show it as a QR code, verify it at a gate without a network."""

import json
import time
from io import BytesIO
from pathlib import Path

import click

from comity._api.runtime.input_files import read_policy
from comity._api.runtime.shell_commands import command
from comity._ledger.atomic_files import PRIVATE_FILE_MODE
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.safe_text import printable_line
from comity._nodes.cli.connection import gateway_option, open_client, signer_options
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import canonical_identifier, policy_option, read_scanned, stop
from comity._nodes.cli.proofs.verify import report
from comity._nodes.cli.units import Quantity, time_ms
from comity._nodes.exit_status import EXIT_FAILED, EXIT_USAGE

QR_SCALE = 6
_SEEN_OPTIONS = "--vehicle, --container or --no-containers, and --seal or --no-seals"


TIME = Quantity("time", lambda text: time_ms(text) // 1000)


@click.group("pass", cls=OrderedGroup)
def crossing_pass() -> None:
    """Fetch, show and verify crossing passes."""


@crossing_pass.command("fetch")
@click.argument("mrn", metavar="MRN|PLATE")
@gateway_option()
@signer_options
@click.option(
    "--out", required=True, type=click.Path(path_type=Path, dir_okay=False), help="File to write the .pass to."
)
@click.option(
    "--qr", type=click.Path(path_type=Path, dir_okay=False), help="File to write its QR code to: .svg or .png."
)
@click.option(
    "--form",
    type=click.IntRange(1, 3),
    default=1,
    show_default=True,
    help="2 also names the goods of trusted traders, for gates from release 0.3 on. 3 adds the mass, the trailer and "
    "the tolerances, for lanes from release 0.6 on.",
)
def fetch(
    mrn: str,
    gateway: str,
    key: KeyLocation | None,
    participant_id: str | None,
    out: Path,
    qr: Path | None,
    form: int = 1,
) -> None:
    """Fetch a pass, in which both authorities confirm for a few minutes that the movement may continue.

    Exit status: 0 success, 1 no pass was issued (the reason is printed), 2 usage error, 3 an authority or the gateway
    cannot be reached.
    """
    from comity._api.runtime.output_files import write_new
    from comity._contracts.kernel.identifiers import parse_mrn
    from comity._nodes.cli.subjects import is_plate, mrn_of

    movement = None if is_plate(mrn) else canonical_identifier(parse_mrn, mrn, "MRN")
    if qr is not None:
        _check_qr_output(qr)
    with open_client(gateway, participant_id, key) as client:
        data = client.crossing_pass(movement or mrn_of(client, mrn, "decision"), form=form)
    write_new(out, data, PRIVATE_FILE_MODE)
    verifying = command("pass", "verify", out, "--policy", "POLICY")
    click.echo(f"{out}: {len(data)} bytes; verify with: {verifying}, and {_SEEN_OPTIONS}")
    if qr is not None:
        _write_qr(data, qr)


@crossing_pass.command("show")
@click.argument("file", type=click.Path(path_type=Path, dir_okay=False))
@click.option(
    "--qr", type=click.Path(path_type=Path, dir_okay=False), help="File to write its QR code to: .svg or .png."
)
@click.option("--json", "as_json", is_flag=True, help="Print the contents as JSON.")
def show(file: Path, qr: Path | None, as_json: bool) -> None:
    """Show the contents of a pass without verifying it, and optionally write its QR code.

    `comity pass verify` verifies a pass. Exit status: 0 FILE is a pass, 1 it is not, 2 usage error.
    """
    from comity._contracts.proofs.crossing_pass import parse_pass
    from comity._contracts.proofs.pass_code import decode_pass_code
    from comity._contracts.proofs.proof_verifiers import dangers_text, pass_view, time_text
    from comity._ledger.errors import Malformed

    if qr is not None:
        _check_qr_output(qr)
    data = read_scanned(file)
    try:
        data = decode_pass_code(data)
        crossing = parse_pass(data)
        view = pass_view(crossing)
    except Malformed as error:
        stop(f"{file}: {error}", EXIT_FAILED)
    if as_json:
        click.echo(json.dumps({"file": str(file), "bytes": len(data), **view}, indent=2))
    else:
        click.echo(f"{file}: NOT VERIFIED, {len(data)} bytes")
        if crossing.facts.dangerous:
            click.echo(printable_line(f"  DANGEROUS GOODS: {dangers_text(crossing.facts)}"))
        click.echo(printable_line(f"  movement {view['mrn']}, {view['state']}, in the custody of {view['custody']}"))
        click.echo(printable_line(f"  {view['exit_post']} to {view['entry_post']}"))
        click.echo(printable_line(f"  vehicle {view['vehicle']}, with the key of {view['truck']}"))
        click.echo(
            printable_line(
                f"  containers {', '.join(view['containers']) or 'none'}; seals {', '.join(view['seals']) or 'none'}"
            )
        )
        if "tolerances" in view:
            goods, tare = ("unknown" if view[n] is None else f"{view[n] // 1000} kg" for n in ("goods_g", "tare_g"))
            click.echo(printable_line(f"  trailer {view['trailer'] or 'none'}; goods {goods}; tare {tare}"))
        for each in view["declarations"]:
            click.echo(
                printable_line(
                    f"  declaration {each['ucr']} version {each['version']}: {each['status']}, {each['recognition']}"
                    + (", of a trusted trader" if each["ucr"] in view.get("trusted", ()) else "")
                )
            )
        click.echo(f"  as of {time_text(view['as_of_s'])}, valid until {time_text(view['until_s'])}")
    if qr is not None:
        _write_qr(data, qr, beside_json=as_json)


@crossing_pass.command("verify")
@click.argument("file", type=click.Path(path_type=Path, dir_okay=False))
@policy_option
@click.option("--at", "at_s", type=TIME, help="Check for this time instead of now, such as 2026-11-22T14:05:00Z.")
@click.option("--vehicle", help="The vehicle that you see: country and plate such as KZ/123ABC02, or fleet/BKT-0001.")
@click.option("--container", "containers", multiple=True, help="A container on the vehicle; repeat for each.")
@click.option("--seal", "seals", multiple=True, help="An intact seal on the vehicle; repeat for each.")
@click.option("--no-containers", is_flag=True, help="The vehicle carries no container.")
@click.option("--no-seals", is_flag=True, help="The vehicle has no seal.")
@click.option("--json", "as_json", is_flag=True, help="Print the checks as JSON.")
def verify(
    file: Path,
    policy_path: Path,
    at_s: int | None,
    vehicle: str | None,
    containers: tuple[str, ...],
    seals: tuple[str, ...],
    no_containers: bool,
    no_seals: bool,
    as_json: bool,
) -> None:
    """Decide offline whether the truck at a gate may pass.

    Say what you see on the truck: --vehicle, each --container or else --no-containers, and each --seal or else
    --no-seals. Exit status: 0 it may pass, 1 it may not (the reason is printed), 2 usage error, 3 a file cannot be
    read, or the pass is of a later format.
    """
    from comity._contracts.kernel.identifiers import parse_container, parse_seal
    from comity._contracts.kernel.plates import parse_any_vehicle
    from comity._contracts.proofs.file_verifier import Context
    from comity._contracts.proofs.proof_verifiers import check_pass

    if (containers and no_containers) or (seals and no_seals):
        stop("--container and --no-containers, --seal and --no-seals exclude each other", EXIT_USAGE)
    # A typing mistake, such as a Cyrillic letter that looks Latin, must not be reported as a different truck.
    seen = {
        "containers": tuple(canonical_identifier(parse_container, each, "--container") for each in containers),
        "seals": tuple(canonical_identifier(parse_seal, each, "--seal") for each in seals),
    }
    context = Context(
        read_policy(policy_path),
        int(time.time()) if at_s is None else at_s,
        vehicle=None if vehicle is None else canonical_identifier(parse_any_vehicle, vehicle, "--vehicle"),
        containers=seen["containers"] if containers or no_containers else None,
        seals=seen["seals"] if seals or no_seals else None,
    )
    data = read_scanned(file)
    if None in (context.vehicle, context.containers, context.seals):
        stop(f"a pass may have been copied, so say what you see: {_SEEN_OPTIONS}", EXIT_USAGE)
    report([(file, check_pass(data, context))], as_json, ())


def _check_qr_output(path: Path) -> None:
    """Check that the QR code can be written. Call this before fetching: a pass expires within minutes."""
    import segno  # noqa: F401

    if path.suffix.lower() not in (".svg", ".png"):
        stop(f"{path}: expected a name that ends in .svg or .png", EXIT_USAGE)


def _write_qr(data: bytes, path: Path, *, beside_json: bool = False) -> None:
    """Write the pass as one QR code, in text that any scanner passes on. With JSON output, report on standard error."""
    import segno

    from comity._api.runtime.output_files import write_new
    from comity._contracts.proofs.pass_code import MAX_CODE_CHARS, encode_pass_code

    text = encode_pass_code(data)
    if len(text) > MAX_CODE_CHARS:
        expected = f"expected at most {MAX_CODE_CHARS} characters, got {len(text)}"
        stop(f"{path}: too large for one QR code: {expected}", EXIT_USAGE)
    code = segno.make_qr(text, mode="alphanumeric", error="l", boost_error=True)
    drawn = BytesIO()
    code.save(drawn, kind=path.suffix[1:].lower(), scale=QR_SCALE)
    write_new(path, drawn.getvalue(), PRIVATE_FILE_MODE)
    click.echo(f"{path}: QR code of version {code.version}-{code.error}", err=beside_json)
