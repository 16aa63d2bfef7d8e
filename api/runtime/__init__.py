"""What long-running processes share: logging, tracing, signals, proxies and garbage collection."""
