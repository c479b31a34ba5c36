-- Flags the projections whose cursors are past these items, with the earliest late event as the trigger. The service's
-- store does this for a late item, but a plain INSERT does not (facts §1.5).
WITH late AS (
    SELECT DISTINCT ON (c.stream_id, c.perspective_name) c.stream_id, c.perspective_name, candidate.event_id
    FROM perspective_rows AS w
    JOIN wh_perspective_cursors AS c ON c.stream_id = w.stream_id AND c.perspective_name = w.perspective_name
    CROSS JOIN LATERAL (VALUES (w.event_id), (c.rewind_trigger_event_id)) AS candidate (event_id)
    CROSS JOIN LATERAL (
        SELECT (SELECT e.version FROM event_rows AS e WHERE e.event_id = w.event_id) AS of_item,
               (SELECT e.version FROM event_rows AS e WHERE e.event_id = c.last_event_id) AS of_cursor,
               (SELECT e.version FROM event_rows AS e WHERE orders_by_version() AND e.event_id = candidate.event_id)
                   AS of_candidate
    ) AS version
    WHERE w.event_work_id = ANY ($items) AND candidate.event_id IS NOT NULL
      AND CASE WHEN orders_by_version() THEN version.of_item < version.of_cursor ELSE w.event_id < c.last_event_id END
    ORDER BY c.stream_id, c.perspective_name, version.of_candidate, candidate.event_id
)
UPDATE wh_perspective_cursors AS c
SET status = c.status | rewind_bit(), rewind_trigger_event_id = late.event_id, rewind_flagged_at = now(),
    rewind_first_flagged_at = coalesce(c.rewind_first_flagged_at, now())
FROM late
WHERE c.stream_id = late.stream_id AND c.perspective_name = late.perspective_name
