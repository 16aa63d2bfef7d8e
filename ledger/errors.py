"""The exceptions of the ledger package.

Each of the four classes shows the caller what to do:

- `Malformed`: the input does not follow its format. Report the error to the sender.
- `Untrue`: the input is well formed but fails verification. Refuse it.
- `Misuse`: the calling code is wrong. Fix it.
- `UnknownDurableState`: the data on disk is inconsistent. Stop, reload it, and recompute everything derived from it.

HTTP statuses and contract outcomes belong to the higher packages.
"""


class LedgerError(Exception):
    """Base class of the exceptions that the ledger package raises. Catch it to handle all of them."""


class _CodedError(LedgerError):
    """An error with a stable `code` for programs and a message for people."""

    _float_path: str | None = None  # where `ledger.cbor` met a float, if that is the cause

    def __init__(self, code: str, message: str) -> None:
        super().__init__(message)
        self.code = code

    def __str__(self) -> str:
        return f"{self.code}: {self.args[0]}"

    def __reduce__(self) -> tuple[type[_CodedError], tuple[str, str]]:
        # The audit runs in several processes; default pickling would keep only the message and lose the code.
        return type(self), (self.code, self.args[0])


class Malformed(_CodedError):
    """The input does not follow its format: it is truncated, too large, not canonical or of the wrong kind.

    `str(error)` is the code, a colon and the message.

    Args:
        code: A stable identifier for programs, such as `too_large`. Available as the attribute `code`.
        message: A description for people. Its wording may change between releases.
    """


class Untrue(_CodedError):
    """The input is well formed but fails verification: for example, a signature is invalid or a root hash differs.

    `str(error)` is the code, a colon and the message.

    Args:
        code: A stable identifier for programs, such as `bad_signature`. Available as the attribute `code`.
        message: A description for people. Its wording may change between releases.
    """


class Misuse(LedgerError):
    """A usage error: the calling code passed an invalid argument, or made a call that is not allowed.

    It has a message and no `code`. Fix the calling code; a retry fails in the same way.
    """


class UnknownDurableState(LedgerError):
    """Stored data is damaged or inconsistent.

    This is fatal for the open store: stop using it, reload it, and recompute everything derived from it.
    """


class WriteFailed(UnknownDurableState):
    """A write failed partway. The stored data may be intact; reopen the store to learn whether the write took
    effect.
    """


class UnsupportedRules(Exception):
    """Executing the log needs rules that only a later release has. This says nothing against the log."""


class UsageWarning(UserWarning):
    """A call works, but probably not as its author wants. The tests treat every such warning as an error."""


def code_of(error: object) -> str | None:
    """Return the code of a `Malformed` or an `Untrue`, and None for anything else."""
    return error.code if isinstance(error, _CodedError) else None
