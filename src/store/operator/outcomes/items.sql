-- Finds what has become of an operation's done items that were not undone. `own` is the item's dead letter, or the one
-- that its row was requeued from. `again` is the newest that its message has had since. Where both exist, the newer one
-- counts.
SELECT i.ordinal, i.source_table, i.message_id, i.before ->> 'message_type' AS message_type, o.action, o.started_at,
       coalesce((i.after ->> 'attempts')::int, (i.before ->> 'attempts')::int, 0) AS attempts,

       -- Whether the service has requeued a message that was left to it, and run it.
       was_handed_over(i) AS handed_over,
       (own.last_recovery_at >= o.started_at AND was_requeued_by_service(own)) IS TRUE AS was_requeued,
       CASE WHEN own.last_recovery_at >= o.started_at
            THEN (SELECT true FROM handled_events AS h WHERE h.event_id = i.message_id) END IS TRUE AS is_handled,
       (SELECT true FROM stored_or_purged_letters AS r
        WHERE r.dead_letter_id = coalesce(again.dead_letter_id, i.dead_letter_id)
          AND reveals_damaging_retries() AND was_sent_by_service(r)
        LIMIT 1) IS TRUE AS is_damaged,

       -- Whether it has stayed a dead letter, and whether a prune has removed the evidence for that.
       (i.dead_letter_id IS NOT NULL AND o.action <> 'replay' AND own.dead_letter_id IS NOT NULL
        AND stands_for_message(own) AND NOT is_back_in_queue(own) AND NOT is_detached(own)
        AND (own.last_recovery_at >= o.started_at) IS NOT TRUE) AS is_still_dead,
       (SELECT true
        FROM whizbang_operator.items AS purged
        CROSS JOIN LATERAL operation_of(purged) AS purge
        WHERE purged.message_id = i.message_id AND purged.result = 'done' AND purged.before IS NULL
          AND purge.action = 'purge' AND purge.service = o.service AND purge.started_at >= o.started_at
        LIMIT 1) IS TRUE AS lacks_purged_letter,

       -- Whether it has been dead-lettered again, and how often.
       again.dead_letter_id, again.is_purged IS TRUE AS is_purged, again.recovered_at IS NULL AS open,
       coalesce(again.incarnations, 0) AS incarnations,
       error_start(again.error_text) AS error,
       coalesce(again.recovery_status, own.recovery_status) AS recovery_status,
       CASE WHEN again.dead_letter_id IS NULL THEN was_closed_without_running(own) ELSE was_closed_without_running(again) END
           AS never_ran,

       -- This is null unless a later operation has put the message on hold.
       (SELECT coalesce(may_hold_messages(parent), false)
        FROM whizbang_operator.items AS later
        CROSS JOIN LATERAL operation_of(later) AS holder
        LEFT JOIN whizbang_operator.operations AS parent ON parent.operation_id = holder.parent_id
        WHERE later.dead_letter_id = coalesce(again.dead_letter_id, i.dead_letter_id) AND later.result = 'done'
          AND holder.started_at > o.started_at
          -- A hold on a new dead letter comes after the failure that made it, so only a promotion counts there.
          AND holder.action = CASE WHEN again.dead_letter_id IS NULL THEN 'hold' ELSE 'promote' END
        LIMIT 1) AS held_by_repair
FROM whizbang_operator.items AS i
JOIN whizbang_operator.operations AS o ON o.operation_id = i.operation_id
LEFT JOIN LATERAL (
    SELECT * FROM stored_or_purged_letters AS d
    WHERE d.dead_letter_id = coalesce(i.dead_letter_id, try_uuid(i.before ->> 'recovered_from_dead_letter_id'))
    LIMIT 1
) AS own ON true
LEFT JOIN LATERAL (
    SELECT d.dead_letter_id, d.error_text, d.recovered_at, d.recovery_status, d.operator_notes, d.is_purged,
           count(*) OVER () AS incarnations
    FROM stored_or_purged_letters AS d
    WHERE d.source_id = i.message_id
      -- A received message can come back as a dead letter of the inbox or of the broker.
      AND d.source_table IN (
          CASE i.source_table WHEN 'broker' THEN 'wh_inbox' ELSE wh_table_name(i.source_table) END,
          CASE WHEN i.source_table IN ('inbox', 'broker') THEN 'broker' END
      )
      AND d.dead_letter_id IS DISTINCT FROM i.dead_letter_id
      AND (d.dead_lettered_at >= o.started_at
           -- A purge deletes old dead letters, whose messages may have failed again long before.
           OR o.action IN ('purge', 'restore') AND d.dead_lettered_at > own.dead_lettered_at)
    ORDER BY d.dead_lettered_at DESC, d.dead_letter_id DESC
    LIMIT 1
) AS again ON true
WHERE i.operation_id = $operation AND i.result = 'done' AND i.message_id IS NOT NULL
  AND ($below_ordinal::int IS NULL OR i.ordinal < $below_ordinal)
  AND NOT EXISTS undos_of($operation::uuid, i)
ORDER BY i.ordinal
