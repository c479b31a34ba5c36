-- with: service/writes/promote/promoted.sql
-- New dead letters whose text is not the row's own error exactly once.
SELECT d.dead_letter_id AS id FROM promoted AS d WHERE d.error_text IS DISTINCT FROM d.before ->> 'error'
