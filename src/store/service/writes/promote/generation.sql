-- needs: wh_dead_letters
-- The generation of the newest dead letter; its id is time-ordered, so the primary key finds it.
-- The generation of an event store's refusal is not a build (facts §1.17).
SELECT d.generation FROM wh_dead_letters AS d
WHERE d.generation <> 'whizbang/event-store-copy'
ORDER BY d.dead_letter_id DESC LIMIT 1
