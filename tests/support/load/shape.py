"""The size of the network that a benchmark or the chaos test runs, and the option that chooses it."""

import argparse
from dataclasses import dataclass
from typing import Any

from comity._nodes.config.founding_parameters import DEFAULT_VALIDATORS
from comity._nodes.setup.provisioning.rehearsal_network import Network


@dataclass(frozen=True, slots=True)
class Shape:
    validators: int  # of each authority
    # The last validator of each authority is killed once the network is ready.
    one_down: bool = False

    def __str__(self) -> str:
        down = ", one of each side down" if self.one_down else ""
        return f"{self.validators} validators a side of which a majority must sign{down}"

    def init_options(self) -> dict[str, Any]:
        """Return arguments of `init_network`."""
        return {"validators_per_authority": self.validators}

    def down(self, network: Network) -> list[str]:
        return [f"{each.name}-{self.validators}" for each in network.authorities] if self.one_down else []


PRODUCTION = Shape(DEFAULT_VALIDATORS)
REHEARSAL = Shape(1)


def add_shape_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--validators", type=int, default=PRODUCTION.validators, help="of each authority; %(default)s if not given"
    )


def shape_of(parser: argparse.ArgumentParser, arguments: argparse.Namespace, *, one_down: bool = False) -> Shape:
    fewest = DEFAULT_VALIDATORS if one_down else 1
    if arguments.validators < fewest:
        parser.error(f"--validators: expected at least {fewest} for this run, got {arguments.validators}")
    return Shape(arguments.validators, one_down)
