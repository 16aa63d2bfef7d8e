"""Clients that sign statements, submit them and query a gateway, over HTTP or gRPC and unreliable connections.

A retry sends exactly the same bytes, and a device keeps each signed statement until it is final. Responses are checked
against the request and the signed bytes in them.
"""
