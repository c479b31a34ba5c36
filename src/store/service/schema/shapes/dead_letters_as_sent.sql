-- Dead letters with the type and the stream that their message was sent with (facts §1.9, §3.6).
--
-- Older imports from a broker have the type of the envelope, which wraps that of the message. An import has a stream
-- only if it came with a session. Otherwise the stream is the one that the service would have given it on arrival. The
-- inbox inherits both faults if the service recovers an import and the message fails again. An offloaded message has
-- the type of its claim, whose payload names the original envelope (facts §15.4).
SELECT d.*,
       CASE WHEN is_received(d) THEN coalesce(
           substring(
               coalesce(CASE WHEN is_claim_type(d.message_type) THEN d.envelope #>> '{event_data,p,OriginalTypeName}' END, d.message_type)
                   COLLATE "default"
               FROM '^(?:[^,[]*[.])?MessageEnvelope`1[[][[](.+)[]][]]'
           ),
           d.message_type COLLATE "default"
       ) ELSE d.message_type COLLATE "default" END AS sent_type,
       CASE
           WHEN is_projection_item(d) THEN d.stream_id
           -- Old producers write the all-zero id for "no stream".
           WHEN d.stream_id <> nil_uuid() THEN d.stream_id
           WHEN is_received(d) THEN coalesce(
               nullif(
                   try_uuid(d.envelope #>> '{event_data,h,0,md,AggregateId}'),
                   nil_uuid()
               ),
               -- Whizbang 0.962.0 has neither imports nor an index for this lookup.
               CASE WHEN (SELECT true FROM wh_dead_letters AS import WHERE import.source_table = 'broker' LIMIT 1) THEN (
                   SELECT import.source_id FROM wh_dead_letters AS import
                   WHERE import.source_table = 'broker' AND import.source_id = d.source_id
                   LIMIT 1
               ) END
           )
       END AS sent_stream_id
FROM wh_dead_letters AS d
