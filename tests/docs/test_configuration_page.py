"""docs/reference/configuration.md lists every key that the loaders accept, also those that no field declares."""

import re
from collections.abc import Callable
from pathlib import Path

import pytest

from comity._nodes.config import ConfigError, load_gateway_config, load_validator_config
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from tests.support.nodes.keys import known_keys

DOCS = Path(__file__).parents[2] / "docs"
PAGE = (DOCS / "reference/configuration.md").read_text()
VALIDATOR, GATEWAY = (re.split(r"(?m)^## ", part)[0] for part in re.split(r"(?m)^## `\w+\.toml`$", PAGE)[1:])
WHOLE = {
    "validator.toml": """
[further]
policy = "further.policy"
interval_s = 5
[line]
dial = false
leader = "cn-gacc"
[tuning]
tick_ms = 50
[tracing]
endpoint = "http://127.0.0.1:4318/v1/traces"
""",
    "gateway.toml": """
[public_tls]
certificate = "public.pem"
certificate_key = "public.key"
[attachments.database]
address = "postgresql://comity@127.0.0.1/comity"
[attachments.bucket]
endpoint = "http://127.0.0.1:8333"
name = "files"
access_key = "gateways"
secret_key_file = "certificate.key"
[attachments.copy]
participant = "kz-kgd/copier"
key = "../../authorities/kz-kgd/system.key"
[[attachments.copy.sources]]
authority = "cn-gacc"
url = "https://gateway.example"
[limits]
page_items = 3
[[watched]]
name = "exit"
metrics = "127.0.0.1:9470"
[[baselines]]
post = "CNBKT"
median_min = 90
source = "a survey"
[map]
[[map.places]]
code = "KZBAH"
latitude = 46.6
longitude = 82.7
[reference]
unlisted = "report"
[tracing]
endpoint = "http://127.0.0.1:4318/v1/traces"
""",
}


def rows(part: str) -> dict[str, list[str]]:
    """Key -> the other columns, of all tables in a part; those of a section as `section.key`."""
    found: dict[str, list[str]] = {}
    section = ""
    for line in part.splitlines():
        heading = re.fullmatch(r"### `\[+([\w.]+)\]+`", line)
        section = f"{heading[1]}." if heading else section
        row = re.fullmatch(r"\| `([a-z_0-9.]+)` \| (.*) \|", line)
        if row:
            assert section + row[1] not in found
            found[section + row[1]] = row[2].split(" | ")
    return found


def made(tmp_path: Path, name: str) -> tuple[Path, Callable[[Path], object]]:
    """A file as `comity network init` writes it, and what reads it."""
    network = init_network(
        tmp_path / "net", origin="comity.example/test", authorities=[("kz-kgd", "KZ"), ("cn-gacc", "CN")]
    )
    if name == "validator.toml":
        return network.validators[0].config, load_validator_config
    return network.gateways[0].config, load_gateway_config


@pytest.mark.parametrize(
    ("name", "part", "tables"),
    [
        (
            "validator.toml",
            VALIDATOR,
            {"listen", "keys", "authorities", "peers", "line", "further", "tuning", "tracing"},
        ),
        (
            "gateway.toml",
            GATEWAY,
            {"listen", "keys", "validators", "public_tls", "limits", "attachments", "reference", "tracing"}
            | {"attachments.copy", "attachments.copy.sources", "attachments.database", "attachments.bucket"}
            | {"map", "map.places", "baselines", "watched"},
        ),
    ],
)
def test_every_key_that_a_node_looks_for_is_on_the_page_and_no_other(
    tmp_path: Path, name: str, part: str, tables: set[str]
) -> None:
    path, load = made(tmp_path, name)
    path.write_text(path.read_text() + WHOLE[name])
    assert set(rows(part)) == known_keys(load, path) - tables - {"certificate_evidence"}  # which has no effect


@pytest.mark.parametrize("name", ["validator.toml", "gateway.toml"])
def test_omitting_a_required_key_is_an_error(tmp_path: Path, name: str) -> None:
    """Of the keys outside tables, for which a line can be taken out of a file."""
    path, load = made(tmp_path, name)
    text, tried = path.read_text(), 0
    for key, row in rows(VALIDATOR if name == "validator.toml" else GATEWAY).items():
        line = re.search(rf"(?m)^{key} = .*\n", text)
        if "." in key or line is None:
            continue
        tried += 1
        path.write_text(text.replace(line[0], "", 1))
        if row[0] == "required":
            with pytest.raises(ConfigError, match=f"{key}: is missing"):
                load(path)
        else:
            load(path)
    assert tried >= 3
