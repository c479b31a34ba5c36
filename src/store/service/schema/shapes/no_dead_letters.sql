-- Stands in for the dead letters of a service that keeps none.
SELECT NULL::uuid AS dead_letter_id, NULL::text AS source_table, NULL::uuid AS source_id, NULL::uuid AS stream_id,
       NULL::text AS generation, NULL::timestamptz AS recovered_at, NULL::integer AS recovery_status,
       NULL::integer AS operator_disposition, NULL::text AS operator_notes, NULL::text AS message_type,
       NULL::text AS perspective_name
WHERE false
