//! Settings of the service that decide what becomes of rows (facts §1.14).

use std::time::Duration;

use sqlx::FromRow;

use crate::error::{Error, Result};
use crate::store::postgres::read::{ReadTx, statement};

const DAY: u64 = 86_400;
const INBOX_RETENTION: &str = "stuck_inbox_retention_days";
/// What the service uses where the setting is missing (facts §6.11).
const STUCK_INBOX_RETENTION_DAYS: u64 = 7;

#[derive(FromRow)]
struct Setting {
    value: String,
}

/// How long an inbox row that nobody leases is kept after it was received; maintenance deletes it then,
/// whatever waits in it.
///
/// # Errors
/// Configuration (78) where the service's setting is no number of days; what the database runs into.
pub async fn stuck_inbox_retention(tx: &mut ReadTx<'_>) -> Result<Duration> {
    let days = |days: u64| Duration::from_secs(days.saturating_mul(DAY));
    if !tx.capabilities().table("wh_settings") {
        return Ok(days(STUCK_INBOX_RETENTION_DAYS));
    }
    let find = statement(sql!("service/settings/value.sql")).bind(INBOX_RETENTION);
    let setting: Option<Setting> = tx.optional("read the service's settings", find).await?;
    let Some(Setting { value }) = setting else { return Ok(days(STUCK_INBOX_RETENTION_DAYS)) };
    value.trim().parse().map(days).map_err(|_| {
        Error::config(format!(
            "it is not known when the service deletes inbox rows: its setting {INBOX_RETENTION} is '{value}', which is no number of days"
        ))
        .hint(format!("set {INBOX_RETENTION} in wh_settings to a whole number of days"))
    })
}
