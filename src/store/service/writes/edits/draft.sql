-- A temporary copy of a dead letter with a new message id and body, to be replayed. Where the body or the metadata
-- names the old id, it gets the new one. Yields no row if the original's body has changed since the edit began.
WITH given AS (
    SELECT $copy_id::uuid AS id, to_jsonb(d) || jsonb_build_object(
        'dead_letter_id', $copy_id::uuid, 'source_id', $new_message_id::uuid,
        'envelope', CASE
            WHEN edited.envelope #>> '{metadata,MessageId}' = d.source_id::text
                THEN jsonb_set(edited.envelope, '{metadata,MessageId}', to_jsonb($new_message_id::uuid))
            ELSE edited.envelope
        END
    ) AS image
    FROM wh_dead_letters AS d
    CROSS JOIN (SELECT $new_body::text::jsonb AS new) AS body
    CROSS JOIN LATERAL (
        SELECT d.envelope || jsonb_build_object('event_data', CASE
            WHEN body.new ->> 'id' = d.source_id::text THEN jsonb_set(body.new, '{id}', to_jsonb($new_message_id::uuid))
            ELSE body.new
        END) AS envelope
    ) AS edited
    WHERE d.dead_letter_id = $dead_letter
      AND d.recovered_at IS NULL
      AND d.envelope -> 'event_data' = $old_body::text::jsonb
)
