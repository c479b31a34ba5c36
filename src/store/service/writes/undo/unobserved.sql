-- Images that revert the observation counted by a replay, unless the message was seen again since.
WITH given AS MATERIALIZED (
    SELECT m.message_id AS id, jsonb_build_object('observation_count', i.after #> '{observations,before}') AS image
    FROM unnest($ordinals::int[]) AS item (ordinal)
    CROSS JOIN LATERAL item_at($operation, item.ordinal) AS i
    JOIN wh_message_deduplication AS m ON m.message_id = i.message_id
    WHERE m.observation_count = (i.after #>> '{observations,after}')::int
)
