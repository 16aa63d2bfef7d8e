"""A sample fleet bridge configuration for the JT/T 808 and electronic seal tests."""

from functools import partial

from comity._api.bridge.drivers import jt808

read_jt808 = partial(jt808.read, datum="WGS-84")

FILE = """
gateway = "http://127.0.0.1:1"
authority = "kz-kgd"
log = "comity.example/x"
data = "bridge"
[mqtt]
broker = "127.0.0.1:1883"
client_id = "fleet"
[jt808]
topics = ["jt808/+/+/up"]
datum = "WGS-84"
[seals]
topics = ["seals/#"]
device = "seal.id"
code = "event"
time = "time"
zone = "Asia/Almaty"
[[trucks]]
participant = "cn/truck/t-001"
key = "t.key"
jt808 = "013900000001"
seals = { 42 = "KZE0000001" }
"""
