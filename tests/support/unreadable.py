"""Makes a file or a folder impossible to examine, even for root, whom no permission stops."""

from contextlib import contextmanager


@contextmanager
def unreadable(path):
    """Put a link to itself in the path's place. Every access then fails with an error other than "not found"."""
    aside = path.rename(path.with_name(f".{path.name}.aside"))
    path.symlink_to(path.name)
    try:
        yield
    finally:
        path.unlink()
        aside.rename(path)
