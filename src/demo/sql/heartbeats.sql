-- Renews the heartbeats, as the service's instances would. One session runs this until the server stops. It skips
-- locked rows until the next round, so that it never waits for another session.
DO $$ BEGIN
    LOOP
        UPDATE orders.wh_service_instances SET last_heartbeat_at = clock_timestamp()
        WHERE instance_id IN (SELECT instance_id FROM orders.wh_service_instances FOR UPDATE SKIP LOCKED);
        COMMIT;
        PERFORM pg_sleep(2);
    END LOOP;
END $$
