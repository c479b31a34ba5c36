-- The rows of some streams that could be set aside, and those that are set aside but have the wrong schedule. Each has
-- the time until which the rows ahead of it block it, if they do. The last rows come first.
--
-- The rows of one store call either don't wait for each other, or stop the queue if they do (facts §4). So those behind a
-- row that an operator has stopped are `is_held`: they wait until exactly its time, and then for its back-off if it has one.
--
-- A park that no longer holds its stream still `keeps` the rows that are set aside, until it is repaired.
WITH queued AS MATERIALIZED (
    SELECT r.*, own.keeps, own.keeps AND NOT r.lets_pass AS blocks,
           CASE WHEN own.keeps AND count(*) OVER (PARTITION BY r.stream_id, r.line, r.arrival) > 1
               THEN is_parked(r) OR r.id = ANY ($postponed) OR (
                   SELECT true
                   FROM (SELECT * FROM schedule_changes AS c WHERE c.message_id = r.id AND c.service = $service OFFSET 0) AS c
                   WHERE c.source_table = 'outbox' AND c.kind IS NOT NULL AND keeps_schedule(r.scheduled_for, c.until)
                   LIMIT 1
               )
           END IS TRUE AS is_stopped
    FROM {table} AS r
    CROSS JOIN LATERAL (
        SELECT is_scheduled_ahead(r) AND NOT has_aside_mark(r) AND (NOT r.lets_pass OR is_parked(r))
    ) AS own (keeps)
    -- Only their replay releases later waves.
    WHERE NOT is_in_wave(r) AND r.stream_id = ANY (ARRAY(
        SELECT DISTINCT b.stream_id FROM {table} AS b WHERE b.stream_id = ANY ($streams) AND b.scheduled_for > now()
        ORDER BY b.stream_id
    ))
), follower AS (
    SELECT r.id, r.stream_id, r.place, r.emission_position, r.scheduled_for, could_be_claimed(r) AS is_due,
           has_aside_mark(r) AND is_scheduled_ahead(r) AS is_set_aside,
           aside_schedule(CASE WHEN has_aside_mark(r) AND is_scheduled_ahead(r)
                               THEN max(r.scheduled_for) FILTER (WHERE r.keeps) OVER ahead
                               ELSE max(r.scheduled_for) FILTER (WHERE r.blocks) OVER ahead END) AS until,
           CASE
               WHEN has_aside_mark(r) AND is_scheduled_ahead(r)
                   THEN max(r.scheduled_for) FILTER (WHERE r.is_stopped OR r.blocks AND has_failed(r)) OVER stored_before
               WHEN can_be_set_aside(r) AND NOT r.is_stopped
                    AND max(r.scheduled_for) FILTER (WHERE r.is_stopped AND r.blocks) OVER stored_before
                        > greatest(r.scheduled_for, now())
                   THEN max(r.scheduled_for) FILTER (WHERE r.is_stopped OR r.blocks AND has_failed(r)) OVER stored_before
           END AS held_until
    FROM queued AS r
    WINDOW ahead AS (
        PARTITION BY r.stream_id, r.line ORDER BY r.place GROUPS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING
    ), stored_before AS (
        PARTITION BY r.stream_id, r.line, r.arrival ORDER BY position_of(r), r.id
        ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING
    )
)
SELECT l.id, l.stream_id, l.is_set_aside, l.held_until IS NOT NULL AS is_held, greatest(l.until, l.held_until) AS until
FROM follower AS l
WHERE CASE
    WHEN l.held_until IS NOT NULL THEN greatest(l.until, l.held_until) IS DISTINCT FROM l.scheduled_for
    WHEN l.is_set_aside THEN l.until IS DISTINCT FROM aside_schedule(l.scheduled_for)
    ELSE l.is_due AND l.until IS NOT NULL
END
ORDER BY l.stream_id, l.place DESC, position_of(l) DESC, l.id DESC
