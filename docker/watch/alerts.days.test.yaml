# promtool test rules docker/watch/alerts.days.test.yaml
# Alerts on trends over days, which would take too long to evaluate every minute.
rule_files: [alerts.yaml]
evaluation_interval: 1h

tests:
  - name: space is reported a month before it runs out, and not for a busy first day
    interval: 1h
    input_series:
      # Full after 33 days.
      - series: 'comity_gateway_attachments_free_bytes{instance="filling", storage="shared"}'
        values: 792-1x72
      - series: 'comity_gateway_attachments_free_bytes{instance="new", storage="folder"}'
        values: 10000-20x5 9900x66
    promql_expr_test:
      - expr: ALERTS{alertname="ComityAttachmentsFillUp"}
        eval_time: 4h
        exp_samples: []
      - expr: ALERTS{alertname="ComityAttachmentsFillUp"}
        eval_time: 46h
        exp_samples: []
      - expr: count by (instance) (ALERTS{alertstate="firing", alertname="ComityAttachmentsFillUp"})
        eval_time: 3d
        exp_samples: [{labels: '{instance="filling"}', value: 1}]
