-- Erasure: when the service has purged a stream, the rows that we saved of it are deleted too, whatever their age.

-- Deletes the row images of these streams, and adds the same proof to the audit chain as prune_items does. If the items
-- were tampered with before, the proof keeps that visible. Returns the number of items for each stream that had any.
--
-- It runs with its owner's rights, so it checks for itself that the service has purged the streams. Otherwise an
-- operator could use it to delete any image. The owner needs SELECT on the service's wh_stream_purge_markers.
CREATE FUNCTION erase_items(p_erase uuid, p_streams uuid[]) RETURNS TABLE (stream_id uuid, images bigint)
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
#variable_conflict use_column
DECLARE
    v_erase   operations;
    v_markers regclass;
    v_purged  uuid[];
    v_part    record;
    v_before  text;
    v_erased  uuid[] := '{}';
    v_proof   jsonb := '[]';
BEGIN
    SELECT * INTO STRICT v_erase FROM operations AS o WHERE o.operation_id = p_erase;
    IF v_erase.action <> 'erase' OR v_erase.settled_at IS NOT NULL OR v_erase.state = 'awaiting-approval' AND NOT may_go_on(v_erase)
    THEN
        RAISE EXCEPTION 'operation % is not an erasure in progress', p_erase USING ERRCODE = 'insufficient_privilege';
    END IF;
    -- A view or a row security policy could run somebody else's code with the owner's rights.
    SELECT c.oid INTO v_markers FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace
    WHERE n.nspname = v_erase.service AND c.relname = 'wh_stream_purge_markers' AND c.relkind = 'r' AND NOT c.relrowsecurity;
    IF v_markers IS NOT NULL THEN
        EXECUTE format('SELECT array_agg(stream_id) FROM ONLY %s WHERE stream_id = ANY ($1) AND perspective_name = %L', v_markers, '*')
        INTO v_purged USING p_streams;
    END IF;
    IF NOT p_streams <@ coalesce(v_purged, '{}') THEN
        RAISE EXCEPTION 'only purged streams can be erased' USING ERRCODE = 'insufficient_privilege';
    END IF;
    FOR v_part IN
        SELECT i.operation_id, i.chunk, array_agg(i.ordinal) AS ordinals, array_agg(i.stream_id) AS streams
        FROM items AS i JOIN operations AS o ON o.operation_id = i.operation_id
        WHERE i.stream_id = ANY (p_streams) AND o.service = v_erase.service AND o.action <> 'erase'
          AND (i.before IS NOT NULL OR jsonb_typeof(i.after) <> 'null')
        GROUP BY i.operation_id, i.chunk
        ORDER BY i.operation_id, i.chunk
    LOOP
        -- Wait for a prune or an erasure of the same operation.
        PERFORM FROM operations AS o WHERE o.operation_id = v_part.operation_id FOR NO KEY UPDATE;
        v_before := items_digest(v_part.operation_id, v_part.chunk);
        INSERT INTO pruned (operation_id, chunk, pruned_by, images, kept)
        VALUES (v_part.operation_id, v_part.chunk, p_erase, cardinality(v_part.ordinals), 0);
        UPDATE items AS i SET before = NULL, after = NULL
        WHERE i.operation_id = v_part.operation_id AND i.ordinal = ANY (v_part.ordinals);
        v_erased := v_erased || v_part.streams;
        v_proof := v_proof || jsonb_build_object(
            'operation_id', v_part.operation_id, 'chunk', v_part.chunk, 'images', cardinality(v_part.ordinals), 'kept', 0,
            'digest_before', v_before, 'digest_after', items_digest(v_part.operation_id, v_part.chunk));
    END LOOP;
    IF v_proof <> '[]' THEN
        PERFORM extend_chain(v_erase, jsonb_build_object('pruned', v_proof));
    END IF;
    RETURN QUERY SELECT erased.id, count(*) FROM unnest(v_erased) AS erased (id) GROUP BY erased.id;
END $$;
REVOKE ALL ON FUNCTION erase_items(uuid, uuid[]) FROM PUBLIC;
