# promtool test rules monitoring/prometheus-rules.test.yml
rule_files:
  - prometheus-rules.yml

evaluation_interval: 1m

tests:
  - name: each trouble is told with its number and its command
    interval: 1m
    input_series:
      - series: 'whizbang_collected_timestamp_seconds{database="shop", schema="orders"}'
        values: '0+60x60'
      - series: 'whizbang_stalled_streams{database="shop", schema="orders", table="outbox"}'
        values: '2x60'
      - series: 'whizbang_stalled_streams{database="shop", schema="orders", table="inbox"}'
        values: '1x60'
      - series: 'whizbang_check_value{database="shop", schema="orders", check="dead-letters", measure="dead-letters"}'
        values: '36x60'
      - series: 'whizbang_check_value{database="shop", schema="orders", check="compensation-failed", measure="compensation-failed"}'
        values: '0x29 2x30'
      - series: 'whizbang_work_rows{database="shop", schema="orders", table="outbox", state="waiting"}'
        values: '0+100x60'
      - series: 'whizbang_work_rows{database="shop", schema="orders", table="outbox", state="parked"}'
        values: '0+900x60'
      - series: 'whizbang_oldest_due_row_age_seconds{database="shop", schema="orders", table="outbox"}'
        values: '0+60x60'
      - series: 'whizbang_instances{database="shop", schema="orders", state="live"}'
        values: '2x40 0x20'
      - series: 'whizbang_check_state{database="shop", schema="orders", check="audit-chain"}'
        values: '2x60'
      - series: 'whizbang_check_state{database="shop", schema="orders", check="oldest"}'
        values: '2x60'
    alert_rule_test:
      - eval_time: 50m
        alertname: WhizbangStreamsStuck
        exp_alerts:
          - exp_labels: {severity: warning, database: shop, schema: orders}
            exp_annotations:
              summary: 'Stuck streams in orders on shop: 3'
              description: whizbang stream blocked --stuck --schema orders
      - eval_time: 50m
        alertname: WhizbangDeadLettersUndecided
        exp_alerts:
          - exp_labels: {severity: warning, database: shop, schema: orders, check: dead-letters, measure: dead-letters}
            exp_annotations:
              summary: 'Dead letters that need a decision or will be retried in orders on shop: 36'
              description: whizbang dlq groups --status undecided --schema orders
      - eval_time: 50m
        alertname: WhizbangManyDeadLettersUndecided
      - eval_time: 50m
        alertname: WhizbangBacklogGrows
        exp_alerts:
          - exp_labels: {severity: warning, database: shop, schema: orders}
            exp_annotations:
              summary: 'The backlog of orders on shop grew by 3000 messages in 30 minutes'
              description: whizbang overview --schema orders
      - eval_time: 30m
        alertname: WhizbangOldestMessageWaits
      - eval_time: 50m
        alertname: WhizbangOldestMessageWaits
        exp_alerts:
          - exp_labels: {severity: critical, database: shop, schema: orders}
            exp_annotations:
              summary: 'The oldest due message in orders on shop has been waiting for 50m 0s'
              description: whizbang overview --schema orders
      - eval_time: 25m
        alertname: WhizbangCompensationFailed
      - eval_time: 50m
        alertname: WhizbangCompensationFailed
        exp_alerts:
          - exp_labels: {severity: critical, database: shop, schema: orders, check: compensation-failed, measure: compensation-failed}
            exp_annotations:
              summary: 'Failed saga compensations in orders on shop: 2'
              description: whizbang saga list --standing compensation-failed --schema orders
      - eval_time: 40m
        alertname: WhizbangNoInstance
      - eval_time: 50m
        alertname: WhizbangNoInstance
        exp_alerts:
          - exp_labels: {severity: critical, database: shop, schema: orders, state: live}
            exp_annotations:
              summary: 'No instance of orders on shop is running'
              description: whizbang overview --schema orders
      - eval_time: 50m
        alertname: WhizbangCheckCritical
        exp_alerts:
          - exp_labels: {severity: critical, database: shop, schema: orders, check: audit-chain}
            exp_annotations:
              summary: The audit-chain check is critical for orders on shop
              description: whizbang check audit-chain --schema orders
      - eval_time: 50m
        alertname: WhizbangMetricsOld

  - name: a file that is not replaced any more, or is gone, is told
    interval: 1m
    input_series:
      - series: 'whizbang_collected_timestamp_seconds{database="shop", schema="orders"}'
        values: '0+60x10 600x20 stale'
    alert_rule_test:
      - eval_time: 20m
        alertname: WhizbangMetricsOld
      - eval_time: 30m
        alertname: WhizbangMetricsOld
        exp_alerts:
          - exp_labels: {severity: warning, database: shop, schema: orders}
            exp_annotations:
              summary: The metrics for orders on shop are 20m 0s old
              description: whizbang metrics --schema orders
      - eval_time: 60m
        alertname: WhizbangMetricsOld
        exp_alerts:
          - exp_labels: {severity: warning, database: shop, schema: orders}
            exp_annotations:
              summary: The metrics for orders on shop are 50m 0s old
              description: whizbang metrics --schema orders
      - eval_time: 60m
        alertname: WhizbangMetricsMissing
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: No whizbang metrics are being collected
              description: whizbang metrics

  - name: critical checks alert until they are acknowledged
    interval: 1m
    input_series:
      - series: 'whizbang_check_state{database="shop", schema="orders", check="blocked-streams"}'
        values: '2x60'
      - series: 'whizbang_stalled_streams{database="shop", schema="orders", table="outbox"}'
        values: '1x60'
      - series: 'whizbang_check_acknowledged{database="shop", schema="orders", check="blocked-streams"}'
        values: '0x19 1x40'
      - series: 'whizbang_check_state{database="shop", schema="orders", check="instances"}'
        values: '2x60'
      - series: 'whizbang_check_value{database="shop", schema="orders", check="instances", measure="instances"}'
        values: '2x39 0x20'
    alert_rule_test:
      - eval_time: 10m
        alertname: WhizbangCheckCritical
        exp_alerts:
          - exp_labels: {severity: critical, database: shop, schema: orders, check: blocked-streams}
            exp_annotations:
              summary: 'The blocked-streams check is critical for orders on shop'
              description: whizbang check blocked-streams --schema orders
          - exp_labels: {severity: critical, database: shop, schema: orders, check: instances}
            exp_annotations:
              summary: 'The instances check is critical for orders on shop'
              description: whizbang check instances --schema orders
      - eval_time: 30m
        alertname: WhizbangCheckCritical
        exp_alerts:
          - exp_labels: {severity: critical, database: shop, schema: orders, check: instances}
            exp_annotations:
              summary: 'The instances check is critical for orders on shop'
              description: whizbang check instances --schema orders
      - eval_time: 30m
        alertname: WhizbangStreamsStuck
      # WhizbangNoInstance reports this.
      - eval_time: 50m
        alertname: WhizbangCheckCritical

  - name: a warning alerts if it lasts, isn't acknowledged and has no alert of its own
    interval: 1m
    input_series:
      - series: 'whizbang_check_state{database="shop", schema="orders", check="runner"}'
        values: '1x40'
      - series: 'whizbang_check_state{database="shop", schema="orders", check="oldest"}'
        values: '1x20 0x20'
      - series: 'whizbang_check_state{database="shop", schema="orders", check="dead-letters"}'
        values: '1x40'
      - series: 'whizbang_check_state{database="shop", schema="orders", check="blocked-streams"}'
        values: '1x40'
      - series: 'whizbang_check_value{database="shop", schema="orders", check="blocked-streams", measure="stalled-streams"}'
        values: '1x40'
      - series: 'whizbang_check_state{database="shop", schema="orders", check="poison"}'
        values: '1x40'
      - series: 'whizbang_check_acknowledged{database="shop", schema="orders", check="poison"}'
        values: '1x40'
    alert_rule_test:
      - eval_time: 15m
        alertname: WhizbangCheckWarning
      - eval_time: 35m
        alertname: WhizbangCheckWarning
        exp_alerts:
          - exp_labels: {severity: warning, database: shop, schema: orders, check: runner}
            exp_annotations:
              summary: The runner check has a warning for orders on shop
              description: whizbang check runner --schema orders

  - name: a database or check that can't be read alerts
    interval: 1m
    input_series:
      - series: 'whizbang_up{profile="billing"}'
        values: '0x30'
      - series: 'whizbang_up{database="shop"}'
        values: '1x20 0x10'
      - series: 'whizbang_check_state{database="shop", schema="orders", check="dead-letters"}'
        values: '3x30'
      - series: 'whizbang_check_state{database="shop", schema="orders", check="poison"}'
        values: '3x30'
    alert_rule_test:
      - eval_time: 30m
        alertname: WhizbangDown
        exp_alerts:
          - exp_labels: {severity: critical, profile: billing}
            exp_annotations:
              summary: 'whizbang cannot read billing'
              description: whizbang doctor --profile billing
          - exp_labels: {severity: critical, database: shop}
            exp_annotations:
              summary: 'whizbang cannot read shop'
              description: whizbang doctor
      - eval_time: 20m
        alertname: WhizbangChecksUnknown
        exp_alerts:
          - exp_labels: {severity: warning, database: shop, schema: orders}
            exp_annotations:
              summary: 'Checks with an unknown result for orders on shop: 2'
              description: whizbang check --schema orders

  - name: the command names the profile, and another label `service` changes nothing
    interval: 1m
    input_series:
      - series: 'whizbang_stalled_streams{profile="prod", database="shop", schema="orders", service="node-exporter", table="outbox"}'
        values: '2x30'
      - series: 'whizbang_check_acknowledged{profile="prod", database="shop", schema="billing", service="node-exporter", check="blocked-streams"}'
        values: '1x30'
    alert_rule_test:
      - eval_time: 20m
        alertname: WhizbangStreamsStuck
        exp_alerts:
          - exp_labels: {severity: warning, profile: prod, database: shop, schema: orders, service: node-exporter}
            exp_annotations:
              summary: 'Stuck streams in orders on shop: 2'
              description: whizbang stream blocked --stuck --schema orders --profile prod

  - name: an outage in which publishing fails
    interval: 1m
    input_series:
      - series: whizbang_check_value{database="shop", schema="orders", check="oldest", measure="oldest-failing"}
        values: 0+60x40
    alert_rule_test:
      - eval_time: 29m
        alertname: WhizbangMessagesKeepFailing
      - eval_time: 35m
        alertname: WhizbangMessagesKeepFailing
        exp_alerts:
          - exp_labels: {severity: critical, database: shop, schema: orders, check: oldest, measure: oldest-failing}
            exp_annotations:
              summary: 'Messages of several streams in orders on shop have kept failing for 35m 0s'
              description: whizbang overview --schema orders
