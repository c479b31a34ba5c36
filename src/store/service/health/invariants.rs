//! Checks invariants, both configured and built in.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::Value;
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::domain::invariant::{
    self, BuiltInInvariant, Invariant, Violation, merge_by_key, violations_from_rows,
};
use crate::domain::message;
use crate::error::{Error, ExitStatus, Result};
use crate::store::postgres::lenient::DeepJson;
use crate::store::postgres::query::Query;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::configured::{self, ConfiguredQuery};
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::service::{service_settings, streams};

queries! {
    // The messages among these that a receptor has handled since a time. No index serves this, so
    // it is read only while the table is small (see UNSEARCHED in `messages::other_tables`).
    pub(in crate::store) RECEPTORS = ["
        SELECT DISTINCT r.event_id AS id
        FROM wh_receptor_processing AS r
        WHERE r.event_id = ANY ($messages) AND r.completed_at >= $since
          AND is_searchable_log('wh_receptor_processing')"],
        needs: ["wh_receptor_processing.event_id"];

    // Finds inbox rows that are never claimed because their state row is missing (facts §1.3).
    // Without the OFFSET, the limit leads to a nested loop if the queue looks drained.
    INBOX_WITHOUT_STATE = ["
        SELECT i.message_id::text AS key,
               jsonb_build_object('message_type', i.message_type, 'stream_id', i.stream_id,
                                  'received_at', i.received_at) AS details
        FROM (SELECT * FROM stateless_inbox AS i OFFSET 0) AS i
        ORDER BY i.received_at, i.message_id
        LIMIT $limit"],
        needs: ["wh_inbox_state"];

    IN_TWO_PLACES = [include_str!("invariants/in_two_places.sql")],
        needs: ["wh_dead_letters", "public.wh_dead_letters"];
    LEASES = [include_str!("invariants/leases.sql")];
    PERSPECTIVE_EVENT_WITHOUT_EVENT =
        [include_str!("invariants/perspective_event_without_event.sql")];
    PARKED = [include_str!("invariants/parked.sql")];
    TWO_INCARNATIONS = [include_str!("invariants/two_incarnations.sql")],
        needs: ["wh_dead_letters"];

    // Work rows that were claimed more often than the cap allows and never reported an error
    // (facts §3.3).
    PAST_CAP = ["
        SELECT w.id::text AS key,
               jsonb_build_object('table', w.name, 'stream_id', w.stream_id,
                                  'attempts', w.attempts) AS details
        FROM work AS w
        WHERE w.processed_at IS NULL AND NOT has_failed(w) AND w.error IS NULL
          AND w.attempts > value_for_table($max_attempts, wh_table_name(w.name))
        LIMIT $limit"];

    DELETION = [include_str!("invariants/deletion.sql")];
    BLOCKED_FOR_EVER = [include_str!("invariants/blocked_indefinitely.sql")];
    RECOVERED_PROJECTION = [include_str!("invariants/recovered_projection.sql")],
        needs: ["wh_dead_letters"];

    // Lists the message types that have a handler. A registry with only perspectives says nothing
    // about what receptors handle.
    pub(in crate::store) HANDLED = ["
        SELECT DISTINCT unversioned_type(a.message_type) AS text
        FROM wh_message_associations AS a
        WHERE EXISTS (SELECT FROM wh_message_associations AS other
                      WHERE other.association_type <> 'perspective')"],
        needs: ["wh_message_associations"];

    RECOVERED_INBOX = [include_str!("invariants/recovered_inbox.sql")], needs: ["wh_dead_letters"];
}

/// The maximum number of rows read per query. Nothing is known about rows beyond it.
const MAX_ROWS: i64 = 10_000;
/// How far ahead to warn that an inbox row will be deleted. A quarter of the service's retention is
/// used if that is shorter.
const DELETION_MARGIN: Duration = Duration::from_secs(86_400);

#[derive(Clone, Debug)]
pub struct InvariantOutcome {
    /// One violation per key.
    pub violations: Vec<Violation>,
    /// Whether all violations were read.
    pub is_complete: bool,
    /// The server's time of the snapshot.
    pub checked_at: Instant,
}

/// Checks an invariant, or returns `None` if it does not apply to this schema.
///
/// Fails if the query fails, times out or returns malformed rows. An error aborts the transaction,
/// so give each invariant its own.
pub async fn check(
    tx: &mut ReadTx<'_>,
    invariant: &Invariant,
    default_timeout: Duration,
) -> Result<Option<InvariantOutcome>> {
    let at = tx.now();
    let timeout = invariant.timeout.unwrap_or(default_timeout);

    let (violations_or_error, row_count) = match &invariant.query {
        invariant::InvariantQuery::Configured(sql) => {
            let query = ConfiguredQuery {
                sql,
                arguments: &[],
                limit: MAX_ROWS,
                timeout: Some(timeout),
            };
            let rows = configured::fetch_rows(tx, "run its query", query).await?;
            let count = rows.len();
            (violations_from_rows(rows), count)
        }
        invariant::InvariantQuery::BuiltIn(built_in) => {
            if !applies(*built_in, tx.capabilities()) {
                return Ok(None);
            }
            tx.set_timeout(timeout).await?;
            let ViolationScan {
                violations,
                row_count,
            } = scan_built_in(tx, *built_in).await?;
            (Ok(merge_by_key(violations)), row_count)
        }
    };

    let violations =
        violations_or_error.map_err(|reason| Error::new(ExitStatus::Failed, reason))?;
    let partial_view = tx.capabilities().has_partial_view;
    if partial_view && violations.is_empty() {
        return Err(Error::new(
            ExitStatus::Forbidden,
            "no violation is visible, but rows may be hidden",
        ));
    }

    Ok(Some(InvariantOutcome {
        violations,
        is_complete: !partial_view && (row_count as i64) < MAX_ROWS,
        checked_at: at,
    }))
}

/// Whether the schema has the objects that the invariant checks.
pub fn applies(built_in: BuiltInInvariant, capabilities: &Capabilities) -> bool {
    match built_in {
        BuiltInInvariant::InboxWithoutState => capabilities.has_split_inbox(),
        BuiltInInvariant::DeadLetterInTwoPlaces => {
            !capabilities.dead_letters_in_public
                && capabilities.service != "public"
                && capabilities.dead_letters_left_in_public
        }
        BuiltInInvariant::ParkedPastUntil => capabilities.has_audit_log(),
        BuiltInInvariant::RecoveredButNowhere
        | BuiltInInvariant::TwoUnrecoveredIncarnations
        | BuiltInInvariant::LeaseOfGoneInstance
        | BuiltInInvariant::PerspectiveEventWithoutEvent
        | BuiltInInvariant::PastCapWithoutError
        | BuiltInInvariant::StreamBlockedForEver
        | BuiltInInvariant::InboxAboutToBeDeleted => true,
    }
}

#[derive(FromRow)]
struct ViolationRow {
    key: String,
    details: Json<Value>,
}

impl From<ViolationRow> for Violation {
    fn from(row: ViolationRow) -> Self {
        Self {
            key: row.key,
            saga_id: None,
            details: row.details.0,
        }
    }
}

const ERROR_CONTEXT: &str = "look for violations";

/// Violations and the number of rows read. If that number reaches the limit, there may be more.
#[derive(Default)]
struct ViolationScan {
    violations: Vec<Violation>,
    row_count: usize,
}

async fn scan_built_in(tx: &mut ReadTx<'_>, built_in: BuiltInInvariant) -> Result<ViolationScan> {
    let limited = |sql: Query| statement(sql).param("limit", MAX_ROWS);
    match built_in {
        BuiltInInvariant::InboxWithoutState => scan(tx, limited(INBOX_WITHOUT_STATE)).await,
        BuiltInInvariant::RecoveredButNowhere => scan_recovered_but_lost(tx).await,
        BuiltInInvariant::DeadLetterInTwoPlaces => scan(tx, limited(IN_TWO_PLACES)).await,
        BuiltInInvariant::LeaseOfGoneInstance => {
            let excused_instances = streams::fetch_circumstances(tx)
                .await?
                .instances_needing_no_operator();
            scan(
                tx,
                limited(LEASES).param("excused_instances", excused_instances),
            )
            .await
        }
        BuiltInInvariant::PerspectiveEventWithoutEvent => {
            scan(tx, limited(PERSPECTIVE_EVENT_WITHOUT_EVENT)).await
        }
        BuiltInInvariant::ParkedPastUntil => {
            let service = tx.capabilities().service.clone();
            scan(tx, limited(PARKED).param("service", service)).await
        }
        BuiltInInvariant::TwoUnrecoveredIncarnations => scan(tx, limited(TWO_INCARNATIONS)).await,
        BuiltInInvariant::PastCapWithoutError => {
            let threshold = tx.capabilities().attempt_limits().poison_threshold(None);
            scan(
                tx,
                limited(PAST_CAP).param("max_attempts", threshold.to_vec()),
            )
            .await
        }
        BuiltInInvariant::StreamBlockedForEver => scan_blocked_indefinitely(tx).await,
        BuiltInInvariant::InboxAboutToBeDeleted => {
            let retention = service_settings::fetch_inbox_retention(tx).await?;
            let margin = DELETION_MARGIN.min(retention / 4);
            let before = tx.now().saturating_sub(retention.saturating_sub(margin));
            scan(
                tx,
                limited(DELETION)
                    .param("received_before", before)
                    .param("retention_seconds", retention.as_secs_f64()),
            )
            .await
        }
    }
}

async fn scan(tx: &mut ReadTx<'_>, statement: Statement) -> Result<ViolationScan> {
    let rows: Vec<ViolationRow> = tx.fetch_all(ERROR_CONTEXT, statement).await?;
    Ok(ViolationScan {
        row_count: rows.len(),
        violations: rows.into_iter().map(Violation::from).collect(),
    })
}

#[derive(FromRow)]
struct ParkedViolationRow {
    #[sqlx(flatten)]
    violation: ViolationRow,
    metadata: DeepJson,
}

/// Finds streams that a parked at-most-once message blocks. The rows are judged in Rust because
/// metadata spells the delivery guarantee in several ways.
async fn scan_blocked_indefinitely(tx: &mut ReadTx<'_>) -> Result<ViolationScan> {
    let grouped_rows_block = tx.rules().grouped_rows_block;
    let find = statement(BLOCKED_FOR_EVER)
        .param("limit", MAX_ROWS)
        .param("grouped_rows_block", grouped_rows_block);
    let parked: Vec<ParkedViolationRow> = tx.fetch_all(ERROR_CONTEXT, find).await?;
    let row_count = parked.len();
    let violations = parked
        .into_iter()
        .filter(|row| message::at_most_once_schedule(&row.metadata.0).is_some())
        .map(|row| row.violation.into())
        .collect();
    Ok(ViolationScan {
        violations,
        row_count,
    })
}

#[derive(FromRow)]
struct RecoveredViolationRow {
    #[sqlx(flatten)]
    violation: ViolationRow,
    message_id: Uuid,
    recovered_at: Instant,
}

#[derive(FromRow)]
struct HandledTypeRow {
    text: String,
}

/// Finds recovered messages that are known to be lost.
///
/// Processed rows are deleted just like lost ones, so only two cases are certain: a projection
/// whose cursor shows no matching activity since, and an inbox row whose type has no handler
/// (facts §6.11).
async fn scan_recovered_but_lost(tx: &mut ReadTx<'_>) -> Result<ViolationScan> {
    let capabilities = tx.capabilities();
    let has_associations = capabilities.has_table("wh_message_associations");
    let has_receptors = capabilities.has_column("wh_receptor_processing", "event_id");

    let mut lost = ViolationScan::default();
    if capabilities.has_table("wh_perspective_cursors") {
        lost = scan(tx, statement(RECOVERED_PROJECTION).param("limit", MAX_ROWS)).await?;
    }
    if !has_associations {
        return Ok(lost);
    }

    let handled: Vec<HandledTypeRow> = tx.fetch_all(ERROR_CONTEXT, statement(HANDLED)).await?;
    let handled: Vec<String> = handled.into_iter().map(|row| row.text).collect();

    // An empty registry proves nothing about any type.
    if handled.is_empty() {
        return Ok(lost);
    }

    let find = statement(RECOVERED_INBOX)
        .param("limit", MAX_ROWS)
        .param("handled_types", handled);
    let missing: Vec<RecoveredViolationRow> = tx.fetch_all(ERROR_CONTEXT, find).await?;
    lost.row_count = lost.row_count.max(missing.len());

    let mut handled_ids = BTreeSet::<Uuid>::new();
    if has_receptors && let Some(since) = missing.iter().map(|row| row.recovered_at).min() {
        let ids: Vec<Uuid> = missing.iter().map(|row| row.message_id).collect();
        let find = statement(RECEPTORS)
            .param("messages", ids)
            .param("since", since);
        handled_ids = tx.fetch_ids(ERROR_CONTEXT, find).await?;
    }

    for row in missing {
        if !handled_ids.contains(&row.message_id) {
            lost.violations.push(row.violation.into());
        }
    }
    Ok(lost)
}
