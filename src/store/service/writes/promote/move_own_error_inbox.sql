-- needs: wh_inbox.error, function move_to_dead_letters
-- lacks: wh_message_deduplication.observation_count
-- Promotes inbox rows in era B. The function stores only its argument (facts §3.1), so we pass the row's error.
-- $1 message ids  $2 dead letter ids to be  $3 failure reasons  $4 generation
SELECT m.id, move_to_dead_letters(
    m.dead_letter_id, 'wh_inbox', m.id, m.reason,
    (SELECT w.error FROM wh_inbox AS w WHERE w.message_id = m.id), NULL, $4) AS moved
FROM unnest($1::uuid[], $2::uuid[], $3::int[]) AS m (id, dead_letter_id, reason)
