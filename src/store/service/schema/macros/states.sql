-- Macros for the status of a dead letter. Filters, counts and screens all take it from here.

-- What the service does next (facts §3.1), in the words of `NextRecovery`.
next_recovery_of($letter) :=
    CASE
        WHEN awaits_service($letter) THEN 'service'
        WHEN is_recovered($letter) THEN 'done'
        WHEN has_recovery_status($letter, 'given-up') THEN 'given-up'
        -- The message will run, whatever the disposition.
        WHEN is_back_in_queue($letter) THEN 'in-queue'
        WHEN has_disposition($letter, 'hold-indefinitely') THEN 'held'
        -- A sweep may release it, but the service's scan still skips it (facts §6.8).
        WHEN has_disposition($letter, 'mark-permanently-failed') THEN 'given-up'
        WHEN has_recovery_status($letter, 'held') AND sweep_keeps_held() THEN 'held-until-campaign'
        WHEN has_recovery_status($letter, 'held') THEN 'held-until-deploy'
        WHEN has_recovery_status($letter, 'recovering') AND $letter.source_table = ANY (source_tables()) THEN 'interrupted'
        ELSE 'unknown'
    END;

-- Who acts next, in the words of `DeadLetterStatus`. Counts evaluate this for every row, so it doesn't go through the
-- words of next_recovery_of.
status_of($letter) :=
    CASE
        WHEN awaits_service($letter) THEN
            CASE WHEN has_retries_left($letter) THEN 'will-be-retried' ELSE 'needs-decision' END
        WHEN is_recovered($letter) OR is_replaced($letter) OR is_back_in_queue($letter) OR is_detached($letter) THEN 'requeued'
        WHEN is_given_up($letter) THEN 'given-up'
        WHEN has_disposition($letter, 'hold-indefinitely') THEN
            CASE WHEN is_promoted($letter) THEN 'promoted' WHEN is_overtaken($letter) THEN 'needs-decision' ELSE 'on-hold' END
        WHEN is_held_until_deploy($letter) OR is_held_in_library($letter) THEN 'on-hold'
        ELSE 'needs-decision'
    END;

-- Whether the service will look at it. A table that we don't know may need a newer service.
awaits_service($letter) :=
    has_recovery_status($letter, 'pending') AND $letter.recovered_at IS NULL AND NOT has_operator_decision($letter)
    AND $letter.source_table = ANY (source_tables());

-- Since when the service's retry has been due, if that is more than two hours, or else null. Even a busy service scans
-- once an hour (facts §16.3). A change of ours can make it due without a new time, so the wait counts from that too.
overdue_since($letter) :=
    CASE WHEN has_recovery_status($letter, 'pending') AND retry_due_at($letter) < now() - interval '2 hours' THEN
        CASE WHEN awaits_service($letter) AND has_retries_left($letter)
              AND (last_change_note_time($letter) COLLATE "C"
                   > to_char((now() - interval '2 hours') AT TIME ZONE 'UTC', note_time_format())) IS NOT TRUE
             THEN retry_due_at($letter)
        END
    END;

retry_due_at($letter) := greatest($letter.next_recovery_at, $letter.dead_lettered_at, $letter.last_recovery_at);

last_change_note_time($letter) :=
    left(substring($letter.operator_notes COLLATE "default" FROM '^(?:.*\n)?(' || note_start() || ')(?!note: )'), 20);

-- Whether it was given up in the last day without a disposition. The service's policy and its HTTP route leave such a row.
is_unexplained_give_up($letter) :=
    has_recovery_status($letter, 'given-up') AND NOT has_operator_decision($letter) AND $letter.recovered_at IS NULL
    AND $letter.dead_lettered_at > now() - interval '1 day';

-- Three conditions say that something is left to do. They differ in which dead letters they include:
--
--                       on hold   back in its queue   given up   replaced
--   is_open               yes            no              no         yes
--   is_unsettled          yes            yes             no         yes
--   stands_for_message    yes            yes             yes        no
is_open($letter) := is_unsettled($letter) AND NOT is_back_in_queue($letter);
is_unsettled($letter) := NOT is_recovered($letter) AND NOT is_given_up($letter);
stands_for_message($letter) := $letter.recovered_at IS NULL AND NOT is_replaced($letter);

is_recovered($letter) := $letter.recovered_at IS NOT NULL OR has_recovery_status($letter, 'recovered');

-- Whether the service is done with it, so that it may be purged.
is_finished($letter) := $letter.recovered_at IS NOT NULL OR has_recovery_status($letter, 'recovered', 'given-up');

is_given_up($letter) := has_recovery_status($letter, 'given-up') OR has_disposition($letter, 'mark-permanently-failed');

-- A newer service keeps a dead letter in the status "recovering" while its message is queued (facts §6.31).
is_back_in_queue($letter) := recovery_follows_message() AND has_recovery_status($letter, 'recovering');

-- Whether a requeued message and its dead letter still refer to each other.
is_linked($letter) := has_recovery_status($letter, 'recovering') AND $letter.recovered_at IS NULL;

-- Whether the service has begun to recover it at some time.
was_tried($letter) := $letter.last_recovery_at IS NOT NULL OR has_recovery_status($letter, 'recovering');

-- Whether an older service's scan would fetch it at its time (facts §3.1). A newer one skips those that are queued.
is_fetchable($letter) :=
    $letter.recovered_at IS NULL AND has_recovery_status($letter, 'pending', 'recovering')
        AND NOT has_operator_decision($letter);

has_retries_left($letter) := $letter.recovery_attempts < max_recoveries($letter.failure_reason);

-- The service's scan and its campaigns skip such a dead letter (facts §2).
has_operator_decision($letter) := has_disposition($letter, 'hold-indefinitely', 'mark-permanently-failed');

-- Whether it is stored as an operator's hold. Replaced and reserved dead letters are too.
is_held_indefinitely($letter) := has_recovery_status($letter, 'held') AND has_disposition($letter, 'hold-indefinitely');

-- Whether a canary campaign could release it.
is_in_cohort($letter) :=
    $letter.recovered_at IS NULL AND has_recovery_status($letter, 'held') AND NOT has_operator_decision($letter);

-- Whether the service's sweep for this generation would make it due (facts §3.1).
is_sweepable($letter, $generation) :=
    $letter.recovered_at IS NULL AND NOT has_recovery_status($letter, 'given-up')
    AND NOT (sweep_keeps_held() AND has_recovery_status($letter, 'held'))
    AND NOT has_disposition($letter, 'hold-indefinitely')
    AND $generation <> ALL ($letter.retried_on_generations);

-- The id of the dead letter that replaced this one, or null (facts §6.32).
--
-- The service leaves such a dead letter in the same state as an operator's hold, so only its note tells them apart. It
-- stays replaced if it is given up, but is on hold again if an operator has released it and held it since. The plain
-- search spares most holds the regular expression. The second wording is that of the earliest stand-alone schemas.
successor_of($letter) :=
    CASE WHEN has_recovery_status($letter, 'held', 'given-up') AND has_operator_decision($letter)
          AND strpos($letter.operator_notes COLLATE "C", 'dead-lettered again as')
              + strpos($letter.operator_notes COLLATE "C", 'Superseded by dead letter') > 0
         THEN substring(notes_without_remarks($letter)
                        FROM '^.*(?:dead-lettered again as|Superseded by dead letter) '
                             || '([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})'
                             || '(?!.*\n' || note_start() || 'hold: )')::uuid
    END;

-- After an outage, half of all dead letters can be replaced ones, and every list asks this. Most have no note or hold
-- of ours, and then need no regular expression.
is_replaced($letter) :=
    CASE WHEN NOT has_recovery_status($letter, 'held', 'given-up') OR NOT has_operator_decision($letter) THEN false
         WHEN $letter.operator_notes COLLATE "C" LIKE '%dead-lettered again as ________-____-____-____-____________%'
          AND strpos($letter.operator_notes COLLATE "C", ': note: ') + strpos($letter.operator_notes COLLATE "C", ': hold: ') = 0
             THEN true
         ELSE successor_of($letter) IS NOT NULL
    END;

-- Whether the service has requeued the message, and its scan has held the dead letter afterwards (facts §16.2).
is_detached($letter) :=
    (has_recovery_status($letter, 'held') AND has_disposition($letter, 'none', 'retry-now')
     AND was_requeued_by_service($letter)) IS TRUE;

-- Whether it is detached, or was until a sweep made it due again.
could_run_again($letter) :=
    is_detached($letter)
    OR (recovery_follows_message() AND has_recovery_status($letter, 'pending') AND has_disposition($letter, 'none')
        AND was_requeued_by_service($letter)) IS TRUE;

was_requeued_by_service($letter) := $letter.last_recovery_at IS NOT NULL AND NOT says_not_requeued($letter);

-- The service leaves a note if it has declined a recovery, or a requeued message didn't run. The last
-- wording is that of the stand-alone schema.
says_not_requeued($letter) :=
    (notes_without_remarks($letter) ~ 'recovery (did not complete|cannot re-enter)|is not in the event store') IS TRUE;

-- The service marks some dead letters as recovered although their messages never ran. Maintenance does that if the
-- stream is gone (facts §1.17), and the recovery worker if the message's subsystem is switched off. An application can
-- do it too, with any note. Only a recovery sets last_recovery_at, so the notes matter only after an earlier attempt.
was_closed_without_running($letter) :=
    ($letter.recovered_at IS NOT NULL AND $letter.last_recovery_at IS NULL)
    OR (strpos($letter.operator_notes COLLATE "C", 'auto-') + strpos($letter.operator_notes COLLATE "C", 'discarded:') > 0
        AND notes_without_remarks($letter) ~ '(?n)^auto-settled by maintenance|auto-discarded|^discarded:') IS TRUE;

-- Whether the service itself has recovered this outbox dead letter. A replay leaves the same values in the row, so only
-- the audit log tells the two apart. A message without a destination never reaches the broker.
was_sent_by_service($letter) :=
    $letter.source_table = 'wh_outbox' AND $letter.recovered_at IS NOT NULL AND NOT was_closed_without_running($letter)
    AND coalesce($letter.destination, '') <> '' AND (
        SELECT count(*) FILTER (WHERE change.action = 'replay')
               <= count(*) FILTER (WHERE change.parameters ->> 'undoes' = 'replay')
        FROM recorded_items AS item
        JOIN recorded_operations AS change ON change.operation_id = item.operation_id
        WHERE item.dead_letter_id = $letter.dead_letter_id AND item.result = 'done'
    );

-- Whether the message was requeued from this dead letter, which has been closed since.
was_closed_by_recovery($letter) := is_recovered($letter) AND NOT was_closed_without_running($letter);

-- Whether the message was recovered from this dead letter, or from those that replaced it. An edited message counts as
-- its copy does.
was_recovered($letter) :=
    CASE WHEN has_stand_in($letter) THEN (
        SELECT true FROM stored_or_purged_letters AS newer
        WHERE is_of_stand_in(newer, $letter) AND NOT is_recovered(newer) AND NOT has_stand_in(newer)
        LIMIT 1
    ) IS NULL
    ELSE was_closed_by_recovery($letter)
    END;

-- Whether a dead letter from before `$until` stands for its message, so that counting both would count the message twice.
is_superseded($letter, $until) :=
    CASE WHEN has_stand_in($letter) THEN (
        SELECT true FROM wh_dead_letters AS newer
        WHERE is_of_stand_in(newer, $letter) AND newer.dead_letter_id <> $letter.dead_letter_id
          AND newer.dead_lettered_at >= $letter.dead_lettered_at AND newer.dead_lettered_at < $until
          AND (newer.dead_lettered_at > $letter.dead_lettered_at OR NOT has_stand_in(newer))
        LIMIT 1
    ) END IS NOT NULL;

-- Whether its message has gone on without it: to a newer dead letter, or as an edited copy.
has_stand_in($letter) := is_replaced($letter) OR edited_copy_of($letter) IS NOT NULL;

is_of_stand_in($newer, $letter) :=
    $newer.source_table = ANY (CASE WHEN edited_copy_of($letter) IS NULL THEN ARRAY[$letter.source_table::text] ELSE source_tables() END)
    AND $newer.source_id = coalesce(edited_copy_of($letter), $letter.source_id);
