"""Checks the parameters of a new network, and reads the files that its founders have exchanged."""

from pathlib import Path
from typing import Any

from comity._api.runtime.failures import UsageError
from comity._api.runtime.input_files import read_small_file
from comity._contracts.kernel.corridor import Corridor
from comity._contracts.kernel.parameters import PARAMETERS, IntegerParameter, check_parameter, find_contradiction
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._nodes.config.founding_parameters import with_recommended_values, with_required_values
from comity._nodes.setup.provisioning.founding_documents import (
    TERMS_HEADER,
    AuthorityPart,
    NetworkTerms,
    parse_part,
    parse_terms,
)
from comity._nodes.setup.provisioning.rehearsal_network import contracts_of


def named_values(texts: tuple[str, ...], option: str) -> dict[str, str]:
    pairs: dict[str, str] = {}
    for text in texts:
        name, equals, value = text.partition("=")
        if not equals:
            raise UsageError(f"--{option}: expected NAME=VALUE, got {text!r}")
        if name in pairs:
            raise UsageError(f"--{option}: {name} is given twice: {pairs[name]} and {value}")
        pairs[name] = value
    return pairs


def genesis_parameters(
    texts: tuple[str, ...], corridor: Corridor | None, contracts: tuple[str, ...]
) -> dict[str, int | str]:
    values: dict[str, int | str] = {} if corridor is None else {"corridor": corridor.text()}
    for name, text in named_values(texts, "parameter").items():
        if name in values:
            raise UsageError("expected --corridor or --parameter corridor, got both")
        try:
            values[name] = int(text) if isinstance(PARAMETERS.get(name), IntegerParameter) else text
            check_parameter(name, values[name])
        except ValueError:
            raise UsageError(f"--parameter: {name}: expected a whole number, got {text!r}") from None
        except Misuse as error:
            raise UsageError(f"--parameter: {error}") from error
    wrong = find_contradiction(lambda name: values.get(name, PARAMETERS[name].default))
    if wrong is not None:
        raise UsageError(f"--parameter: {wrong}")
    return with_required_values(with_recommended_values(values, contracts_of(contracts)))


def read_exchanged_files(files: tuple[Path, ...]) -> tuple[NetworkTerms, list[AuthorityPart]]:
    """Parse the exchanged files into terms and parts, telling them apart by their first line."""
    terms, parts = list[Any](), []
    for path in files:
        data = read_small_file(path)
        try:
            if data.lstrip().startswith(TERMS_HEADER.encode()):
                terms.append(parse_terms(data))
            else:
                parts.append(parse_part(data))
        except (Malformed, Untrue) as error:
            raise type(error)(error.code, f"{path}: {error.args[0]}") from error
    if not terms:
        raise UsageError(
            "expected the terms among the files: one side creates them for both with `comity network terms`"
        )
    if any(each != terms[0] for each in terms):
        raise Untrue("two_terms", "two different terms: expected one terms file, the same on both sides")
    return terms[0], parts
