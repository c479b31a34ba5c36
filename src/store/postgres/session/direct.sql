-- Whether our start-up setting reached the server, which means that there is no pooler.
SELECT current_setting('whizbang.direct', true) = 'yes' AS direct
