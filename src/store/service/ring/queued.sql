-- needs: function ring_doorbells
-- Sends what is queued, whoever queued it. Once is enough: what is queued from here on, others send.
SELECT ring_doorbells(10000)
