"""Tells the running command which ledger it signs for.

What the user holds comes first: `--ledger`, then a trust file given as `--policy`. Otherwise it is the ledger that the
command's gateway names. A gateway that names another ledger than the user's gets nothing signed.
"""

from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import click

from comity._ledger.binding import parse_genesis_sha256
from comity._ledger.errors import LedgerError
from comity._ledger.paths import is_file
from comity._ledger.safe_text import printable_line
from comity._nodes.cli.contexts.names import USED
from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

_HELD, _SERVED, _UNBOUND = "comity._ledger.held", "comity._ledger.served", "comity._ledger.unbound"
_ORIGIN, _ANNOUNCED = "comity._ledger.origin", "comity._ledger.announced"
_WARNING = "warning: bound to no ledger, so valid wherever this key is enrolled; name the ledger with --ledger FILE"


def ledger_option[F: Callable[..., Any]](command: F) -> F:
    """Add `--ledger`. The command gets no argument for it: `held_ledger` returns the value."""
    return click.option(
        "--ledger",
        envvar="COMITY_LEDGER",
        metavar="FILE",
        expose_value=False,
        callback=hold_ledger,
        help="The ledger to sign for: its trust file, genesis.cbor or that file's SHA-256.",
    )(command)


def hold_ledger(context: click.Context, _option: click.Parameter | None, value: str | None) -> None:
    if not value or context.resilient_parsing:
        return
    is_saved = context.get_parameter_source("ledger") is click.core.ParameterSource.DEFAULT_MAP
    what = f"{value} (the trust file of your context)" if is_saved else f"--ledger {value}"
    try:
        digest = parse_genesis_sha256(value) or _read(Path(value))
    except OSError as error:
        stop(f"{what}: {error.strerror or error}; expected a file, or 64 hexadecimal digits", EXIT_USAGE)
    except LedgerError as error:
        stop(f"{what}: {error}", EXIT_USAGE)
    if digest is None:
        stop(f"{what}: expected a trust file or genesis.cbor; a plain policy names no ledger", EXIT_USAGE)
    context.meta[_HELD] = digest


def _read(path: Path) -> bytes | None:
    from comity._ledger.ledger_file import MAX_LEDGER_FILE_BYTES, genesis_sha256_in_file
    from comity._ledger.tlog.policy import is_trust_file, parse_policy

    with path.open("rb") as file:
        content = file.read(MAX_LEDGER_FILE_BYTES + 1)
    digest = genesis_sha256_in_file(content)
    if is_trust_file(content) and (genesis := parse_policy(content).genesis):
        _meta()[_ORIGIN] = genesis.origin
    return digest


def _meta() -> dict[str, Any]:
    context = click.get_current_context(silent=True)
    return {} if context is None else context.meta


def command_parameter(name: str) -> Any:
    """Return a parameter of the running command, or None."""
    context = click.get_current_context(silent=True)
    return None if context is None else context.params.get(name)


def held_ledger() -> bytes | None:
    """Return the genesis hash of the ledger that the user has named, if any."""
    meta = _meta()
    if _HELD not in meta:
        policy = command_parameter("policy_path")
        try:
            # Only a regular file can be read twice.
            meta[_HELD] = _read(policy) if isinstance(policy, Path) and is_file(policy) else None
        except OSError, LedgerError:
            meta[_HELD] = None  # the command reports this when it reads its policy
    held: bytes | None = meta[_HELD]
    return held


def ledger_at(url: str, status: Mapping[str, Any]) -> bytes | None:
    """Return the ledger to sign for at a gateway, given its status. Ends the command if it is not the user's."""
    held, served = held_ledger(), parse_genesis_sha256(status.get("genesis_sha256"))
    if held is not None and served not in (None, held):
        got = status["genesis_sha256"]
        stop(f"{url}: serves another ledger: expected the genesis hash {held.hex()}, got {got}", EXIT_FAILED)
    if served is not None:
        _meta()[_SERVED] = served
        _meta().setdefault(_ORIGIN, status.get("origin"))
    return held or served


def signing_ledger(ask_status: Callable[[], Mapping[str, Any] | None]) -> bytes | None:
    """Return the genesis hash to bind the running command's statements to. `ask_status` is called at most once.

    Returns None, with one warning, if nothing names the ledger: the command runs without a gateway.
    """
    meta = _meta()
    known: bytes | None = held_ledger() or meta.get(_SERVED)
    if known is not None or _UNBOUND in meta:
        return known
    status = ask_status() or {}
    if status.get("genesis_sha256", "") is None:
        stop("the gateway cannot name its ledger, as it has not reached a validator yet; try again", EXIT_UNAVAILABLE)
    known = parse_genesis_sha256(status.get("genesis_sha256"))
    if known is not None:
        meta[_SERVED], meta[_ORIGIN] = known, status.get("origin")
    elif click.get_current_context(silent=True) is not None:
        meta[_UNBOUND] = True
        click.echo(_WARNING, err=True)
    return known


def announce_signer(ledger: bytes | None) -> None:
    """Say once who signs for which ledger, on standard error. Programs that ask for JSON may read both streams."""
    context = click.get_current_context(silent=True)
    if context is None or ledger is None or _ANNOUNCED in context.meta or context.params.get("as_json"):
        return
    context.meta[_ANNOUNCED] = True
    signer = next((context.params[str(each.name)] for each in context.command.params if "--as" in each.opts), None)
    details = f"ledger {ledger.hex():.8}" + (f", context {context.meta[USED]}" if USED in context.meta else "")
    origin = context.meta.get(_ORIGIN)
    click.echo(printable_line(f"signing as {signer} on {f'{origin} ({details})' if origin else details}"), err=True)
