-- needs: wh_dead_letters
-- with: service/dead_letters/passing.sql
-- Lists the dead letters of the given cases, with their case keys, so that each can be judged by its message's history.
SELECT concat(md5(left(d.error_text, 4000)), ' ', d.failure_reason, ' ', d.attempts_when_dlq, ' ',
              coalesce(d.perspective_name, d.message_type)) AS key,
       d.dead_letter_id AS id, d.source_table, d.source_id AS message_id
FROM passing AS d
