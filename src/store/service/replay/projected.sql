-- needs: wh_message_associations
-- Which of these types are events, because projections follow them.
-- $1 message types
SELECT DISTINCT a.message_type::text AS message_type, true AS is_event
FROM wh_message_associations AS a
WHERE a.message_type = ANY ($1) AND a.association_type = 'perspective'
