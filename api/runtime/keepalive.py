"""The settings with which a connection notices that it has fallen silent, as when a firewall has forgotten it."""

from typing import Final

# For both ends of every connection to a validator.
NODE_KEEPALIVE: Final = (
    ("grpc.keepalive_time_ms", 4000),
    ("grpc.keepalive_timeout_ms", 5000),
    ("grpc.keepalive_permit_without_calls", 1),
    ("grpc.http2.max_pings_without_data", 0),
    # Released validators have this value too, and disconnect a client that pings more often.
    ("grpc.http2.min_ping_interval_without_data_ms", 1000),
)

# Earlier servers reject `tcp_user_timeout`.
MIN_POSTGRES_VERSION: Final = 12
# Parameters of libpq. A database's address may set others.
POSTGRES_KEEPALIVE: Final = {"keepalives_idle": 5, "keepalives_interval": 2, "tcp_user_timeout": 10_000}
# A select list that gives the server's end of a transaction its limit. Otherwise the server would keep the locks of
# a silent connection, and the client's new connection would wait for them.
POSTGRES_SERVER_KEEPALIVE: Final = (
    "set_config('tcp_keepalives_idle', '5', true), set_config('tcp_keepalives_interval', '2', true), "
    "set_config('tcp_user_timeout', '20000', true)"
)
