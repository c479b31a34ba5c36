-- What `dlq groups` answers, with the rules of the signature as regular expressions: the innermost exception, its message
-- without what differs, and three frames of the application.
WITH error AS (
    SELECT d.*, (regexp_match(d.text, '^(?:.*(?: — last error: |, last error: ))?(?:Lifecycle stage \w+ failed: )?(.*)$'))[1] AS last_error
    FROM (SELECT *, left(error_text, 4000) AS text FROM wh_dead_letters WHERE recovery_status NOT IN (3, 4)) AS d
), part AS (
    SELECT e.*, regexp_replace(e.innermost, '\n\s+at .*$', '') AS message,
           ARRAY(
               SELECT frame[1]
               FROM regexp_matches(e.innermost, '^\s+at ([^(\[]+)', 'gn') AS frame
               WHERE frame[1] !~ '^(System|Microsoft|Npgsql|Whizbang)\.'
               LIMIT 3
           ) AS frames
    FROM (SELECT error.*, regexp_replace(last_error, '^.*---> ', '') AS innermost FROM error) AS e
), scrubbed AS (
    SELECT p.*,
        regexp_replace(regexp_replace(regexp_replace(regexp_replace(regexp_replace(regexp_replace(regexp_replace(regexp_replace(
            p.message,
            '''[^'']*''|"[^"]*"|`[^`]*`', '<quoted>', 'g'),
            '\S+://\S+', '<url>', 'g'),
            '\S+@\S+', '<email>', 'g'),
            '(?:[A-Za-z]:[\\/]|~/|\.\.?/|/)\S+', '<path>', 'g'),
            '\d{1,3}(?:\.\d{1,3}){3}(?::\d+)?', '<address>', 'g'),
            '\m(?=[A-Za-z-]*\d)[0-9A-Za-z-]{16,}\M', '<id>', 'g'),
            '\d+(?:[.,]\d+)*', '<n>', 'g'),
            '\s+', ' ', 'g') AS headline
    FROM part AS p
)
SELECT s.headline, s.frames, count(*), count(DISTINCT s.stream_id), min(s.dead_lettered_at), max(s.dead_lettered_at),
       (array_agg(s.dead_letter_id ORDER BY s.dead_lettered_at DESC))[1]
FROM scrubbed AS s
GROUP BY s.headline, s.frames
ORDER BY count(*) DESC
