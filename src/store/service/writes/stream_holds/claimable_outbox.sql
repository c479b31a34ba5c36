-- Defines `claimable`: the outbox rows of some streams that a worker could claim now or in the next seconds (facts §4).
WITH claimable AS MATERIALIZED (
    SELECT w.id, w.stream_id, row_number() OVER (ORDER BY w.stream_id, w.emission_position, w.created_at, w.id) AS place
    FROM (
        SELECT w.message_id AS id, w.stream_id, w.emission_position, w.created_at, could_be_claimed(w) AS is_free,
               min(outbox_place(w)) FILTER (WHERE is_scheduled_ahead(w) AND outbox_row_blocks(w)) OVER (PARTITION BY w.stream_id)
                   AS blocked_after
        FROM outbox_rows AS w
        WHERE w.stream_id = ANY ($streams) AND is_in_line(w)
    ) AS w
    WHERE w.is_free AND (outbox_place(w) > w.blocked_after) IS NOT TRUE
)
