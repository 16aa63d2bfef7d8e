"""A deterministic, single-threaded simulation of a Raft group under faults, driven by one seed.

Messages are lost, duplicated, delayed and reordered; links fail in one or both directions; a whole authority is cut
off; nodes crash between any two steps of the `Ready` contract, losing some or all unsynced data or the state machine's
last applied entries; and meanwhile the membership changes, singly and jointly, as nodes join, vote, are demoted and
leave. Reads are requested on all nodes. After every step the invariants of the thesis (figure 3.2 and chapter 4) are
checked, and the commit rule is recomputed from the disks independently of the code under test
(`tests.support.nodes.membership_oracle`). At the end the network heals, and all nodes must agree within a time limit.

    python -m tests.consensus.simulation --seed 7 --steps 4000      one run
    python -m tests.consensus.simulation --seeds 1000               a soak test, from a random seed that is printed

The commit and the seed are printed first; together they reproduce the run exactly.

`weather` has the topologies and fault rates, `world` the invariants, and `run` the nodes, network and faults.
"""

from tests.consensus.simulation.run import DEFAULT_STEPS, RaftSimulation
from tests.consensus.simulation.world import Violation

__all__ = ["DEFAULT_STEPS", "RaftSimulation", "Violation"]
