-- What the dead letters of an operation's messages show. `own` is the item's dead letter, or the one that its row was
-- requeued from. `newest` is the message's last, and `again` is the same if it came after the change. That one then
-- counts instead of `own`.
SELECT i.ordinal,

       -- Where it is now.
       CASE WHEN NOT newest.is_purged THEN status_of(stored) END AS status,
       CASE WHEN stored.next_recovery_at > now() THEN stored.next_recovery_at END AS due_at,
       (newest.is_purged AND NOT was_closed_by_recovery(newest) AND NOT is_replaced(newest)) IS TRUE AS was_discarded,

       -- Whether it has been dead-lettered again, and how often.
       coalesce(again.incarnations, 0) AS incarnations,
       CASE WHEN NOT again.is_purged THEN again.dead_letter_id END AS new_letter_id,
       again.recovered_at IS NULL AS is_new_letter_open,
       error_start(again.error_text) AS error,
       coalesce(again.recovery_status, own.recovery_status) AS recovery_status,
       CASE WHEN again.dead_letter_id IS NULL THEN was_closed_without_running(own) ELSE was_closed_without_running(again) END
           AS never_ran,

       -- Whether the service has requeued it, and run it.
       (i.dead_letter_id IS NOT NULL AND o.action <> 'replay' AND own.dead_letter_id IS NOT NULL
        AND stands_for_message(own) AND NOT is_back_in_queue(own) AND NOT is_detached(own)
        AND (own.last_recovery_at >= o.started_at) IS NOT TRUE) AS is_still_dead,
       (own.last_recovery_at >= o.started_at AND was_requeued_by_service(own)) IS TRUE AS was_requeued,
       CASE WHEN own.last_recovery_at >= o.started_at
            THEN (SELECT true FROM handled_events AS h WHERE h.event_id = i.message_id) END IS TRUE AS is_handled,
       (SELECT true FROM stored_or_purged_letters AS r
        WHERE r.dead_letter_id = coalesce(again.dead_letter_id, i.dead_letter_id)
          AND reveals_damaging_retries() AND was_sent_by_service(r)
        LIMIT 1) IS TRUE AS is_damaged,

       -- Whether a prune has removed the evidence for that.
       (SELECT true
        FROM whizbang_operator.items AS purged
        CROSS JOIN LATERAL operation_of(purged) AS purge
        WHERE purged.message_id = i.message_id AND purged.result = 'done' AND purged.before IS NULL
          AND purge.action = 'purge' AND purge.service = o.service AND purge.started_at >= o.started_at
        LIMIT 1) IS TRUE AS lacks_purged_letter,

       (SELECT coalesce(may_hold_messages(parent), false)
        FROM whizbang_operator.items AS later
        CROSS JOIN LATERAL operation_of(later) AS holder
        LEFT JOIN whizbang_operator.operations AS parent ON parent.operation_id = holder.parent_id
        WHERE later.dead_letter_id = coalesce(again.dead_letter_id, i.dead_letter_id) AND later.result = 'done'
          AND holder.started_at > o.started_at
          -- A decision on a new dead letter comes after the failure that made it, so only a promotion counts there.
          AND CASE WHEN again.dead_letter_id IS NULL THEN holder.action IN ('hold', 'give-up') ELSE holder.action = 'promote' END
        LIMIT 1) AS withdrawn_by_repair
FROM unnest($ordinals::int[], $messages::uuid[], $queues::text[], $dead_letters::uuid[], $own_letters::uuid[])
    AS i (ordinal, message_id, queue, dead_letter_id, own_letter_id)
JOIN whizbang_operator.operations AS o ON o.operation_id = $operation
LEFT JOIN LATERAL (SELECT * FROM stored_or_purged_letters AS d WHERE d.dead_letter_id = i.own_letter_id LIMIT 1) AS own ON true
LEFT JOIN LATERAL (
    SELECT d.*, age.is_new, count(*) FILTER (WHERE age.is_new) OVER () AS incarnations
    FROM stored_or_purged_letters AS d
    CROSS JOIN LATERAL (
        SELECT d.dead_letter_id IS DISTINCT FROM i.dead_letter_id
           AND (d.dead_lettered_at >= o.started_at
                -- A purge deletes old dead letters, whose messages may have failed again long before.
                OR o.action IN ('purge', 'restore') AND d.dead_lettered_at > own.dead_lettered_at) IS TRUE
    ) AS age (is_new)
    -- A received message can come back as a dead letter of the inbox or of the broker.
    WHERE d.source_id = i.message_id AND d.source_table IN (i.queue, CASE i.queue WHEN 'wh_inbox' THEN 'broker' END)
    ORDER BY age.is_new DESC, d.dead_lettered_at DESC, d.dead_letter_id DESC
    LIMIT 1
) AS newest ON true
LEFT JOIN LATERAL (SELECT newest.* WHERE newest.is_new) AS again ON true
LEFT JOIN LATERAL (dead_letter_by_id(newest.dead_letter_id)) AS stored ON true
