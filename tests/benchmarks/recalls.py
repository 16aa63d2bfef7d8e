"""What settling one crossing costs in a small and in a large recall: `python -m tests.benchmarks.recalls`.

The client, the gateway and the validator's indexes run in this process, and the figures are its processor time.
"""

import argparse
import logging
import statistics
import sys
import tempfile
import time
from contextlib import ExitStack, closing
from pathlib import Path

import structlog

from comity._api.gateway.config import AttachmentLimits
from comity._nodes.validator.storage.checksummed_stores import open_checksummed
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.memory_post import GATE
from tests.support.recall_desk import RecallDesk

SAMPLES = 15
PAGE = 25


def recall_of(stack, size):
    """Return a desk, the id of its recall of so many crossings, and their MRNs."""
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    store = stack.enter_context(closing(open_checksummed(folder / "ledger")))
    gateway = local_gateway(border=IndexedPost(store=store), attachments=AttachmentLimits(folder / "files"))
    desk = RecallDesk(stack.enter_context(gateway))
    mrns = [desk.trip("loaded") for _ in range(size)]
    return desk, desk.recall(mrns, GATE), mrns


def cost_ms(work, *arguments):
    began_s = time.process_time()
    work(*arguments)
    return 1000 * (time.process_time() - began_s)


def measure(sizes):
    """Return the median costs by size. The sizes take turns, so that a busy machine slows both alike."""
    costs = {size: {"settling one crossing": [], f"a page of {PAGE}": []} for size in sizes}
    with ExitStack() as stack:
        recalls = {size: recall_of(stack, size) for size in sizes}
        for sample in range(SAMPLES):
            for size, (desk, recall, mrns) in recalls.items():
                settling, paging = costs[size].values()
                # The newest come first in the index, so settling those is the worst order.
                settling.append(cost_ms(desk.of().settle, recall, [mrns[-1 - sample]]))
                paging.append(cost_ms(desk.post.ask, f"recalls/{recall}?limit={PAGE}"))
    return {size: {job: statistics.median(each) for job, each in jobs.items()} for size, jobs in costs.items()}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--crossings", type=int, nargs=2, default=(50, 5_000), metavar=("SMALL", "LARGE"))
    small, large = parser.parse_args().crossings
    structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(logging.WARNING))
    costs = measure((small, large))
    sys.stdout.write(f"| | among {small:,}, ms | among {large:,}, ms | ratio |\n| --- | --- | --- | --- |\n")
    for job, few_ms in costs[small].items():
        many_ms = costs[large][job]
        sys.stdout.write(f"| {job} | {few_ms:.0f} | {many_ms:.0f} | {many_ms / few_ms:.1f} |\n")


if __name__ == "__main__":
    main()
