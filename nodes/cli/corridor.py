"""What the commands share about the corridor: its file, and how it is shown."""

import difflib
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_USAGE

if TYPE_CHECKING:
    from comity._contracts.kernel.corridor import Corridor


def corridor_option[F: Callable[..., Any]](purpose: str) -> Callable[[F], F]:
    """Add `--corridor FILE`, whose value is the parsed `Corridor` or None."""
    kind = click.Path(path_type=Path, dir_okay=False)
    return click.option("--corridor", type=kind, callback=_read, help=purpose)


def _read(context: click.Context, _option: click.Parameter, path: Path | None) -> Corridor | None:
    if path is None or context.resilient_parsing:
        return None
    from comity._contracts.corridors.file import read_corridor_file
    from comity._ledger.parsing.text import UnparsableInput

    try:
        return read_corridor_file(path)
    except UnparsableInput as error:
        stop(f"{path}: {error}", EXIT_USAGE)


def warn_of_corridor(corridor: Corridor) -> None:
    from comity._contracts.corridors.plausibility import corridor_warnings

    for line in corridor_warnings(corridor):
        click.echo(f"warning: {line}", err=True)


def place_of_post(corridor: Corridor, typed: str, option: str) -> str:
    """Return a post as a statement spells it, or exit."""
    from comity._api.client import planning

    try:
        return planning.place_of_post(corridor, typed, option)
    except planning.PostError as error:
        stop(str(error), EXIT_USAGE)


def corridor_lines(corridor: Corridor) -> list[str]:
    """Describe a corridor completely, one line for each country, post and route."""
    from comity._contracts.corridors.plausibility import route_length_m
    from comity._contracts.kernel.corridor import format_offset

    def degrees(point: tuple[int, int] | None) -> str:
        return " ".join(f"{each / 1e6:.6f}" for each in point) if point else "no known position"

    lines = [
        f"country {each.code}: {', '.join((f'UTC{format_offset(each.utc_offset_min)}', *each.languages))}"
        for each in corridor.countries
    ]
    for post in corridor.posts:
        names = (f"{language} {name}" for language, name in sorted(post.names.items()))
        lines.append(f"post {post.code}: {', '.join((degrees(post.position), *names))}")
    for route in corridor.routes:
        limits = f"{route.limit_to_border_s // 60} min to the border, {route.limit_to_destination_s // 60} min beyond"
        via = "".join(f", via {degrees(each)}" for each in route.via)
        length = f"{route_length_m(corridor, route) / 1000:.1f} km"
        lines.append(f"route {' - '.join(route.posts)}: {length}, within {route.corridor_m} m, {limits}{via}")
    return lines


def corridor_change_lines(old: str, new: str) -> list[str]:
    """Return what a change of the parameter `corridor` removes and adds, and what is doubtful in the new one."""
    from comity._contracts.corridors.plausibility import corridor_warnings
    from comity._contracts.kernel.corridor import parse_corridor
    from comity._ledger.errors import Misuse

    try:
        before, after = (corridor_lines(each) if (each := parse_corridor(str(text))) else [] for text in (old, new))
    except Misuse as error:
        return [str(error)]
    doubts = corridor_warnings(proposed) if (proposed := parse_corridor(str(new))) else []
    return [line for line in difflib.ndiff(before, after) if line[0] in "+-"] + [f"warning: {each}" for each in doubts]
