//! Reads the service's canary campaigns, which exist since September 2026.

use std::collections::BTreeMap;

use sqlx::postgres::PgRow;
use sqlx::{FromRow, Row};
use uuid::Uuid;

use crate::domain::campaign::{Campaign, CampaignVerdict, HeldCohort};
use crate::error::{Error, Result};
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::partial_reads::{self, TablePart};

queries! {
    LIST = [include_str!("campaigns/list.sql")],
        needs: ["wh_dlq_probe_campaigns", "wh_dead_letters"];
    OF_DEAD_LETTERS = [include_str!("campaigns/of_dead_letters.sql")],
        needs: ["wh_dlq_probe_campaigns", "wh_dead_letters"];

    // The cohort as the service's campaigns see it: held dead letters with this fingerprint and no
    // operator decision (facts §2).
    COHORT = ["
        SELECT d.dead_letter_id, d.stream_id IS NOT NULL AND count(*) OVER (
                   PARTITION BY d.stream_id, d.source_table, d.perspective_name) > 1 AS shares_stream
        FROM wh_dead_letters AS d
        WHERE d.error_fingerprint = $fingerprint::text AND is_in_cohort(d)
        ORDER BY d.dead_letter_id"],
        needs: ["wh_dlq_probe_campaigns", "wh_dead_letters"];

    // Whether the service has recorded any campaign.
    ANY = ["SELECT EXISTS (SELECT FROM wh_dlq_probe_campaigns) AS found"],
        needs: ["wh_dlq_probe_campaigns"];
}

const CAMPAIGNS_TABLE: &str = "wh_dlq_probe_campaigns";

/// The service's function that releases a cohort.
pub const RELEASE_FUNCTION: &str = "release_held_dead_letter_cohort";

impl FromRow<'_, PgRow> for HeldCohort {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        let campaign = match row.try_get::<Option<String>, _>("generation")? {
            None => None,
            Some(generation) => Some(Campaign {
                generation,
                started_at: row.try_get("started_at")?,
                probe_count: row.try_get::<Option<i32>, _>("probes")?.unwrap_or_default(),
                succeeded_count: row.try_get("probes_succeeded")?,
                failed_count: row.try_get("probes_failed")?,
                verdict: CampaignVerdict::from_i32(row.try_get("verdict")?),
                verdict_at: row.try_get("verdict_at")?,
                wave: row.try_get("wave")?,
                wave_started_at: row.try_get("wave_started_at")?,
            }),
        };

        Ok(Self {
            fingerprint: row.try_get("fingerprint")?,
            campaign,
            held_count: row.try_get("held")?,
            error: row.try_get("error")?,
        })
    }
}

/// Whether the service has campaigns at all.
pub fn are_supported(tx: &ReadTx<'_>) -> bool {
    tx.capabilities().has_table(CAMPAIGNS_TABLE)
}

/// Lists campaigns, latest first, along with errors that have held dead letters but no campaign.
/// Returns `None` if the service does not support campaigns.
pub async fn list(tx: &mut ReadTx<'_>, limit: i64) -> Result<Option<Vec<HeldCohort>>> {
    if !are_supported(tx) {
        return Ok(None);
    }

    partial_reads::narrow(tx, TablePart::DeadLetters).await;
    let list = statement(LIST)
        .with_scan_cutoff(partial_reads::scan_cutoff(tx, TablePart::DeadLetters))
        .param("limit", limit);

    tx.fetch_all("list the service's campaigns", list)
        .await
        .map(Some)
}

struct DeadLetterCampaignRow {
    dead_letter_id: Uuid,
    probe: bool,
    cohort: HeldCohort,
}

impl FromRow<'_, PgRow> for DeadLetterCampaignRow {
    fn from_row(row: &PgRow) -> Result<Self, sqlx::Error> {
        Ok(Self {
            dead_letter_id: row.try_get("dead_letter_id")?,
            probe: row.try_get("probe")?,
            cohort: HeldCohort::from_row(row)?,
        })
    }
}

/// Finds the latest campaign for each dead letter's error. The flag beside each cohort is whether
/// the dead letter is one of the campaign's probes.
///
/// With `count_cohort`, all held dead letters with that error are counted, which is slow. Otherwise
/// only the given dead letter is counted.
pub async fn fetch_by_dead_letter(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    count_cohort: bool,
) -> Result<BTreeMap<Uuid, (HeldCohort, bool)>> {
    if ids.is_empty() || !tx.capabilities().can_read(CAMPAIGNS_TABLE) {
        return Ok(BTreeMap::new());
    }

    let find = statement(OF_DEAD_LETTERS)
        .param("ids", ids.to_vec())
        .param("count_whole_cohort", count_cohort);
    let rows: Vec<DeadLetterCampaignRow> = tx
        .fetch_all("look for the service's campaigns", find)
        .await?;
    Ok(rows
        .into_iter()
        .map(|row| (row.dead_letter_id, (row.cohort, row.probe)))
        .collect())
}

#[derive(FromRow)]
pub struct CohortMember {
    pub dead_letter_id: Uuid,
    /// Whether another member is in the same stream and queue.
    pub shares_stream: bool,
}

/// Finds the held dead letters that the service would release together. Fails with a schema error
/// if the service cannot release cohorts.
pub async fn fetch_cohort(tx: &mut ReadTx<'_>, fingerprint: &str) -> Result<Vec<CohortMember>> {
    if !are_supported(tx) || !tx.capabilities().has_function(RELEASE_FUNCTION) {
        return Err(release_unsupported(&tx.capabilities().service));
    }
    let find = statement(COHORT).param("fingerprint", fingerprint.to_owned());
    tx.fetch_all("find the dead letters held for this error", find)
        .await
}

fn release_unsupported(service: &str) -> Error {
    Error::schema(format!(
        "service '{service}' cannot release held dead letters as a group; this needs Whizbang \
         0.2350.0 or later"
    ))
    .hint(
        "upgrade the service's Whizbang library, or replay them with `--status needs-decision` \
         and a filter",
    )
}

/// Whether the service has recorded any campaign. Unlike [`list`], this reads no dead letters.
pub async fn has_any(tx: &mut ReadTx<'_>) -> Result<bool> {
    if !tx.capabilities().can_read(CAMPAIGNS_TABLE) {
        return Ok(false);
    }

    let (has_any,): (bool,) = tx.fetch_one("look for campaigns", statement(ANY)).await?;
    Ok(has_any)
}
