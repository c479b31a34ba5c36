-- needs: wh_dlq_probe_campaigns
-- Whether the service has recorded any campaign.
SELECT EXISTS (SELECT FROM wh_dlq_probe_campaigns) AS found
