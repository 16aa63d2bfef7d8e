"""The signals on which a long-running command shuts down gracefully."""

import signal


def stop_signals() -> tuple[signal.Signals, ...]:
    """Return SIGTERM and SIGINT, and SIGHUP unless the system lacks it (Windows) or it is ignored (`nohup`)."""
    always = signal.SIGTERM, signal.SIGINT
    hangup = getattr(signal, "SIGHUP", None)
    return always if hangup is None or signal.getsignal(hangup) is signal.SIG_IGN else (*always, hangup)
