-- Whether the replay of damaged messages may select a dead letter that someone other than $actor has held or promoted.
-- Reading a decision is slow, so with too many of them the answer is yes.
WITH decided AS MATERIALIZED (
    SELECT d.dead_letter_id
    FROM wh_dead_letters AS d
    WHERE d.source_table = 'wh_outbox' AND d.dead_lettered_at > now() - interval '1 day' AND is_open(d)
      AND NOT is_replaced(d) AND (has_disposition(d, 'hold-indefinitely') OR is_held_until_deploy(d))
    LIMIT 5000
)
SELECT (SELECT count(*) FROM decided) = 5000 OR EXISTS (
    SELECT FROM decided
    CROSS JOIN LATERAL (SELECT * FROM wh_dead_letters AS d WHERE d.dead_letter_id = decided.dead_letter_id OFFSET 0) AS d
    CROSS JOIN LATERAL letter_postponement_of(d) AS postponed
    CROSS JOIN LATERAL letter_postponements_of(d, postponed) AS found
    WHERE NOT is_own(found, note_author($actor::text), $role::text)
)
