-- The unprocessed rows of `inbox` that pass a filter. It is planned with the query that follows.
-- $1 failure reasons  $2 message types (LIKE)  $3 destinations (LIKE)  $4 perspectives (LIKE)  $5 streams
-- $6 error contains (LIKE)  $7 error matches (regular expressions)  $8 minimum $9 maximum attempts  $10 never attempted
-- $11 older than  $12 newer than  $13 [{path, value}] in metadata, scope or body
-- $14 tables  $15 handlers (LIKE)  $16 only failed ones with a schedule
-- $17 the table and id of each row whose signature and verdict match (null: any); see verdict_filter/mod.rs
-- $18 excluded message types (LIKE)  $19 excluded tenants  $20 also exclude those whose type or tenant is unknown
, passing AS NOT MATERIALIZED (
    SELECT 'wh_inbox' AS source_table, w.message_id, w.stream_id, w.message_type::text, NULL::text AS destination,
           w.handler_name::text, NULL::text AS perspective_name, NULL::uuid AS event_id, w.status, w.attempts,
           NULL::int AS failures, w.error, w.failure_reason, w.instance_id, w.lease_expiry, w.scheduled_for,
           w.received_at AS created_at, w.processed_at, w.partition_number, NULL::text AS coalesce_group,
           w.metadata, w.attempts AS tries, w.scope ->> 't' AS tenant, w.state_missing
    FROM inbox AS w
    WHERE w.processed_at IS NULL
      AND ($8::int IS NULL OR w.attempts >= $8)
      AND ($1::int[] IS NULL OR w.failure_reason = ANY ($1))
      AND ($2::text[] IS NULL OR type_is_like(w.message_type, $2))
      AND $3::text[] IS NULL
      AND $4::text[] IS NULL
      AND ($5::uuid[] IS NULL OR w.stream_id = ANY ($5))
      AND ($6::text[] IS NULL OR w.error COLLATE "default" LIKE ANY ($6))
      AND ($7::text[] IS NULL OR w.error COLLATE "default" ~ ANY ($7))
      AND ($9::int IS NULL OR w.attempts <= $9)
      AND (NOT $10 OR w.attempts = 0)
      AND ($11::timestamptz IS NULL OR w.received_at < $11)
      AND ($12::timestamptz IS NULL OR w.received_at > $12)
      AND ($13::jsonb IS NULL OR NOT EXISTS (
          SELECT FROM jsonb_to_recordset($13) AS wanted (path text[], value text)
          WHERE w.metadata #>> wanted.path IS DISTINCT FROM wanted.value
            AND w.scope #>> wanted.path IS DISTINCT FROM wanted.value
            AND w.event_data #>> wanted.path IS DISTINCT FROM wanted.value
            AND CASE wanted.path[1] WHEN 'metadata' THEN w.metadata WHEN 'scope' THEN w.scope WHEN 'body' THEN w.event_data WHEN 'payload' THEN payload_of(w.event_data) END
                #>> wanted.path[2:] IS DISTINCT FROM wanted.value
      ))
      AND ($14::text[] IS NULL OR 'wh_inbox' = ANY ($14))
      AND ($15::text[] IS NULL OR w.handler_name COLLATE "default" LIKE ANY ($15))
      AND (NOT $16 OR (w.status & 32768) = 32768 AND w.scheduled_for IS NOT NULL)
      AND ($17::text[] IS NULL OR 'wh_inbox ' || w.message_id = ANY ($17))
      AND ($18::text[] IS NULL OR (type_is_like(w.message_type, $18) OR $20::boolean AND is_unknown_type(w.message_type)) IS NOT TRUE)
      AND ($19::text[] IS NULL OR coalesce(w.scope ->> 't' <> ALL ($19), NOT $20))
)
