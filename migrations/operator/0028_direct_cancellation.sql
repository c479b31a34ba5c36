-- A requester cancels an operation by calling cancel_operation, so nothing needs to abandon a request.

UPDATE requests SET state = 'cancelled' WHERE is_abandoned AND state IN ('waiting', 'running');
ALTER TABLE requests DROP COLUMN is_abandoned;
DROP FUNCTION abandon_request(uuid);

-- Whoever may request an operation may cancel it.
DO $$
DECLARE
    v_requester text;
BEGIN
    FOR v_requester IN
        SELECT entry.grantee::regrole::text
        FROM pg_proc AS p CROSS JOIN LATERAL aclexplode(p.proacl) AS entry
        WHERE p.oid = 'submit_request(text, jsonb)'::regprocedure AND entry.grantee NOT IN (0, p.proowner)
    LOOP
        EXECUTE 'GRANT EXECUTE ON FUNCTION cancel_operation(uuid, jsonb) TO ' || v_requester;
    END LOOP;
END $$;

-- A runner that is too old for this schema can't poll, so none needs to be told apart by its version.
ALTER TABLE runners DROP COLUMN version, DROP COLUMN version_expected_from;
