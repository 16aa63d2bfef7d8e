"""Runs every command with secrets in its arguments, and prints what each wrote as JSON.

Each run is a forked process in a folder of its own. It can reach nothing but a stub server that this program starts,
and can neither listen nor start other programs.
"""

import json
import os
import signal
import socket
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import click

from comity._ledger.algorithms import PrivateKey
from comity._nodes.cli import comity as command_line
from comity._nodes.cli import main

PASSWORD = "canary-hunter2"
# A command that waits or retries has printed its first error by then.
RUN_LIMIT_S = 3
SCENARIOS = ("url everywhere", "pin everywhere", "key everywhere", "url as gateway")
# Parameters that a command takes apart or prints back by design. Nobody passes a URL as one of them.
ECHOED = {("identify", None), ("part", "--authority"), ("init", "--authority")}
# These start whole networks of their own, and take no URL, key or password.
NOT_RUN = {"demo", "up"}
PLAUSIBLE = {"participant": "kz/carrier/x", "mrn": "26KZ000000000001J9", "movement": "26KZ000000000001J9"}


def commands(group: click.Group, path: tuple[str, ...] = ()) -> Iterator[tuple[tuple[str, ...], click.Command]]:
    context = click.Context(group)
    for name in group.list_commands(context):
        command = group.get_command(context, name)
        if isinstance(command, click.Group):
            yield from commands(command, (*path, name))
        elif command is not None:
            yield (*path, name), command


def value_for(parameter: click.Parameter, scenario: str, url: str) -> str | None:
    """Return the argument for a parameter in a scenario, or None to leave it out."""
    kind, name = parameter.type, parameter.name or ""
    is_text = kind is click.STRING or isinstance(kind, click.Path | click.File)
    if getattr(parameter, "is_flag", False):
        return None
    if not is_text:
        if not parameter.required:
            return None
        return str(kind.choices[0]) if isinstance(kind, click.Choice) else "1"
    if "gateway" in name or "url" in name or scenario == "url everywhere":
        return url
    if scenario == "pin everywhere":
        return f"pkcs11:token=t;object=o?pin-value={PASSWORD}"
    if scenario == "key everywhere" or name in ("key", "key_path", "key_file"):
        return "secret.key"
    return PLAUSIBLE.get(name, "x") if parameter.required or name in PLAUSIBLE else None


def arguments_for(command: click.Command, scenario: str, url: str) -> list[str]:
    words = []
    for parameter in command.params:
        is_echoed = not ECHOED.isdisjoint({(command.name, None), (command.name, parameter.opts[0])})
        value = value_for(parameter, "url as gateway" if is_echoed else scenario, url)
        if value is not None:
            words += [parameter.opts[0]] if isinstance(parameter, click.Option) else []
            words += [value] * max(1, parameter.nargs)
    return words


def confine(port: int) -> None:
    def check(event: str, details: tuple[Any, ...]) -> None:
        is_foreign = (event == "socket.connect" and details[1] != ("127.0.0.1", port)) or (
            event == "socket.getaddrinfo" and details[0] not in ("127.0.0.1", b"127.0.0.1")
        )
        if is_foreign or event in ("socket.bind", "subprocess.Popen", "os.fork", "os.exec", "os.posix_spawn"):
            raise PermissionError(13, "not allowed in this test")

    sys.addaudithook(check)


def run(words: list[str], folder: Path, key: bytes, port: int) -> str:
    folder.mkdir()
    (folder / "secret.key").write_bytes(key)
    output = folder.with_suffix(".out")
    if (child := os.fork()) == 0:
        try:
            os.chdir(folder)
            os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
            descriptor = os.open(output, os.O_WRONLY | os.O_CREAT)
            os.dup2(descriptor, 1)
            os.dup2(descriptor, 2)
            confine(port)
            signal.alarm(RUN_LIMIT_S)
            sys.argv = ["comity", *words]
            main()
        finally:
            sys.stdout.flush()
            os._exit(0)
    os.waitpid(child, 0)
    text = output.read_text(errors="replace")
    # A command that took the secret as the name of a file to create may say which file it wrote.
    is_file_name = any(PASSWORD in path.name for path in folder.rglob("*"))
    return text.replace(PASSWORD, "NAME") if is_file_name else text


def refuse_requests(server: socket.socket) -> None:
    while True:
        with suppress(OSError), server.accept()[0] as connection:
            connection.recv(65536)
            connection.sendall(b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")


def probe(root: Path) -> dict[str, Any]:
    import httpcore  # noqa: F401 - imported once here instead of in every run

    import comity._api.client.http  # noqa: F401

    server = socket.create_server(("127.0.0.1", 0))
    port = server.getsockname()[1]
    if (stub := os.fork()) == 0:
        signal.alarm(900)
        refuse_requests(server)
    key = PrivateKey.generate().to_pem()
    url = f"http://operator:{PASSWORD}@127.0.0.1:{port}"
    outputs: dict[str, str] = {}
    try:
        for path, command in list(commands(command_line)):
            for scenario in () if path[0] in NOT_RUN else SCENARIOS:
                words = [*path, *arguments_for(command, scenario, url)]
                if " ".join(words) not in outputs:
                    outputs[" ".join(words)] = run(words, root / str(len(outputs)), key, port)
    finally:
        os.kill(stub, signal.SIGKILL)
        os.waitpid(stub, 0)
    return {"secrets": [PASSWORD, key.decode().splitlines()[1][-40:]], "outputs": outputs}


if __name__ == "__main__":
    sys.stdout.write(json.dumps(probe(Path(sys.argv[1]))))
