"""Decides which options the environment and the context supply.

An option overrides the environment, which overrides the context. A context never changes a command line that is
complete without it: such a line may be for another ledger, or for offline work.
"""

import os
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import contextmanager, suppress
from typing import Any

import click

from comity._nodes.cli.contexts.folder import user_contexts
from comity._nodes.cli.contexts.names import NAMED, USED, VARIABLES
from comity._nodes.contexts import Context

_GATEWAY, _POLICY = ("--gateway",), ("--policy",)
_ONLINE = ("--gateway", "--as", "--key")
_ALL = (*_ONLINE, *_POLICY)
_RECORDS = ("declaration", "movement", "participant", "document", "equipment", "weather")
_WITH_ARCHIVE = ("find", "proof", "profile", *(f"{each} history" for each in _RECORDS))
_PROBE_S = 3.0
_CA_VARIABLE = "SSL_CERT_FILE"
# What the command line has, by option, or by the name of an argument.
_Typed = Mapping[str, Any]


def _export(typed: _Typed) -> tuple[str, ...]:
    is_online = typed.get("--format", "archive") == "archive" or "directory" not in typed or "--gateway" in typed
    return _ALL if is_online else _POLICY


def _public(typed: _Typed) -> tuple[str, ...]:
    return _ALL if typed.keys() & {"--as", "--key", "--policy", "--context"} else _GATEWAY


# The options to supply, for commands in which the presence of an option selects what they do.
_MODES: dict[str, Callable[[_Typed], tuple[str, ...]]] = {
    **dict.fromkeys(_WITH_ARCHIVE, lambda typed: _POLICY if "--archive" in typed else _ONLINE),
    **dict.fromkeys(("status", "envelope keys"), _public),
    **dict.fromkeys(
        (f"membership {each}" for each in ("check", "policy", "propose")),
        lambda typed: () if "--changes" in typed else _GATEWAY,
    ),
    "membership show": lambda typed: _POLICY if "--changes" in typed else (*_GATEWAY, *_POLICY),
    "membership sign": lambda typed: ("--key",) if typed.keys() & {"--changes", "--key"} else _ONLINE,
    "governance show": lambda typed: _public(typed) if "--gateway" in typed else _ONLINE,
    "upgrade plan": lambda typed: () if "--gateway" in typed else _GATEWAY,
    "crossing make": lambda typed: _POLICY if "archive" in typed else _ALL,
    "state export": lambda typed: _ALL if typed.keys() & set(_ONLINE) else _POLICY,
    "envelope seal": lambda typed: () if "--seal-to" in typed else _ALL,
    "telemetry verify": lambda typed: _POLICY if "--proof" in typed else (),
    "export": _export,
    "import": lambda _: (),  # it has saved settings too, so `import_settings` calls `resolve`
}


def default_map(ctx: click.Context, path: str, parsed: Mapping[str, Any]) -> dict[str, Any]:
    """Return the defaults of a command's parameters, given what Click has parsed from its line."""
    parameters = {each.opts[0]: each for each in ctx.command.params}
    if path == "trust update":
        parameters = {"--policy": parameters["file"], "--gateway": parameters["--from"]}
    elif path == "membership show":
        parameters["--policy"] = parameters.pop("--genesis")
    values = {flag: parsed.get(str(each.name)) for flag, each in parameters.items()}
    typed = {flag: value for flag, value in values.items() if isinstance(value, str | list)}
    if NAMED in ctx.meta:
        typed["--context"] = ctx.meta[NAMED]
    wanted = [flag for flag in (_MODES[path](typed) if path in _MODES else _ALL) if flag in parameters]
    needs_policy = "--policy" in wanted and (parameters["--policy"].required or wanted == ["--policy"])
    found = resolve(ctx, wanted, typed, needs_policy=needs_policy)
    return {
        str(each.name): [found[flag]] if each.multiple else found[flag]
        for flag, each in parameters.items()
        if flag in found
    }


def from_environment(wanted: Collection[str]) -> dict[str, str]:
    return {flag: value for flag in wanted if (value := os.environ.get(VARIABLES[flag]))}


def resolve(
    ctx: click.Context, wanted: Collection[str], typed: _Typed, *, needs_policy: bool = False
) -> dict[str, str]:
    """Return values for the wanted options that were not typed, and `--ledger` if the context names one."""
    found = from_environment([flag for flag in wanted if flag not in typed])
    missing = [flag for flag in wanted if flag not in typed and flag not in found]
    connects = NAMED in ctx.meta or any(flag in _ONLINE for flag in missing)
    if not connects and not (missing and needs_policy):
        return found
    folder = user_contexts()
    name = ctx.meta.get(NAMED) or folder.selected()
    context = folder.load(name) if name else Context()
    if NAMED in ctx.meta and context.participant not in ("", found.get("--as", context.participant)):
        both = f"the context {name} is {context.participant}, but COMITY_AS is {found['--as']}"
        raise click.UsageError(f"{both}: unset the variable, or choose with --as and --key", ctx)
    # A key belongs to its participant, and is never offered for another.
    is_own = {**found, **typed}.get("--as", context.participant) == context.participant
    values = {"--as": context.participant, "--key": context.key if is_own else "", "--policy": context.policy}
    if connects and context.gateway_ca and {**found, **typed}.get("--gateway", "") in ("", *context.gateways):
        ctx.with_resource(_trusting(context.gateway_ca))
    if "--gateway" in missing:
        values["--gateway"] = first_ready(context.gateways)
    if connects and name:
        ctx.meta[USED] = name
        if context.policy and "--policy" not in {**found, **typed}:
            found["--ledger"] = context.policy
    return found | {flag: values[flag] for flag in missing if values[flag]}


@contextmanager
def _trusting(ca: str) -> Iterator[None]:
    """Let all clients of this command trust a CA, unless the environment names one."""
    if _CA_VARIABLE in os.environ:
        yield
        return
    os.environ[_CA_VARIABLE] = ca
    try:
        yield
    finally:
        del os.environ[_CA_VARIABLE]


def first_ready(gateways: tuple[str, ...]) -> str:
    """Return the first gateway that is ready. If none is, prefer one that responds, since it can say why."""
    if len(gateways) < 2:
        return "".join(gateways)
    import httpx

    from comity._api.runtime.http_clients import remote_client

    responding = []
    for url in gateways:
        with suppress(httpx.HTTPError, httpx.InvalidURL), remote_client(httpx.Client, url) as http:
            if http.get(f"{url.rstrip('/')}/readyz", timeout=_PROBE_S).is_success:
                return url
            responding.append(url)
    return (responding or gateways)[0]
