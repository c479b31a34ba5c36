-- Adds `bench.runs` quiet runs of a job, five minutes apart, as whizbang 0.4.0 stored them. The audit records only have
-- the right size, so the chain doesn't verify.
SET session_replication_role = replica;

INSERT INTO whizbang_operator.operations (
    operation_id, action, service, state, actor, os_user, host, reason, ticket, selection, parameters, argv, tool_version,
    era, started_at, settled_at, matched, done
)
SELECT (lpad(to_hex((extract(epoch FROM run.at) * 1000)::bigint), 12, '0') || '70008000000000000000')::uuid,
       'runbook', current_schema, 'settled', 'cron@jobs', 'cron', 'jobs', 'Many messages have just failed', 'breaker',
       '{"runbook": "breaker"}', jsonb_build_object('steps', repeat('step ', 80)), '{whizbang,runbook,breaker.toml}', '0.4.0',
       'E', run.at, run.at + interval '0.2 s', 3, 3
FROM generate_series(current_setting('bench.runs')::int, 1, -1) AS age,
     LATERAL (SELECT now() - age * interval '5 minutes' AS at) AS run;

INSERT INTO whizbang_operator.items (operation_id, ordinal, named, result, message, after)
SELECT o.operation_id, step, 'step ' || step, 'done', 'park --failing-types 10 --until +20m', '{"exit_code": 0, "rows": 0}'
FROM whizbang_operator.operations AS o, generate_series(0, 2) AS step
WHERE o.tool_version = '0.4.0';

INSERT INTO whizbang_operator.audit (sequence, recorded_at, operation_id, body, previous_hash, hash)
SELECT head.sequence + row_number() OVER (ORDER BY o.started_at), o.started_at, o.operation_id, to_jsonb(o), head.hash, head.hash
FROM whizbang_operator.operations AS o, generate_series(1, 2), whizbang_operator.audit_head AS head
WHERE o.tool_version = '0.4.0';
UPDATE whizbang_operator.audit_head SET sequence = (SELECT coalesce(max(sequence), 0) FROM whizbang_operator.audit);

RESET session_replication_role
