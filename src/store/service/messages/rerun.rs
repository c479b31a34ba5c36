//! Reads the evidence that [`crate::domain::rerun`] judges, for dead letters, exported dead letters,
//! work rows or stored events.

use std::collections::BTreeMap;

use sqlx::FromRow;
use uuid::Uuid;

use super::rejections;
use crate::base::instant::Instant;
use crate::domain::failure_reason::FailureReason;
use crate::domain::recorded::Recorded;
use crate::domain::rejection::Rejection;
use crate::domain::rerun::{
    GuardQuestion, LikelyLoss, MessageSource, RerunEvidence, StreamLifecycle, StreamPurge,
    StreamRestore, SupersedingEvent, UncheckedGuard,
};
use crate::domain::tables::{SourceTable, WorkTable};
use crate::error::Result;
use crate::store::postgres::query::Query;
use crate::store::postgres::quoting::quote_identifier;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::health::instances;
use crate::store::service::schema::privileges::format_select_grant;

queries! {
    // The messages for EVIDENCE: dead letters.
    OF_DEAD_LETTERS = ["
        WITH message AS (
            SELECT d.dead_letter_id, d.source_table, d.source_id, d.sent_stream_id AS stream_id,
                   d.sent_type AS message_type, d.perspective_name, d.metadata, d.envelope,
                   d.failure_reason, d.attempts_when_dlq, d.last_recovery_at, d.error_text,
                   d.dead_lettered_at, d.source_table = 'wh_outbox' AS is_published
            FROM unnest($ids::uuid[]) AS asked (id)
            CROSS JOIN LATERAL sent_letter_by_id(asked.id) AS d
        )", EVIDENCE],
        needs: ["wh_dead_letters"];

    // The messages for EVIDENCE: dead letters that are about to be imported.
    OF_EXPORTED = ["
        WITH message AS (
            SELECT d.*, false AS is_published FROM unnest($lines::text[]) AS l (line)
            CROSS JOIN LATERAL json_populate_record(NULL::wh_dead_letters, l.line::json) AS d
        )", EVIDENCE],
        needs: ["wh_dead_letters"];

    OF_WORK_ROWS = [include_str!("rerun/of_work_rows.sql"), EVIDENCE];

    OF_EVENTS = [include_str!("rerun/of_events.sql"), EVIDENCE];

    // When these streams were purged. A marker for one projection is not a purge of the stream
    // (facts §1.17).
    PURGED = ["
        SELECT p.stream_id, p.purged_at FROM purge_markers AS p
        WHERE p.stream_id = ANY ($streams) AND p.perspective_name = '*'"];
}

/// The evidence for each message, by the id of its dead letter or work row.
pub type EvidenceById = BTreeMap<Uuid, RerunEvidence>;

/// The size at which exported lines continue in another statement.
const MAX_EXPORTED_BYTES: usize = 8 * 1024 * 1024;

/// Follows a query that selects the messages.
const EVIDENCE: &str = include_str!("rerun/evidence.sql");

pub async fn fetch_for_dead_letters(tx: &mut ReadTx<'_>, ids: Vec<Uuid>) -> Result<EvidenceById> {
    if ids.is_empty() {
        return Ok(EvidenceById::new());
    }
    read_evidence(tx, statement(OF_DEAD_LETTERS).param("ids", ids)).await
}

/// The queries behind [`fetch_evidence`], for prefetching.
pub fn evidence_queries(messages: &[MessageSource<'_>]) -> Vec<Statement> {
    bind_sources(
        messages,
        [OF_DEAD_LETTERS, OF_WORK_ROWS, OF_EVENTS, OF_EXPORTED],
    )
}

pub async fn fetch_evidence(
    tx: &mut ReadTx<'_>,
    messages: &[MessageSource<'_>],
) -> Result<EvidenceById> {
    let mut evidence = EvidenceById::new();
    for query in evidence_queries(messages) {
        evidence.extend(read_evidence(tx, query).await?);
    }
    Ok(evidence)
}

/// Builds a statement for each kind of source among `messages`. The queries take `$ids`, `$tables`
/// with `$ids`, `$ids` again, and `$lines`.
pub(in crate::store) fn bind_sources(
    messages: &[MessageSource<'_>],
    [of_dead_letters, of_work_rows, of_events, of_exported]: [Query; 4],
) -> Vec<Statement> {
    let mut dead_letter_ids = Vec::new();
    let mut event_ids = Vec::new();
    let (mut tables, mut row_ids) = (Vec::new(), Vec::new());
    let (mut lines, mut line_bytes) = (Vec::new(), 0);
    let mut statements = Vec::new();
    for message in messages {
        match *message {
            MessageSource::DeadLetter(id) => dead_letter_ids.push(id),
            MessageSource::WorkRow(table, id) => {
                tables.push(table.wh_name());
                row_ids.push(id);
            }
            MessageSource::StoredEvent(id) => event_ids.push(id),
            MessageSource::Exported { line, .. } => {
                lines.push(line.to_owned());
                line_bytes += line.len();
            }
        }

        if line_bytes >= MAX_EXPORTED_BYTES {
            statements.push(statement(of_exported).param("lines", std::mem::take(&mut lines)));
            line_bytes = 0;
        }
    }

    if !dead_letter_ids.is_empty() {
        statements.push(statement(of_dead_letters).param("ids", dead_letter_ids));
    }
    if !row_ids.is_empty() {
        let query = statement(of_work_rows).param("tables", tables);
        statements.push(query.param("ids", row_ids));
    }
    if !event_ids.is_empty() {
        statements.push(statement(of_events).param("ids", event_ids));
    }
    if !lines.is_empty() {
        statements.push(statement(of_exported).param("lines", lines));
    }
    statements
}

/// Reads when each of these streams was purged, omitting those that were not.
pub async fn fetch_purge_times(
    tx: &mut ReadTx<'_>,
    streams: Vec<Uuid>,
) -> Result<BTreeMap<Uuid, Instant>> {
    if !tx.capabilities().can_read(PURGE_MARKERS) {
        return Ok(BTreeMap::new());
    }

    let query = statement(PURGED).param("streams", streams);
    let rows: Vec<(Uuid, Instant)> = tx.fetch_all("look for purged streams", query).await?;
    Ok(rows.into_iter().collect())
}

pub const PURGE_MARKERS: &str = "wh_stream_purge_markers";
/// The pairs of ephemeral and permanent types that may share a stream. If there are any, only the
/// service can tell whether a stream accepts an event.
const MIXING_ALLOWANCES: &str = "wh_mixed_stream_allowances";
const LIFECYCLE: [&str; 2] = ["wh_stream_lifecycle", "wh_archive_restore_requests"];
const HANDLED: [&str; 2] = ["wh_receptor_handled", "wh_receptor_handled_coverage"];
const APPLIED: &str = "wh_perspective_applied";

/// Returns the guard that asks `question`, if the schema has its table and this role can't read it.
/// A statement reads such a table through a shape, which is then empty.
fn find_unchecked(
    tx: &ReadTx<'_>,
    question: GuardQuestion,
    tables: &[&str],
) -> Option<UncheckedGuard> {
    let schema = tx.capabilities();
    let denied = tables
        .iter()
        .filter(|table| schema.has_table(table) && !schema.can_read(table));
    let service = quote_identifier(&schema.service);
    let denied = Vec::from_iter(denied.map(|table| format!("{service}.{table}")));
    (!denied.is_empty()).then(|| UncheckedGuard {
        question,
        grant: format_select_grant(&denied, &schema.session_role),
    })
}

/// Returns the guard against purged streams, if this role can't read its table.
pub fn find_unchecked_purges(tx: &ReadTx<'_>) -> Option<UncheckedGuard> {
    find_unchecked(tx, GuardQuestion::IsPurged, &[PURGE_MARKERS])
}

/// Returns a guard against purged, archived or truncated streams whose table this role can't read.
pub fn find_unchecked_lifecycle(tx: &ReadTx<'_>) -> Option<UncheckedGuard> {
    find_unchecked_purges(tx)
        .or_else(|| find_unchecked(tx, GuardQuestion::IsStreamClosed, &LIFECYCLE))
}

async fn read_evidence(tx: &mut ReadTx<'_>, query: Statement) -> Result<EvidenceById> {
    let schema = tx.capabilities();
    let knows_archive = LIFECYCLE.iter().all(|table| schema.can_read(table));
    let knows_allowances =
        !schema.has_table(MIXING_ALLOWANCES) || schema.can_read(MIXING_ALLOWANCES);
    let refuses_mixing = schema.rules.follows_message && knows_allowances;
    let rows: Vec<RerunEvidenceRow> = tx
        .fetch_all("check whether the messages may run again", query)
        .await?;

    let mut running_since = None;
    if rows.iter().any(|row| row.began_receptors) {
        running_since = instances::fetch_running_since(tx).await?;
    }

    let mut rejection = None;
    if rows.iter().any(|row| row.is_published) {
        rejection = rejections::find_unresolved(tx).await?;
    }

    let into_entry = |row: RerunEvidenceRow| {
        let id = row.id;
        let evidence = RerunEvidence {
            unchecked: row.list_unchecked(tx),
            has_refused_id: tx.rules().gives_up_other_ids
                && row.source_table.is(SourceTable::Outbox)
                && !row.has_uuid_v7,
            likely_loss: row.likely_loss(running_since, rejection),
            ..row.into_evidence(knows_archive, refuses_mixing)
        };
        (id, evidence)
    };
    Ok(rows.into_iter().map(into_entry).collect())
}

#[derive(FromRow)]
struct RerunEvidenceRow {
    id: Uuid,
    source_table: Recorded<SourceTable>,
    failure_reason: Option<i32>,
    is_event: bool,
    is_stored: bool,
    body_gone: bool,
    stream_id: Option<Uuid>,
    purged_at: Option<Instant>,
    sealed_at: Option<Instant>,
    archived: bool,
    has_lost_events: bool,
    predates_stream: bool,
    was_claimed: bool,
    began_receptors: bool,
    was_requeued: bool,
    has_uuid_v7: bool,
    /// When its last attempt was over, if that is known.
    dead_lettered_at: Option<Instant>,
    /// Whether running it leads to a publish, which the broker may reject.
    is_published: bool,

    restore_state: Option<String>,
    restore_error: Option<String>,
    completed: Option<bool>,
    offloaded_to: Option<String>,
    body_unavailable: bool,
    differs_in_kind: bool,
    successor: Option<Uuid>,
    successor_waits: Option<bool>,
}

impl RerunEvidenceRow {
    fn list_unchecked(&self, tx: &ReadTx<'_>) -> Vec<UncheckedGuard> {
        use GuardQuestion::{AwaitsLock, IsPurged, IsStreamClosed, WasHandled, WouldMixStream};

        let table = self.source_table.known().map(SourceTable::replay_table);
        let has_stream = self.stream_id.is_some_and(|stream| !stream.is_nil());
        let guards: [(bool, _, &[&str]); 6] = [
            (
                table == Some(WorkTable::Inbox) && self.was_requeued,
                AwaitsLock,
                &["wh_lock_waiters"],
            ),
            (has_stream, IsPurged, &[PURGE_MARKERS]),
            (has_stream, IsStreamClosed, &LIFECYCLE),
            (self.differs_in_kind, WouldMixStream, &[MIXING_ALLOWANCES]),
            (
                table == Some(WorkTable::Inbox) && self.is_event,
                WasHandled,
                &HANDLED,
            ),
            (
                table == Some(WorkTable::Perspective),
                WasHandled,
                &[APPLIED],
            ),
        ];
        let applying = guards.into_iter().filter(|(applies, ..)| *applies);
        applying
            .filter_map(|(_, question, tables)| find_unchecked(tx, question, tables))
            .collect()
    }

    fn likely_loss(
        &self,
        running_since: Option<Instant>,
        rejection: Option<Rejection>,
    ) -> Option<LikelyLoss> {
        let last_tried_at = self.dead_lettered_at.unwrap_or(Instant::Infinity);
        if self.began_receptors && running_since.is_some_and(|since| since < last_tried_at) {
            return Some(LikelyLoss::Receptors);
        }

        if !self.is_published {
            return None;
        }
        rejection.map(LikelyLoss::Publish)
    }

    fn into_evidence(self, knows_archive: bool, refuses_mixing: bool) -> RerunEvidence {
        let restore = match self.restore_state.as_deref() {
            Some("Pending" | "Restoring") => Some(StreamRestore::Running),
            Some("Failed") => Some(StreamRestore::Failed {
                error: self.restore_error,
            }),
            _ => None,
        };

        RerunEvidence {
            table: self.source_table.known().map(SourceTable::replay_table),
            is_event: self.is_event,
            is_stored: self.is_stored,
            likely_loss: None,
            unchecked: Vec::new(),
            has_refused_id: false,
            may_be_cut_off: self.was_claimed && self.predates_stream,
            stream: StreamLifecycle {
                purge: self
                    .stream_id
                    .zip(self.purged_at)
                    .map(|(stream_id, at)| StreamPurge { stream_id, at }),
                sealed_at: self.sealed_at,
                archived: knows_archive.then_some(self.archived),
                restore,
                has_lost_events: self.has_lost_events,
            },
            completed: self.completed,
            successor: self
                .successor
                .zip(self.successor_waits)
                .map(|(event_id, waits)| SupersedingEvent {
                    event_id,
                    is_waiting: waits,
                }),
            is_body_missing: self.body_gone,
            offloaded_to: self.offloaded_to,
            is_body_unavailable: self.body_unavailable,
            would_mix_stream: refuses_mixing && self.differs_in_kind,
            failure_reason: self.failure_reason.map(FailureReason::from_i32),
            awaits_restore: self.failure_reason == Some(FailureReason::AWAITING_RESTORE.as_i32()),
        }
    }
}
