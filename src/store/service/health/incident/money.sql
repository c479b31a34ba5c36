-- Sums the amounts in the bodies of dead letters by currency: of all messages, and of those that were not recovered. A
-- message counts once, with the amount of its last dead letter. Only what looks like the code of a currency leaves the
-- database, so that a wrong path does not copy texts from the bodies.
WITH messages AS (
    SELECT DISTINCT ON (d.source_id)
           CASE ($amount_path::text[])[1] WHEN 'payload' THEN payload_of(m.body)
               ELSE m.body END #>> ($amount_path::text[])[2:] AS amount,
           CASE ($currency_path::text[])[1] WHEN 'payload' THEN payload_of(m.body)
               ELSE m.body END #>> ($currency_path::text[])[2:] AS currency,
           bool_and(was_recovered(d)) OVER (PARTITION BY d.source_id) AS recovered
    FROM wh_dead_letters AS d, LATERAL (SELECT d.envelope -> 'event_data' AS body) AS m
    WHERE d.dead_lettered_at >= $since AND d.dead_lettered_at < $until AND NOT is_superseded(d, $until)
    ORDER BY d.source_id, d.dead_lettered_at DESC, d.dead_letter_id DESC
), amounts AS MATERIALIZED (
    SELECT CASE WHEN length(m.amount) <= 40 AND m.amount ~ '^[-+]?[0-9]+([.][0-9]+)?$' THEN m.amount::numeric END AS amount,
           CASE WHEN m.currency ~ '^([A-Za-z]{3}|[A-Z]{4}|[0-9]{3})$' THEN upper(m.currency) END AS currency, m.recovered
    FROM messages AS m
)
SELECT part.not_recovered, a.currency, sum(a.amount)::text AS amount, count(a.amount) AS counted,
       count(*) - count(a.amount) AS unknown
FROM amounts AS a
JOIN (VALUES (false), (true)) AS part (not_recovered) ON NOT (part.not_recovered AND a.recovered)
GROUP BY 1, 2
ORDER BY 1, 2
