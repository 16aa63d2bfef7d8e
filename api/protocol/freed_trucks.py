"""The warning for a program whose `assign_import` ends refusals without naming the trucks in `frees`."""

from collections.abc import Sequence


def freeing_warning(number: str, freed: Sequence[str]) -> str:
    return (
        f"this list for {number} ends the refusal of {', '.join(freed)}, because it replaces the earlier list: "
        "include every truck whose goods stay refused"
    )
