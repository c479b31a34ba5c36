-- What operations are waiting for. A process renews this every few seconds, so an older entry is from one that stopped.
SELECT o.operation_id, o.waits_for AS wait
FROM whizbang_operator.operations AS o
WHERE o.settled_at IS NULL AND o.waits_for IN ('backlog', 'canary') AND o.waiting_seen_at > now() - interval '30 seconds'
