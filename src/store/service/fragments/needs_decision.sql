-- Marks the filtered dead letters that need a decision. They are undecided, and the service will not recover them (facts
-- §3.1) because they are not pending, their table is unknown to it, or they have no retries left.
, letters AS NOT MATERIALIZED (
    SELECT d.*,
           d.recovered_at IS NULL AND d.recovery_status NOT BETWEEN 3 AND 4 AND d.operator_disposition NOT BETWEEN 2 AND 3
           AND (d.recovery_status <> 1 OR NOT $follows_message) AND NOT is_detached(d)
           AND (d.recovery_status <> 0
                OR d.source_table NOT IN ('wh_outbox', 'wh_inbox', 'wh_perspective_events', 'broker')
                OR d.recovery_attempts >= coalesce(($max_recoveries::int[])[d.failure_reason + 1],
                    ($max_recoveries)[cardinality($max_recoveries)])) AS needs_decision
    FROM passing AS d
)
