"""The lane without clock, disk or network. `controller` turns a `state` and one of the `events` into effects."""
