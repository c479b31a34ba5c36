-- The library's sagas and their items (facts §1.15). Their tables are appended to the two empty SELECTs. Enums are
-- numbers, or names if the application has a converter. An unknown number is shown as it is.
WITH saga_documents AS NOT MATERIALIZED (
    SELECT NULL::uuid AS id, NULL::jsonb AS data, now() AS created_at, now() AS updated_at WHERE 'saga tables' IS NULL
), item_documents AS NOT MATERIALIZED (
    SELECT NULL::uuid AS id, NULL::jsonb AS data, now() AS created_at, now() AS updated_at WHERE 'item tables' IS NULL
), saga AS NOT MATERIALIZED (
    SELECT s.*, s.data ->> 'SagaName' AS name,
           CASE lower(s.data ->> 'Status')
               WHEN '2' THEN 'Completed' WHEN 'completed' THEN 'Completed'
               WHEN '3' THEN 'CompletedWithFailures' WHEN 'completedwithfailures' THEN 'CompletedWithFailures'
               WHEN '4' THEN 'Failed' WHEN 'failed' THEN 'Failed'
               WHEN '6' THEN 'Abandoned' WHEN 'abandoned' THEN 'Abandoned'
               -- The document doesn't always record that the watchdog gave up.
               ELSE coalesce(
                   (SELECT 'Abandoned' FROM emission_claims AS c
                    WHERE c.claim_key = 'saga-abandoned:' || (s.data ->> 'SagaName') || ':' || s.id),
                   CASE s.data ->> 'Status' WHEN '0' THEN 'Pending' WHEN '1' THEN 'Running' WHEN '5' THEN 'Reset' END,
                   s.data ->> 'Status')
           END AS state
    FROM saga_documents AS s
), item AS NOT MATERIALIZED (
    SELECT i.*, i.data ->> 'SagaId' AS saga_id,
           CASE i.data ->> 'State'
               WHEN '0' THEN 'pending' WHEN '1' THEN 'running' WHEN '2' THEN 'completed' WHEN '3' THEN 'failed' WHEN '4' THEN 'skipped'
               ELSE lower(i.data ->> 'State')
           END AS state
    FROM item_documents AS i
)
