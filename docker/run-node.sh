#!/bin/sh
# Runs `comity` with the given arguments, under a restart policy that knows no exit statuses.
#
# Some statuses need an operator: invalid configuration, inconsistent store, halted, removed (docs/guides/repair.md). After
# these the container stays up without its node, and so turns unhealthy instead of being restarted.
stopping=
# A signal that arrives while the node is being started must not end this script and leave the node behind.
trap 'stopping=yes' TERM INT HUP
comity "$@" &
child=$!
trap 'stopping=yes; kill -TERM "$child" 2>/dev/null' TERM INT HUP
[ -z "$stopping" ] || kill -TERM "$child" 2>/dev/null

# A signal ends `wait` early, so wait again for as long as the node lives.
while wait "$child"; status=$?; kill -0 "$child" 2>/dev/null; do :; done

case "$stopping$status" in
2 | 4 | 5 | 6)
    echo "comity has exited with status $status, and is not restarted: see docs/guides/repair.md" >&2
    trap 'stopping=yes' TERM INT HUP
    while [ -z "$stopping" ]; do sleep 1; done
    ;;
esac
exit "$status"
