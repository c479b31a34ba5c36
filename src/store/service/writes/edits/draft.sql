-- A temporary copy of a dead letter with a new message id and body, to be replayed. Where the body or the metadata names
-- the old id, it gets the new one. Yields no row if the original's body has changed since the edit began.
-- $1 dead letter  $2 id of the copy  $3 new message id  $4 old body  $5 new body
WITH given AS (
    SELECT $2::uuid AS id, to_jsonb(d) || jsonb_build_object(
        'dead_letter_id', $2::uuid, 'source_id', $3::uuid,
        'envelope', CASE
            WHEN edited.envelope #>> '{metadata,MessageId}' = d.source_id::text
                THEN jsonb_set(edited.envelope, '{metadata,MessageId}', to_jsonb($3::uuid))
            ELSE edited.envelope
        END
    ) AS image
    FROM wh_dead_letters AS d
    CROSS JOIN (SELECT $5::text::jsonb AS new) AS body
    CROSS JOIN LATERAL (
        SELECT d.envelope || jsonb_build_object('event_data', CASE
            WHEN body.new ->> 'id' = d.source_id::text THEN jsonb_set(body.new, '{id}', to_jsonb($3::uuid))
            ELSE body.new
        END) AS envelope
    ) AS edited
    WHERE d.dead_letter_id = $1
      AND d.recovered_at IS NULL
      AND d.envelope -> 'event_data' = $4::text::jsonb
)
