"""Shared support for programs: logging, tracing, signals, back-off, proxies, TLS and garbage collection."""
