"""The size and settings of the network that a benchmark or the chaos test runs, and the options that choose them."""

from __future__ import annotations

import argparse
from dataclasses import dataclass, replace
from typing import Any

from comity._nodes.config.production import MIN_VALIDATORS
from comity._nodes.setup.provisioning.rehearsal_network import Network


@dataclass(frozen=True, slots=True)
class Shape:
    validators: int  # of each authority
    production: bool = False
    majority: bool = False
    # The last validator of each authority is killed once the network is ready.
    one_down: bool = False

    def __str__(self) -> str:
        settings = "production settings" if self.production else "rehearsal settings"
        policy = "a majority" if self.majority else "one"
        down = ", one of each side down" if self.one_down else ""
        return f"{self.validators} validators a side of which {policy} must sign, {settings}{down}"

    def init_options(self) -> dict[str, Any]:
        """Return arguments of `init_network`. Early releases do not know `production`, so it is left out if false."""
        options = {"validators_per_authority": self.validators, "majority": self.majority}
        return options | ({"production": True} if self.production else {})

    def init_arguments(self) -> list[str]:
        """Return the same for `comity network init`."""
        flags = {"--majority": self.majority, "--production": self.production}
        return [f"--validators={self.validators}", *(flag for flag, is_set in flags.items() if is_set)]

    def for_early_releases(self) -> Shape:
        return replace(self, production=False)

    def down(self, network: Network) -> list[str]:
        return [f"{each.name}-{self.validators}" for each in network.authorities] if self.one_down else []


PRODUCTION = Shape(MIN_VALIDATORS, production=True, majority=True)
REHEARSAL = Shape(2)


def add_shape_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--validators", type=int, default=PRODUCTION.validators, help="of each authority; %(default)s if not given"
    )
    parser.add_argument(
        "--production",
        action=argparse.BooleanOptionalAction,
        default=True,
        help="the settings for real goods, which include --majority; on if not given",
    )
    parser.add_argument("--majority", action="store_true", help="more than half of each authority has to cosign")


def shape_of(parser: argparse.ArgumentParser, arguments: argparse.Namespace, *, one_down: bool = False) -> Shape:
    majority = arguments.majority or arguments.production
    fewest = MIN_VALIDATORS if one_down else 1
    if arguments.validators < fewest:
        parser.error(f"--validators: expected at least {fewest} for this run, got {arguments.validators}")
    return Shape(arguments.validators, arguments.production, majority, one_down)
