-- Compares work rows with the state in which an operation left them. After an update, only the recorded columns may
-- differ from the before-image. After a replay, the row must be untried and at the recorded position. The same holds
-- for an edit, under the new message id. A projection item's position is that of its event.
SELECT i.ordinal, w.{key} IS NOT NULL AS here, coalesce(changed.columns, '{}') AS columns
FROM unnest($ordinals::int[], $assigned_values::jsonb[]) AS item (ordinal, given)
CROSS JOIN LATERAL item_at($operation, item.ordinal) AS i
LEFT JOIN {table} AS w ON w.{key} = coalesce((i.after ->> '{key}')::uuid, i.message_id)
CROSS JOIN LATERAL (
    SELECT coalesce(item.given, jsonb_object_agg(pair.key, pair.value), '{}') AS columns
    FROM jsonb_each(i.after) AS pair
    WHERE pair.key IN ('scheduled_for', 'instance_id', 'lease_expiry', 'attempts', 'failures', 'received_at')
) AS given
CROSS JOIN LATERAL (
    SELECT CASE WHEN i.before ? 'dead_letter_id'
        THEN '{"attempts": 0, "error": null, "processed_at": null, "instance_id": null, "lease_expiry": null, "scheduled_for": null}'
             || CASE '{table}'
                 WHEN 'wh_outbox' THEN jsonb_build_object('created_at', i.after -> 'placed_at', 'scheduled_for', i.after -> 'kept_schedule')
                 WHEN 'wh_inbox' THEN jsonb_build_object('received_at', i.after -> 'placed_at')
                 ELSE '{}'
             END
        ELSE without_owner(i.before) || given.columns
    END AS image
    OFFSET 0
) AS left_as
CROSS JOIN LATERAL (
    SELECT array_agg(expected.key ORDER BY expected.key) AS columns
    FROM jsonb_each(to_jsonb(jsonb_populate_record(NULL::{table}, left_as.image))) AS expected
    JOIN jsonb_each(to_jsonb(w)) AS now ON now.key = expected.key
    -- The table of a split inbox lacks these columns.
    CROSS JOIN jsonb_to_record(to_jsonb(w)) AS state (status int, scheduled_for timestamptz, instance_id uuid, lease_expiry timestamptz)
    WHERE jsonb_populate_record(w, left_as.image) *<> w
      AND left_as.image ? expected.key AND now.value IS DISTINCT FROM expected.value
      AND NOT (item.given IS NULL AND is_incidental_change(state, expected.key, left_as.image))
) AS changed
