# For `promtool test rules`. The rules are evaluated seldom here, so that days pass quickly.
rule_files: [../../packaging/prometheus-rules.yml]
evaluation_interval: 1h
tests:
  - name: no alert ends during an outage of five days
    interval: 1h
    input_series:
      - {series: 'synchrodb_info{job="db",instance="a",cluster="x"}', values: 1 stale}
      - {series: 'up{job="db",instance="a"}', values: 1 0x120}
      - {series: 'synchrodb_cluster_missing_copies{job="db",instance="a",cluster="x"}', values: 3 stale}
      - {series: 'synchrodb_tls_certificate_expiry_seconds{job="db",instance="a"}', values: 86400 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 120h
        exp_samples:
          - {labels: '{alertname="SynchroDBAllNodesDown"}', value: 1}
          - {labels: '{alertname="SynchroDBNodeDown"}', value: 1}
          - {labels: '{alertname="SynchroDBCopiesMissing"}', value: 1}
          - {labels: '{alertname="SynchroDBCertificateExpires"}', value: 1}
