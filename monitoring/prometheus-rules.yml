# Alerts on the output of `whizbang metrics`. The limits are those of `whizbang check`; adjust them to your service.
# An alert's summary gives the size of the problem, and its description is the command to run.
groups:
  - name: whizbang
    rules:
      - alert: WhizbangStreamsStuck
        expr: sum without (table) (whizbang_stalled_streams) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Streams of {{ $labels.service }} on {{ $labels.database }} that are stuck and need you: {{ printf "%.0f" $value }}'
          description: whizbang stream blocked --stalled --schema {{ $labels.service }}

      - alert: WhizbangDeadLettersUndecided
        expr: whizbang_check_value{check="dead-letters", measure="dead-letters"} > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Dead letters of {{ $labels.service }} on {{ $labels.database }} that wait for a decision: {{ printf "%.0f" $value }}'
          description: whizbang dlq groups --status undecided --schema {{ $labels.service }}

      - alert: WhizbangManyDeadLettersUndecided
        expr: whizbang_check_value{check="dead-letters", measure="dead-letters"} > 100
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'Dead letters of {{ $labels.service }} on {{ $labels.database }} that wait for a decision: {{ printf "%.0f" $value }}'
          description: whizbang dlq groups --status undecided --schema {{ $labels.service }}

      # Work arrives faster than the service finishes it.
      - alert: WhizbangBacklogGrows
        expr: |
          sum without (table, state) (whizbang_work_rows{state=~"waiting|leased|retrying"})
            - sum without (table, state) (whizbang_work_rows{state=~"waiting|leased|retrying"} offset 30m)
            > 1000
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Messages of {{ $labels.service }} on {{ $labels.database }} that wait, more than half an hour ago: {{ printf "%.0f" $value }}'
          description: whizbang overview --schema {{ $labels.service }}

      - alert: WhizbangOldestMessageWaits
        expr: max without (table) (whizbang_oldest_waiting_row_age_seconds) > 1800
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'The oldest message of {{ $labels.service }} on {{ $labels.database }} that could run waits for {{ humanizeDuration $value }}'
          description: whizbang overview --schema {{ $labels.service }}

      - alert: WhizbangCompensationFailed
        expr: whizbang_check_value{check="compensation-failed", measure="compensation-failed"} > 0
        labels:
          severity: critical
        annotations:
          summary: 'Sagas of {{ $labels.service }} on {{ $labels.database }} whose compensation failed: {{ printf "%.0f" $value }}'
          description: whizbang saga list --standing compensation-failed --schema {{ $labels.service }}

      - alert: WhizbangNoInstance
        expr: whizbang_instances{state="live"} < 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'Instances of {{ $labels.service }} on {{ $labels.database }} that are alive: {{ printf "%.0f" $value }}'
          description: whizbang overview --schema {{ $labels.service }}

      # Other critical results of `whizbang check`: the record of changes, invariants, and rows parked for too long.
      - alert: WhizbangCheckCritical
        expr: |
          whizbang_check_state{check!~"dead-letters|oldest|blocked-streams|compensation-failed|instances"} == 2
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'The check {{ $labels.check }} of {{ $labels.service }} on {{ $labels.database }} is critical'
          description: whizbang check {{ $labels.check }} --schema {{ $labels.service }}

      # A failed run leaves the metrics file unchanged, so the alerts above would rely on old data.
      - alert: WhizbangMetricsOld
        expr: time() - last_over_time(whizbang_collected_timestamp_seconds[1d]) > 900
        labels:
          severity: warning
        annotations:
          summary: 'The metrics of {{ $labels.service }} on {{ $labels.database }} are {{ humanizeDuration $value }} old'
          description: whizbang metrics --schema {{ $labels.service }}

      - alert: WhizbangMetricsMissing
        expr: absent(whizbang_collected_timestamp_seconds)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: There are no metrics of any service
          description: whizbang metrics
