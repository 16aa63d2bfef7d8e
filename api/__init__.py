"""The external interfaces: an authority's gateway, its clients, the device bridge, and customs data formats.

`api` and `api.client.http` import neither grpc nor fastapi. Only `api.client.grpc` and the gateway need them.
Nothing here orders or executes statements; validators do.
"""
