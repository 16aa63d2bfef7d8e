"""The errors by which a procedure tells its front end why it has stopped. Their text is for the user.

A command need not catch them, because `nodes.cli` prints the text and exits with the status of the class.
"""


class ProcedureError(Exception):
    """A procedure has stopped for a reason that is no bug."""


class RefusedError(ProcedureError):
    """The input is invalid, or the request was refused."""


class UsageError(ProcedureError):
    """The options or the configuration are wrong."""


class UnavailableError(ProcedureError):
    """A gateway, a file or an extra is unavailable, which says nothing about the input."""
