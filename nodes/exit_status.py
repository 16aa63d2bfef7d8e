"""The exit statuses that all commands share."""

from typing import Final

# The command succeeded, or its input is valid.
EXIT_OK: Final = 0
# The input is invalid, or the request was refused or rejected.
EXIT_FAILED: Final = 1
# The options or the configuration are wrong.
EXIT_USAGE: Final = 2
# A gateway, file or extra is unavailable, so there is no verdict on the input.
EXIT_UNAVAILABLE: Final = 3
