"""A sample lane configuration and a helper that writes it to a file."""

from pathlib import Path

LANE = """
gateway = "http://gateway.invalid"
authority = "kz-kgd"
log = "comity.example/bakhty-baketu"
policy = "kz.policy"
data = "lane"
participant = "kz/terminal/bakhty-2"
key = "gate.key"
lane = "2"
signs = ["offer"]
listen = "127.0.0.1:8090"
{rules}
[barrier]
url = "http://barrier.invalid/open"
[[readings]]
name = "plates"
kind = "vehicle"
[weighbridge]
lines = "127.0.0.1:4001"
{weighbridge}
"""


def written(folder: Path, rules: str = "", weighbridge: str = "") -> Path:
    file = folder / "lane.toml"
    file.write_text(LANE.format(rules=rules, weighbridge=weighbridge))
    return file
