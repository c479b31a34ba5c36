-- Like claimable_outbox.sql, for projection items. An earlier item's lease blocks them too, but may end at any moment.
WITH claimable AS MATERIALIZED (
    SELECT w.id, w.stream_id, row_number() OVER (ORDER BY w.stream_id, w.place) AS place
    FROM (
        SELECT w.event_work_id AS id, w.stream_id, item_place(w) AS place, could_be_claimed(w) AS is_free,
               bool_or(is_scheduled_ahead(w) AND item_blocks(w))
                   OVER (PARTITION BY w.stream_id, w.perspective_name ORDER BY item_place(w)) AS is_blocked
        FROM perspective_rows AS w
        WHERE w.stream_id = ANY ($streams) AND w.processed_at IS NULL
    ) AS w
    WHERE w.is_free AND NOT w.is_blocked
)
