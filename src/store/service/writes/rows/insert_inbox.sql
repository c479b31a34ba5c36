-- Like insert.sql, for both tables of a split inbox. A row without its state row is never claimed (facts §1.3).
, inserted AS (
    INSERT INTO wh_inbox ({columns})
    SELECT {values}
    FROM given
    CROSS JOIN LATERAL jsonb_populate_record(NULL::wh_inbox, given.image) AS new
    ON CONFLICT DO NOTHING
    RETURNING message_id
)
INSERT INTO wh_inbox_state ({state_columns})
SELECT {state_values}
FROM inserted
JOIN given ON given.id = inserted.message_id
CROSS JOIN LATERAL jsonb_populate_record(NULL::wh_inbox_state, given.image) AS new
RETURNING message_id AS id
