-- Lists the waiting rows of these streams in order, matching idx_outbox_stream_run if it exists. Rows waiting to be
-- grouped never wait for another row, and block only if $grouped_rows_block is set (facts §6.16). "blocks" means that
-- later rows cannot be claimed before "until". "due" means that the row's own schedule and lease allow a claim (facts
-- §4).
SELECT line.message_id, line.stream_id, NULL::text AS line,
       rank() OVER (PARTITION BY line.stream_id ORDER BY outbox_place(line)) AS place, line.emission_position AS position,
       line.waiting, line.later AS blocks, own_time(line.scheduled_for) AS until, NOT line.later AND NOT line.leased AS due
FROM (
    (SELECT w.message_id, w.stream_id, w.created_at, w.emission_position, w.scheduled_for,
            has_own_wait(w) AND outbox_row_blocks(w) AS later, is_leased(w) AS leased, NOT is_timer(w) AS waiting
     FROM outbox_rows AS w
     WHERE w.stream_id = ANY ($streams) AND is_in_line(w)
     ORDER BY w.stream_id)
    UNION ALL
    SELECT w.message_id, w.stream_id, w.created_at, w.emission_position, w.scheduled_for, true, true, false
    FROM outbox_rows AS w
    WHERE $grouped_rows_block AND w.stream_id = ANY ($streams) AND w.scheduled_for > now() AND w.processed_at IS NULL
      AND w.coalesce_group IS NOT NULL
    LIMIT $limit
) AS line
