-- Macros that say who has postponed a message. The kinds are those of domain/postponement.rs.

-- Only a dead letter's notes record who holds it. whizbang writes a line for each change:
--
--   2026-12-31T08:00:00Z maria@oncall-2: hold: waiting for the fix
--
-- The action of `dlq note` is "note", so that its text can't pass for a decision. The service and people with SQL write
-- lines of their own.
append_note($letter, $actor, $text) :=
    coalesce($letter.operator_notes || E'\n', '')
    || to_char(now() AT TIME ZONE 'UTC', note_time_format()) || ' ' || note_author($actor) || ': ' || $text;

note_time_format() := 'YYYY-MM-DD"T"HH24:MI:SS"Z"';

-- The first colon and space of a line end the actor's name.
note_author($actor) := replace($actor, ': ', ':');

-- A regular expression for one of our lines, up to its action.
note_start() := '\d{4}-[0-9T:-]+Z (?:[^:\n]|:[^ ])*: ';

-- The actions that hold a dead letter, as a regular expression. An import holds it too, but yields to any of these.
hold_actions() := '(?:hold: |promote: |overtaken: |compensate: |reconcile: |reserved for operation )';

-- The last line that matches a regular expression.
last_note_of($letter, $pattern) :=
    SELECT note.line
    FROM unnest(string_to_array($letter.operator_notes COLLATE "default", E'\n')) WITH ORDINALITY AS note (line, position)
    WHERE note.line ~ ('^' || $pattern)
    ORDER BY note.position DESC
    LIMIT 1;

-- The notes without those of `dlq note`, for finding the words of the service.
notes_without_remarks($letter) :=
    regexp_replace($letter.operator_notes COLLATE "default", '(?n)^' || note_start() || 'note: .*', '', 'g');

-- Whether the last line that holds it has this action. Counts evaluate this for every hold, and a subquery would keep
-- them from running in parallel.
is_last_held_by($letter, $action) :=
    CASE WHEN strpos($letter.operator_notes COLLATE "C", ': ' || $action) > 0
         THEN $letter.operator_notes COLLATE "default"
              ~ ('(?:^|\n)' || note_start() || $action || '(?!.*\n' || note_start() || hold_actions() || ')')
         ELSE false
    END;

is_promoted($letter) := is_last_held_by($letter, 'promote: ');

-- Whether it is held only because the service would send it after newer messages. That is nobody's stop.
is_overtaken($letter) := is_last_held_by($letter, 'overtaken: ');

-- Whether a person has held it through the library, which sets no disposition and writes no note.
is_held_in_library($letter) :=
    if_marks_holds($letter.held_by_operator AND has_recovery_status($letter, 'held') AND NOT has_operator_decision($letter), false);

-- Whether we held it before the service's upgrade, so that the restore of its stream's archive would end the hold.
lacks_hold_mark($letter) :=
    if_marks_holds(
        is_held_indefinitely($letter) AND NOT $letter.held_by_operator AND has_reason($letter, 'awaiting-restore')
            AND strpos($letter.operator_notes COLLATE "C", ': hold: ') > 0,
        false
    ) IS TRUE;

-- The actions that decide when the service retries a dead letter, as a regular expression.
retry_actions() := '(?:hold|unhold|retry-by-service|sweep|release-cohort): ';

-- The start of the line of a hold that no later action has ended, or null. It is usually the last line, and then needs no
-- regular expression, which would make a count several times slower.
standing_hold_note($letter) :=
    CASE WHEN split_part(last_line_of($letter), ': ', 2) = 'hold' AND last_line_of($letter) LIKE '____-__-__T__:__:__Z %'
         THEN last_line_of($letter)
         ELSE substring($letter.operator_notes COLLATE "default"
                        FROM '(?:^|\n)(' || note_start() || ')hold: (?!.*\n' || note_start() || retry_actions() || ')')
    END;

last_line_of($letter) := split_part($letter.operator_notes COLLATE "default", E'\n', -1);

-- Whether an operator has held it until the next deploy with whizbang 0.11.0 or earlier, and the service hasn't tried it since. The service's own hold differs
-- only in the notes. Like is_promoted, this has no subquery.
is_held_until_deploy($letter) :=
    CASE WHEN has_recovery_status($letter, 'held') AND has_disposition($letter, 'none')
          AND strpos($letter.operator_notes COLLATE "C", ': hold: ') > 0
         THEN standing_hold_note($letter) COLLATE "C"
              >= coalesce(to_char($letter.last_recovery_at AT TIME ZONE 'UTC', note_time_format()), '')
    END IS TRUE;

-- Returns a row with the columns of a `Postponement` if someone has postponed a dead letter.
letter_postponement_of($letter) :=
    SELECT postponed.kind,
           -- Each of our lines replaces operator_actor.
           CASE WHEN is_held_in_library($letter) THEN NULL
                WHEN $letter.operator_notes COLLATE "default" ~ ('(?n)^' || note_start())
                THEN substr(split_part(note.line, ': ', 1), 22)
                ELSE $letter.operator_actor::text
           END COLLATE "default" AS actor,
           left(note.line, 20) AS decided_at,
           coalesce(regexp_replace(note.line, '^' || note_start() || '[^:]+: ', ''),
                    last_note_of($letter, '(?!' || note_start() || ')\s*\S')) AS reason,
           CASE WHEN postponed.kind = 'rescheduled' THEN $letter.next_recovery_at ELSE 'infinity' END AS until
    FROM (
        SELECT CASE WHEN has_disposition($letter, 'hold-indefinitely')
            THEN coalesce(last_note_of($letter, note_start() || hold_actions()), last_note_of($letter, note_start() || 'import: '))
            WHEN NOT is_held_in_library($letter) THEN last_note_of($letter, note_start() || retry_actions())
        END
        WHERE is_open($letter) AND NOT is_replaced($letter)
          AND ($letter.operator_notes IS NOT NULL OR has_disposition($letter, 'hold-indefinitely') OR is_held_in_library($letter))
        OFFSET 0
    ) AS note (line)
    CROSS JOIN LATERAL (SELECT split_part(note.line, ': ', 2)) AS decision (action)
    CROSS JOIN LATERAL (
        SELECT CASE
            WHEN has_disposition($letter, 'hold-indefinitely') THEN CASE
                WHEN decision.action = 'promote' THEN 'promoted'
                WHEN decision.action IN ('compensate', 'reconcile') THEN 'compensated'
                WHEN decision.action LIKE 'reserved for operation %' THEN 'reserved'
                WHEN decision.action = 'import' THEN 'imported'
                WHEN decision.action IS DISTINCT FROM 'overtaken' THEN 'held'
            END
            WHEN is_held_in_library($letter) THEN 'held'
            WHEN is_held_until_deploy($letter) THEN 'held-until-deploy'
            -- The service has tried it since, so it is the service that makes it wait.
            WHEN to_char($letter.last_recovery_at AT TIME ZONE 'UTC', note_time_format()) COLLATE "C" > left(note.line, 20)
                THEN NULL
            WHEN decision.action = 'retry-by-service' AND has_recovery_status($letter, 'pending') AND $letter.next_recovery_at > now()
                THEN 'rescheduled'
        END
        OFFSET 0
    ) AS postponed (kind)
    WHERE postponed.kind IS NOT NULL;

-- The same as one JSON value, or null.
postponement_as_json($letter) := SELECT to_jsonb(found) FROM letter_postponement_of($letter) AS found;

-- Returns the latest of a dead letter's `letter_decisions`, if it has any.
last_decision_on($letter) :=
    SELECT decision.*
    FROM (SELECT * FROM letter_decisions AS decision WHERE decision.dead_letter_id = $letter.dead_letter_id OFFSET 0) AS decision
    ORDER BY decision.position DESC
    LIMIT 1;

-- Returns `$top`, which is the result of letter_postponement_of, with its role, and the postponements that it covers.
letter_postponements_of($letter, $top) :=
    SELECT layer.*
    FROM (SELECT) AS one_row
    LEFT JOIN LATERAL last_decision_on($letter) AS recorded ON true
    CROSS JOIN LATERAL (
        SELECT true AS is_top, $top.kind, $top.actor,
               CASE
                   WHEN $top.kind = 'reserved' THEN (
                       SELECT plan.database_role FROM readable_operations AS plan
                       WHERE plan.operation_id = try_uuid(substring(
                           $letter.operator_notes COLLATE "default" FROM '^.*: reserved for operation ([0-9a-f-]{36})'))
                   )
                   WHEN note_author(recorded.actor) = $top.actor THEN recorded.role
               END AS role,
               $top.reason, $top.decided_at, $top.until
        UNION ALL
        SELECT false, covered.*
        FROM jsonb_to_recordset(recorded.covered)
            AS covered (kind text, actor text, role text, reason text, decided_at text, until timestamptz)
        WHERE $top.kind IN ('held', 'held-until-deploy', 'promoted') AND covered.until > now()
    ) AS layer;

-- Returns a row if a change must leave out a dead letter, because someone has postponed it. Unless `$is_selected`, nothing
-- is looked up.
spared_postponement_of($letter, $top, $is_selected) :=
    SELECT found.kind, postponer_name(found, note_author($actor::text)) AS actor,
           is_own(found, note_author($actor), $role::text) AS is_own
    FROM letter_postponements_of($letter, $top) AS found
    WHERE $is_selected AND $top.kind = ANY ($spared_kinds::text[]) AND is_spared(found, note_author($actor))
    ORDER BY found.is_top DESC
    LIMIT 1;

-- Whether a change leaves a postponement alone. The parameters are those of `SparedPostponements`.
is_spared($postponement, $name) :=
    $postponement.kind = ANY ($spared_kinds::text[])
    AND ($spares_own::boolean AND $postponement.kind <> 'rescheduled' OR NOT is_own($postponement, $name, $role::text));

-- Whether $actor has already postponed a dead letter in this way.
has_own_postponement($letter, $top, $kind) :=
    (SELECT true FROM letter_postponements_of($letter, $top) AS found
     WHERE $top.kind IS NOT NULL AND found.kind = $kind AND is_own(found, note_author($actor::text), $role::text)
     LIMIT 1) IS TRUE;

-- Whether a postponement is the operator's own, as in `Operator::has_made`. A null role matches any.
is_own($postponement, $name, $required_role) :=
    ($postponement.actor = $name AND ($postponement.role = $required_role) IS NOT FALSE) IS TRUE;

-- Names the actor of a postponement that isn't the operator's own. Only the role tells a namesake apart.
postponer_name($postponement, $own_name) :=
    $postponement.actor || CASE WHEN $postponement.actor = $own_name THEN ' (role ' || $postponement.role || ')' ELSE '' END;

-- The id of the message that `dlq edit` sent in place of a dead letter's, or null.
edited_copy_of($letter) :=
    CASE WHEN strpos($letter.operator_notes COLLATE "C", 'edit: superseded') > 0
         THEN try_uuid(substring($letter.operator_notes COLLATE "default"
                                 FROM '^(?:.*\n)?' || note_start() || 'edit: superseded by message ([0-9a-f-]{36})'))
    END;

-- Returns the postponements for which a work row of `passing` waits. There are several if one has extended another.
row_postponements_of($row, $service_name) :=
    WITH standing AS MATERIALIZED (
        SELECT c.*
        FROM (SELECT * FROM schedule_changes AS c WHERE c.message_id = $row.message_id AND c.service = $service_name OFFSET 0) AS c
        WHERE has_own_wait($row) AND $row.coalesce_group IS NULL
          AND wh_table_name(c.source_table) = $row.source_table AND c.kind IS NOT NULL AND c.is_standing
          AND c.until <= own_time($row.scheduled_for)
    )
    SELECT kind, actor, role, reason, until FROM standing
    UNION ALL
    SELECT 'scheduled', NULL, NULL, NULL, application_schedule FROM standing WHERE application_schedule <= $row.scheduled_for
    UNION ALL
    SELECT 'rescheduled', NULL, NULL, NULL, manual_schedule FROM standing WHERE manual_schedule <= $row.scheduled_for
    UNION ALL
    SELECT CASE
               WHEN is_parked($row) AND has_failed($row) AND may_be_occurrence($row.metadata) THEN 'stopped'
               -- Filters have to select so short a wait even without a failure, because scripts rely on that.
               WHEN has_retry_wait($row) AND $row.source_table <> 'wh_outbox' THEN 'backing-off'
               ELSE wait_kind_of($row)
           END,
           NULL, NULL, NULL, own_time($row.scheduled_for)
    WHERE has_own_wait($row) AND $row.coalesce_group IS NULL
      AND NOT EXISTS (SELECT FROM standing WHERE keeps_schedule($row.scheduled_for, until) AND attempts = $row.attempts);

-- When the first pause of a work row of `passing` ended or will end, or null if it has had none.
first_pause_end_of($row, $service_name) :=
    SELECT min(c.until)
    FROM (SELECT * FROM schedule_changes AS c WHERE c.message_id = $row.message_id AND c.service = $service_name OFFSET 0) AS c
    WHERE wh_table_name(c.source_table) = $row.source_table AND c.kind = 'paused' AND c.until > now() - pause_memory();
