"""Checks that generated files are up to date. `python -m tests.tools.generated` compares; `--write` regenerates.

Generated files are committed, so that users need no generator and reviewers see what changed.
Further arguments choose generators, as in `--write reference_pages command_reference`.
"""

import json
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from tests.support.paths import ROOT

PROTO_DIRECTORIES = ("api/proto", "nodes/proto")


def _protocol_code() -> dict[str, bytes]:
    # Clients see a file's name through reflection, so each keeps the name under which it was released.
    includes = [f"--proto_path=comity/{folder}={folder}" for folder in PROTO_DIRECTORIES]
    sources = [f"comity/{p.relative_to(ROOT)}" for d in PROTO_DIRECTORIES for p in sorted((ROOT / d).glob("*.proto"))]
    with tempfile.TemporaryDirectory() as directory:
        outs = [f"--{kind}_out={directory}" for kind in ("python", "pyi", "grpc_python")]
        subprocess.run([sys.executable, "-m", "grpc_tools.protoc", *includes, *outs, *sources], cwd=ROOT, check=True)
        out = Path(directory, "comity")
        return {
            str(path.relative_to(out)): path.read_bytes().replace(b"\nfrom comity.", b"\nfrom comity._")
            for path in sorted(out.rglob("*.py*"))
        }


def _contract_reference() -> dict[str, bytes]:
    from tests.tools.contract_pages import COMMITTED

    return {f"docs/{name}": render().encode() for name, render in COMMITTED.items()}


def _lane_message() -> dict[str, bytes]:
    from comity._api.bridge.drivers import trackers
    from comity._api.bridge.lane.devices import message

    return {
        f"docs/schemas/{name}-message.json": (json.dumps(schema, indent=2) + "\n").encode()
        for name, schema in (("lane", message.SCHEMA), ("fleet", trackers.SCHEMA))
    }


def _command_reference() -> dict[str, bytes]:
    from tests.tools.docgen.commands import render

    return {"docs/reference/commands.md": render().encode()}


def _metrics_reference() -> dict[str, bytes]:
    from tests.tools.docgen.metrics_reference import PAGE, text

    return {PAGE: text().encode()}


def _example_responses() -> dict[str, bytes]:
    import asyncio

    from comity._api.runtime.logs import configure_logs
    from tests.support.gateway.example_responses import render

    configure_logs("error")
    return {"api/gateway/models/example_responses.json": asyncio.run(render()).encode()}


def _formatted(name: str, code: str) -> bytes:
    """Return Python code without unused imports, as `ruff format` would leave it."""
    formatted = code.encode()
    for arguments in (("check", "--fix-only", "--select", "F401,I"), ("format",)):
        command = [sys.executable, "-m", "ruff", *arguments, "--quiet", "--stdin-filename", name]
        formatted = subprocess.run(command, cwd=ROOT, input=formatted, stdout=subprocess.PIPE, check=True).stdout
    return formatted


def _python_statements() -> dict[str, bytes]:
    """The clients import these, so they come before all that imports the clients."""
    from tests.tools.docgen.sdk.blocking import blocking_module
    from tests.tools.docgen.sdk.python import payload_modules

    files = dict(zip(("api/client/sdk/payloads.py", "api/client/sdk/statements.py"), payload_modules(), strict=True))
    for name, source in (
        ("api/client/blocking_operations.py", "api/client/operations.py"),
        ("api/client/sdk/blocking_handles.py", "api/client/sdk/handles.py"),
        ("api/client/sdk/blocking_connection.py", "api/client/sdk/connection.py"),
    ):
        files[name] = blocking_module((ROOT / source).read_text(encoding="utf-8"), source)
    return {name: _formatted(name, code) for name, code in files.items()}


def _sdk_types() -> dict[str, bytes]:
    from tests.tools.docgen.http_reference import description
    from tests.tools.docgen.sdk import python, typescript

    described, records = description(), "api/client/sdk/records.py"
    return {
        records: _formatted(records, python.records_module(described)),
        "api/client/typescript/records.ts": typescript.records_module(described).encode(),
        "api/client/typescript/payloads.ts": typescript.payloads_module().encode(),
    }


def _http_reference() -> dict[str, bytes]:
    from tests.tools.docgen.http_reference import PAGE, text

    return {PAGE: text().encode()}


def _verify_page_tables() -> dict[str, bytes]:
    from comity._api.messages import javascript_module
    from tests.tools.docgen.verify_tables import replay_tables_json, tables_js

    return {
        "api/verify/tables.js": tables_js().encode(),
        "api/verify/words.js": javascript_module("verify", "batch"),
        "contracts/proofs/replay_tables.json": replay_tables_json().encode(),
    }


def _limits() -> dict[str, bytes]:
    from tests.tools import limits, user_limits

    return {
        "docs/contribute/bounds.md": limits.render().encode(),
        "docs/reference/limits.md": user_limits.render().encode(),
    }


def _reference_pages() -> dict[str, bytes]:
    from tests.tools import reference_pages

    return {name: page.encode() for name, page in reference_pages.render().items()}


def _access_table() -> dict[str, bytes]:
    import asyncio

    from comity._api.runtime.logs import configure_logs
    from tests.support.access.table import NAME, PAGE, make_table, rendered
    from tests.tools.docgen.tables import fill

    configure_logs("error")
    table = asyncio.run(make_table())
    if table.missing:
        raise SystemExit(f"write a question in tests/support/access/questions.py for: {', '.join(table.missing)}")
    return {PAGE: fill((ROOT / PAGE).read_text(encoding="utf-8"), NAME, iter(rendered(table))).encode()}


def _readme_program() -> dict[str, bytes]:
    program = (ROOT / "docs/examples/first_truck.py").read_text(encoding="utf-8")
    before, opening, rest = (ROOT / "README.md").read_text(encoding="utf-8").partition("```python\n")
    return {"README.md": f"{before}{opening}{program}{rest[rest.index('```') :]}".encode()}


GENERATORS: tuple[Callable[[], dict[str, bytes]], ...] = (
    _protocol_code,
    _python_statements,
    _example_responses,
    _sdk_types,
    _contract_reference,
    _lane_message,
    _command_reference,
    _metrics_reference,
    _http_reference,
    _verify_page_tables,
    _limits,
    _reference_pages,
    _access_table,
    _readme_program,
)
# Folders in which nothing but what is generated may lie: a file that nothing writes any more is told of, and removed.
GENERATED_FOLDERS = ("docs/schemas", "docs/diagrams")


# Pages that people write, and in which a generator only fills a table or a program.
PARTLY_GENERATED = {"docs/reference/access.md", "README.md"}


def unmarked(names: set[str]) -> list[str]:
    """Return the files that `.gitattributes` does not mark as generated, and that reviewers would take as written."""
    command = ["git", "check-attr", "linguist-generated", "--", *sorted(names - PARTLY_GENERATED)]
    lines = subprocess.check_output(command, cwd=ROOT, text=True).splitlines()
    return [line.partition(":")[0] for line in lines if not line.endswith(": set")]


def main(arguments: list[str]) -> int:
    write = "--write" in arguments
    chosen = [generate for generate in GENERATORS if generate.__name__.lstrip("_") in arguments]
    if unknown := set(arguments) - {"--write", *(generate.__name__.lstrip("_") for generate in chosen)}:
        sys.exit(f"there is no generator {', '.join(sorted(unknown))}: see GENERATORS in tests/tools/generated.py")
    stale = []
    generated: set[str] = set()
    # Each is written before the next is made: the later ones run the protocol's code.
    for generate in chosen or GENERATORS:
        for name, content in generate().items():
            generated.add(name)
            path = ROOT / name
            if path.exists() and path.read_bytes() == content:
                continue
            stale.append(name)
            if write:
                path.parent.mkdir(exist_ok=True)
                path.write_bytes(content)
    for folder in () if chosen else GENERATED_FOLDERS:
        for path in sorted((ROOT / folder).glob("*")):
            if str(path.relative_to(ROOT)) not in generated:
                stale.append(str(path.relative_to(ROOT)))
                if write:
                    path.unlink()
    for name in stale:
        print(f"{'written' if write else 'out of date'}: {name}")  # noqa: T201
    if not chosen and (missing := unmarked(generated)):
        print(f"mark as linguist-generated in .gitattributes: {' '.join(missing)}")  # noqa: T201
        return 1
    if stale and not write:
        print("run: make generate")  # noqa: T201
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
