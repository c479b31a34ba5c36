# Alerts on the output of `whizbang metrics`. The thresholds match `whizbang check`; adjust them to your service.
# An alert's summary gives the size of the problem, and its description is the command to run.
# An alert is silent while its check is acknowledged with `whizbang check --ack`.
# The rules don't use the label `service`, which prometheus-operator replaces with its own.
groups:
  - name: whizbang
    rules:
      - alert: WhizbangStreamsStuck
        expr: |
          sum without (table) (whizbang_stalled_streams) > 0
            unless on (job, instance, profile, database, schema) whizbang_check_acknowledged{check="blocked-streams"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Stuck streams in {{ $labels.schema }} on {{ $labels.database }}: {{ printf "%.0f" $value }}'
          description: whizbang stream blocked --stuck --schema {{ $labels.schema }}{{ with $labels.profile }} --profile {{ . }}{{ end }}

      - alert: WhizbangDeadLettersUndecided
        expr: |
          whizbang_check_value{check="dead-letters", measure="dead-letters"} > 0
            unless on (job, instance, profile, database, schema) whizbang_check_acknowledged{check="dead-letters"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Dead letters that need a decision or will be retried in {{ $labels.schema }} on {{ $labels.database }}: {{ printf "%.0f" $value }}'
          description: whizbang dlq groups --status undecided --schema {{ $labels.schema }}{{ with $labels.profile }} --profile {{ . }}{{ end }}

      - alert: WhizbangManyDeadLettersUndecided
        expr: |
          whizbang_check_value{check="dead-letters", measure="dead-letters"} > 100
            unless on (job, instance, profile, database, schema) whizbang_check_acknowledged{check="dead-letters"} == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'Dead letters that need a decision or will be retried in {{ $labels.schema }} on {{ $labels.database }}: {{ printf "%.0f" $value }}'
          description: whizbang dlq groups --status undecided --schema {{ $labels.schema }}{{ with $labels.profile }} --profile {{ . }}{{ end }}

      # Work arrives faster than the service finishes it.
      - alert: WhizbangBacklogGrows
        expr: |
          sum without (table, state) (whizbang_work_rows{state=~"waiting|leased|retrying"})
            - sum without (table, state) (whizbang_work_rows{state=~"waiting|leased|retrying"} offset 30m)
            > 1000
            unless on (job, instance, profile, database, schema) whizbang_check_acknowledged{check="backlog"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The backlog of {{ $labels.schema }} on {{ $labels.database }} grew by {{ printf "%.0f" $value }} messages in 30 minutes'
          description: whizbang overview --schema {{ $labels.schema }}{{ with $labels.profile }} --profile {{ . }}{{ end }}

      - alert: WhizbangOldestMessageWaits
        expr: |
          max without (table) (whizbang_oldest_due_row_age_seconds) > 1800
            unless on (job, instance, profile, database, schema) whizbang_check_acknowledged{check="oldest"} == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'The oldest due message in {{ $labels.schema }} on {{ $labels.database }} has been waiting for {{ humanizeDuration $value }}'
          description: whizbang overview --schema {{ $labels.schema }}{{ with $labels.profile }} --profile {{ . }}{{ end }}

      - alert: WhizbangMessagesKeepFailing
        expr: |
          whizbang_check_value{check="oldest", measure="oldest-failing"} > 1800
            unless on (job, instance, profile, database, schema) whizbang_check_acknowledged{check="oldest"} == 1
        labels:
          severity: critical
        annotations:
          summary: 'Messages of several streams in {{ $labels.schema }} on {{ $labels.database }} have kept failing for {{ humanizeDuration $value }}'
          description: whizbang overview --schema {{ $labels.schema }}{{ with $labels.profile }} --profile {{ . }}{{ end }}

      - alert: WhizbangCompensationFailed
        expr: |
          whizbang_check_value{check="compensation-failed", measure="compensation-failed"} > 0
            unless on (job, instance, profile, database, schema) whizbang_check_acknowledged{check="compensation-failed"} == 1
        labels:
          severity: critical
        annotations:
          summary: 'Failed saga compensations in {{ $labels.schema }} on {{ $labels.database }}: {{ printf "%.0f" $value }}'
          description: whizbang saga list --standing compensation-failed --schema {{ $labels.schema }}{{ with $labels.profile }} --profile {{ . }}{{ end }}

      - alert: WhizbangNoInstance
        expr: |
          whizbang_instances{state="live"} < 1
            unless on (job, instance, profile, database, schema) whizbang_check_acknowledged{check="instances"} == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'No instance of {{ $labels.schema }} on {{ $labels.database }} is running'
          description: whizbang overview --schema {{ $labels.schema }}{{ with $labels.profile }} --profile {{ . }}{{ end }}

      # Every critical result of `whizbang check` that no alert above reports as critical.
      - alert: WhizbangCheckCritical
        expr: |
          whizbang_check_state{check!~"dead-letters|oldest|compensation-failed"} == 2
            unless whizbang_check_acknowledged == 1
            unless ignoring (measure) whizbang_check_value{measure="instances"} == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'The {{ $labels.check }} check is critical for {{ $labels.schema }} on {{ $labels.database }}'
          description: whizbang check {{ $labels.check }} --schema {{ $labels.schema }}{{ with $labels.profile }} --profile {{ . }}{{ end }}

      # Every lasting warning that no alert above reports. Some never turn critical, such as `runner` and `jobs`.
      - alert: WhizbangCheckWarning
        expr: |
          whizbang_check_state{check!="dead-letters"} == 1
            unless whizbang_check_acknowledged == 1
            unless ignoring (measure) whizbang_check_value{measure="stalled-streams"} > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: 'The {{ $labels.check }} check has a warning for {{ $labels.schema }} on {{ $labels.database }}'
          description: whizbang check {{ $labels.check }} --schema {{ $labels.schema }}{{ with $labels.profile }} --profile {{ . }}{{ end }}

      # An unknown result may be hiding a critical problem.
      - alert: WhizbangChecksUnknown
        expr: count without (check) (whizbang_check_state == 3 unless whizbang_check_acknowledged == 1)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Checks with an unknown result for {{ $labels.schema }} on {{ $labels.database }}: {{ printf "%.0f" $value }}'
          description: whizbang check --schema {{ $labels.schema }}{{ with $labels.profile }} --profile {{ . }}{{ end }}

      - alert: WhizbangDown
        expr: whizbang_up == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'whizbang cannot read {{ or $labels.profile $labels.database }}'
          description: whizbang doctor{{ with $labels.profile }} --profile {{ . }}{{ end }}

      # A failed run leaves the metrics file unchanged, so the alerts above would rely on old data.
      - alert: WhizbangMetricsOld
        expr: time() - last_over_time(whizbang_collected_timestamp_seconds[1d]) > 900
        labels:
          severity: warning
        annotations:
          summary: 'The metrics for {{ $labels.schema }} on {{ $labels.database }} are {{ humanizeDuration $value }} old'
          description: whizbang metrics --schema {{ $labels.schema }}{{ with $labels.profile }} --profile {{ . }}{{ end }}

      - alert: WhizbangMetricsMissing
        expr: absent(whizbang_collected_timestamp_seconds)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: No whizbang metrics are being collected
          description: whizbang metrics
