-- needs: wh_schedules
-- Finds which ids are schedules, with the stream of their occurrences.
-- $1 ids
SELECT s.schedule_id AS id, s.stream_id AS related, NULL::text AS name FROM wh_schedules AS s WHERE s.schedule_id = ANY ($1)
