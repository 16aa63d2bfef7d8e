#!/bin/bash
# usage: check-health PORT
# Succeeds if the node in this container answers at /healthz. Python would take many times as long to start, and on a
# busy machine its checks would pile up and starve the node.
set -eu
exec 3<>"/dev/tcp/127.0.0.1/$1"
printf 'GET /healthz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n' >&3
read -r -t 4 _ status _ <&3
[ "$status" = 200 ]
