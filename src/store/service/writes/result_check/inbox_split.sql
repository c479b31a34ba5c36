-- Like rows.sql, for both tables of a split inbox. It avoids `inbox_rows` because it compares whole table rows. If the
-- state row was missing before, the change created one.
SELECT i.ordinal, w.message_id IS NOT NULL AS here, coalesce(changed.columns, '{}') AS columns
FROM unnest($ordinals::int[], $assigned_values::jsonb[]) AS item (ordinal, given)
CROSS JOIN LATERAL item_at($operation, item.ordinal) AS i
LEFT JOIN LATERAL (SELECT w.message_id, w AS whole FROM wh_inbox AS w WHERE w.message_id = row_id_of(i) OFFSET 0) AS w ON true
LEFT JOIN LATERAL (SELECT s.*, s AS whole FROM wh_inbox_state AS s WHERE s.message_id = w.message_id OFFSET 0) AS s ON true
CROSS JOIN LATERAL (
    SELECT coalesce(item.given, jsonb_object_agg(pair.key, pair.value), '{}') AS columns
    FROM jsonb_each(i.after) AS pair
    WHERE pair.key IN ('scheduled_for', 'instance_id', 'lease_expiry', 'attempts', 'failures', 'received_at')
) AS given
CROSS JOIN LATERAL (
    SELECT '{"attempts": 0, "error": null, "processed_at": null, "instance_id": null, "lease_expiry": null, "scheduled_for": null}'
        || CASE WHEN i.before ? 'dead_letter_id'
            THEN jsonb_build_object('received_at', i.after -> 'placed_at')
            ELSE without_owner(i.before) || given.columns
        END AS image
    OFFSET 0
) AS left_as
CROSS JOIN LATERAL (
    SELECT array_agg(expected.key ORDER BY expected.key) AS columns
    FROM jsonb_each(to_jsonb(jsonb_populate_record(NULL::wh_inbox, left_as.image))
                    || to_jsonb(jsonb_populate_record(NULL::wh_inbox_state, left_as.image))) AS expected
    LEFT JOIN jsonb_each(to_jsonb(w.whole) || to_jsonb(s.whole)) AS now ON now.key = expected.key
    WHERE (jsonb_populate_record(w.whole, left_as.image) *<> w.whole OR s.message_id IS NULL
           OR jsonb_populate_record(s.whole, left_as.image) *<> s.whole)
      AND left_as.image ? expected.key AND now.value IS DISTINCT FROM expected.value
      AND NOT (item.given IS NULL AND is_incidental_change(s, expected.key, left_as.image))
) AS changed
