# Run with: promtool test rules prometheus-alerts-stores-test.yml
# The cases with several stores. AlertRulesTest also repeats every case of prometheus-alerts-test.yml beside another store.
rule_files: [prometheus-alerts.yml]
evaluation_interval: 1m
tests:
  - name: A store without a deployment raises alerts that name it
    interval: 1m
    input_series:
      - {series: 'fence_worker_healthy{store="eu",instance="a"}', values: '1x30'}
      - {series: 'fence_gauges_age_seconds{store="eu",instance="a"}', values: '10x30'}
      - {series: 'fence_store_routed{store="eu",instance="a"}', values: '1x30'}
      - {series: 'fence_store_routed{store="us",instance="a"}', values: '1x30'}
    promql_expr_test:
      - expr: &stores 'count by (alertname, store) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples: [{labels: '{alertname="FenceNoHealthyWorker",store="us"}', value: 1}, {labels: '{alertname="FenceGaugesStale",store="us"}', value: 1}]
    alert_rule_test:
      - alertname: FenceNoHealthyWorker
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: page, store: us}
            exp_annotations:
              summary: "Store us: No healthy worker is reporting"
              description: &noJob "No job is running. Check that the application is up, that its workers are not drained, and that Prometheus scrapes it."
  - name: If only a process that enqueues is left, each store pages once for each rule
    interval: 1m
    input_series:
      - {series: 'fence_store_routed{store="eu",instance="web"}', values: '1x30'}
      - {series: 'fence_store_routed{store="us",instance="web"}', values: '1x30'}
    promql_expr_test:
      - expr: *stores
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="FenceNoHealthyWorker",store="eu"}', value: 1}
          - {labels: '{alertname="FenceNoHealthyWorker",store="us"}', value: 1}
          - {labels: '{alertname="FenceGaugesStale",store="eu"}', value: 1}
          - {labels: '{alertname="FenceGaugesStale",store="us"}', value: 1}
  - name: Stores that no process lists do not hide each other, even if one has no label
    interval: 1m
    input_series:
      - {series: 'fence_worker_healthy{store="eu"}', values: '1x30'}
      - {series: 'fence_gauges_age_seconds', values: '10x30'}
    promql_expr_test:
      - expr: *stores
        eval_time: 20m
        exp_samples: [{labels: '{alertname="FenceNoHealthyWorker"}', value: 1}, {labels: '{alertname="FenceGaugesStale",store="eu"}', value: 1}]
    alert_rule_test:
      - alertname: FenceNoHealthyWorker
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations: {summary: "No healthy worker is reporting", description: *noJob}
