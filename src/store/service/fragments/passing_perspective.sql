-- The unprocessed perspective events that pass a filter. It is planned with the query that follows.
--
-- The perspective stands in for the message type.
-- Metadata and body come from the event, which the planner skips unless they are needed.
-- $1 failure reasons  $2 message types (LIKE)  $3 destinations (LIKE)  $4 perspectives (LIKE)  $5 streams
-- $6 error contains (LIKE)  $7 error matches (regular expressions)  $8 minimum $9 maximum attempts  $10 never attempted
-- $11 older than  $12 newer than  $13 [{path, value}] in metadata, scope or body
-- $14 tables  $15 handlers (LIKE)  $16 only failed ones with a schedule
-- $17 the table and id of each row whose signature and verdict match (null: any); see verdict_filter/mod.rs
-- $18 excluded message types (LIKE)  $19 excluded tenants  $20 also exclude those whose type or tenant is unknown
WITH passing AS NOT MATERIALIZED (
    SELECT 'wh_perspective_events' AS source_table, w.event_work_id AS message_id, w.stream_id,
           NULL::text AS message_type, NULL::text AS destination,
           NULL::text AS handler_name, w.perspective_name::text, w.event_id, w.status, w.attempts,
           w.failures, w.error, w.failure_reason, w.instance_id, w.lease_expiry, w.scheduled_for,
           w.created_at, w.processed_at, w.partition_number, NULL::text AS coalesce_group,
           NULL::jsonb AS metadata, w.tries, e.scope ->> 't' AS tenant, false AS state_missing
    FROM perspective_rows AS w
    LEFT JOIN events AS e ON e.event_id = w.event_id
    WHERE w.processed_at IS NULL
      AND ($8::int IS NULL OR w.tries >= $8)
      AND ($1::int[] IS NULL OR w.failure_reason = ANY ($1))
      AND ($2::text[] IS NULL OR w.perspective_name COLLATE "default" LIKE ANY ($2)
          OR split_part(w.perspective_name COLLATE "default", ',', 1) LIKE ANY ($2)
          OR split_part(translate(split_part(w.perspective_name COLLATE "default", ',', 1), '+', '.'), '.', -1) LIKE ANY ($2))
      AND $3::text[] IS NULL
      AND ($4::text[] IS NULL OR w.perspective_name COLLATE "default" LIKE ANY ($4))
      AND ($5::uuid[] IS NULL OR w.stream_id = ANY ($5))
      AND ($6::text[] IS NULL OR w.error COLLATE "default" LIKE ANY ($6))
      AND ($7::text[] IS NULL OR w.error COLLATE "default" ~ ANY ($7))
      AND ($9::int IS NULL OR w.tries <= $9)
      AND (NOT $10 OR w.attempts = 0)
      AND ($11::timestamptz IS NULL OR w.created_at < $11)
      AND ($12::timestamptz IS NULL OR w.created_at > $12)
      AND ($13::jsonb IS NULL OR NOT EXISTS (
          SELECT FROM jsonb_to_recordset($13) AS wanted (path text[], value text)
          WHERE e.metadata #>> wanted.path IS DISTINCT FROM wanted.value
            AND e.scope #>> wanted.path IS DISTINCT FROM wanted.value
            AND e.event_data #>> wanted.path IS DISTINCT FROM wanted.value
            AND CASE wanted.path[1] WHEN 'metadata' THEN e.metadata WHEN 'scope' THEN e.scope WHEN 'body' THEN e.event_data WHEN 'payload' THEN e.event_data END
                #>> wanted.path[2:] IS DISTINCT FROM wanted.value
      ))
      AND ($14::text[] IS NULL OR 'wh_perspective_events' = ANY ($14))
      AND $15::text[] IS NULL
      AND (NOT $16 OR (w.status & 32768) = 32768 AND w.scheduled_for IS NOT NULL)
      AND ($17::text[] IS NULL OR 'wh_perspective_events ' || w.event_work_id = ANY ($17))
      AND ($18::text[] IS NULL OR (type_is_like(w.perspective_name, $18) OR $20::boolean AND is_unknown_type(w.perspective_name)) IS NOT TRUE)
      AND ($19::text[] IS NULL OR coalesce(e.scope ->> 't' <> ALL ($19), NOT $20))
)
