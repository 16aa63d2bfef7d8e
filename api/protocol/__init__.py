"""What a gateway and its callers must agree on, apart from the gRPC messages in `api.proto`. It does no I/O.

`tokens` authenticates a caller, `problems` lists the errors, and `conditions` lists what can be wrong with a node.
`lanes` has the terms of the live lanes, and `plates` compares a camera's reading with a plate.
The other modules help a signer to choose what to send and when: `payload_json`, `payload_fields`, `planning`, `early`,
`activation` and `required_versions`.
"""
