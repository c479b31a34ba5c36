//! Reads which version of the library a service runs.

use super::capabilities::Capabilities;
use crate::domain::release::version::ServiceVersion;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    RECORDED = [include_str!("version/recorded.sql")];
}

pub async fn fetch(tx: &mut ReadTx<'_>) -> Result<ServiceVersion> {
    let rows: Vec<(String,)> = tx
        .fetch_all("read the service's version", statement(RECORDED))
        .await?;
    let recorded = Vec::from_iter(rows.iter().map(|(version,)| version.as_str()));
    Ok(ServiceVersion::new(&recorded, tx.capabilities().release))
}

impl Capabilities {
    /// Whether a change first tries the rules that it relies on. On a known release, only someone's
    /// own trigger or column could break them.
    pub fn needs_trial(&self, version: &ServiceVersion) -> bool {
        version.has_assumed_rules() || !self.unknown_objects.is_empty()
    }
}
