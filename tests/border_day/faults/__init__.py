"""The lane's simulator: two real lanes on the simulated road, under crashes, cuts, broken devices and officers.

`story` draws what happens from a seed, `broken_road` and `portal` play the devices, and `simulation` plays a story and
checks the lanes against the truth. `planted` has the bugs that it must find, and `warned` the failures that a lack of
equipment explains. `alarm_story` and `alarm_simulation` follow one alarm for days, with a real gateway.
Run `python -m tests.border_day.faults`.
"""
