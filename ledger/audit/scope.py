"""What an audit covered, if it did not execute the whole log itself."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class AssumedState:
    """The state after a block, which an audit took from a file and compared with that block's cosigned record."""

    height: int
    time_ms: int
    state_root: bytes


@dataclass(frozen=True, slots=True)
class Period:
    """Entries `first` to `end` (exclusive). `left_checks` are the numbers of the checks that are not its task."""

    first: int
    end: int
    assumed: AssumedState | None
    statements: int = 0
    blocks: int = 0
    last_time_ms: int = 0
    left_checks: tuple[int, ...] = ()

    def as_dict(self) -> dict[str, object]:
        state = self.assumed
        assumed = state and {
            "entries": self.first,
            "height": state.height,
            "time_ms": state.time_ms,
            "state_root": state.state_root.hex(),
        }
        executed = {"statements": self.statements, "blocks": self.blocks, "last_time_ms": self.last_time_ms}
        return {
            "first": self.first,
            "end": self.end,
            "assumed": assumed,
            "re_executed": executed,
            "checks_left_to_join": list(self.left_checks),
            "repeats_of_earlier_entries_checked": not self.first,
        }


@dataclass(frozen=True, slots=True)
class JoinedPeriod:
    """Entries that an earlier audit of a period vouches for, and the program that checked them."""

    first: int
    end: int
    program: str
