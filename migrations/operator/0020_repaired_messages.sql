-- A compensation records its saga's messages, so that they are protected even from someone whose configuration doesn't
-- describe the saga. Earlier versions keep working on this schema, and no role needs a new grant.

ALTER TABLE repairs ADD COLUMN message_ids uuid[] NOT NULL DEFAULT '{}';
COMMENT ON COLUMN repairs.message_ids IS 'The messages that the saga had when it was compensated. Running one could pay twice.';

-- Of an earlier compensation, only the messages that it held are known.
ALTER TABLE repairs DISABLE TRIGGER repairs_are_done_once;
UPDATE repairs AS r SET message_ids = held.message_ids
FROM (
    SELECT try.parameters ->> 'repair_key' AS repair_key, array_agg(DISTINCT i.message_id) AS message_ids
    FROM operations AS try
    JOIN operations AS hold ON hold.parent_id = try.operation_id AND hold.action IN ('promote', 'park', 'hold')
    JOIN items AS i ON i.operation_id = hold.operation_id AND i.result = 'done' AND i.message_id IS NOT NULL
    WHERE try.action IN ('compensate', 'reconcile')
    GROUP BY 1
) AS held
WHERE held.repair_key = r.repair_key::text;
ALTER TABLE repairs ENABLE TRIGGER repairs_are_done_once;

CREATE INDEX repairs_messages_idx ON repairs USING gin (message_ids);
CREATE INDEX repairs_saga_id_idx ON repairs (saga_id);

ALTER TABLE runners ADD COLUMN version text, ADD COLUMN version_expected_from timestamptz NOT NULL DEFAULT now();
COMMENT ON COLUMN runners.version_expected_from IS 'A runner that was last seen before this had no way to record its version.';
COMMENT ON COLUMN runners.version IS 'Its version of whizbang. Versions before 0.5.0 leave this null.';
