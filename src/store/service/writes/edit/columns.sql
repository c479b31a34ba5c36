-- needs: wh_dead_letters
-- with: service/writes/replay/replayed.sql
-- The column values that replaying a dead letter would use.
SELECT r.known AS columns FROM replayed AS r
