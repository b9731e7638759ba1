# Alert rules for Prometheus. Load the file with rule_files, and adapt the limits to what you promise your users.
# Every process reports the same numbers about the store, so rules take max and never sum for them.
# A counter that begins at 1 has no increase: rules about the first event also look for counters that were not there before.
groups:
  - name: handoff-fence
    rules:
      - alert: FenceProviderFails
        expr: max by (contract, code) (fence_work_failing) > 5
        for: 30s
        labels:
          severity: page
        annotations:
          summary: "{{ $value }} Works of {{ $labels.contract }} wait after {{ $labels.code }}"
          description: "The provider refuses or does not answer. The Works are tried again by themselves. When it is back, retry saves the wait."
      - alert: FenceWorkOverdue
        expr: max by (contract) (fence_work_overdue_seconds) > 300
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.contract }} has been due for {{ $value | humanizeDuration }}"
          description: "There are too few workers, or none of them has an executor for this contract."
      - alert: FenceWorkSuspended
        expr: max by (contract, code) (fence_work_suspended) > 0
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $value }} Works of {{ $labels.contract }} need a decision: {{ $labels.code }}"
          description: "Find out at the provider whether the effect happened, then resolve the Work."
      - alert: FenceWorkerUnhealthy
        expr: fence_worker_healthy < 1
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "The worker of {{ $labels.instance }} takes no Work"
          description: "The health of the application has a code and says what to do."
      - alert: FenceWorkerFull
        expr: fence_worker_busy > 0.95
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "All places of {{ $labels.instance }} have been in use for 15 minutes"
          description: "Add processes, or raise fence.worker.concurrency together with the connection pool."
      - alert: FenceAttemptsFail
        expr: |
          sum by (contract) (rate(fence_attempts_total{outcome!="succeeded"}[5m]))
            / sum by (contract) (rate(fence_attempts_total[5m])) > 0.5
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "More than half of the attempts of {{ $labels.contract }} do not succeed"
          description: "The label code of fence_attempts_total says why."
      - alert: FenceCommitUnproven
        expr: |
          max by (contract) (
            increase(fence_handoffs_total{code="DUR128"}[10m]) > 0
              or fence_handoffs_total{code="DUR128"} unless fence_handoffs_total offset 10m
          )
        labels:
          severity: ticket
        annotations:
          summary: "A handoff of {{ $labels.contract }} was not proven to have committed"
          description: "Nothing was sent. Look for a failover, or a pooler that loses answers."
      - alert: FenceLeasesLost
        expr: |
          max by (contract) (
            increase(fence_leases_lost_total[10m]) > 0
              or fence_leases_lost_total > 0 unless fence_leases_lost_total offset 10m
          )
        labels:
          severity: ticket
        annotations:
          summary: "Attempts of {{ $labels.contract }} lost their lease while they ran"
          description: "The process paused, the database was away, or the contract's timeout is too short for the provider."
      - alert: FenceStartsLate
        expr: |
          histogram_quantile(0.99, sum by (contract, le) (rate(fence_start_delay_seconds_bucket[5m]))) > 60
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.contract }} begins more than a minute after it is due"
          description: "Add workers, or lower the load."
      - alert: FenceAttemptsSlow
        expr: |
          histogram_quantile(0.99, sum by (contract, le) (rate(fence_attempt_duration_seconds_bucket[5m]))) > 60
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "Attempts of {{ $labels.contract }} take longer than a minute"
          description: "Give the client of the provider a timeout."
