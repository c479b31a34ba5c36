-- Lists blocked or stalled outbox streams, longest waiting first, with totals and the first stream ids. The head is the
-- earliest row scheduled for later (facts §4), or else the earliest that is stalled. A row without a
-- stream blocks nothing and is listed on its own. Without $is_thorough, idx_outbox_scheduled_for covers the search.
--
-- It also counts rows for which the coalesce worker is late: 5 minutes past their scheduled time, or past their
-- creation if they have none. That is the longest pause between two tries, so until then they are on their way (facts
-- §1.1).
WITH waiting AS MATERIALIZED (
    -- Keeps the head of each stream, and every row that is in no line.
    SELECT DISTINCT ON (row.stream_id, CASE WHEN NOT in_line THEN row.message_id END) row.*, in_line
    FROM (
        SELECT w.stream_id, w.message_id, w.created_at, w.coalesce_group IS NOT NULL AS grouped,
               $is_thorough AND is_overdue_for_grouping(w) AS overdue,
               is_postponed(w) AS later, coalesce(w.scheduled_for = 'infinity', false) AS parked
        FROM outbox_part AS w
        WHERE (w.scheduled_for > now()
               OR ($is_thorough AND (is_leased_forever(w)
                                     OR w.coalesce_group IS NOT NULL)))
          -- A saga's watchdog always has a tick waiting (facts §1.15).
          AND (w.scheduled_for = 'infinity' OR w.attempts > 0 OR w.instance_id IS NOT NULL
               OR strpos(w.message_type COLLATE "C", 'SagaCompletionWatchdogTickEvent') = 0)
          AND w.processed_at IS NULL AND ($streams::uuid[] IS NULL OR w.stream_id = ANY ($streams))
    ) AS row
    CROSS JOIN LATERAL (SELECT row.stream_id IS NOT NULL AND (NOT row.grouped OR $grouped_rows_block AND row.later))
        AS lane (in_line)
    ORDER BY row.stream_id, CASE WHEN NOT in_line THEN row.message_id END, row.later DESC, row.created_at, row.message_id
), found AS NOT MATERIALIZED (
    SELECT w.stream_id, w.message_id, w.created_at AS since, w.in_line AND w.later AS blocks,
           NOT w.later OR w.parked AND NOT w.grouped AS stalled
    FROM waiting AS w
    WHERE w.in_line OR NOT w.grouped AND (w.parked OR NOT w.later)
), page AS (
    SELECT found.stream_id, NULL::text AS perspective_name, found.message_id, found.since
    FROM found
    WHERE (found.stalled OR NOT $stalled_only)
      AND ($after_since::timestamptz IS NULL
           OR (since, 'wh_outbox' COLLATE "C", coalesce(stream_id, nil_uuid()),
               '' COLLATE "C", message_id) > ($after_since, $after_table, $after_stream, $after_projection, $after_head)
           OR ($inclusive AND (since, 'wh_outbox', coalesce(stream_id, nil_uuid()),
               '' COLLATE "C", message_id)
                   = ($after_since, $after_table, $after_stream, $after_projection, $after_head)))
    ORDER BY since, stream_id NULLS FIRST, message_id
    LIMIT $limit
)
SELECT tally.*, held_back.*, page.*,
       -- Return the ids on the first row only, because there may be many.
       CASE WHEN row_number() OVER () = 1 THEN ARRAY(SELECT coalesce(found.stream_id, found.message_id) FROM found LIMIT 1000) END AS stream_ids,
       CASE WHEN row_number() OVER () = 1 THEN ARRAY(SELECT coalesce(found.stream_id, found.message_id) FROM found WHERE found.stalled LIMIT 1000) END AS stuck_ids
FROM (
    SELECT count(*) AS lanes, count(*) FILTER (WHERE blocks) AS blocked, count(*) FILTER (WHERE stalled) AS stalled,
           count(*) AS streams, count(*) FILTER (WHERE stalled) AS stuck
    FROM found
) AS tally
CROSS JOIN (
    SELECT count(*) AS grouped, (array_agg(w.message_id ORDER BY w.created_at, w.message_id))[1] AS first_grouped
    FROM waiting AS w
    WHERE w.grouped AND w.overdue
) AS held_back
LEFT JOIN page ON true
