-- Makes these rows the only progress rows of the events. A row that is not abandoned belongs to a running handler and
-- stays.
WITH wanted AS (
    SELECT * FROM jsonb_populate_recordset(NULL::wh_collective_apply_progress, $rows)
), unwanted AS (
    DELETE FROM wh_collective_apply_progress AS p
    WHERE p.event_id = ANY ($events) AND p.abandoned
      AND NOT EXISTS (SELECT FROM wanted AS w WHERE w.event_id = p.event_id AND w.entry_key = p.entry_key)
)
INSERT INTO wh_collective_apply_progress AS p SELECT * FROM wanted
ON CONFLICT (event_id, entry_key) DO UPDATE SET abandoned = excluded.abandoned, applied_at = excluded.applied_at
    WHERE p.abandoned
