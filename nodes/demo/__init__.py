"""`comity demo` and `comity up`: a complete corridor on one machine.

The demo runs the same programs as a real network, checks every result, and listens only on loopback.

## What happens

1. Two authorities set up a network, enrol their participants, and attest the trucks' tares.
2. Each [national file](nodes/demo/scenarios/national) is lodged with sealed prices, released at home, and recognised by
   the partner, which also records its import. The files are model-written. The wheat is a lot for two trucks, with four
   official documents.
3. Trucks cross in both directions. One customs seal opens on the way, and one mass differs at the handover. Two rival
   carriers each have a yard, and neither firm can read or change the other's trips.
4. Both validators of one authority are killed, and a truck loses power. Devices keep signing, and every crossing
   finishes after the restart.
5. With all servers stopped, the proofs, crossing certificates and archive verify offline. Forged copies fail.
6. The certificate that the wheat's carrier fetched with its own key is in order, and names those documents,
   except the import permit.

The demo exits with 1 if a step fails, and names the step and its logs. Its processes end with it, however it ends.
`--bridge` needs mosquitto, and `--connect` the extra `connect`.

`--verbose` prints a timeline of each crossing, in UTC. Its column *device* is the signer's clock, and *block* the
ledger's time. Each authority's column says when it cosigned, and *final after* is the time from sending to finality.

## What `--out` keeps

```text
report.html     the ministries' report
report.json     every step, for programs
shift.txt       the shift's log, if crossings have a title
national/       national files, invoices, drafts, receipts
archive/        the ledger, for auditors
policy/         each authority's trust file and policy
proofs/         proofs with their statements
papers/         passes, receipts, crossing certificates, PDFs
formats/        EPCIS and WCO exports
telemetry/      tracks with their proofs
disclosure/     a sealed declaration, one field disclosed
logs/           the nodes' logs
```

Private keys are not kept.
"""

from comity._nodes.demo.run import DemoOptions, run_demo

__all__ = ["DemoOptions", "run_demo"]
