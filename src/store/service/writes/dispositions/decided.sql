-- The columns of a decision that the service's functions do not write. The functions report nothing, so this covers
-- only rows that reached the expected status. If only the service can put inbox messages back, a requested retry resets
-- the recovery attempts, because a dead letter with none left would be held immediately.
--
-- Every instance starts with a sweep, which would end a retry time or a hold until the next deploy. It skips a dead
-- letter that lists its generation (facts §3.1), so recent_generations.sql precedes this.
, given AS MATERIALIZED (
    SELECT d.dead_letter_id AS id, jsonb_build_object(
        'recovery_attempts', CASE WHEN recovery_follows_message() AND $disposition = disposition_code('retry-now')
            AND is_received(d) THEN 0 ELSE d.recovery_attempts END,
        'retried_on_generations', CASE
            WHEN has_recovery_status(d, 'held') AND $disposition = disposition_code('none')
              OR has_recovery_status(d, 'pending') AND $disposition = disposition_code('retry-now') AND d.next_recovery_at > now()
            THEN retried_on_also(d, recent_generations)
            ELSE d.retried_on_generations
        END,
        'operator_disposition', $disposition::int,
        'held_by_operator', $disposition = disposition_code('hold-indefinitely'),
        'operator_actor', $actor::text,
        'operator_notes', concat_ws(E'\n', append_note(d, $actor, $note::text), $restored_lines::jsonb ->> d.dead_letter_id::text)
    ) AS image
    FROM wh_dead_letters AS d
    WHERE d.dead_letter_id = ANY ($ids)
      AND d.recovered_at IS NULL
      AND d.recovery_status = $status
)
