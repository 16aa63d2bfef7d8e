"""Shared support for long-running processes: logging, tracing, signals, proxies and garbage collection."""
