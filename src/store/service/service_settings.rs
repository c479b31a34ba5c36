//! Service settings that affect what happens to rows (facts §1.14).

use std::time::Duration;

use sqlx::FromRow;

use crate::error::{Error, Result};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement_if};

queries! {
    // Reads one of the service's settings.
    VALUE = ["SELECT s.setting_value AS value FROM wh_settings AS s WHERE s.setting_key = $key"],
        needs: ["wh_settings"];
}

const SECONDS_PER_DAY: u64 = 86_400;
const INBOX_RETENTION: &str = "stuck_inbox_retention_days";
/// The service's default (facts §6.11).
const DEFAULT_INBOX_RETENTION_DAYS: u64 = 7;

#[derive(FromRow)]
struct SettingValueRow {
    value: String,
}

/// Reads how long after receipt the service's maintenance deletes an unleased inbox row, even an
/// unprocessed one. A setting that is not a number of days is a configuration error.
pub async fn fetch_inbox_retention(tx: &mut ReadTx<'_>) -> Result<Duration> {
    let days = |days: u64| Duration::from_secs(days.saturating_mul(SECONDS_PER_DAY));
    let setting: Option<SettingValueRow> = tx
        .fetch_optional("read the service's settings", inbox_retention_query(tx))
        .await?;
    let Some(SettingValueRow { value }) = setting else {
        return Ok(days(DEFAULT_INBOX_RETENTION_DAYS));
    };

    value.trim().parse().map(days).map_err(|_| {
        Error::config(format!(
            "cannot determine when the service deletes inbox rows: its setting {INBOX_RETENTION} \
             is '{value}', which is not a number of days"
        ))
        .hint(format!(
            "set {INBOX_RETENTION} in wh_settings to a whole number of days"
        ))
    })
}

/// The query behind [`fetch_inbox_retention`], for prefetching.
pub fn inbox_retention_query(tx: &ReadTx<'_>) -> Statement {
    statement_if(tx.capabilities().has_table("wh_settings"), VALUE).param("key", INBOX_RETENTION)
}
