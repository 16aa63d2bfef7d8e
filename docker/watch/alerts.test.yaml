# promtool test rules docker/watch/alerts.test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 1m

tests:
  - name: in order, nothing rings
    interval: 1m
    input_series:
      - series: 'comity_condition{instance="v", code="binding_optional", severity="advice"}'
        values: 1+0x180
      - series: 'up{job="comity-validator", instance="v"}'
        values: 1+0x180
      - series: 'up{job="comity-gateway", instance="g"}'
        values: 1+0x180
      - series: 'up{job="of-others", instance="o"}'
        values: 0+0x180
      - series: 'comity_gateway_final_size{job="comity-gateway", instance="g"}'
        values: 100+20x180
      - series: 'comity_gateway_statements_total{job="comity-gateway", instance="g", answer="unavailable"}'
        values: 0+1x180
      - series: 'comity_scrub_faults{job="comity-validator", instance="v"}'
        values: 0+0x180
      - series: 'comity_scrub_last_pass_seconds{job="comity-validator", instance="v"}'
        values: 0+60x180
      - series: 'process_start_time_seconds{job="comity-validator", instance="v"}'
        values: 0+0x180
      - series: 'process_start_time_seconds{job="of-others", instance="o"}'
        values: -700000+0x180
      - series: 'comity_log_lines_dropped{job="comity-validator", instance="v"}'
        values: 4+0x180
      - series: 'comity_gateway_log_lines_dropped{job="comity-gateway", instance="g"}'
        values: 0+0x180
      - series: 'comity_gateway_erasures_asked{job="comity-gateway", instance="g"}'
        values: 0+0x180
      - series: 'comity_pending_statements{job="comity-validator", instance="v"}'
        values: 150+0x180
      - series: 'comity_statements_refused_total{job="comity-validator", instance="v", reason="too_many_rejections"}'
        values: 0+1x180
      - series: 'comity_rate_limited_participants{job="comity-validator", instance="v"}'
        values: 0+0x180
      - series: 'comity_statements_late_total{job="comity-validator", instance="v"}'
        values: 0+1x180
      - series: 'comity_statements_accepted_total{job="comity-validator", instance="v"}'
        values: 0+20x180
      - series: 'comity_peer_offences{job="comity-validator", instance="v"}'
        values: 2+0x180
      - series: 'comity_dwell_seconds_bucket{job="comity-validator", instance="v", interval="answer", le="900"}'
        values: 0+1x180
      - series: 'comity_dwell_seconds_bucket{job="comity-validator", instance="v", interval="answer", le="14400"}'
        values: 0+1x180
      - series: 'comity_dwell_seconds_bucket{job="comity-validator", instance="v", interval="answer", le="28800"}'
        values: 0+1x180
      - series: 'comity_dwell_seconds_bucket{job="comity-validator", instance="v", interval="answer", le="+Inf"}'
        values: 0+1x180
      - series: 'comity_dwell_seconds_bucket{job="comity-validator", instance="v", interval="border", le="900"}'
        values: 0+1x180
      - series: 'comity_dwell_seconds_bucket{job="comity-validator", instance="v", interval="border", le="14400"}'
        values: 0+1x180
      - series: 'comity_dwell_seconds_bucket{job="comity-validator", instance="v", interval="border", le="28800"}'
        values: 0+1x180
      - series: 'comity_dwell_seconds_bucket{job="comity-validator", instance="v", interval="border", le="+Inf"}'
        values: 0+1x180
      - series: 'comity_participants_ended{job="comity-validator", instance="v"}'
        values: 3+0x180
      - series: 'comity_participants_ending_within_7_days{job="comity-validator", instance="v"}'
        values: 3+0x180
      - series: comity_gateway_requests_total{job="comity-gateway",instance="g",operation="addStatement",status="200"}
        values: 0+9x180
      - series: comity_gateway_requests_total{job="comity-gateway",instance="g",operation="addStatement",status="500"}
        values: 2+0x180
      - series: comity_gateway_requests_total{job="comity-gateway",instance="g",operation="addAttachment",status="507"}
        values: 2+0x180
    promql_expr_test:
      # Faults from before the first scrape fire for one window, of an hour at most.
      - expr: ALERTS
        eval_time: 61m
        exp_samples: []
      - expr: ALERTS
        eval_time: 3h
        exp_samples: []

  - name: in every trouble, each alarm rings
    interval: 1m
    input_series:
      - series: 'comity_condition{instance="v", code="halted", severity="error"}'
        values: 1+0x180
      - series: 'comity_condition{instance="g", code="halted", severity="error"}'
        values: 1+0x180
      - series: 'comity_condition{instance="v", code="disk_slow", severity="warning"}'
        values: 1+0x180
      - series: 'up{job="comity-validator", instance="v"}'
        values: 0+0x180
      - series: 'up{job="comity-gateway", instance="g"}'
        values: 1+0x180
      - series: 'up{job="of-others", instance="o"}'
        values: 0+0x180
      - series: 'comity_gateway_final_size{job="comity-gateway", instance="g"}'
        values: 100+0x180
      - series: 'comity_gateway_statements_total{job="comity-gateway", instance="g", answer="unavailable"}'
        values: 0+5x180
      - series: 'comity_scrub_faults{job="comity-validator", instance="v"}'
        values: 1+0x180
      - series: 'comity_scrub_last_pass_seconds{job="comity-validator", instance="v"}'
        values: -700000+0x180
      - series: 'process_start_time_seconds{job="comity-validator", instance="v"}'
        values: -700000+0x180
      - series: 'process_start_time_seconds{job="of-others", instance="o"}'
        values: -700000+0x180
      - series: 'comity_log_lines_dropped{job="comity-validator", instance="v"}'
        values: 4+1x180
      - series: 'comity_gateway_log_lines_dropped{job="comity-gateway", instance="g"}'
        values: 0+0x180
      - series: 'comity_gateway_attachments_free_bytes{job="comity-gateway", instance="h", storage="folder"}'
        values: 1000+0x180
      - series: 'comity_gateway_attachments_free_bytes{job="comity-gateway", instance="g", storage="shared"}'
        values: 0+0x180
      - series: 'comity_gateway_storage_up{job="comity-gateway", instance="g", part="bucket"}'
        values: 0+0x180
      - series: 'comity_gateway_storage_up{job="comity-gateway", instance="g", part="database"}'
        values: 1+0x180
      - series: 'comity_gateway_database_id{job="comity-gateway", instance="g", storage="shared"}'
        values: 1+0x180
      - series: 'comity_gateway_storage_up{job="comity-gateway", instance="i", part="database"}'
        values: 1+0x180
      - series: 'comity_gateway_database_id{job="comity-gateway", instance="i", storage="shared"}'
        values: 2+0x180
      - series: 'comity_gateway_erasures_asked{job="comity-gateway", instance="g"}'
        values: 1+0x180
      - series: 'comity_pending_statements{job="comity-validator", instance="v"}'
        values: 100+10x180
      - series: 'comity_statements_refused_total{job="comity-validator", instance="v", reason="too_many_rejections"}'
        values: 0+5x180
      - series: 'comity_rate_limited_participants{job="comity-validator", instance="v"}'
        values: 1+0x180
      - series: 'comity_budget_refusals_total{job="comity-validator", instance="v"}'
        values: 0+1x180
      - series: 'comity_statements_late_total{job="comity-validator", instance="v"}'
        values: 0+10x180
      - series: 'comity_statements_accepted_total{job="comity-validator", instance="v"}'
        values: 0+20x180
      - series: 'comity_peer_offences{job="comity-validator", instance="v"}'
        values: 2+1x180
      - series: 'comity_gateway_gate_alerts{job="comity-gateway", instance="g", kind="barrier"}'
        values: 1+0x180
      - series: 'comity_gateway_gate_alerts{job="comity-gateway", instance="g", kind="device"}'
        values: 1+0x180
      - series: 'comity_dwell_seconds_bucket{job="comity-validator", instance="v", interval="answer", le="900"}'
        values: 0+0x180
      - series: 'comity_dwell_seconds_bucket{job="comity-validator", instance="v", interval="answer", le="14400"}'
        values: 0+0x180
      - series: 'comity_dwell_seconds_bucket{job="comity-validator", instance="v", interval="answer", le="28800"}'
        values: 0+1x180
      - series: 'comity_dwell_seconds_bucket{job="comity-validator", instance="v", interval="answer", le="+Inf"}'
        values: 0+1x180
      - series: 'comity_dwell_seconds_bucket{job="comity-validator", instance="v", interval="border", le="900"}'
        values: 0+0x180
      - series: 'comity_dwell_seconds_bucket{job="comity-validator", instance="v", interval="border", le="14400"}'
        values: 0+0x180
      - series: 'comity_dwell_seconds_bucket{job="comity-validator", instance="v", interval="border", le="28800"}'
        values: 0+1x180
      - series: 'comity_dwell_seconds_bucket{job="comity-validator", instance="v", interval="border", le="+Inf"}'
        values: 0+1x180
      - series: 'comity_participants_ended{job="comity-validator", instance="v"}'
        values: 3+0x180
      - series: 'comity_participants_ending_within_7_days{job="comity-validator", instance="v"}'
        values: 5+0x180
      - series: comity_gateway_requests_total{job="comity-gateway",instance="g",operation="addStatement",status="200"}
        values: 0+9x180
      - series: comity_gateway_requests_total{job="comity-gateway",instance="g",operation="addStatement",status="500"}
        values: 0+1x180
      - series: comity_gateway_requests_total{job="comity-gateway",instance="g",operation="addAttachment",status="507"}
        values: 0+1x180
      - series: comity_gateway_backup_last_success_seconds{job="comity-gateway",instance="g",what="archive"}
        values: -7200+0x180
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3h
        exp_samples:
          - labels: '{alertname="ComityNodeDown"}'
            value: 1
          - labels: '{alertname="ComityError"}'
            value: 1
          - labels: '{alertname="ComityWarning"}'
            value: 1
          - labels: '{alertname="ComityNothingFinal"}'
            value: 1
          - labels: '{alertname="ComityDamageFound"}'
            value: 1
          - labels: '{alertname="ComityScrubLate"}'
            value: 1
          - labels: '{alertname="ComityLogLost"}'
            value: 1
          - labels: '{alertname="ComityAttachmentsFull"}'
            value: 1
          - labels: '{alertname="ComityAttachmentsFillUp"}'
            value: 1
          - labels: '{alertname="ComityStorageNotShared"}'
            value: 1
          - labels: '{alertname="ComityDatabasesDiffer"}'
            value: 1
          - labels: '{alertname="ComityErasureAsked"}'
            value: 1
          - labels: '{alertname="ComityDevicesEnd"}'
            value: 1
          - labels: '{alertname="ComityStatementsPileUp"}'
            value: 1
          - labels: '{alertname="ComityRefusals"}'
            value: 1
          - labels: '{alertname="ComityGatewayFaults"}'
            value: 1
          - labels: '{alertname="ComityParticipantLimited"}'
            value: 1
          - labels: '{alertname="ComityBudgetExceeded"}'
            value: 1
          - labels: '{alertname="ComityClocksWrong"}'
            value: 1
          - labels: '{alertname="ComityPeerOffences"}'
            value: 1
          - labels: '{alertname="ComityBarrierStuck"}'
            value: 1
          - labels: '{alertname="ComityDeviceFault"}'
            value: 1
          - labels: '{alertname="ComityAnswerSlow"}'
            value: 1
          - labels: '{alertname="ComityBorderSlow"}'
            value: 1
          - labels: '{alertname="ComityBackupStale"}'
            value: 1

  - name: the first refusal for a spent budget rings, also if it came before the first scrape
    interval: 1m
    input_series:
      - series: 'comity_budget_refusals_total{instance="v"}'
        values: 0x20 1x40
      - series: 'comity_budget_refusals_total{instance="w"}'
        values: _x21 1x40
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing", alertname="ComityBudgetExceeded"})
        eval_time: 20m
        exp_samples: []
      - expr: count(ALERTS{alertstate="firing", alertname="ComityBudgetExceeded"})
        eval_time: 21m
        exp_samples: [{labels: '{}', value: 2}]
      - expr: count(ALERTS{alertstate="firing", alertname="ComityBudgetExceeded"})
        eval_time: 45m
        exp_samples: []

  - name: a series that appears with its first fault fires at once, and not for ever
    interval: 1m
    input_series:
      - series: 'comity_gateway_requests_total{instance="a", operation="addStatement", status="500"}'
        values: _x9 1x90
      - series: 'comity_gateway_requests_total{instance="a", operation="putAttachment", status="507"}'
        values: _x9 1x90
      - series: 'comity_gateway_copy_failures_total{instance="b", reason="no_room"}'
        values: _x9 1x90
      - series: 'comity_log_lines_dropped{instance="a"}'
        values: _x9 1x90
      - series: 'comity_gateway_log_lines_dropped{instance="b"}'
        values: _x9 1x90
      - series: 'comity_peer_offences{instance="a"}'
        values: _x9 1x90
      - series: 'comity_peer_refusals{instance="b"}'
        values: _x9 1x90
      - series: 'comity_snapshots_refused{instance="c"}'
        values: _x9 1x90
      - series: 'comity_malformed_blocks_total{instance="d"}'
        values: _x9 1x90
      - series: 'comity_statements_refused_total{instance="a", reason="too_large"}'
        values: _x9 25x90
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing", alertname="ComityGatewayFaults"})
        eval_time: 9m
        exp_samples: [{labels: '{}', value: 1}]
      - expr: count(ALERTS{alertstate="firing", alertname="ComityAttachmentsFull"})
        eval_time: 9m
        exp_samples: [{labels: '{}', value: 2}]
      - expr: count(ALERTS{alertstate="firing", alertname="ComityLogLost"})
        eval_time: 9m
        exp_samples: [{labels: '{}', value: 2}]
      - expr: count(ALERTS{alertstate="firing", alertname="ComityPeerOffences"})
        eval_time: 9m
        exp_samples: [{labels: '{}', value: 3}]
      - expr: count(ALERTS{alertstate="firing", alertname="ComityRefusals"})
        eval_time: 9m
        exp_samples: [{labels: '{}', value: 1}]
      - expr: ALERTS
        eval_time: 80m
        exp_samples: []

  - name: a vehicle that waits for an officer is no fault
    interval: 1m
    input_series:
      - series: 'comity_gateway_gate_alerts{instance="g", kind="vehicle"}'
        values: 3x40
    promql_expr_test:
      - expr: ALERTS
        eval_time: 20m
        exp_samples: []

  - name: a restart of a minute wakes nobody
    interval: 1m
    input_series:
      - series: 'up{job="comity-validator", instance="v"}'
        values: 1 1 1 0 1 1 1 1
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 3m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 4m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples: []

  - name: a backup that has stopped is stale, and one that runs every hour at any gateway is not
    interval: 5m
    input_series:
      - series: 'comity_gateway_backup_last_success_seconds{instance="g", what="archive"}'
        values: 0x48
      - series: 'comity_gateway_backup_last_success_seconds{instance="g", what="attachments"}'
        values: 0x48
      - series: 'comity_gateway_backup_last_success_seconds{instance="h", what="attachments"}'
        values: 0x11 3600x11 7200x11 10800x12
    alert_rule_test:
      - alertname: ComityBackupStale
        eval_time: 3h
        exp_alerts: []
      - alertname: ComityBackupStale
        eval_time: 4h
        exp_alerts:
          - exp_labels: {severity: ticket, what: archive}
            exp_annotations:
              summary: No backup of the archive has succeeded for three hours
              description: Enable the timer comity-backup-archive@NAME, or read the journal of its service.
              runbook: docs/guides/repair.md#scheduled-backups

  - name: a gateway on its own folder pages only beside shared storage of the same corridor
    interval: 1m
    input_series:
      - series: 'comity_gateway_storage_up{corridor="a", instance="shared", part="database"}'
        values: 0x9
      - series: 'comity_gateway_attachments_free_bytes{corridor="a", instance="shared", storage="shared"}'
        values: 1000x9
      - series: 'comity_gateway_attachments_free_bytes{corridor="a", instance="forgotten", storage="folder"}'
        values: 1000x9
      - series: 'comity_gateway_attachments_free_bytes{corridor="b", instance="alone", storage="folder"}'
        values: 1000x9
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertstate="firing", alertname="ComityStorageNotShared"})
        eval_time: 5m
        exp_samples: [{labels: '{instance="forgotten"}', value: 1}]

  - name: only gateways of one corridor that reach their databases are compared
    interval: 1m
    input_series:
      - series: 'comity_gateway_database_id{corridor="copied", instance="a", storage="shared"}'
        values: 1x9
      - series: 'comity_gateway_storage_up{corridor="copied", instance="a", part="database"}'
        values: 1x9
      - series: 'comity_gateway_database_id{corridor="copied", instance="b", storage="shared"}'
        values: 2x9
      - series: 'comity_gateway_storage_up{corridor="copied", instance="b", part="database"}'
        values: 1x9
      - series: 'comity_gateway_database_id{corridor="same", instance="a", storage="shared"}'
        values: 3x9
      - series: 'comity_gateway_storage_up{corridor="same", instance="a", part="database"}'
        values: 1x9
      - series: 'comity_gateway_database_id{corridor="same", instance="b", storage="shared"}'
        values: 3x9
      - series: 'comity_gateway_storage_up{corridor="same", instance="b", part="database"}'
        values: 1x9
      - series: 'comity_gateway_database_id{corridor="same", instance="cut-off", storage="shared"}'
        values: 4x9
      - series: 'comity_gateway_storage_up{corridor="same", instance="cut-off", part="database"}'
        values: 0x9
    promql_expr_test:
      - expr: count by (corridor) (ALERTS{alertstate="firing", alertname="ComityDatabasesDiffer"})
        eval_time: 5m
        exp_samples: [{labels: '{corridor="copied"}', value: 1}]

  - name: a busy corridor with backups hides nothing of a small one
    interval: 5m
    input_series:
      - series: 'comity_gateway_backup_last_success_seconds{corridor="busy", instance="g", what="archive"}'
        values: 0+300x48
      - series: 'comity_gateway_backup_last_success_seconds{corridor="small", instance="h", what="archive"}'
        values: 0x48
      - series: 'comity_dwell_seconds_bucket{corridor="busy", instance="v", interval="answer", le="900"}'
        values: 0+30x48
      - series: 'comity_dwell_seconds_bucket{corridor="busy", instance="v", interval="answer", le="28800"}'
        values: 0+30x48
      - series: 'comity_dwell_seconds_bucket{corridor="busy", instance="v", interval="answer", le="+Inf"}'
        values: 0+30x48
      - series: 'comity_dwell_seconds_bucket{corridor="small", instance="w", interval="answer", le="900"}'
        values: 0x48
      - series: 'comity_dwell_seconds_bucket{corridor="small", instance="w", interval="answer", le="28800"}'
        values: 0+1x48
      - series: 'comity_dwell_seconds_bucket{corridor="small", instance="w", interval="answer", le="+Inf"}'
        values: 0+1x48
      - series: 'comity_dwell_seconds_bucket{corridor="busy", instance="v", interval="border", le="900"}'
        values: 0+30x48
      - series: 'comity_dwell_seconds_bucket{corridor="busy", instance="v", interval="border", le="28800"}'
        values: 0+30x48
      - series: 'comity_dwell_seconds_bucket{corridor="busy", instance="v", interval="border", le="+Inf"}'
        values: 0+30x48
      - series: 'comity_dwell_seconds_bucket{corridor="small", instance="w", interval="border", le="900"}'
        values: 0x48
      - series: 'comity_dwell_seconds_bucket{corridor="small", instance="w", interval="border", le="28800"}'
        values: 0+1x48
      - series: 'comity_dwell_seconds_bucket{corridor="small", instance="w", interval="border", le="+Inf"}'
        values: 0+1x48
      - series: 'comity_statements_refused_total{corridor="busy", instance="v", reason="too_large"}'
        values: 0+5x48
      - series: 'comity_statements_refused_total{corridor="small", instance="w", reason="too_large"}'
        values: 0+5x48
    promql_expr_test:
      - expr: count by (corridor, alertname) (ALERTS{alertstate="firing"})
        eval_time: 4h
        exp_samples:
          - {labels: '{corridor="small", alertname="ComityAnswerSlow"}', value: 1}
          - {labels: '{corridor="small", alertname="ComityBorderSlow"}', value: 1}
          - {labels: '{corridor="small", alertname="ComityBackupStale"}', value: 1}

  - name: missed scrapes bring back no old fault
    interval: 1m
    input_series:
      - series: 'up{instance="a"}'
        values: 1x69 0x19 1x70
      - series: 'comity_gateway_requests_total{instance="a", operation="addStatement", status="500"}'
        values: 25x69 stale _x19 25x70
      - series: 'comity_gateway_requests_total{instance="a", operation="putAttachment", status="507"}'
        values: 25x69 stale _x19 25x70
      - series: 'comity_gateway_copy_failures_total{instance="a", reason="no_room"}'
        values: 25x69 stale _x19 25x70
      - series: 'comity_statements_refused_total{instance="a", reason="too_large"}'
        values: 25x69 stale _x19 25x70
      - series: 'comity_log_lines_dropped{instance="a"}'
        values: 25x69 stale _x19 25x70
      - series: 'comity_gateway_log_lines_dropped{instance="a"}'
        values: 25x69 stale _x19 25x70
      - series: 'comity_budget_refusals_total{instance="a"}'
        values: 25x69 stale _x19 25x70
      - series: 'comity_peer_offences{instance="a"}'
        values: 25x69 stale _x19 25x70
      - series: 'comity_snapshots_refused{instance="a"}'
        values: 25x69 stale _x19 25x70
      - series: 'comity_malformed_blocks_total{instance="a"}'
        values: 25x69 stale _x19 25x70
    promql_expr_test:
      - expr: count_over_time(ALERTS[95m])
        eval_time: 160m
        exp_samples: []

  - name: a fault is new after a restart, and also if it came while no scrape succeeded
    interval: 1m
    input_series:
      - series: 'up{instance="restarted"}'
        values: 1x69 0 1x100
      - series: 'comity_peer_offences{instance="restarted"}'
        values: 1x69 stale _x69 1x30
      - series: 'up{instance="cut-off"}'
        values: 1x69 0x69 1x30
      - series: 'comity_peer_offences{instance="cut-off"}'
        values: 1x69 stale _x69 2x30
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing", alertname="ComityPeerOffences"})
        eval_time: 145m
        exp_samples: [{labels: '{}', value: 2}]

  - name: a missed scrape does not restart a long wait
    interval: 1m
    input_series:
      - series: 'comity_participants_ending_within_7_days{instance="v"}'
        values: 1x49 stale 1x20
      - series: 'comity_participants_ended{instance="v"}'
        values: 0x49 stale 0x20
      - series: 'comity_rate_limited_participants{instance="v"}'
        values: 1x49 stale 1x20
      - series: 'process_start_time_seconds{job="comity-validator", instance="v"}'
        values: -700000x49 stale -700000x20
      - series: 'comity_gateway_attachments_free_bytes{instance="g"}'
        values: 0x49 stale 0x20
      - series: 'comity_gateway_backup_last_success_seconds{instance="g", what="archive"}'
        values: -20000x49 stale -20000x20
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples: [{labels: '{}', value: 5}]
