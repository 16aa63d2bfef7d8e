"""Says where the time of this process's cores has gone, from Linux's own counters."""

import os
from collections import Counter
from pathlib import Path

TICKS_PER_S = os.sysconf("SC_CLK_TCK")
OTHERS = ("load_generator", "other_work", "idle")


def by_program(program_of):
    """Return the seconds so far of each of `OTHERS`, and of the children, which `program_of` names by their command."""
    seconds = Counter(load_generator=_process_s("self"))
    for children in Path("/proc/self/task").glob("*/children"):
        for pid in children.read_text().split():
            command = Path(f"/proc/{pid}/cmdline").read_text().replace("\0", " ")
            seconds[program_of(command)] += _process_s(pid)
    busy_s, idle_s = _cores_s()
    seconds["other_work"] = busy_s - seconds.total()
    seconds["idle"] = idle_s
    return seconds


def _process_s(pid):
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    user, system = fields[11:13]
    return (int(user) + int(system)) / TICKS_PER_S


def _cores_s():
    """Return the busy and the idle time of the cores that this process may use. Waiting for the disk is idle."""
    names = {f"cpu{number}" for number in os.sched_getaffinity(0)}
    busy = idle = 0
    for name, *fields in map(str.split, Path("/proc/stat").read_text().splitlines()):
        if name in names:
            user, nice, system, waiting, disk, interrupts, soft_interrupts, stolen = map(int, fields[:8])
            busy += user + nice + system + interrupts + soft_interrupts + stolen
            idle += waiting + disk
    return busy / TICKS_PER_S, idle / TICKS_PER_S
