"""The gateway process and its HTTP and gRPC servers."""
