"""The runs and the parts that `runs.toml` defines."""

import math
import re
import tomllib
from dataclasses import dataclass
from pathlib import Path

DEFINITIONS = tomllib.loads(Path(__file__).with_name("runs.toml").read_text(encoding="utf-8"))


def enclosing_names(test):
    """Return a test's id, and then those of its function, class, file and folders."""
    function = test.partition("[")[0]
    separators = list(re.finditer(r"/|::|$", function))
    return [test, *(function[: separator.start()] for separator in reversed(separators))]


@dataclass(frozen=True)
class Run:
    max_cost_s: float
    required: frozenset = frozenset()  # folders, files and tests that run whatever they cost

    def includes(self, test, costs):
        return costs.get(test, 0) <= self.max_cost_s or not self.required.isdisjoint(enclosing_names(test))


def _required_by(run):
    return frozenset(name for names in DEFINITIONS[run]["required"].values() for name in names)


RUNS = {
    "quick": Run(DEFINITIONS["quick"]["max_cost_s"], _required_by("quick")),
    "ci": Run(DEFINITIONS["ci"]["max_cost_s"], _required_by("quick") | _required_by("ci")),
    "full": Run(math.inf),
}
PARTS = DEFINITIONS["parts"]
PART_BY_NAME = {name: part for part, definition in PARTS.items() for name in definition["tests"]}


def part_of(test):
    """Return the part that names a test most closely, or None."""
    return next((PART_BY_NAME[name] for name in enclosing_names(test) if name in PART_BY_NAME), None)
