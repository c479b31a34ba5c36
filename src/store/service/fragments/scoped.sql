-- Gives each dead letter its scope: the saved one, that of the last current hop of its message, or that of a
-- projection's event (facts §3.6). passing.sql has to repeat this, because it comes first.
, scoped AS NOT MATERIALIZED (
    SELECT d.*, effective.scope
    FROM passing AS d
    CROSS JOIN LATERAL (
        SELECT coalesce(nullif(d.envelope -> 'scope', 'null'), (
            SELECT hop.value #> '{sc,v,Sc}'
            FROM jsonb_array_elements(
                CASE WHEN jsonb_typeof(d.envelope #> '{event_data,h}') = 'array' THEN d.envelope #> '{event_data,h}' ELSE '[]' END
            ) WITH ORDINALITY AS hop (value, place)
            WHERE hop.value -> 'ty' IS DISTINCT FROM '1' AND jsonb_typeof(hop.value #> '{sc,v,Sc}') = 'object'
            ORDER BY hop.place DESC
            LIMIT 1
        ), (
            SELECT e.scope FROM wh_event_store AS e
            WHERE d.source_table = 'wh_perspective_events'
              AND e.event_id = substring(d.envelope ->> 'event_id' FROM '^[0-9A-Fa-f]{8}(?:-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}$')::uuid
        )) AS scope
        OFFSET 0
    ) AS effective
)
