-- Renews the heartbeats and advances the schedules, as the service's instances would. One session runs this until it
-- is ended. It skips locked rows until the next round, so that it never waits for another session.
DO $$ BEGIN
    LOOP
        UPDATE orders.wh_service_instances SET last_heartbeat_at = clock_timestamp()
        WHERE instance_id IN (SELECT instance_id FROM orders.wh_service_instances FOR UPDATE SKIP LOCKED);
        UPDATE orders.wh_schedules SET next_fire_at = clock_timestamp() + interval '10 minutes'
        WHERE schedule_id IN (
            SELECT schedule_id FROM orders.wh_schedules WHERE next_fire_at < clock_timestamp() FOR UPDATE SKIP LOCKED);
        COMMIT;
        PERFORM pg_sleep(2);
    END LOOP;
END $$
