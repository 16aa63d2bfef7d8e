# Prometheus alerts for `comity connect`. Scrape its `metrics` address under the job name comity-connect.
groups:
  - name: comity, connector
    rules:
      - alert: ComityConnectorDown
        expr: up{job="comity-connect"} == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} does not answer: read its log"
      - alert: ComityConnectorFailing
        expr: comity_connect_failing == 1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "Nothing gets through {{ $labels.part }}: comity connect status says why"
      - alert: ComityConnectorBehind
        expr: time() - comity_connect_caught_up_timestamp_seconds > 60
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has not reached the end of the log for five minutes"
      - alert: ComityConnectorMessageStuck
        # An incoming answer may rightly wait for days for its record.
        expr: comity_connect_oldest_waiting_seconds{direction="out"} > 900
        labels: {severity: ticket}
        annotations:
          summary: "A message of {{ $labels.channel }} is not delivered: comity connect status says why"
      - alert: ComityConnectorDeadLetters
        expr: comity_connect_dead_letters > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.channel }} has dead letters: read their reasons, then remove them"
      - alert: ComityConnectorDataLoss
        expr: comity_connect_data_loss == 1
        labels: {severity: ticket}
        annotations:
          summary: "The data folder of {{ $labels.instance }} was lost or restored: run comity connect reconcile"
      - alert: ComityConnectorTablesLackRecords
        expr: comity_connect_tables_set_aside_records > 0
        labels: {severity: ticket}
        annotations:
          summary: "The tables of {{ $labels.instance }} lack records: their table set_aside says which, and why"
