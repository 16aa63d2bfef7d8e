"""The contract `phytosanitary`: plant health certificates that the other side recognises."""
