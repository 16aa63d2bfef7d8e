"""Runs each test as it is, and then again with the living mutants that it reaches.

A mutant is killed only if the test fails with that mutant alone, and passes again without it. Mutants that have often
survived are switched on together, and separated only if the test fails. So a survivor costs little, however many tests
reach it, but one may hide another. The tests run in a child process, which is replaced if a mutant has damaged what
they share.

A shared fixture was built without the mutant, and may disagree with it although no assertion would. So each kill is
confirmed at the end, in a new process that has the mutant from its start.
"""

import gc
import math
import multiprocessing
import os
import signal
import sys
import time
import uuid
from bisect import bisect_left
from collections import Counter, defaultdict

import pytest
from _pytest.runner import runtestprotocol

from tests.selection.runs import enclosing_names

SURVIVALS_BEFORE_GROUPING = 2
# A test has failed if it takes this much longer with a mutant, which then loops or waits for ever.
TIMEOUT_FACTOR = 6
TIMEOUT_MARGIN_S = 2
UNMUTATED_TIMEOUT_S = 600
CONFIRMATION_TIMEOUT_S = 30
PROGRESS_EVERY = 500


class UnmutatedFailure(Exception):
    """A test has failed although no mutant was active."""


class Timeout(SystemExit, pytest.fail.Exception):
    """Neither asyncio swallows this, nor does it leave one of pytest's fixtures half set up."""

    msg = "the test has timed out"
    pytrace = False


def _show_progress(done, total, what):
    if done % PROGRESS_EVERY == 0:
        print(f"{done} of {total} {what} are done", file=sys.stderr, flush=True)  # noqa: T201


def _timeout_s(began_s):
    """Return the time limit of a test that has just ended without a mutant."""
    return TIMEOUT_FACTOR * (time.monotonic() - began_s) + TIMEOUT_MARGIN_S


class Search:
    """A pytest plugin that takes the place of the test loop."""

    def __init__(self, switches, journal, folders, is_quick, finished=(), singly=False):
        self.switches = switches
        self.journal = journal
        self.folders = folders
        self.is_quick = is_quick
        self.finished = finished
        self.group_after = math.inf if singly else SURVIVALS_BEFORE_GROUPING
        self.id = uuid.uuid4().hex
        self.has_timed_out = False
        self.group_of = Counter()

    def _interrupt(self, *_):
        if self.has_timed_out:  # the first interruption did not end the test
            os._exit(1)
        self.has_timed_out = True
        self.switches.active = frozenset()
        raise Timeout

    def _passes(self, item, names, timeout_s):
        self.switches.activate(names)
        self.has_timed_out = False
        signal.setitimer(signal.ITIMER_REAL, timeout_s, timeout_s)
        # With its parent as the next item, a test's shared fixtures stay set up.
        reports = runtestprotocol(item, log=False, nextitem=item.parent)
        signal.setitimer(signal.ITIMER_REAL, 0)
        self.switches.active = frozenset()
        item._report_sections.clear()
        return not self.has_timed_out and not any(report.failed for report in reports)

    def _run_unmutated(self, item, timeout_s):
        if not self._passes(item, (), timeout_s):
            raise UnmutatedFailure

    def _is_killed(self, item, name, timeout_s):
        if self._passes(item, [name], timeout_s):
            return False
        # A stall of the machine must not count as a kill.
        return not self.has_timed_out or not self._passes(item, [name], timeout_s)

    def _killed_in_group(self, item, names, timeout_s):
        def fails_up_to(index):
            return not self._passes(item, names[: index + 1], timeout_s)

        while names and fails_up_to(len(names) - 1):
            suspect = names.pop(bisect_left(range(len(names) - 1), True, key=fails_up_to))
            if self._is_killed(item, suspect, timeout_s):
                yield suspect
            else:  # it fails only together with others, so keep it apart from them
                self.group_of[suspect] += 1

    def _is_wanted(self, name, test):
        """A quick test also meets the mutants that only a costly test has killed."""
        if (name, test) in self.journal.confirmations:
            return False
        killers = self.journal.killers[name]
        return not any(map(self.is_quick, killers)) if self.is_quick(test) else not killers

    def _reached(self, item):
        """Run a test as it is. Return the mutants to try singly, those to try together, and the time limit."""
        began_s = time.monotonic()
        self._run_unmutated(item, UNMUTATED_TIMEOUT_S)
        timeout_s = _timeout_s(began_s)
        names = {name for name in list(self.switches.reached) if self._is_wanted(name, item.nodeid)}
        grouped = {name for name in names if self.journal.survivals[name] >= self.group_after}
        return sorted(names - grouped), sorted(grouped), timeout_s

    def _try_test(self, item):
        item.session._setupstate.teardown_exact(item)
        single, grouped, timeout_s = self._reached(item)
        if single:  # the first run may have reached them only while it built a shared fixture
            single, grouped, timeout_s = self._reached(item)
        killed = [name for name in single if self._is_killed(item, name, timeout_s)]
        groups = defaultdict(list)
        for name in grouped:
            groups[self.group_of[name]].append(name)
        for names in groups.values():
            killed += self._killed_in_group(item, names, timeout_s)
        if killed:
            self._run_unmutated(item, timeout_s)
        for name in killed:
            self.journal.add("killed", mutant=name, test=item.nodeid)
        # Only the first survivals are stored, because the journal would otherwise have millions.
        survivors = [name for name in single if name not in killed]
        self.journal.add("finished", search=self.id, test=item.nodeid, survivors=survivors)

    def _work(self, items, position):
        signal.signal(signal.SIGALRM, self._interrupt)
        try:
            for item in items[position.value :]:
                _show_progress(position.value, len(items), "tests")
                self._try_test(item)
                position.value += 1
        except UnmutatedFailure:
            pass  # the parent reads the position
        signal.alarm(TIMEOUT_MARGIN_S * TIMEOUT_FACTOR)
        items[0].session._setupstate.teardown_exact(None)
        os._exit(0)  # a failed test may have left threads behind

    def _exit_with_result(self, item, names, timeout_s):
        signal.signal(signal.SIGALRM, self._interrupt)
        has_passed = self._passes(item, names, timeout_s)
        signal.alarm(math.ceil(timeout_s))
        item.session._setupstate.teardown_exact(None)
        os._exit(0 if has_passed else 1)

    def _passes_in_new_process(self, context, item, names, timeout_s):
        worker = context.Process(target=self._exit_with_result, args=(item, names, timeout_s))
        worker.start()
        worker.join()
        return worker.exitcode == 0

    def _confirm_kills(self, items, context):
        by_id = {item.nodeid: item for item in items}
        kills = [(mutant.name, test) for mutant in self.switches.mutants for test in self.journal.killers[mutant.name]]
        due = [(name, test) for name, test in kills if test in by_id and (name, test) not in self.journal.confirmations]
        passes_alone = {}
        timeouts_s = {}
        for done, (name, test) in enumerate(due):
            _show_progress(done, len(due), "confirmations")
            item = by_id[test]
            if test not in passes_alone:
                began_s = time.monotonic()
                passes_alone[test] = self._passes_in_new_process(context, item, [], CONFIRMATION_TIMEOUT_S)
                timeouts_s[test] = min(_timeout_s(began_s), CONFIRMATION_TIMEOUT_S)
            fails = passes_alone[test] and not self._passes_in_new_process(context, item, [name], timeouts_s[test])
            self.journal.add("checked", mutant=name, test=test, fails=fails)

    def _order(self, item):
        names = enclosing_names(item.nodeid)
        folder = next((number for number, folder in enumerate(self.folders) if folder in names), 0)
        return not self.is_quick(item.nodeid), folder

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtestloop(self, session):
        if session.testsfailed:
            raise session.Interrupted("a file of tests could not be collected")
        # The switches do not reach other processes.
        items = [item for item in session.items if not item.get_closest_marker("processes")]
        items = sorted((item for item in items if item.nodeid not in self.finished), key=self._order)
        if catalogue := sys.modules.get("comity._contracts.catalogue"):
            catalogue.load_all_contracts()  # otherwise some test would build their tables
        names = [mutant.name for mutant in self.switches.mutants]
        self.journal.add("started", search=self.id, mutants=names, reached_on_import=sorted(self.switches.reached))
        gc.freeze()  # otherwise each child copies every object at its first collection
        context = multiprocessing.get_context("fork")
        position = context.RawValue("i", 0)
        while position.value < len(items):
            first = position.value
            worker = context.Process(target=self._work, args=(items, position))
            worker.start()
            worker.join()
            self.journal.refresh()
            if position.value == first:
                self.journal.add("unusable", test=items[first].nodeid)
                position.value += 1
        self._confirm_kills(session.items, context)
        return True
