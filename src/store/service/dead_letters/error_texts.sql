-- needs: wh_dead_letters
-- with: service/dead_letters/passing.sql
-- Lists distinct error texts, so that the program can compute their signatures.
-- $18 length of the error text
SELECT DISTINCT left(d.error_text, $18) AS text FROM passing AS d WHERE d.error_text IS NOT NULL
