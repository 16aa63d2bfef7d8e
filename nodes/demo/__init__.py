"""`comity demo` and `comity up`: a complete corridor on one machine. See docs/reference/demo.md.

The demo runs the same programs as a real network, checks every result, and listens only on loopback.
"""

from comity.nodes.demo.run import DemoOptions, run_demo

__all__ = ["DemoOptions", "run_demo"]
