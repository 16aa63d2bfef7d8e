"""The command line, `comity`: the list of all commands, and what happens when one fails.

Promises: an exit status means the same for every command. 0: it holds, or is done. 1: it does not hold, or was refused.
2: misuse. 3: something that is needed is not available, such as a gateway, a file or an extra that is not installed. A
bug also ends with 3: it says nothing about what was checked. Only `validator run` has further ones (`nodes.validator`).

Does not: import a command before somebody calls it. So `verify` and `audit` work on the light install, without gRPC,
FastAPI and LevelDB.
"""

from __future__ import annotations

import errno
import importlib
import importlib.util
import sys
import traceback
from typing import Any, Final, NoReturn

import click

from comity.nodes.cli._repeated_options import refuse_repeated_options
from comity.nodes.exit_status import EXIT_UNAVAILABLE

# name -> (module, attribute, short help). The short help stands here so that `comity --help` imports nothing.
_COMMANDS: Final[dict[str, tuple[str, str, str]]] = {
    "attachment": (
        "comity.nodes.cli.files.attachments",
        "attachment",
        "Upload and fetch files that statements name by hash.",
    ),
    "audit": ("comity.nodes.cli.archives.audit", "audit", "Audit a whole archive offline."),
    "bridge": ("comity.nodes.cli.bridges.bridge", "bridge", "Connect trucks and gates that speak other protocols."),
    "certificate": ("comity.nodes.cli.servers.certificates", "certificate", "Make a CA, or a certificate for a node."),
    "crossing": ("comity.nodes.cli.proofs.crossing", "crossing", "Make and print the certificate of a crossing."),
    "demo": ("comity.nodes.cli.demo", "demo", "Run a whole corridor once: two authorities, trucks, a proof."),
    "disclosure": ("comity.nodes.cli.files.envelope", "disclosure", "Show single private fields to somebody else."),
    "dismiss": ("comity.nodes.cli.declarations._dismiss", "dismiss", "End all open work of a suspended declarant."),
    "dwell": (
        "comity.nodes.cli.archives.dwell",
        "dwell_command",
        "Show how long border crossings took, from an archive.",
    ),
    "document": ("comity.nodes.cli.files.documents", "document", "Attach, list and download sealed documents."),
    "enrol": ("comity.nodes.cli.participant", "enrol", "Enrol a participant's key on the ledger."),
    "envelope": (
        "comity.nodes.cli.files.envelope",
        "envelope",
        "Seal private fields to both authorities, and open them.",
    ),
    "erase": ("comity.nodes.cli.files.erase", "erase", "Delete the files that gateways keep about a subject."),
    "evidence": (
        "comity.nodes.cli.proofs.evidence",
        "evidence",
        "List, show, make and verify evidence of contradicting signatures.",
    ),
    "export": ("comity.nodes.cli.declarations.exports", "export", "Export the ledger, a national draft, EPCIS or WCO."),
    "find": ("comity.nodes.cli.archives.lookup", "find", "Find declarations and movements by any identifier."),
    "goods": ("comity.nodes.cli.declarations.goods", "goods", "Split and read the goods list of a large declaration."),
    "gateway": ("comity.nodes.cli.servers.operator", "gateway", "Run a gateway, or set up another one."),
    "hold": ("comity.nodes.cli.files.hold", "hold", "Keep the files about a subject, for a court, until it is lifted."),
    "identify": (
        "comity.nodes.cli.declarations.identify",
        "identify_command",
        "Say what kind of identifier a text is.",
    ),
    "import": (
        "comity.nodes.cli.declarations.imports",
        "import_",
        "Import declarations: R.055, DecMessage, WCO, Excel.",
    ),
    "inbound": (
        "comity.nodes.cli.declarations.inbound",
        "inbound",
        "Record and compare the importing side's declarations.",
    ),
    "governance": (
        "comity.nodes.cli.registrar.governance",
        "governance",
        "Propose and approve what both authorities decide.",
    ),
    "keys": ("comity.nodes.cli.keys", "keys", "Make, show and check keys."),
    "membership": ("comity.nodes.cli.registrar.membership", "membership", "Add, replace or remove validators."),
    "mirror": ("comity.nodes.cli.archives.mirror", "mirror", "Keep an archive up to date."),
    "network": ("comity.nodes.cli.servers.network", "network", "Set up a new network."),
    "pass": (
        "comity.nodes.cli.proofs.crossing_pass",
        "crossing_pass",
        "Fetch, show and verify passes for the border gate.",
    ),
    "proof": ("comity.nodes.cli.participant", "proof", "Fetch the proof of a statement."),
    "restore": ("comity.nodes.cli.servers.restore", "restore", "Give a new validator the ledger from an archive."),
    "sign": ("comity.nodes.cli.participant", "sign", "Sign a statement."),
    "status-proof": (
        "comity.nodes.cli.proofs.status_proof",
        "status_proof",
        "Fetch the proof of a record's present state.",
    ),
    "status": ("comity.nodes.cli.participant", "status", "Show the state of the network."),
    "storage": ("comity.nodes.cli.servers.storage", "storage", "Check or repair the data of a stopped validator."),
    "submit": ("comity.nodes.cli.participant", "submit", "Send signed statements to a gateway."),
    "telemetry": ("comity.nodes.cli.files.attachments", "telemetry", "Make and verify telemetry batches."),
    "token": ("comity.nodes.cli._token", "token", "Print a read token, for curl."),
    "trade": (
        "comity.nodes.cli.archives.trade",
        "trade_command",
        "Show what was declared and recognised, from an archive.",
    ),
    "trust": ("comity.nodes.cli.proofs.trust", "trust", "Create, update and show the trust file for --policy."),
    "up": ("comity.nodes.cli.up", "up", "Run two authorities with live traffic, and a console for each."),
    "validator": ("comity.nodes.cli.servers.operator", "validator", "Run a validator, or set up a new one."),
    "verify": ("comity.nodes.cli.proofs.verify", "verify", "Verify a proof, pass, certificate or evidence offline."),
}

# What a command needs beyond the light install, all at once, where that is not `client`.
_EXTRAS_OF_COMMAND: Final[dict[str, str]] = {
    "bridge": "bridge",
    "demo": "node,gateway",
    "gateway": "gateway",
    "restore": "node",
    "storage": "node",
    "up": "node,gateway",
    "validator": "node",
}
# Modules that only some options of a command need, and the extra that brings them.
_EXTRA_OF_MODULE: Final[dict[str, str]] = {
    "lxml": "wco",
    "pkcs11": "pkcs11",
    "reportlab": "certificate",
    "segno": "certificate",
    "ttf_opensans": "certificate",
    "fontTools": "certificate",
    "pylopdf_fonts_zh_cn": "certificate",
    "distributed": "dask",
    "dask": "dask",
    "paho": "bridge",
    "asyncua": "bridge",
}
_MODULES_OF_CLIENT: Final = ("httpx", "jwt")
_MODULES_OF_NODE: Final = (
    "google",
    "grpc",
    "plyvel" if sys.version_info < (3, 13) else "plyvel_next",
    "prometheus_client",
    "structlog",
    "uvloop",
)
_MODULES_OF_GATEWAY: Final = ("fastapi", "httptools", "starlette", "uvicorn")
_MODULES: Final = frozenset((*_EXTRA_OF_MODULE, *_MODULES_OF_CLIENT, *_MODULES_OF_NODE, *_MODULES_OF_GATEWAY))


def _extras_for(command: str, module: str) -> str:
    """What to install for a command that did not find a module."""
    if module in _EXTRA_OF_MODULE:
        return _EXTRA_OF_MODULE[module]
    usual = "client" if module in _MODULES_OF_CLIENT else "gateway" if module in _MODULES_OF_GATEWAY else "node"
    return _EXTRAS_OF_COMMAND.get(command, usual)


def require_extras(command: str) -> None:
    """Raise ModuleNotFoundError for what a command would miss later, when it has made half of something."""
    for module in (*_MODULES_OF_CLIENT, *_MODULES_OF_NODE, *_MODULES_OF_GATEWAY):
        if importlib.util.find_spec(module) is None:
            raise ModuleNotFoundError(f"{command} needs {module}", name=module)


# No fault of a command that did not expect it: the disk is full or read-only or fails, or too many files are open.
_OF_THE_MACHINE: Final = (errno.ENOSPC, errno.EDQUOT, errno.EROFS, errno.EIO, errno.EMFILE, errno.ENFILE)
# Nor of one that was given a path at which this user may not look, or at which nothing can be.
_OF_A_PATH: Final = (errno.EACCES, errno.EPERM, errno.ENAMETOOLONG, errno.ENOTDIR, errno.EISDIR)


class _LazyGroup(click.Group):
    """A group whose commands are imported when they are called."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        return sorted(_COMMANDS)

    def get_command(self, ctx: click.Context, name: str) -> click.Command | None:
        if name not in _COMMANDS:
            return None
        module, attribute, _ = _COMMANDS[name]
        command = getattr(importlib.import_module(module), attribute)
        if not isinstance(command, click.Command):
            raise TypeError(f"{module}.{attribute} is not a command")
        refuse_repeated_options(command)
        return command

    def invoke(self, ctx: click.Context) -> Any:
        from comity.nodes.terminal import escaping_streams

        with escaping_streams():
            try:
                return super().invoke(ctx)
            except ModuleNotFoundError as error:
                _name_extra(str(ctx.invoked_subcommand), error)
            except KeyboardInterrupt:
                # Click would end with 1, which means "does not hold" here.
                click.echo("error: interrupted; this says nothing about what was checked", err=True)
                raise SystemExit(EXIT_UNAVAILABLE) from None

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        with formatter.section("Commands"):
            formatter.write_dl([(name, short) for name, (_, _, short) in sorted(_COMMANDS.items())])


@click.group(cls=_LazyGroup, context_settings={"help_option_names": ["-h", "--help"], "max_content_width": 100})
@click.version_option(package_name="comity")
def comity() -> None:
    """A ledger by which two customs authorities recognise each other's decisions.

    Exit status: 0 correct or done, 1 not correct or refused, 2 wrong use of the command, 3 something is not available.
    """


def _name_extra(command: str, error: ModuleNotFoundError) -> NoReturn:
    """End, and say what brings the module that was not found."""
    module = (error.name or "").partition(".")[0]
    if module not in _MODULES:
        raise error
    extras = _extras_for(command, module)
    click.echo(
        f"error: comity {command} needs {module}, which is not installed: pip install 'comity[{extras}]' "
        f"(in a checkout: pip install -e '.[{extras}]')",
        err=True,
    )
    raise SystemExit(EXIT_UNAVAILABLE) from error


def main() -> None:
    """Entry point. A missing extra is named instead of shown as a traceback."""
    from comity.nodes.terminal import escaping_streams

    # What is said before a command begins and after it failed may hold what it got from outside, too.
    with escaping_streams():
        _run()


def _run() -> None:
    try:
        comity()
    except Exception as error:
        from comity.ledger.algorithms.eddsa import UnfitLibrary
        from comity.ledger.keys.token import KeyUnavailable

        if isinstance(error, UnfitLibrary | KeyUnavailable):
            click.echo(f"error: {error}", err=True)
            raise SystemExit(EXIT_UNAVAILABLE) from error
        if isinstance(error, OSError) and error.errno in (*_OF_THE_MACHINE, *_OF_A_PATH):
            click.echo(f"error: {'' if error.filename is None else f'{error.filename}: '}{error.strerror}", err=True)
            raise SystemExit(EXIT_UNAVAILABLE) from error
        if isinstance(error, MemoryError):
            click.echo("error: there is not enough memory; this says nothing about what was checked", err=True)
            raise SystemExit(EXIT_UNAVAILABLE) from error
        # Python would end with 1, which means "does not hold" here: a bug of ours says nothing about what was checked.
        traceback.print_exc()
        click.echo("error: this is a bug in comity; it says nothing about what was checked", err=True)
        raise SystemExit(EXIT_UNAVAILABLE) from error
