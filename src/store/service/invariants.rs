//! Checks invariants, both configured and built in.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::Value;
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::capabilities::Capabilities;
use super::configured::{self, ConfiguredQuery};
use super::{service_settings, streams};
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::invariant::{BuiltIn, Invariant, Query, Violation, merged, violations};
use crate::domain::message;
use crate::domain::tools::instant::Instant;
use crate::error::{Error, ExitStatus, Result};
use crate::store::postgres::batch::Inline;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};

/// The maximum number of rows read per query. Nothing is known about rows beyond it.
const MAX_ROWS: i64 = 10_000;
/// How far ahead to warn that an inbox row will be deleted. A quarter of the service's retention is used if that is
/// shorter.
const MARGIN: Duration = Duration::from_secs(86_400);

#[derive(Clone, Debug)]
pub struct Answer {
    /// One violation per key.
    pub violations: Vec<Violation>,
    /// Whether all violations were read.
    pub complete: bool,
    /// The server's time of the snapshot.
    pub at: Instant,
}

/// Checks an invariant, or returns `None` if it does not apply to this schema. `limit` is the default time limit.
///
/// Fails if the query fails, times out or returns malformed rows. An error aborts the transaction, so give each
/// invariant its own.
pub async fn ask(tx: &mut ReadTx<'_>, invariant: &Invariant, limit: Duration) -> Result<Option<Answer>> {
    let at = tx.now();
    let limit = invariant.timeout.unwrap_or(limit);
    let (found, read) = match &invariant.query {
        Query::Configured(sql) => {
            let query = ConfiguredQuery { sql, arguments: &[], limit: MAX_ROWS, timeout: Some(limit) };
            let rows = configured::rows(tx, "run its query", query).await?;
            let count = rows.len();
            (violations(rows), count)
        }
        Query::BuiltIn(built_in) => {
            if !applies(*built_in, tx.capabilities()) {
                return Ok(None);
            }
            tx.batch("set a time limit", [Inline::limit(limit)]).await?;
            let ViolationScan { violations, read } = look(tx, *built_in).await?;
            (merged(violations), read)
        }
    };
    let violations = found.map_err(|why| Error::new(ExitStatus::Failed, why))?;
    Ok(Some(Answer { violations, complete: (read as i64) < MAX_ROWS, at }))
}

/// Whether the schema has what the invariant checks.
pub fn applies(built_in: BuiltIn, capabilities: &Capabilities) -> bool {
    match built_in {
        BuiltIn::InboxWithoutState => capabilities.split_inbox(),
        BuiltIn::RecoveredButNowhere | BuiltIn::TwoUnrecoveredIncarnations => capabilities.dead_letters(),
        BuiltIn::DeadLetterInTwoPlaces => {
            capabilities.dead_letters()
                && !capabilities.dead_letters_in_public
                && capabilities.service != "public"
                && capabilities.dead_letters_left_in_public
        }
        BuiltIn::ParkedPastUntil => capabilities.operator_schema,
        BuiltIn::LeaseOfGoneInstance
        | BuiltIn::PerspectiveEventWithoutEvent
        | BuiltIn::PastCapWithoutError
        | BuiltIn::StreamBlockedForEver
        | BuiltIn::InboxAboutToBeDeleted => true,
    }
}

#[derive(FromRow)]
struct ViolationRow {
    key: String,
    details: Json<Value>,
}

impl From<ViolationRow> for Violation {
    fn from(found: ViolationRow) -> Self {
        Self { key: found.key, saga_id: None, details: found.details.0 }
    }
}

const DOING: &str = "look for violations";

/// Violations and the number of rows read. If that number reaches the limit, there may be more.
#[derive(Default)]
struct ViolationScan {
    violations: Vec<Violation>,
    read: usize,
}

async fn look(tx: &mut ReadTx<'_>, built_in: BuiltIn) -> Result<ViolationScan> {
    let one = |sql: &'static str| statement(sql).bind(MAX_ROWS);
    match built_in {
        BuiltIn::InboxWithoutState => {
            found(tx, one(sql!("service/invariants/inbox_without_state.sql"))).await
        }
        BuiltIn::RecoveredButNowhere => recovered_but_nowhere(tx).await,
        BuiltIn::DeadLetterInTwoPlaces => found(tx, one(sql!("service/invariants/in_two_places.sql"))).await,
        BuiltIn::LeaseOfGoneInstance => {
            let held = streams::circumstances(tx).await?.instances_needing_no_operator();
            found(tx, one(sql!("service/invariants/leases.sql")).bind(held)).await
        }
        BuiltIn::PerspectiveEventWithoutEvent => {
            found(tx, one(sql!("service/invariants/perspective_event_without_event.sql"))).await
        }
        BuiltIn::ParkedPastUntil => {
            let service = tx.capabilities().service.clone();
            found(tx, one(sql!("service/invariants/parked.sql")).bind(service)).await
        }
        BuiltIn::TwoUnrecoveredIncarnations => {
            found(tx, one(sql!("service/invariants/two_incarnations.sql"))).await
        }
        BuiltIn::PastCapWithoutError => {
            found(tx, one(sql!("service/invariants/past_cap.sql")).bind(DEFAULT_MAX_ATTEMPTS)).await
        }
        BuiltIn::StreamBlockedForEver => blocked_for_ever(tx).await,
        BuiltIn::InboxAboutToBeDeleted => {
            let retention = service_settings::stuck_inbox_retention(tx).await?;
            let before = tx.now().saturating_sub(retention.saturating_sub(MARGIN.min(retention / 4)));
            found(tx, one(sql!("service/invariants/deletion.sql")).bind(before).bind(retention.as_secs_f64()))
                .await
        }
    }
}

async fn found(tx: &mut ReadTx<'_>, statement: Statement) -> Result<ViolationScan> {
    let rows: Vec<ViolationRow> = tx.rows(DOING, statement).await?;
    Ok(ViolationScan { read: rows.len(), violations: rows.into_iter().map(Violation::from).collect() })
}

#[derive(FromRow)]
struct Parked {
    #[sqlx(flatten)]
    found: ViolationRow,
    metadata: Json<Value>,
}

/// The rows are judged in Rust because metadata spells the delivery guarantee in several ways.
async fn blocked_for_ever(tx: &mut ReadTx<'_>) -> Result<ViolationScan> {
    let grouped = tx.capabilities().grouped_rows_block();
    let find = statement(sql!("service/invariants/blocked_for_ever.sql")).bind(MAX_ROWS).bind(grouped);
    let parked: Vec<Parked> = tx.rows(DOING, find).await?;
    let read = parked.len();
    let once = parked.into_iter().filter(|row| message::at_most_once(&row.metadata.0).is_some());
    Ok(ViolationScan { violations: once.map(|row| row.found.into()).collect(), read })
}

#[derive(FromRow)]
struct Recovered {
    #[sqlx(flatten)]
    found: ViolationRow,
    message_id: Uuid,
    recovered_at: Instant,
}

#[derive(FromRow)]
struct Text {
    text: String,
}

/// Finds recovered messages that are known to be lost.
///
/// Processed rows are deleted just like lost ones, so only two cases are certain: a projection whose cursor shows no
/// matching activity since, and an inbox row whose type has no handler (facts §6.11).
async fn recovered_but_nowhere(tx: &mut ReadTx<'_>) -> Result<ViolationScan> {
    let capabilities = tx.capabilities();
    let associations = capabilities.table("wh_message_associations");
    let receptors = capabilities.column("wh_receptor_processing", "event_id");
    let mut lost = ViolationScan::default();
    if capabilities.table("wh_perspective_cursors") {
        lost =
            found(tx, statement(sql!("service/invariants/recovered_projection.sql")).bind(MAX_ROWS)).await?;
    }
    if !associations {
        return Ok(lost);
    }
    let handled: Vec<Text> = tx.rows(DOING, statement(sql!("service/invariants/handled.sql"))).await?;
    let handled: Vec<String> = handled.into_iter().map(|row| row.text).collect();
    // An empty registry proves nothing about any type.
    if handled.is_empty() {
        return Ok(lost);
    }
    let find = statement(sql!("service/invariants/recovered_inbox.sql")).bind(MAX_ROWS).bind(handled);
    let gone: Vec<Recovered> = tx.rows(DOING, find).await?;
    lost.read = lost.read.max(gone.len());
    let mut ran = BTreeSet::<Uuid>::new();
    if let (true, Some(since)) = (receptors, gone.iter().map(|row| row.recovered_at).min()) {
        let ids: Vec<Uuid> = gone.iter().map(|row| row.message_id).collect();
        let find = statement(sql!("service/outcomes/receptors.sql")).bind(ids).bind(since);
        ran = tx.ids(DOING, find).await?;
    }
    let gone = gone.into_iter().filter(|row| !ran.contains(&row.message_id));
    lost.violations.extend(gone.map(|row| row.found.into()));
    Ok(lost)
}
