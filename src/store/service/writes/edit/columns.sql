-- needs: wh_dead_letters
-- with: service/writes/replay/replayed.sql
-- What a replay of a dead letter would make its row of.
SELECT r.known AS columns FROM replayed AS r
