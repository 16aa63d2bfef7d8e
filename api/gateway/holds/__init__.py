"""This side's holds on trucks. Only this package places or lifts one.

`hold` says what a hold is, and `store` keeps them. `follower` changes them as the log demands, and `orders`, `alarms`
and `lanes` as officers and lanes do. `answers`, `listing` and `delivery` only read.
"""
