"""The saved settings of `comity import`: the gateway, the identity and the folders that every consignment shares.

Nothing is signed or sent because of them alone. Those that sign apply only to `--submit` without a URL.
"""

import os
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import click

from comity._api.documents.formats.tabular.saved import as_toml
from comity._api.runtime.input_files import read_small_file
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE, replace_file
from comity._ledger.keys.token_uri import SCHEME
from comity._ledger.parsing.text import UnparsableInput
from comity._ledger.parsing.toml_text import TomlText
from comity._ledger.paths import is_file
from comity._nodes.cli.contexts.defaults import from_environment, resolve
from comity._nodes.cli.contexts.folder import user_contexts
from comity._nodes.cli.contexts.names import NAMED, VARIABLES
from comity._nodes.cli.keys import KEY
from comity._nodes.cli.ledger import held_ledger, hold_ledger
from comity._nodes.cli.offline import stop
from comity._nodes.contexts import FOLDER_VARIABLE, NAME_VARIABLE, is_saved
from comity._nodes.exit_status import EXIT_UNAVAILABLE, EXIT_USAGE

# The command's argument for each key of the file.
_SIGNING = {"gateway": "gateway", "as": "iss", "key": "key", "policy": "policy_path", "out": "out"}
_ARGUMENTS = _SIGNING | {"mappings": "mappings_folder", "home": "home", "partner": "partner", "carrier": "carrier"}
_PATHS = ("policy", "out", "mappings")


def default_path() -> Path:
    return Path(click.get_app_dir("comity")) / "import.toml"


def defaults(path: Path, given: Mapping[str, Any]) -> dict[str, Any]:
    """Return the saved value of each argument that is not given. Paths are relative to the file."""
    stored = _load(path) if is_saved(path) else {}
    if given["gateway"] != "":
        stored = {key: text for key, text in stored.items() if key not in _SIGNING}
    if given["gateway"] is not None:
        stored = _with_context(stored, given)
    if given["gateway"] == "" and "gateway" not in stored:
        advice = "give it once with --save-settings, or save it with `comity context add`"
        stop(f"--submit: expected a URL, because {path} has none; {advice}", EXIT_USAGE)
    # These belong together, so one that is given must not be mixed with the saved other.
    replaced = {"home", "partner"} if given["home"] or given["partner"] else set()
    replaced |= {"policy"} if given["named_keys"] else set()
    return {
        _ARGUMENTS[key]: _argument(key, text, path.parent)
        for key, text in stored.items()
        if not given[_ARGUMENTS[key]] and key not in replaced
    }


def _with_context(stored: dict[str, str], given: Mapping[str, Any]) -> dict[str, str]:
    """Apply the environment and the context. A saved gateway yields only to a context that is chosen explicitly."""
    ctx = click.get_current_context()
    is_chosen = NAMED in ctx.meta or (
        os.environ.keys() & {NAME_VARIABLE, FOLDER_VARIABLE} and user_contexts().selected()
    )
    if "gateway" in stored and not is_chosen:
        found = from_environment(VARIABLES)
    else:
        stored = {key: text for key, text in stored.items() if f"--{key}" not in VARIABLES}
        typed = {flag: value for flag in VARIABLES if (value := given[_SIGNING[flag[2:]]])}
        found = resolve(ctx, VARIABLES, typed)
        if (ledger := found.pop("--ledger", None)) and not held_ledger():
            hold_ledger(ctx, None, ledger)
    if given["in_the_open"]:
        found.pop("--policy", None)
    for flag in found.keys() & {"--key", "--policy"}:  # they are not relative to the file of the settings
        found[flag] = found[flag] if found[flag].startswith(SCHEME) else str(Path(found[flag]).absolute())
    return stored | {flag[2:]: text for flag, text in found.items()}


def _argument(key: str, text: str, folder: Path) -> Any:
    if key == "key":
        return KEY.convert(text, None, None) if text.startswith(SCHEME) else folder / text
    return folder / text if key in _PATHS else text


def _load(path: Path) -> dict[str, str]:
    try:
        values = TomlText(read_small_file(path)).values
    except UnparsableInput as error:
        stop(f"{path}: {error}", EXIT_USAGE)
    for key, text in values.items():
        if key not in _ARGUMENTS or not isinstance(text, str):
            stop(f"{path}: {key:.40}: expected a text under one of the keys {', '.join(_ARGUMENTS)}", EXIT_USAGE)
    return dict(values)


def save(path: Path, arguments: Mapping[str, Any]) -> None:
    """Add the arguments of this run to the file."""
    used = {key: arguments[name] for key, name in _ARGUMENTS.items() if arguments[name]}
    texts = {key: str(value.absolute() if isinstance(value, Path) else value) for key, value in used.items()}
    try:
        path.parent.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)
        replace_file(path, as_toml((_load(path) if is_file(path) else {}) | texts).encode(), mode=PRIVATE_FILE_MODE)
    except OSError as error:
        stop(f"{path}: {error.strerror or error}", EXIT_UNAVAILABLE)
    click.echo(f"the settings are saved in {path}", err=True)
