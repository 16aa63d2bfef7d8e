"""The sections of docs/reference/alerts.md, from the rules that Prometheus loads."""

import re
from pathlib import Path

import yaml

RULES = Path(__file__).resolve().parents[2] / "docker/watch/alerts.yaml"


def alerts():
    lines = []
    for group in yaml.safe_load(RULES.read_text(encoding="utf-8"))["groups"]:
        lines += [f"## {group['name'].removeprefix('comity, ').capitalize()}", ""]
        for rule in group["rules"]:
            lines += _section(rule)
    return lines[:-1]


def _section(rule):
    texts = rule["annotations"]
    delay = f", after {rule['for']}" if "for" in rule else ""
    yield from (f"### {rule['alert']}", "")
    yield from (f"**{_with_placeholders(texts['summary'])}** (`{rule['labels']['severity']}`{delay})", "")
    yield from (f"{_with_placeholders(texts['description'])} [More]({texts['runbook']})", "")
    yield from ("```text", rule["expr"].strip(), "```", "")


def _with_placeholders(template):
    """Write `{{ $labels.instance }}` as INSTANCE, and any `{{ $value }}` as N."""
    return re.sub(r"\{\{ \$(?:labels\.(\w+)|value).*?\}\}", lambda found: (found[1] or "n").upper(), template)
