"""The signals on which a long-running command shuts down gracefully."""

import signal
import time


def stop_signals() -> tuple[signal.Signals, ...]:
    """Return SIGTERM and SIGINT, and SIGHUP unless the system lacks it (Windows) or it is ignored (`nohup`)."""
    always = signal.SIGTERM, signal.SIGINT
    hangup = getattr(signal, "SIGHUP", None)
    return always if hangup is None or signal.getsignal(hangup) is signal.SIG_IGN else (*always, hangup)


class StopRequest:
    """Records that a stop signal has arrived. A second signal ends the process at once, which is also safe.

    It polls: the handler runs in the waiting thread, which may hold the lock of a `threading.Event`.
    """

    _POLL_S = 0.1

    def __init__(self) -> None:
        self.stop = False
        self._before = {number: signal.signal(number, self._on_signal) for number in stop_signals()}

    def _on_signal(self, number: int, _: object) -> None:
        self.stop = True
        signal.signal(number, signal.SIG_DFL)

    def wait(self, seconds: float) -> bool:
        """Sleep until the time is up or a stop is requested. Return whether it was requested."""
        deadline = time.monotonic() + seconds
        while not self.stop and (left_s := deadline - time.monotonic()) > 0:
            time.sleep(min(left_s, self._POLL_S))
        return self.stop

    def close(self) -> None:
        for number, handler in self._before.items():
            signal.signal(number, handler)
