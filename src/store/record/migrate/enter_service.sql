-- Makes sure that the stand-alone tables go into the schema that choose_service.sql named.
SELECT set_config('search_path', quote_ident(current_setting('whizbang.schema')) || ', pg_temp', true)
