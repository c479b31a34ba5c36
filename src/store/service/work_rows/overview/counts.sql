-- Counts the unprocessed rows of one work table by the states of `WorkRow::state`. Most rows have neither an instance
-- nor a time, so each condition tests for null first. That is faster than grouping by state.
SELECT count(*) AS total,
       count(w.coalesce_group) AS coalescing,
       count(*) FILTER (WHERE held AND w.coalesce_group IS NULL) AS leased,
       count(*) FILTER (WHERE delayed) AS delayed,
       count(*) FILTER (WHERE delayed AND is_parked(w)) AS parked,
       count(*) FILTER (WHERE delayed AND NOT is_parked(w) AND failed) AS retrying,
       count(*) FILTER (WHERE failed) AS failed,
       count(*) FILTER (WHERE may_keep_failing(w) AND w.tries < $poison_tries) AS failing,
       count(*) FILTER (WHERE w.tries >= $poison_tries) AS poison,
       count(*) FILTER (WHERE w.tries >= $poison_tries AND w.error IS NULL AND is_due(w)) AS silent_poison,
       count(*) FILTER (WHERE w.is_damaged) AS damaged,
       count(*) FILTER (WHERE w.is_rejected) AS rejected,
       count(*) FILTER (
           WHERE is_leased_forever(w)
              OR w.coalesce_group IS NOT NULL AND is_overdue_for_grouping(w)
       ) AS hidden,
       min(w.created_at) AS oldest,
       min(due_since(w)) FILTER (WHERE NOT held AND NOT delayed AND w.coalesce_group IS NULL AND NOT w.is_idle) AS oldest_waiting,
       min(due_since(w)) FILTER (WHERE held AND is_due(w) AND w.coalesce_group IS NULL AND NOT w.is_idle) AS oldest_leased,
       count(*) FILTER (WHERE w.is_idle AND NOT delayed) AS idle,
       min(w.created_at) FILTER (WHERE w.is_idle AND NOT held AND NOT delayed) AS oldest_idle
FROM unprocessed AS w,
     LATERAL (SELECT has_failed(w)) AS status (failed),
     LATERAL (SELECT is_leased(w)) AS lease (held),
     LATERAL (
         SELECT w.scheduled_for IS NOT NULL AND has_own_wait(w) AND NOT held AND w.coalesce_group IS NULL
     ) AS schedule (delayed)
