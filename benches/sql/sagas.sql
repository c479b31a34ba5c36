-- bench.rows sagas that are paid and overdue.

CREATE TABLE sales (id uuid PRIMARY KEY, state text, started_at timestamptz, paid numeric);
INSERT INTO sales
SELECT md5(n::text)::uuid, 'SHIPPING', now() - interval '3 hours', 40
FROM generate_series(1, current_setting('bench.rows')::int) AS n;

INSERT INTO wh_service_instances (instance_id, service_name, host_name, process_id, last_heartbeat_at)
VALUES (gen_random_uuid(), 'Shop.Orders', 'orders-1', 1, now() + interval '1 day');
