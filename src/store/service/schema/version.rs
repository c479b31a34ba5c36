//! Reads which version of the library a service runs.

use super::capabilities::Capabilities;
use crate::domain::release::version::ServiceVersion;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement_if;

const RECORDED_VERSIONS: &str = include_str!("version/recorded.sql");

queries! {
    RECORDED = [RECORDED_VERSIONS];

    // Leaves the versions in a setting for the probe, with which it shares a round trip. It can't
    // know which of several services is meant, so it then leaves nothing, as it does after an error.
    pub(in crate::store) READ_FOR_PROBE = ["
        DO $$
        BEGIN
            PERFORM pg_catalog.set_config('lock_timeout', '1s', true);
            PERFORM pg_catalog.set_config('search_path', (
                SELECT 'pg_catalog, ' || c.relnamespace::pg_catalog.regnamespace
                FROM pg_catalog.pg_class AS c WHERE c.relname = 'wh_outbox'
            ), true);
            PERFORM pg_catalog.set_config('whizbang.versions', pg_catalog.to_json(ARRAY(",
        RECORDED_VERSIONS,
        "))::text, true);
        EXCEPTION WHEN OTHERS THEN
            NULL;
        END $$"];
}

pub async fn fetch(tx: &mut ReadTx<'_>) -> Result<ServiceVersion> {
    let tables = ["wh_schema_versions", "wh_service_instances"];
    let is_readable = tables.iter().all(|table| tx.capabilities().can_read(table));
    let rows: Vec<(String,)> = tx
        .fetch_all(
            "read the service's version",
            statement_if(is_readable, RECORDED),
        )
        .await?;

    let recorded = Vec::from_iter(rows.into_iter().map(|(version,)| version));
    Ok(ServiceVersion::new(&recorded, tx.capabilities().release))
}

impl Capabilities {
    /// Whether [`READ_FOR_PROBE`] has already shown that a change needs no trial.
    pub(in crate::store) fn is_known_release(&self) -> bool {
        let recorded = self.recorded_versions.as_deref().unwrap_or_default();
        !self.needs_trial(&ServiceVersion::new(recorded, self.release))
    }

    /// Whether a change first tries the rules that it relies on. On a known release, only someone's
    /// own trigger or column could break them.
    pub fn needs_trial(&self, version: &ServiceVersion) -> bool {
        version.has_assumed_rules() || !self.unknown_objects.is_empty()
    }
}
