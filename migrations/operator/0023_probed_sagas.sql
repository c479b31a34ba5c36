-- `reconcile` remembers what the probes said about a saga, so that other commands can say what it needs without asking the
-- participants. Like the quiet time, that belongs to the saga's open findings. Earlier versions keep working on this schema.

ALTER TABLE findings ADD COLUMN probed jsonb;
COMMENT ON COLUMN findings.probed IS 'What the last run of reconcile learned from the probes of its saga.';

CREATE INDEX findings_probed_idx ON findings (service, saga) WHERE probed IS NOT NULL AND state = 'open';
