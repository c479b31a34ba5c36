-- Macros that find out from the text of some SQL which privileges it needs. The server can't tell: it records no
-- dependencies for a function's body, and won't analyze a statement for a role that lacks the privileges. In the regular
-- expressions, \x3b is a semicolon and \x27 a single quote.

-- The `privilege`, `schema` and `name` of everything that the SQL seems to use. The schema is null unless the SQL names
-- it. Some of the names are those of columns or keywords, so look them up in the catalog.
privileges_used_by($source) :=
    SELECT used.privilege, parts[cardinality(parts) - 1] AS schema, parts[cardinality(parts)] AS name
    FROM (SELECT without_comments($source) AS text OFFSET 0) AS code
    CROSS JOIN LATERAL (
        SELECT way.privilege, found[1]
        FROM (VALUES
            ('SELECT', '(?:\m(?:from|join|using|table|into|update)\s+|,\s*)(?:only\s+)?', ''),
            ('INSERT', '\minsert\s+into\s+', ''),
            ('UPDATE', '\mupdate\s+(?:only\s+)?', ''),
            ('DELETE', '\mdelete\s+from\s+(?:only\s+)?', ''),
            ('EXECUTE', '', '\s*\('),
            -- A sequence is named in a string.
            ('USAGE', '\x27', '\x27')
        ) AS way (privilege, before, after)
        CROSS JOIN regexp_matches(code.text, way.before || name_pattern() || way.after, 'gi') AS found
        UNION ALL
        -- DO UPDATE belongs to the last insert before it.
        SELECT 'UPDATE', substring(part FROM '(?i)^' || name_pattern())
        FROM regexp_split_to_table(code.text, '\minsert\s+into\s+', 'i') AS part
        WHERE part ~* '\mdo\s+update\M'
        UNION ALL
        -- Locking requires UPDATE. This assumes that a statement locks every table that it names before the lock.
        SELECT 'UPDATE', found[1]
        FROM regexp_matches(code.text, '(?:\x27[^\x27]*\x27|[^\x27\x3b])+', 'g') AS statement
        CROSS JOIN regexp_matches(substring(statement[1] FROM '(?i)^.*' || lock_pattern()),
                                  '\m(?:from|join)\s+(?:only\s+)?' || name_pattern(), 'gi') AS found
        WHERE code.text ~* lock_pattern()
    ) AS used (privilege, qualified_name)
    CROSS JOIN parse_ident(used.qualified_name) AS parts;

-- Strings stay, because they may hold a statement that is run with EXECUTE.
without_comments($source) :=
    regexp_replace($source COLLATE "C", '(\x27[^\x27]*\x27|"[^"]*")|--[^\n]*|/\*(?:[^*]|\*+[^*/])*\*+/', '\1', 'g');

-- Captures a name together with its schema.
name_pattern() := '((?:' || identifier_pattern() || '\.)?' || identifier_pattern() || ')';

identifier_pattern() := '(?:(?:"[^"]+")+|(?:[a-z_]|[^[:ascii:]])(?:[\w$]|[^[:ascii:]])*)';

lock_pattern() := '\mfor\s+(?:no\s+key\s+|key\s+)?(?:update|share)\M';
