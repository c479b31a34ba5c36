-- The sent outbox messages that $ids name, directly or by their dead letters, except those that the running
-- operation has already resent. Such a message may have left the outbox again before the next chunk.
SELECT DISTINCT d.source_id AS id
FROM wh_dead_letters AS d
WHERE (d.dead_letter_id = ANY ($ids) OR d.source_id = ANY ($ids)) AND d.source_table = 'wh_outbox' AND is_recovered(d)
  AND (
      SELECT true FROM readable_items AS i CROSS JOIN LATERAL operation_of(i) AS o
      WHERE i.message_id = d.source_id AND i.result = 'done' AND o.settled_at IS NULL
        AND o.parameters -> 'resent' = to_jsonb($ids::uuid[])
      LIMIT 1
  ) IS NULL
