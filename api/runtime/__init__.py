"""Shared support for long-running processes: logging, tracing, signals, back-off, proxies and garbage collection."""
