"""Runs a lane's devices beside an existing gate, without a ledger or a barrier.

## Observing and replaying

`comity bridge observe` needs only `lane`, the devices, and `listen` or `mqtt` in the lane's file. It reads no key, and
never contacts a gateway, a barrier or a sign. It does send its query to an indicator that must be asked.

`observe` lets you test the devices on real traffic before the lane goes live. It tells [one vehicle from the
next](docs/reference/lanes.md#a-visit) by the lane's own rules. Since it opens nothing, a weighed vehicle that drives
off the scale counts as let through. Alarms and broken seals are printed as they come. Each device has a row:

| column | meaning |
| --- | --- |
| `messages` | all that it sent, with heartbeats. For a weighbridge, its frames |
| `failed` | the messages that were not wholly understood |
| `ignored` | the events that were stored, late, or of a departing vehicle |
| `read`, `missed` | the visits in which it read something, and those in which it read nothing |
| `disagreed` | the visits in which it read two plates, or read something else than another device did |

A recording has one line of JSON for each message, with its time and its bytes as they came. Only its owner may read
it, because it has plates and photos. Heartbeats of mapped readers lose their content, which may have a password. At
`--limit-mb` the recording ends, and the counting goes on. `comity bridge replay` reads it without waiting, by the
lane's file as that is now. So you can correct a map or a unit, and try it on the same trucks.
"""
