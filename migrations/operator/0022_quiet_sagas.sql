-- `reconcile` remembers since when a saga has been quiet. That belongs to the saga's open findings, so it ends with them,
-- and no role needs a new grant. Earlier versions keep working on this schema.

ALTER TABLE findings ADD COLUMN quiet_since timestamptz, ADD COLUMN quiet_digest text;
COMMENT ON COLUMN findings.quiet_since IS 'When a run first found its saga without unfinished messages, and as quiet_digest describes it.';
COMMENT ON COLUMN findings.quiet_digest IS 'Of the saga, its messages and the answers of its probes.';

CREATE INDEX findings_quiet_idx ON findings (service, saga) WHERE quiet_digest IS NOT NULL AND state = 'open';
