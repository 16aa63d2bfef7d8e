# Alerts for operators of validators and gateways. Severity `page` wakes someone; `ticket` can wait
# until morning. Each alert says what to do and links to the manual.
# docs/reference/alerts.md is generated from them. The nodes judge their present state themselves, and report it as
# comity_condition. The other rules are for what one node cannot see: its own absence, trends, and other nodes.
#
# A series with labels appears with its first event, and any counter may rise before the first scrape.
# `increase` sees neither, so rules that count faults add `or (X > 0 unless X offset WINDOW)`. A missed scrape also
# leaves X absent, so where `up` was not 1, they go by its last known value. Rules that wait long read their gauges
# with `last_over_time`, because a missed scrape would restart the wait.
#
# Aggregate with `without`, never with `by`: a label of your own, such as a corridor's, then keeps its nodes apart.
groups:
  - name: comity, health
    rules:
      - alert: ComityNodeDown
        expr: up{job=~"comity-.*"} == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: >-
            {{ $labels.instance }} does not answer
          description: >-
            Look at the last lines of its log and its exit status. After status 4 keep its data folder and do not
            start it again.
          runbook: docs/reference/nodes.md#exit-status-of-a-validator
      - alert: ComityError
        # Several nodes report the same condition. The excluded ones have rules of their own.
        expr: |
          max without (job, instance) (comity_condition{severity="error",
            code!~"program_unreachable|damage_found|storage_not_shared|databases_differ|barrier_stuck",
            code!~"connector_failing|connector_behind"})
        for: 1m
        labels: {severity: page}
        annotations:
          summary: >-
            A node reports the error {{ $labels.code }} {{ $labels.subject }}
          description: >-
            Run comity status, or comity doctor at the node: both give the cause and the remedy.
          runbook: docs/reference/conditions.md#all-conditions
      - alert: ComityWarning
        # Several nodes report the same condition. The excluded ones have rules of their own.
        expr: |
          max without (job, instance) (comity_condition{severity="warning",
            code!~"connector_message_stuck|connector_dead_letters|connector_data_loss|backup_stale|device_fault",
            code!~"scrub_late|log_lost|attachments_full|attachments_filling|erasure_asked|device_keys_expiring",
            code!~"statements_piling_up|many_refusals|gateway_faults|participant_limited|budget_exceeded",
            code!~"statements_late|peer_offences|answers_slow|border_slow|connector_tables_incomplete"})
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: >-
            A node reports the warning {{ $labels.code }} {{ $labels.subject }}
          description: >-
            Run comity status, or comity doctor at the node: both give the cause and the remedy.
          runbook: docs/reference/conditions.md#all-conditions
      - alert: ComityNothingFinal
        expr: |
          delta(comity_gateway_final_size[5m]) == 0
          and ignoring (answer)
          increase(comity_gateway_statements_total{answer="unavailable"}[5m]) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: >-
            Statements come to {{ $labels.instance }}, and for five minutes none has become final
          description: >-
            Run comity status: it says what the validators are waiting for.
          runbook: docs/reference/nodes.md#when-the-other-authority-is-down
  - name: comity, disk
    rules:
      - alert: ComityDamageFound
        expr: comity_scrub_faults > 0
        labels: {severity: page}
        annotations:
          summary: >-
            {{ $labels.instance }} found damage in what it has stored, and is ending
          description: >-
            Run comity storage check on its data folder, and do what its verdict says.
          runbook: docs/guides/repair.md#check-and-repair-a-disk
      - alert: ComityScrubLate
        expr: |
          time() - (last_over_time(comity_scrub_last_pass_seconds[5m]) > 0
            or last_over_time(process_start_time_seconds{job="comity-validator"}[5m])) > 7 * 86400
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: >-
            {{ $labels.instance }} has not read all that it stores for {{ $value | humanizeDuration }}
          description: >-
            Look at /storage of the validator, and at scrub_bytes_per_s in its configuration.
          runbook: docs/guides/repair.md#check-and-repair-a-disk
      - alert: ComityLogLost
        expr: |
          delta(comity_log_lines_dropped[1h]) > 0
          or (comity_log_lines_dropped > 0
            unless comity_log_lines_dropped offset 1h
            unless (comity_log_lines_dropped == last_over_time(comity_log_lines_dropped[1d] offset 1h)
              unless on (job, instance) up offset 1h == 1))
          or delta(comity_gateway_log_lines_dropped[1h]) > 0
          or (comity_gateway_log_lines_dropped > 0
            unless comity_gateway_log_lines_dropped offset 1h
            unless (comity_gateway_log_lines_dropped == last_over_time(comity_gateway_log_lines_dropped[1d] offset 1h)
              unless on (job, instance) up offset 1h == 1))
        labels: {severity: ticket}
        annotations:
          summary: >-
            Lines of the log of {{ $labels.instance }} are lost
          description: >-
            Its disk is full, or whoever reads it hangs. The node goes on.
          runbook: docs/reference/nodes.md#node-logs
      - alert: ComityAttachmentsFull
        expr: |
          increase(comity_gateway_requests_total{status="507"}[15m]) > 0
          or (comity_gateway_requests_total{status="507"} > 0
            unless comity_gateway_requests_total{status="507"} offset 15m
            unless (comity_gateway_requests_total{status="507"}
              == last_over_time(comity_gateway_requests_total{status="507"}[1d] offset 15m)
              unless on (job, instance) up offset 15m == 1))
          or increase(comity_gateway_copy_failures_total{reason="no_room"}[15m]) > 0
          or (comity_gateway_copy_failures_total{reason="no_room"} > 0
            unless comity_gateway_copy_failures_total{reason="no_room"} offset 15m
            unless (comity_gateway_copy_failures_total{reason="no_room"}
              == last_over_time(comity_gateway_copy_failures_total{reason="no_room"}[1d] offset 15m)
              unless on (job, instance) up offset 15m == 1))
        labels: {severity: ticket}
        annotations:
          summary: >-
            {{ $labels.instance }} has no room for attachments
          description: >-
            Raise quota_bytes or participant_quota_bytes under [attachments] in gateway.toml, or give it a larger disk.
            Senders keep what they have, and send it again.
          runbook: docs/reference/storage.md#attachments
      - alert: ComityAttachmentsFillUp
        # Without a day of history, the first hours' traffic would be taken for the trend.
        expr: |
          predict_linear(comity_gateway_attachments_free_bytes[3d], 31 * 86400) < 0
          and last_over_time(comity_gateway_attachments_free_bytes[1h] offset 1d)
          or last_over_time(comity_gateway_attachments_free_bytes[5m]) == 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: >-
            The space for attachments at {{ $labels.instance }} will be full within a month
          description: >-
            Raise quota_bytes under [attachments] in gateway.toml, and enlarge the disk or the bucket's store.
          runbook: docs/reference/storage.md#disk-space
      - alert: ComityStorageNotShared
        # Any other label, such as a corridor's, separates groups of gateways.
        expr: |
          comity_gateway_attachments_free_bytes{storage="folder"}
          and ignoring (instance, storage, part) comity_gateway_storage_up
        for: 2m
        labels: {severity: page}
        annotations:
          summary: >-
            {{ $labels.instance }} uses its own folder, while other gateways share their storage
          description: >-
            It ignores their holds and erasures. Stop it, move its folder in, and give it their storage settings.
          runbook: docs/reference/storage.md#move-existing-gateways-in
      - alert: ComityDatabasesDiffer
        # The number changes when PostgreSQL restarts, and a gateway that cannot read it reports its last one.
        expr: |
          max without (instance, storage) (comity_gateway_database_id
            and ignoring (storage, part) comity_gateway_storage_up{part="database"} == 1)
          != min without (instance, storage) (comity_gateway_database_id
            and ignoring (storage, part) comity_gateway_storage_up{part="database"} == 1)
        for: 2m
        labels: {severity: page}
        annotations:
          summary: The gateways use different databases, or copies of one
          description: >-
            They share only holds and erasures, through the bucket. Compare comity_gateway_database_id, stop the
            gateways on the wrong database, and correct their address.
          runbook: docs/reference/storage.md#outages
      - alert: ComityErasureAsked
        expr: comity_gateway_erasures_asked > 0
        labels: {severity: ticket}
        annotations:
          summary: >-
            The other authority asks {{ $labels.instance }} to erase something
          description: >-
            `comity erase --requests` shows what. Whoever is asked decides, and carries it out.
          runbook: docs/guides/personal-data.md#erasing-what-is-about-a-person
  - name: comity, what ends soon
    rules:
      - alert: ComityDevicesEnd
        expr: |
          last_over_time(comity_participants_ending_within_7_days[5m])
          - last_over_time(comity_participants_ended[5m]) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: >-
            The keys of {{ $value }} participants end within a week
          description: >-
            These are trucks, terminals and people of this authority. GET /v1/participants lists them, and
            GET /v1/participants/ID says when the keys of one end. Enrol a new key in time.
          runbook: docs/reference/nodes.md#expiry-warnings
  - name: comity, lag and refusals
    rules:
      - alert: ComityStatementsPileUp
        expr: comity_pending_statements > 100 and deriv(comity_pending_statements[10m]) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: >-
            {{ $value }} statements wait at {{ $labels.instance }}, and they become more
          description: >-
            Run comity status, and look what else keeps the processor or the disk of this machine busy.
          runbook: docs/reference/nodes.md#when-a-validator-stops-or-halts
      - alert: ComityRefusals
        expr: |
          sum without (job, instance) (
            (comity_statements_refused_total
              unless comity_statements_refused_total offset 15m
              unless (last_over_time(comity_statements_refused_total[1d] offset 15m)
                unless on (job, instance) up offset 15m == 1))
            or increase(comity_statements_refused_total[15m])
          ) > 20
        labels: {severity: ticket}
        annotations:
          summary: >-
            {{ $value | humanize }} statements were refused in 15 minutes: {{ $labels.reason }}
          description: >-
            The reason says what to look at. too_many_rejections is one participant whose statements the contracts
            keep rejecting.
          runbook: docs/reference/outcomes.md#outcomes
      - alert: ComityGatewayFaults
        expr: |
          increase(comity_gateway_requests_total{status="500"}[15m]) > 0
          or (comity_gateway_requests_total{status="500"} > 0
            unless comity_gateway_requests_total{status="500"} offset 15m
            unless (comity_gateway_requests_total{status="500"}
              == last_over_time(comity_gateway_requests_total{status="500"}[1d] offset 15m)
              unless on (job, instance) up offset 15m == 1))
        labels: {severity: ticket}
        annotations:
          summary: >-
            {{ $labels.instance }} has a fault in {{ $labels.operation }}
          description: >-
            Its log has the error and the request. Report it to whoever maintains the program.
          runbook: docs/reference/nodes.md#node-logs
      - alert: ComityParticipantLimited
        expr: last_over_time(comity_rate_limited_participants[5m]) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: >-
            {{ $value }} participants are made to wait, because the contracts keep rejecting what they send
          description: >-
            One of them has a fault, or its key is in the wrong hands: the log names it.
          runbook: docs/reference/outcomes.md#outcomes
      - alert: ComityBudgetExceeded
        expr: |
          increase(comity_budget_refusals_total[15m]) > 0
          or (comity_budget_refusals_total > 0
            unless comity_budget_refusals_total offset 15m
            unless (comity_budget_refusals_total == last_over_time(comity_budget_refusals_total[1d] offset 15m)
              unless on (job, instance) up offset 15m == 1))
        labels: {severity: ticket}
        annotations:
          summary: >-
            A participant has spent its daily budget at {{ $labels.instance }}
          description: >-
            The log names it under budget_exceeded. If its program loops or its key is stolen, suspend it. If the
            traffic is real, raise the budget.
          runbook: docs/reference/configuration.md#budgets
      - alert: ComityClocksWrong
        expr: increase(comity_statements_late_total[1h]) > 0.2 * increase(comity_statements_accepted_total[1h])
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: >-
            More than a fifth of the statements were signed long before they came
          description: >-
            Clocks of devices are wrong, or links were lost: GET /v1/participants?flagged_min=1 names the devices.
          runbook: docs/reference/contracts.md#parameters
      - alert: ComityPeerOffences
        expr: |
          delta(comity_peer_offences[1h]) > 0
          or (comity_peer_offences > 0
            unless comity_peer_offences offset 1h
            unless (comity_peer_offences == last_over_time(comity_peer_offences[1d] offset 1h)
              unless on (job, instance) up offset 1h == 1))
          or delta(comity_snapshots_refused[1h]) > 0
          or (comity_snapshots_refused > 0
            unless comity_snapshots_refused offset 1h
            unless (comity_snapshots_refused == last_over_time(comity_snapshots_refused[1d] offset 1h)
              unless on (job, instance) up offset 1h == 1))
          or increase(comity_malformed_blocks_total[1h]) > 0
          or (comity_malformed_blocks_total > 0
            unless comity_malformed_blocks_total offset 1h
            unless (comity_malformed_blocks_total == last_over_time(comity_malformed_blocks_total[1d] offset 1h)
              unless on (job, instance) up offset 1h == 1))
        labels: {severity: ticket}
        annotations:
          summary: >-
            A validator sends {{ $labels.instance }} what none should
          description: >-
            The log and comity status name it. Tell its operator.
          runbook: docs/reference/nodes.md#when-a-validator-stops-or-halts
  - name: comity, gates and fleets
    rules:
      - alert: ComityBarrierStuck
        expr: comity_gateway_gate_alerts{kind="barrier"} > 0
        labels: {severity: page}
        annotations:
          summary: >-
            {{ $value }} barriers do not open for vehicles that may pass
          description: >-
            The officers' queue on the console names the lane and the reason. Open the barrier by hand, then run
            comity bridge check on the lane's file.
          runbook: docs/guides/devices.md#when-a-device-fails
      - alert: ComityDeviceFault
        expr: comity_gateway_gate_alerts{kind="device"} > 0
        labels: {severity: ticket}
        annotations:
          summary: >-
            {{ $value }} devices of gates or fleets are silent or faulty
          description: >-
            The officers' queue on the console names each device and the reason.
          runbook: docs/guides/devices.md#when-a-device-fails
  - name: comity, dwell times
    rules:
      - alert: ComityAnswerSlow
        expr: |
          histogram_quantile(0.95, sum without (job, instance, interval, side) (
            increase(comity_dwell_seconds_bucket{interval="answer"}[2h]))) > 3600
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: >-
            One truck in twenty waits {{ $value | humanizeDuration }} for the answer of the side that it enters
          description: >-
            Look at the console for trucks at the border, and ask the officers of that side.
          runbook: docs/reference/figures.md#dwell-times
      - alert: ComityBorderSlow
        expr: |
          histogram_quantile(0.95, sum without (job, instance, interval, side) (
            increase(comity_dwell_seconds_bucket{interval="border"}[2h]))) > 4 * 3600
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: >-
            One truck in twenty stands {{ $value | humanizeDuration }} at the border
          description: >-
            comity dwell says at which post, and on whose side.
          runbook: docs/reference/figures.md#dwell-times
  - name: comity, backups
    rules:
      - alert: ComityBackupStale
        # One gateway's backup is enough for an authority. The value is 0 before the first backup.
        expr: |
          time() - max without (job, instance) (last_over_time(comity_gateway_backup_last_success_seconds[5m]))
          > 3 * 3600
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: >-
            No backup of the {{ $labels.what }} has succeeded for three hours
          description: >-
            Enable the timer comity-backup-{{ $labels.what }}@NAME, or read the journal of its service.
          runbook: docs/guides/repair.md#scheduled-backups
