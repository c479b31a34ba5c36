-- needs: function ring_doorbells
-- Sends all queued notifications, whoever queued them. One call is enough, because others send those queued later.
SELECT ring_doorbells(10000)
