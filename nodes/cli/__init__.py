"""The `comity` command line: loads commands on demand, and turns failures into exit statuses.

Every command uses the same exit statuses. 0: success, or valid. 1: invalid, or refused. 2: usage error. 3: something
needed is unavailable, such as a gateway, a file or an extra. A bug also exits with 3, because it gives no verdict on
the input. Only `validator run` has more statuses (`nodes.validator.lifecycle`).

A command is imported only when it is called, so `verify` and `audit` work on the light install, without gRPC, FastAPI
and LevelDB.
"""

import errno
import importlib.util
import os
import pkgutil
import sys
import traceback
import warnings
from typing import Any, Final, NoReturn

import click

from comity._nodes.cli.command_table import COMMAND_GROUPS, COMMANDS, FIRST_COMMANDS, LOADED_ALONE
from comity._nodes.cli.contexts.names import VARIABLES
from comity._nodes.cli.contexts.option import ContextOption, add_context_option
from comity._nodes.cli.garbage_collection import defer_first_collection, skip_final_collection
from comity._nodes.cli.help.examples import add_examples
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.repeated_options import refuse_repeated_options
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

# All extras that a command needs beyond the light install, for commands that need more than `client`.
_EXTRAS_OF_COMMAND: Final[dict[str, str]] = {
    "bridge": "bridge",
    "connect": "connect",
    "demo": "node,gateway",
    "gateway": "gateway",
    "install": "node,gateway",
    "restore": "node",
    "storage": "node",
    "up": "node,gateway",
    "validator": "node",
}
# Modules that only some options of a command need, and the extra that installs each.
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
    "boto3": "storage",
    "pika": "connect",
    "standardwebhooks": "connect",
    "tomlkit": "node",
    "paho": "bridge",
    "asyncua": "bridge",
}
_MODULES_OF_CLIENT: Final = ("httpx", "jwt")
_MODULES_OF_NODE: Final = (
    "google",
    "grpc",
    "plyvel",
    "prometheus_client",
    "structlog",
    "uvloop",
)
_MODULES_OF_GATEWAY: Final = ("fastapi", "httptools", "starlette", "uvicorn")
_MODULES: Final = frozenset((*_EXTRA_OF_MODULE, *_MODULES_OF_CLIENT, *_MODULES_OF_NODE, *_MODULES_OF_GATEWAY))


def _extras_for(command: str, module: str) -> str:
    """Return the extras to install when a command cannot import a module."""
    if module in _EXTRA_OF_MODULE:
        return _EXTRA_OF_MODULE[module]
    usual = "client" if module in _MODULES_OF_CLIENT else "gateway" if module in _MODULES_OF_GATEWAY else "node"
    return _EXTRAS_OF_COMMAND.get(command, usual)


def require_extras(command: str) -> None:
    """Raise ModuleNotFoundError now if a dependency is missing, before the command creates anything."""
    for module in (*_MODULES_OF_CLIENT, *_MODULES_OF_NODE, *_MODULES_OF_GATEWAY):
        if importlib.util.find_spec(module) is None:
            raise ModuleNotFoundError(f"{command} needs {module}", name=module)


# Errors that are not bugs, even if they name no file: the machine's disk, limits, permissions or proxy are at fault.
_SYSTEM_ERRNOS: Final = (
    errno.ENOSPC,
    errno.EDQUOT,
    errno.EROFS,
    errno.EIO,
    errno.EMFILE,
    errno.ENFILE,
    errno.EPROTONOSUPPORT,
    errno.EAFNOSUPPORT,
    errno.EACCES,
    errno.EPERM,
    errno.ESTALE,
)


def _completed(command: click.Command, name: str) -> click.Command:
    refuse_repeated_options(command)
    add_context_option(command, name)
    add_examples(command, name)
    return command


def _load(location: str, contract: str | None = None) -> click.Command:
    found = pkgutil.resolve_name(f"{__name__}.{location}")
    command = found if contract is None else found(contract)
    if not isinstance(command, click.Command):
        raise TypeError(f"{location} is not a command")
    return command


class _LazyGroup(OrderedGroup):
    """A group whose commands are imported when they are called."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        return sorted(COMMANDS)

    def get_command(self, ctx: click.Context, name: str) -> click.Command | None:
        if name not in COMMANDS:
            return None
        return _completed(_load(COMMANDS[name].location), name)

    def resolve_command(self, ctx: click.Context, args: list[str]) -> Any:
        if entry := LOADED_ALONE.get((args[0], "".join(args[1:2]))):
            return args[0], _completed(OrderedGroup(args[0], [_load(*entry)]), args[0]), args[1:]
        return super().resolve_command(ctx, args)

    def invoke(self, ctx: click.Context) -> Any:
        from comity._api.runtime.failures import ProcedureError, RefusedError, UsageError
        from comity._nodes.terminal import escaping_streams

        statuses = ((RefusedError, EXIT_FAILED), (UsageError, EXIT_USAGE), (ProcedureError, EXIT_UNAVAILABLE))
        with escaping_streams():
            try:
                return super().invoke(ctx)
            except ProcedureError as error:
                from comity._nodes.cli.offline import stop

                stop(str(error), next(status for kind, status in statuses if isinstance(error, kind)))
            except ModuleNotFoundError as error:
                _exit_for_missing_extra(str(ctx.invoked_subcommand), error)
            except click.MissingParameter as error:
                if error.ctx and error.param and error.param.opts[0] in VARIABLES and error.ctx.default_map is not None:
                    advice = "A context can supply it: see `comity context --help`."
                    if error.param.opts[0] == "--policy":
                        advice = f"Name the trust file that you got from a customs authority. {advice}"
                    raise click.MissingParameter(advice, error.ctx, error.param) from None
                if error.param and error.param.metavar == "ARCHIVE":
                    advice = "`comity export` downloads one. For live figures, open the address from `comity console`."
                    raise click.MissingParameter(advice, error.ctx, error.param) from None
                raise
            except KeyboardInterrupt:
                # Click would exit with 1, which here means "invalid".
                click.echo("error: interrupted; this says nothing about what was checked", err=True)
                raise SystemExit(EXIT_UNAVAILABLE) from None

    def shell_complete(self, ctx: click.Context, incomplete: str) -> list[Any]:
        """Complete from the table, where Click would import every command."""
        from click.shell_completion import CompletionItem

        found = [
            CompletionItem(name, help=each.summary) for name, each in COMMANDS.items() if name.startswith(incomplete)
        ]
        return found + click.Command.shell_complete(self, ctx, incomplete)

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        width = max(map(len, COMMANDS))  # the same in every group, so that the summaries line up
        with formatter.section("Start here"):
            formatter.write_dl([(role.ljust(width), ", ".join(names)) for role, names in FIRST_COMMANDS.items()])
        for heading, group in COMMAND_GROUPS.items():
            with formatter.section(heading):
                formatter.write_dl([(name.ljust(width), entry.summary) for name, entry in group.items()])


@click.group(
    cls=_LazyGroup,
    params=[ContextOption("", "The context to use instead of the current one.")],
    context_settings={"help_option_names": ["-h", "--help"], "max_content_width": 100},
)
@click.version_option(package_name="comity")
def comity() -> None:
    """A ledger by which two customs authorities recognise each other's decisions.

    Exit status: 0 success or valid, 1 invalid or refused, 2 usage error, 3 something needed is unavailable.
    """


def _exit_for_missing_extra(command: str, error: ModuleNotFoundError) -> NoReturn:
    """Exit with a message that names the extra to install. Re-raise if no extra has the module."""
    from comity._ledger.installation import install_command

    module = (error.name or "").partition(".")[0]
    if module not in _MODULES:
        raise error
    extras = _extras_for(command, module)
    missing = "protobuf" if module == "google" else module
    click.echo(f"error: comity {command} needs {missing}, which is not installed: {install_command(extras)}", err=True)
    raise SystemExit(EXIT_UNAVAILABLE) from error


def main() -> None:
    """Run the command line. Expected failures, such as a missing extra, give a message instead of a traceback."""
    from comity._nodes.terminal import escaping_streams

    # gRPC's own resolver never finds a name with only an IPv6 address once the first name server is dead. With the
    # system's, all connections of a program also see the same addresses.
    os.environ.setdefault("GRPC_DNS_RESOLVER", "native")
    # httpx would load its own command line, with Rich and Pygments. It carries on without, as when they are missing.
    sys.modules.setdefault("httpx._main", None)  # type: ignore[arg-type]
    defer_first_collection()
    skip_final_collection()
    warnings.showwarning = _show_warning
    # Messages printed before a command starts or after it fails may also contain untrusted text.
    with escaping_streams():
        _run()


def _show_warning(message: Warning | str, *_: object, **__: object) -> None:
    """Print a library's warning as the commands print their own, without a line of source code."""
    click.echo(f"warning: {message}", err=True)


def _run() -> None:
    try:
        comity()
    except Exception as error:
        from comity._ledger.algorithms.eddsa import IncompatibleLibsodium
        from comity._ledger.keys.token import KeyUnavailable

        if isinstance(error, IncompatibleLibsodium | KeyUnavailable):
            click.echo(f"error: {error}", err=True)
            raise SystemExit(EXIT_UNAVAILABLE) from error
        if isinstance(error, OSError) and (error.filename is not None or error.errno in _SYSTEM_ERRNOS):
            click.echo(f"error: {'' if error.filename is None else f'{error.filename}: '}{error.strerror}", err=True)
            raise SystemExit(EXIT_UNAVAILABLE) from error
        if isinstance(error, MemoryError):
            click.echo("error: there is not enough memory; this says nothing about what was checked", err=True)
            raise SystemExit(EXIT_UNAVAILABLE) from error
        if isinstance(error, ImportError):
            click.echo(
                f"error: the installation is broken, so comity could not check or finish this: {error}", err=True
            )
            click.echo("Install it again. This says nothing about your files.", err=True)
            raise SystemExit(EXIT_UNAVAILABLE) from error
        # Python would exit with 1, which here means "invalid", but a bug gives no verdict on the input.
        traceback.print_exc()
        click.echo("error: this is a bug in comity; it says nothing about what was checked", err=True)
        raise SystemExit(EXIT_UNAVAILABLE) from error
