-- needs: wh_message_associations
-- The message types that anybody handles. Where only perspectives are registered, that says nothing of what receptors handle.
SELECT DISTINCT a.message_type AS text
FROM wh_message_associations AS a
WHERE EXISTS (SELECT FROM wh_message_associations AS other WHERE other.association_type <> 'perspective')
