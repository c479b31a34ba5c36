-- Writes what quiet runs of a job write, without the cost of starting a program for each.
CREATE PROCEDURE run_quietly(p_runs int) LANGUAGE plpgsql AS $$
DECLARE
    v_run uuid;
BEGIN
    FOR n IN 1..p_runs LOOP
        v_run := lpad(to_hex((extract(epoch FROM clock_timestamp()) * 1e6)::bigint), 14, '0') || '708000000000000000';
        INSERT INTO whizbang_operator.operations
            (operation_id, action, service, actor, os_user, host, reason, ticket, selection, parameters, tool_version, era)
        VALUES (v_run, 'runbook', current_schema, 'cron@jobs', 'cron', 'jobs', 'Many messages have just failed', 'breaker',
                '{"runbook": "breaker"}', jsonb_build_object('steps', repeat('step ', 80)), '0.5.0', 'E');

        INSERT INTO whizbang_operator.items (operation_id, ordinal, named, result, message, after)
        SELECT v_run, step, 'step ' || step, 'done', 'park --failing-types 10 --until +20m', '{"exit_code": 0, "rows": 0}'
        FROM generate_series(0, 2) AS step;
        UPDATE whizbang_operator.operations SET state = 'settled', settled_at = now(), matched = 3, done = 3
        WHERE operation_id = v_run;
        PERFORM whizbang_operator.finish_job_run(current_schema, 'breaker', v_run, '1 minute', NULL, true, false);
        COMMIT;
    END LOOP;
END $$
