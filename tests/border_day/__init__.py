"""A day at the border: real lanes and contracts, driven through noisy devices by a model that knows the truth.

`tests.support.lanes` has the trucks and the devices, and `day` plays their journeys in virtual time.
`python -m tests.border_day` prints the figures of the manual. `round_trips` plays both directions, and its `road` moves
the trucks through each lane in seconds and metres.
"""
