-- When the longest wait began, for the rows of waits.sql without a lease and for those with one.
SELECT min(w.since) FILTER (WHERE NOT w.is_leased), min(w.since) FILTER (WHERE w.is_leased) FROM waits AS w
