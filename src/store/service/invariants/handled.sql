-- needs: wh_message_associations
-- Lists the message types that have a handler. A registry with only perspectives says nothing about what receptors
-- handle.
SELECT DISTINCT a.message_type AS text
FROM wh_message_associations AS a
WHERE EXISTS (SELECT FROM wh_message_associations AS other WHERE other.association_type <> 'perspective')
