"""Removes the features that Windows lacks from this process, to test the minimal install and the client.

This is an imitation on POSIX, not Windows itself. Call `imitate` first thing in a subprocess.
"""

import errno
import fcntl
import importlib
import os
import select
import signal
import stat
import sys
import types

# These choose their implementation by what they can import, and have to go on choosing the POSIX one.
_LOADED_FIRST = ("asyncio", "click", "getpass", "multiprocessing.spawn", "shutil", "subprocess", "tempfile", "uuid")
_POSIX_MODULES = ("fcntl", "grp", "pty", "pwd", "resource", "termios", "tty", "uvloop")
_POSIX_NAMES = {
    os: ("O_DIRECTORY", "O_NOFOLLOW", "fchmod", "fdatasync", "fork", "geteuid", "getuid", "killpg", "pread", "statvfs"),
    signal: ("SIGHUP", "SIGPIPE", "SIGUSR1", "SIGALRM"),
}


def imitate():
    for name in _LOADED_FIRST:
        importlib.import_module(name)
    sys.modules.update(dict.fromkeys(_POSIX_MODULES))
    for module, names in _POSIX_NAMES.items():
        for name in names:
            delattr(module, name)
    _restrict_descriptors()

    def locking(descriptor, _mode, _size):
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise PermissionError(errno.EACCES, "Permission denied") from None

    sys.modules["msvcrt"] = types.SimpleNamespace(LK_NBLCK=2, locking=locking)
    # `os.name` itself cannot be changed: pathlib would stop working.
    importlib.import_module("comity._ledger.atomic_files")._WINDOWS = True


def _restrict_descriptors():
    real_open, real_fsync, real_select = os.open, os.fsync, select.select

    def open_no_directory(path, flags, *args, **kwargs):
        if os.path.isdir(path) and not flags & os.O_RDWR:
            raise PermissionError(errno.EACCES, "Permission denied", str(path))
        return real_open(path, flags, *args, **kwargs)

    def fsync_only_writable(descriptor):
        if fcntl.fcntl(descriptor, fcntl.F_GETFL) & os.O_ACCMODE == os.O_RDONLY:
            raise OSError(errno.EBADF, "Bad file descriptor")
        real_fsync(descriptor)

    def select_only_sockets(readers, writers, errors, *timeout):
        for each in (*readers, *writers, *errors):
            if not stat.S_ISSOCK(os.fstat(each if isinstance(each, int) else each.fileno()).st_mode):
                raise OSError(errno.ENOTSOCK, "An operation was attempted on something that is not a socket")
        return real_select(readers, writers, errors, *timeout)

    os.open, os.fsync, select.select = open_no_directory, fsync_only_writable, select_only_sockets
    importlib.import_module("shutil")._use_fd_functions = False
