-- Forty dead letters of many causes, which have nothing to do with the outage. The newest twelve died minutes ago. Each
-- of those is the last message of its stream or an inbox message, so replaying it puts nothing out of order. The first
-- five are newer than the outage's, so that a replay of what `dlq list` shows first needs no override.

CREATE TEMP TABLE death ON COMMIT DROP AS
SELECT n, source_table, cause, attempts, pg_temp.generation() AS generation,
       now() - n_ago * CASE WHEN n_ago <= 5 THEN interval '3 seconds' ELSE interval '97 seconds' END - interval '1 minute' AS at
FROM (VALUES (172, 'wh_outbox', 'broker busy', 10, 1), (171, 'wh_inbox', 'bug', 11, 2), (170, 'wh_outbox', 'broker busy', 10, 3),
             (169, 'wh_outbox', 'broker busy', 10, 4), (168, 'wh_inbox', 'lease expired', 11, 5), (167, 'wh_outbox', 'broker busy', 10, 6),
             (166, 'wh_outbox', 'too large', 1, 7), (164, 'wh_inbox', 'unreadable', 1, 8), (163, 'wh_outbox', 'broker busy', 10, 9),
             (162, 'wh_perspective_events', 'projection deadlock', 11, 10), (161, 'wh_inbox', 'bug', 11, 11),
             (159, 'wh_inbox', 'redelivered', 4, 12)) AS recent (n, source_table, cause, attempts, n_ago)
UNION ALL
-- Until three days ago, the application supplied its own generation.
SELECT o.n, source_table, cause, attempts, CASE WHEN o.n < 187 THEN pg_temp.generation() ELSE 'orders-1.41.3+5d20b9a' END,
       o.placed_at + o.span + interval '5 minutes'
FROM (VALUES (173, 'wh_inbox', 'unreadable', 1), (174, 'wh_inbox', 'unreadable', 1), (175, 'wh_outbox', 'invoice number taken', 10),
             (176, 'wh_outbox', 'slow publish', 10), (177, 'wh_inbox', 'card declined', 11), (178, 'wh_inbox', 'version taken', 11),
             (179, 'broker', NULL, 10), (180, 'wh_inbox', 'provider busy', 11), (181, 'wh_inbox', 'unknown key', 1),
             (182, 'wh_outbox', 'no stream', 1), (183, 'wh_inbox', 'card declined', 11), (184, 'wh_inbox', 'deadlock', 11),
             (185, 'wh_outbox', 'too many events', 1), (186, 'wh_inbox', 'bad address', 11), (187, 'wh_outbox', 'too large', 1),
             (188, 'wh_inbox', 'bad address', 11), (189, 'broker', NULL, 10), (190, 'wh_inbox', 'redelivered', 9),
             (191, 'wh_inbox', 'bug', 11), (192, 'wh_inbox', 'bug', 11), (193, 'wh_perspective_events', 'projection bug', 11),
             (194, 'wh_perspective_events', 'projection bug', 11), (195, 'wh_outbox', 'slow publish', 10),
             (196, 'wh_outbox', 'slow publish', 10), (197, 'wh_inbox', 'version taken', 11), (198, 'wh_outbox', 'slow publish', 10),
             (199, 'wh_outbox', 'slow publish', 10))
    AS old (n, source_table, cause, attempts) JOIN orders AS o USING (n);

-- Recent dead letters and the campaign's use the order's last event. The others use an event from the middle.
ALTER TABLE death ADD message_id uuid, ADD dead_letter_id uuid, ADD worker uuid;
UPDATE death AS d
SET message_id = CASE d.source_table
        WHEN 'wh_outbox' THEN (SELECT event_id FROM events AS e WHERE e.n = d.n AND e.v = CASE
            WHEN d.n <= 172 OR d.cause = 'slow publish' THEN 12 ELSE 6 END)
        WHEN 'wh_perspective_events' THEN (SELECT pg_temp.id_at(at, 'CustomerTimelineProjection' || event_id) FROM events AS e WHERE e.n = d.n AND e.v = 12)
        ELSE (SELECT message_id FROM arrival AS a WHERE a.n = d.n AND a.j = CASE
            WHEN d.n <= 172 THEN 7 WHEN d.cause IN ('card declined', 'provider busy', 'unreadable') THEN 1 ELSE 3 END) END,
    dead_letter_id = pg_temp.id_at(d.at, 'death ' || d.n),
    worker = CASE WHEN d.n <= 172 THEN (SELECT instance_id FROM instance WHERE name = CASE WHEN d.n % 2 = 0 THEN 'a' ELSE 'b' END)
                  ELSE pg_temp.id_at(d.at - interval '3 hours', 'pod of ' || d.generation) END;

-- The older messages left the work tables long ago. Reinsert them so that the service's own function can move them.
SELECT pg_temp.enqueue(array_agg(o)) FROM death AS d JOIN outgoing AS o USING (message_id) WHERE d.n > 172;
UPDATE wh_outbox AS o SET stream_id = '00000000-0000-0000-0000-000000000000'
FROM death AS d WHERE o.message_id = d.message_id AND d.cause = 'no stream';
SELECT pg_temp.receive(name, type, body, scope, stream_id, a.at)
FROM death AS d JOIN arrival AS a USING (message_id) WHERE d.n > 172 AND d.source_table = 'wh_inbox';
INSERT INTO wh_perspective_events (event_work_id, stream_id, perspective_name, event_id, status, created_at, partition_number)
SELECT d.message_id, e.stream_id, 'CustomerTimelineProjection', e.event_id, 1, e.at, compute_partition(e.stream_id)
FROM death AS d JOIN events AS e ON e.n = d.n AND e.v = 12 WHERE d.n > 172 AND d.source_table = 'wh_perspective_events';
INSERT INTO wh_message_deduplication (message_id, first_seen_at, observation_count)
SELECT message_id, a.at, 1 FROM death AS d JOIN arrival AS a USING (message_id) WHERE d.n > 172
ON CONFLICT (message_id) DO NOTHING;
UPDATE wh_message_deduplication AS m SET observation_count = 9
FROM death AS d WHERE m.message_id = d.message_id AND d.cause = 'redelivered';

-- The earlier messages of each recent order were published.
DELETE FROM wh_outbox AS w USING death AS d JOIN orders AS o USING (n)
WHERE d.source_table = 'wh_outbox' AND d.n <= 172 AND w.stream_id = o.stream_id AND w.message_id <> d.message_id;

CREATE FUNCTION pg_temp.die(d death) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF d.source_table <> 'broker' THEN
        PERFORM pg_temp.die(d.dead_letter_id, d.at, d.source_table, d.message_id, d.attempts, d.cause,
            CASE d.cause WHEN 'unreadable' THEN d.message_id::text ELSE 'SO-2026-' || 104000 + d.n END, d.worker, d.generation);
        RETURN;
    END IF;

    PERFORM wh_import_dead_letter(d.dead_letter_id, d.message_id, a.stream_id, a.type, 'shop.orders/orders', a.body::text,
        'MaxDeliveryCountExceeded', 'Message could not be consumed after 10 delivery attempts.', a.at, d.attempts, d.worker, d.generation)
    FROM arrival AS a WHERE a.message_id = d.message_id;
    UPDATE wh_dead_letters SET dead_lettered_at = d.at WHERE dead_letter_id = d.dead_letter_id;
END $$;
SELECT pg_temp.die(d) FROM death AS d ORDER BY at;

-- The oldest messages were sent with an earlier version of their contracts.
UPDATE wh_dead_letters
SET message_type = replace(message_type, '1.42.0.0', '1.41.3.0'), envelope = replace(envelope::text, '1.42.0.0', '1.41.3.0')::jsonb
WHERE generation <> pg_temp.generation();

-- The recent bugs were hit before any receptor ran, so the service can safely retry them.
UPDATE wh_dead_letters AS l SET error_text = replace(l.error_text, 'Lifecycle stage PostInbox failed: ', '')
FROM death AS d WHERE l.dead_letter_id = d.dead_letter_id AND d.n <= 172 AND d.cause = 'bug';

-- The service has yet to retry the recent ones, if their reason allows it. The others wait for a person.
UPDATE wh_dead_letters AS l SET recovery_attempts = 1
FROM death AS d WHERE l.dead_letter_id = d.dead_letter_id AND d.n > 172 AND l.failure_reason = 5;
SELECT CASE WHEN d.n > 172 OR l.failure_reason IN (3, 18) THEN mark_dead_letter_holding(dead_letter_id)
            ELSE schedule_next_dead_letter_attempt(dead_letter_id, d.at + interval '1 hour') END
FROM death AS d JOIN wh_dead_letters AS l USING (dead_letter_id);

-- The service recovered three dead letters. Two of their messages were published, and the third died a second time.
UPDATE wh_dead_letters AS l SET recovery_status = 0, recovery_attempts = 0
FROM death AS d WHERE l.dead_letter_id = d.dead_letter_id AND d.n IN (197, 198, 199);
SELECT recover_dead_letter(dead_letter_id) FROM death WHERE n IN (198, 199);
SELECT store_inbox_messages(jsonb_build_array(jsonb_build_object(
    'MessageId', message_id, 'HandlerName', name || 'Handler', 'MessageType', type, 'Envelope', body, 'Metadata', pg_temp.metadata(body),
    'Scope', scope, 'StreamId', stream_id, 'IsEvent', true, 'SourceServiceId', body -> 'sid', 'SourceCommitSequence', body -> 'sseq',
    'RecoveredFromDeadLetterId', dead_letter_id)), NULL, NULL, now(), 10000)
FROM death JOIN arrival USING (message_id) WHERE death.n = 197;
SELECT complete_outbox_published(array_agg(message_id)) FROM death WHERE n IN (198, 199);
UPDATE wh_dead_letters AS l SET last_recovery_at = d.at + interval '1 hour' FROM death AS d
WHERE l.dead_letter_id = d.dead_letter_id AND d.n = 197;
SELECT ring_doorbells();
INSERT INTO death SELECT n, source_table, cause, attempts, generation, at + interval '3 hours', message_id,
    pg_temp.id_at(at + interval '3 hours', 'second death'), worker FROM death WHERE n = 197;
SELECT pg_temp.die(d), mark_dead_letter_holding(d.dead_letter_id) FROM death AS d WHERE n = 197 ORDER BY at DESC LIMIT 1;
-- An operator gave up that message's first dead letter, which the service would only hold (facts §1.9).
UPDATE wh_dead_letters AS l SET recovery_status = 4, operator_disposition = 3, operator_actor = 'tomas'
FROM death AS d WHERE l.dead_letter_id = d.dead_letter_id AND d.n = 197 AND l.operator_disposition = 2;

-- The two recovered dead letters were the probes of a canary campaign. It passed, so the others that are held for the
-- same error may follow.
INSERT INTO wh_dlq_probe_campaigns (fingerprint, generation, started_at, probe_ids, verdict, probes_succeeded, verdict_at, wave, wave_started_at)
SELECT error_fingerprint, pg_temp.generation(), now() - interval '52 minutes', array_agg(dead_letter_id), 1, count(*),
       now() - interval '21 minutes', 1, now() - interval '21 minutes'
FROM wh_dead_letters WHERE recovery_status = 3 GROUP BY error_fingerprint;
UPDATE wh_dead_letters SET last_recovery_at = now() - interval '51 minutes', recovered_at = now() - interval '51 minutes'
WHERE recovery_status = 3;

-- Operator decisions.
UPDATE wh_dead_letters AS l
SET operator_disposition = disposition, operator_actor = actor, operator_notes = note,
    recovery_status = CASE disposition WHEN 3 THEN 4 ELSE 2 END, next_recovery_at = NULL
FROM death AS d JOIN (VALUES (175, 2, 'hana.mori', 'finance is checking this invoice; do not resend it (INC-2038)'),
                             (188, 2, 'hana.mori', '請求先住所が不完全。顧客に連絡済み'),
                             (185, 3, 'tomas', 'it was sent again in smaller parts, so this one is obsolete'),
                             (190, 3, 'layla.haddad', 'الطلب ملغى — cancelled by the customer 🙏')) AS decided (n, disposition, actor, note) USING (n)
WHERE l.dead_letter_id = d.dead_letter_id;
