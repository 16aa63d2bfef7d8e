"""Generates the types and methods of both SDKs, from the contracts and the OpenAPI description."""
