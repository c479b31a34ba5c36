-- Which of these dead letters are of a type, or a perspective, that this service has registered.
SELECT d.dead_letter_id AS id
FROM dead_letters_as_sent AS d
WHERE d.dead_letter_id = ANY ($dead_letters)
  AND EXISTS (
      SELECT FROM wh_message_associations AS a
      WHERE a.service_name IN (
              SELECT c.service_name FROM wh_service_config AS c
              UNION
              SELECT i.service_name FROM wh_service_instances AS i
          )
        AND (
            unversioned_type(a.message_type) = unversioned_type(d.sent_type)
            OR (a.association_type = 'perspective' AND a.target_name = d.perspective_name)
        )
  )
