-- Follows a definition of `head`, and defines `listing`: a page of the heads, longest waiting first. Each row has the
-- totals too. If the page is empty, there is one row with only those.
--
-- A head stands for a lane: the rows that run in order, or one row without a stream. It `blocks` if the rest of its
-- lane must wait for it, and is `stalled` if it won't run without help. A stream has a lane for each projection, so
-- one head of each stream is marked with `counts_for_stream`.
, page AS (
    SELECT h.stream_id, h.perspective_name, h.message_id, h.since
    FROM head AS h
    WHERE (h.stalled OR NOT $stalled_only)
      AND ($after_since::timestamptz IS NULL OR comes_after(
          (h.since, h.source_table COLLATE "C", coalesce(h.stream_id, nil_uuid()), h.perspective_name, h.message_id),
          ($after_since, $after_table, $after_stream, $after_projection, $after_head),
          $inclusive
      ))
    ORDER BY h.since, h.stream_id NULLS FIRST, h.perspective_name, h.message_id
    LIMIT $limit
), totals AS (
    SELECT count(*) AS lanes, count(*) FILTER (WHERE h.blocks) AS blocked, count(*) FILTER (WHERE h.stalled) AS stalled,
           count(*) FILTER (WHERE h.counts_for_stream) AS streams,
           count(*) FILTER (WHERE h.counts_for_stream AND h.stalled) AS stuck
    FROM head AS h
), stream AS NOT MATERIALIZED (
    SELECT coalesce(h.stream_id, h.message_id) AS id, h.stalled FROM head AS h WHERE h.counts_for_stream
), listing AS (
    SELECT totals.*, page.*,
           -- Only the first row has the ids, because there may be many.
           CASE WHEN row_number() OVER () = 1 THEN ARRAY(SELECT id FROM stream LIMIT 1000) END AS stream_ids,
           CASE WHEN row_number() OVER () = 1 THEN ARRAY(SELECT id FROM stream WHERE stalled LIMIT 1000) END AS stuck_ids
    FROM totals
    LEFT JOIN page ON true
)
