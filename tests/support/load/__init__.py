"""Generated traffic and long ledgers, which tests share with the benchmarks."""
