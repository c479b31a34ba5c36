-- The only definition of the dead letter filter. It is planned with the query that follows.
-- $1 failure reasons  $2 message types (LIKE)  $3 destinations (LIKE)  $4 perspectives (LIKE)  $5 streams
-- $6 error contains (LIKE)  $7 error matches (regular expressions)  $8 minimum $9 maximum attempts  $10 never attempted
-- $11 older than  $12 newer than  $13 [{path, value}] in metadata, scope or body
-- $14 source tables  $15 recovery statuses, or the negative ones of domain/status.rs  $16 generations
-- $17 the dead letters whose signature and verdict match (null: any); see verdict_filter/mod.rs
-- $18 whether status 1 means that the message is back in its queue (facts §6.31)
-- $19 how often the service retries each failure reason, from 0 on; the last entry applies to all others
-- $20 excluded message types (LIKE)  $21 excluded tenants  $22 also exclude those whose type or tenant is unknown
WITH passing AS NOT MATERIALIZED (
    SELECT d.*
    FROM dead_letters_part AS d
    WHERE ($1::int[] IS NULL OR d.failure_reason = ANY ($1))
      AND ($2::text[] IS NULL OR d.message_type COLLATE "default" LIKE ANY ($2)
          -- Only an exact name selects a projection, because released wildcards never did.
          OR replace(d.perspective_name, '_', '\_') = ANY ($2)
          OR replace(substring(d.perspective_name COLLATE "default" FROM '[^.+]*$'), '_', '\_') = ANY ($2) OR (
          SELECT type_is_like(sent.type, $2)
          FROM (SELECT sent_type_of(d) OFFSET 0) AS sent (type)
      ))
      AND ($3::text[] IS NULL OR d.destination COLLATE "default" LIKE ANY ($3))
      AND ($4::text[] IS NULL OR d.perspective_name COLLATE "default" LIKE ANY ($4))
      AND ($5::uuid[] IS NULL OR d.stream_id = ANY ($5)
          OR d.stream_id IS NULL AND d.source_table IN ('wh_inbox', 'broker')
             AND (SELECT s.sent_stream_id FROM dead_letters_as_sent AS s WHERE s.dead_letter_id = d.dead_letter_id) = ANY ($5))
      AND ($6::text[] IS NULL OR d.error_text COLLATE "default" LIKE ANY ($6))
      AND ($7::text[] IS NULL OR d.error_text COLLATE "default" ~ ANY ($7))
      AND ($8::int IS NULL OR d.attempts_when_dlq >= $8)
      AND ($9::int IS NULL OR d.attempts_when_dlq <= $9)
      AND (NOT $10 OR d.attempts_when_dlq = 0)
      AND ($11::timestamptz IS NULL OR d.dead_lettered_at < $11)
      AND ($12::timestamptz IS NULL OR d.dead_lettered_at > $12)
      AND ($13::jsonb IS NULL OR NOT EXISTS (
          SELECT FROM jsonb_to_recordset($13) AS wanted (path text[], value text)
          CROSS JOIN LATERAL (SELECT dead_letter_scope(d) AS scope OFFSET 0) AS effective
          WHERE d.metadata #>> wanted.path IS DISTINCT FROM wanted.value
            AND d.envelope -> 'event_data' #>> wanted.path IS DISTINCT FROM wanted.value
            AND d.envelope -> 'metadata' #>> wanted.path IS DISTINCT FROM wanted.value
            AND CASE wanted.path[1] WHEN 'metadata' THEN d.metadata WHEN 'body' THEN d.envelope -> 'event_data' WHEN 'payload' THEN payload_of(d.envelope -> 'event_data') END
                #>> wanted.path[2:] IS DISTINCT FROM wanted.value
            AND CASE wanted.path[1] WHEN 'metadata' THEN d.envelope -> 'metadata' END
                #>> wanted.path[2:] IS DISTINCT FROM wanted.value
            AND effective.scope #>> wanted.path IS DISTINCT FROM wanted.value
            AND CASE wanted.path[1] WHEN 'scope' THEN effective.scope END #>> wanted.path[2:] IS DISTINCT FROM wanted.value
      ))
      AND ($14::text[] IS NULL OR d.source_table = ANY ($14))
      AND ($15::int[] IS NULL OR d.recovery_status = ANY ($15)
          OR -5 = ANY ($15) AND is_replaced(d)
          OR -6 = ANY ($15) AND (is_detached(d) OR $18::boolean AND was_swept_after_requeue(d))
          OR -9 = ANY ($15) AND d.dead_letter_id IN (SELECT sent.dead_letter_id FROM damaged_deliveries AS sent)
          OR -10 = ANY ($15) AND (d.recovery_status = 4 OR d.operator_disposition = 3 OR is_replaced(d))
          OR $15 && '{-7,-10}' AND NOT is_replaced(d)
             AND (d.recovered_at IS NOT NULL OR d.recovery_status = 3 OR d.recovery_status = 1 AND $18 OR is_detached(d))
          OR $15 && '{-1,-2,-3,-4,-8}' AND d.recovered_at IS NULL AND d.recovery_status NOT IN (3, 4)
             AND (d.recovery_status <> 1 OR NOT $18)
             AND CASE d.operator_disposition
                 WHEN 2 THEN -3 = ANY ($15) OR -4 = ANY ($15) AND NOT is_replaced(d)
                 WHEN 3 THEN false
                 -- needs_decision.sql has the same condition.
                 ELSE -1 = ANY ($15) OR CASE
                     WHEN d.recovery_status <> 0
                       OR d.source_table NOT IN ('wh_outbox', 'wh_inbox', 'wh_perspective_events', 'broker')
                       OR d.recovery_attempts >= coalesce(($19::int[])[d.failure_reason + 1], ($19)[cardinality($19)])
                     THEN -2 = ANY ($15) AND NOT is_detached(d)
                     ELSE -8 = ANY ($15)
                 END
             END)
      AND ($16::text[] IS NULL OR d.generation = ANY ($16))
      AND ($17::uuid[] IS NULL OR d.dead_letter_id = ANY ($17))
      AND ($20::text[] IS NULL OR (
          SELECT (type_is_like(d.message_type, $20) OR type_is_like(sent.type, $20) OR type_is_like(d.perspective_name, $20)
                  OR $22::boolean AND d.perspective_name IS NULL AND is_unknown_type(sent.type)) IS NOT TRUE
          FROM (SELECT sent_type_of(d) OFFSET 0) AS sent (type)
      ))
      AND ($21::text[] IS NULL OR coalesce(dead_letter_scope(d) ->> 't' <> ALL ($21), NOT $22))
)
