-- Defines `saga`, `item` and `failed_hook`: the library's sagas and their parts (facts §1.15).
--
-- They are JSON documents in tables whose names only the catalog knows. library.rs replaces each of the two placeholder
-- conditions by a UNION ALL of those tables. The documents' enums are numbers, or names if the application has a
-- converter. An unknown number is shown as it is.
WITH saga_documents AS NOT MATERIALIZED (
    SELECT NULL::uuid AS id, NULL::jsonb AS data, now() AS created_at, now() AS updated_at, NULL::text AS table_name
    WHERE 'saga tables' IS NULL
), item_documents AS NOT MATERIALIZED (
    SELECT NULL::uuid AS id, NULL::jsonb AS data, now() AS created_at, now() AS updated_at, NULL::text AS table_name
    WHERE 'item tables' IS NULL
), saga_facts AS NOT MATERIALIZED (
    -- The documents don't always record an outcome that the service has claimed to announce.
    SELECT s.*,
           CASE s.data ->> 'Status'
               WHEN '0' THEN 'Pending' WHEN '1' THEN 'Running' WHEN '2' THEN 'Completed'
               WHEN '3' THEN 'CompletedWithFailures' WHEN '4' THEN 'Failed' WHEN '5' THEN 'Reset'
               WHEN '6' THEN 'Abandoned' WHEN '7' THEN 'Canceled' WHEN '8' THEN 'Stalled' ELSE s.data ->> 'Status'
           END AS status,
           lower(s.data ->> 'Outcome') IN ('2', 'rollback') AS is_rolled_back,
           has_saga_claim(s, 'saga-abandoned:') AS has_abandonment_claim,
           has_saga_claim(s, 'saga-outcome:') AS has_outcome_claim,
           has_saga_claim(s, 'saga-completed:') AS has_completion_claim,
           stalls_sagas() AND has_saga_claim(s, 'saga-closed:') AS has_closing_claim
    FROM saga_documents AS s
), saga AS NOT MATERIALIZED (
    SELECT s.*, coalesce(nullif(s.data ->> 'SagaName', ''), s.table_name) AS name,
           CASE
               WHEN lower(s.status) = 'completedwithfailures' THEN 'CompletedWithFailures'
               WHEN lower(s.status) = 'failed' THEN 'Failed'
               WHEN lower(s.status) = 'canceled' THEN 'Canceled'
               -- Before an upgrade, the same status meant that it had stalled.
               WHEN stalls_sagas() AND lower(s.status) = 'abandoned'
                    AND (NOT s.has_abandonment_claim OR s.has_outcome_claim OR s.has_completion_claim OR s.has_closing_claim)
                   THEN 'AbandonedAtDeadline'
               -- A rollback and a dispatched completion may leave the status as it was.
               WHEN s.is_rolled_back THEN 'RolledBack'
               WHEN lower(s.status) = 'completed' THEN 'Completed'
               WHEN s.data ->> 'CompletionEventDispatched' = 'true' THEN 'CompletionDispatched'
               WHEN s.has_closing_claim THEN 'Closed'
               -- The only outcome of a saga that its watchdog gave up on is a rollback.
               WHEN NOT stalls_sagas() AND (lower(s.status) = 'abandoned' OR s.has_abandonment_claim)
                   THEN CASE WHEN s.has_outcome_claim THEN 'RolledBack' ELSE 'Abandoned' END
               WHEN s.has_completion_claim THEN 'CompletionDispatched'
               WHEN s.has_outcome_claim THEN 'OutcomeSignalled'
               WHEN lower(s.status) = 'stalled' OR s.has_abandonment_claim THEN 'Stalled'
               ELSE s.status
           END AS state
    FROM saga_facts AS s
), item AS NOT MATERIALIZED (
    SELECT i.*,
           CASE i.stored_state
               WHEN '0' THEN 'pending' WHEN '1' THEN 'running' WHEN '2' THEN 'completed'
               WHEN '3' THEN 'failed' WHEN '4' THEN 'skipped' ELSE lower(i.stored_state)
           END AS state
    FROM (
        SELECT i.id, i.data, i.updated_at, i.data ->> 'SagaId' AS saga_id, true AS has_stream,
               i.data ->> 'State' AS stored_state
        FROM item_documents AS i
        UNION ALL
        -- A saga may keep its items in its own document instead. The application names that list, so this searches
        -- every array. It may also have its own type of item, with a Status (facts §15.3).
        SELECT s.id, embedded.data, s.updated_at, s.id::text, false,
               coalesce(embedded.data ->> 'State', embedded.data ->> 'Status')
        FROM saga_documents AS s,
             jsonb_path_query(s.data, 'strict $.* ? (@.type() == "array")[*] ? (exists(@.ItemIdentifier))', silent => true)
                 AS embedded (data)
        WHERE embedded.data ?| '{State,Status}'
          AND NOT EXISTS (SELECT FROM item_documents AS i WHERE i.data ->> 'SagaId' = s.id::text)
    ) AS i
), failed_hook AS NOT MATERIALIZED (
    -- A hook's status is a number or a name too.
    SELECT s.id, s.updated_at, left(hook ->> 'HookName', 200) AS name, hook ->> 'ErrorMessage' AS error
    FROM saga_documents AS s, jsonb_path_query(s.data, '$.Hooks[*] ? (@.Status == 3 || @.Status == "Failed")') AS hook
)
