//! Counts and summarises the members of an operation, for its preview.

use std::collections::{BTreeMap, HashMap, VecDeque};

use sqlx::FromRow;
use uuid::Uuid;

use super::members::MatchingDeadLetters;
use super::{MemberClaim, MemberSelection, OperationMember, same_table_prefix};
use crate::base::instant::Instant;
use crate::domain::error_text::headline;
use crate::domain::filter::{DeadLetterFilter, WorkFilter};
use crate::domain::signature::{ErrorSignature, signature};
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::filters;
use crate::store::service::filters::verdict_filter::AdmittedCases;
use crate::store::service::fragments::{FILTERED_DEAD_LETTERS, MATCHING, on_work_rows};
use crate::store::service::writes::dispositions;

queries! {
    // Counts an operation's members and their streams.
    // $1 operation
    COUNT_MEMBERS = ["
        SELECT count(*) AS members, count(DISTINCT m.stream_id) AS streams
        FROM whizbang_operator.members AS m
        WHERE m.operation_id = $1"];

    // Like `MEMBERS_DEAD_LETTERS`, for one work table. Every row has its error, because tables may
    // be interleaved.
    // $18 operation
    MEMBERS_WORK_ROWS = on_work_rows("
        SELECT p.source_table, p.failure_reason,
               coalesce(p.message_type, p.perspective_name) AS message_type, p.created_at AS at,
               error_start(p.error) AS error_text
        FROM whizbang_operator.members AS m
        JOIN passing AS p ON p.message_id = m.id AND p.source_table = m.source_table
        WHERE m.operation_id = $18");

    MEMBERS_DEAD_LETTERS = [include_str!("summary/members_dead_letters.sql")],
        needs: ["wh_dead_letters"];

    // Like `COUNT_DEAD_LETTER_KINDS`, for one work table.
    COUNT_WORK_ROW_KINDS = on_work_rows(concat!("
        SELECT p.source_table, p.failure_reason,
               coalesce(p.message_type, p.perspective_name) AS message_type,
               count(*) AS count, min(p.created_at) AS oldest_at, max(p.created_at) AS newest_at
        FROM passing AS p
        WHERE ", include_str!("work_row_no_op.sql"), " IS NULL
        GROUP BY 1, 2, 3"));

    COUNT_DEAD_LETTER_KINDS =
        [FILTERED_DEAD_LETTERS, MATCHING, include_str!("summary/summarize_dead_letters.sql")],
        needs: ["wh_dead_letters"];
    PAGE = [include_str!("summary/page.sql")];
}

#[derive(Clone, Copy, Debug, FromRow)]
pub struct SelectionSize {
    pub members: i64,
    pub streams: i64,
}

pub async fn count_members(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<SelectionSize> {
    let query = statement(COUNT_MEMBERS).bind(operation);
    tx.fetch_one("count the selected items", query).await
}

/// A breakdown of an operation's members.
#[derive(Debug, Default)]
pub struct MemberSummary {
    /// Counts by everything except the error.
    pub kinds: MemberKinds,
    /// Counts by error signature.
    pub signatures: BTreeMap<Option<ErrorSignature>, i64>,
    /// The headline of one error of each signature.
    pub errors: BTreeMap<ErrorSignature, String>,
}

/// Member counts by kind.
pub type MemberKinds = HashMap<MemberKind, GroupSpan>;

/// The attributes by which members are grouped.
#[derive(Clone, Debug, PartialEq, Eq, Hash, FromRow)]
pub struct MemberKind {
    /// The table's name in the service's schema.
    pub source_table: String,
    /// The service's numeric reason code.
    pub failure_reason: Option<i32>,
    /// The message type, or the projection's name for a projection work row.
    pub message_type: Option<String>,
    // The remaining fields apply only to dead letters.
    #[sqlx(default)]
    pub(super) recovery_status: i32,
    #[sqlx(default)]
    pub(super) disposition: i32,
    #[sqlx(default)]
    pub(super) recovered: bool,
    #[sqlx(default)]
    pub(super) due: bool,
}

/// The size of a group, and the time range in which its members were dead-lettered or stored.
#[derive(Clone, Copy, Debug, Default, FromRow)]
pub struct GroupSpan {
    pub count: i64,
    pub oldest_at: Option<Instant>,
    pub newest_at: Option<Instant>,
}

impl GroupSpan {
    pub fn add(&mut self, other: Self) {
        self.count += other.count;
        self.oldest_at = [self.oldest_at, other.oldest_at]
            .into_iter()
            .flatten()
            .min();
        self.newest_at = self.newest_at.max(other.newest_at);
    }
}

#[derive(FromRow)]
struct MemberRow {
    #[sqlx(flatten)]
    kind: MemberKind,
    at: Option<Instant>,
    #[sqlx(default)]
    hash: Option<i64>,
    /// This is `None` for a dead letter if one of the previous [`RECENT_ERRORS`] members has the
    /// same text.
    error_text: Option<String>,
}

/// How many hashes of error texts each row is compared with.
const RECENT_ERRORS: usize = 4;

/// Builds a [`MemberSummary`] from rows in the order of their query.
#[derive(Default)]
struct MemberSummaryBuilder {
    summary: MemberSummary,
    /// The error hashes of the last few rows, with their signatures, latest first.
    recent_errors: VecDeque<(Option<i64>, Option<ErrorSignature>)>,
}

impl MemberSummaryBuilder {
    fn add(&mut self, row: MemberRow) {
        let span = GroupSpan {
            count: 1,
            oldest_at: row.at,
            newest_at: row.at,
        };
        self.summary.kinds.entry(row.kind).or_default().add(span);

        let signature = match &row.error_text {
            Some(text) => self.add_error(text),
            None => self.recent_signature(row.hash),
        };
        *self.summary.signatures.entry(signature).or_default() += 1;

        self.recent_errors.truncate(RECENT_ERRORS - 1);
        self.recent_errors.push_front((row.hash, signature));
    }

    fn add_error(&mut self, text: &str) -> Option<ErrorSignature> {
        let signature = signature(text)?;
        self.summary
            .errors
            .entry(signature)
            .or_insert_with(|| headline(text));
        Some(signature)
    }

    fn recent_signature(&self, hash: Option<i64>) -> Option<ErrorSignature> {
        let hash = hash?;
        self.recent_errors
            .iter()
            .find(|(recent, _)| *recent == Some(hash))
            .and_then(|&(_, signature)| signature)
    }
}

/// Summarises the stored members in one pass. They are either work rows or dead letters.
pub async fn summarize(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    are_work_rows: bool,
) -> Result<MemberSummary> {
    let query = if are_work_rows {
        let unfiltered = WorkFilter::default();
        filters::bind_work_filter(
            MEMBERS_WORK_ROWS,
            &unfiltered,
            &AdmittedCases::ANY,
            tx.now(),
        )
    } else if tx.capabilities().has_dead_letters() {
        statement(MEMBERS_DEAD_LETTERS)
    } else {
        return Ok(MemberSummary::default());
    };
    let query = query.bind(operation);

    let mut builder = MemberSummaryBuilder::default();
    tx.for_each_row("read the selected items", query, |row| builder.add(row))
        .await?;
    Ok(builder.summary)
}

#[derive(FromRow)]
struct MemberGroup {
    #[sqlx(flatten)]
    kind: MemberKind,
    #[sqlx(flatten)]
    span: GroupSpan,
}

/// A read-only version of [`summarize`] that counts what would be selected. Returns `None` if the
/// members can only be counted after they are stored.
pub async fn count_by_kind(
    tx: &mut ReadTx<'_>,
    selection: &MemberSelection,
) -> Result<Option<MemberKinds>> {
    let matching_filter = |filter: &DeadLetterFilter| MatchingDeadLetters::new(filter.clone());
    let (matching, sweep_generation, only_finished) = match selection {
        MemberSelection::DeadLetters(matching) => (matching.as_ref().clone(), None, false),
        MemberSelection::Swept(filter, generation) => {
            (matching_filter(filter), Some(generation), false)
        }
        MemberSelection::Finished(filter) => (matching_filter(filter), None, true),
        MemberSelection::WorkRows(rows) => {
            let query = rows.bind(tx, COUNT_WORK_ROW_KINDS).await?;
            return count_kinds(tx, query).await.map(Some);
        }
        MemberSelection::Ids(_)
        | MemberSelection::Purged(_)
        | MemberSelection::Quarantined(_)
        | MemberSelection::WithFollowers(..)
        | MemberSelection::DoneBy { .. } => return Ok(None),
    };

    let query = matching
        .bind(tx, COUNT_DEAD_LETTER_KINDS)
        .await?
        .bind(sweep_generation.cloned())
        .bind(dispositions::statuses_skipped_by_sweep(tx))
        .bind(only_finished);
    count_kinds(tx, query).await.map(Some)
}

async fn count_kinds(tx: &mut ReadTx<'_>, query: Statement) -> Result<MemberKinds> {
    let groups: Vec<MemberGroup> = tx
        .fetch_all("count the rows that match the filter", query)
        .await?;
    Ok(groups
        .into_iter()
        .map(|MemberGroup { kind, span }| (kind, span))
        .collect())
}

/// Reads the members in a window of `limit` ordinals, starting with the first at or after `from`.
/// Returns them with the ordinal to continue from.
pub async fn fetch_member_page(
    tx: &mut ReadTx<'_>,
    operation: Uuid,
    from: i32,
    limit: i64,
) -> Result<(MemberClaim, i32)> {
    let page = statement(PAGE).bind(operation).bind(from).bind(limit);
    let members: Vec<OperationMember> = tx.fetch_all("read the selected items", page).await?;
    let same_table = same_table_prefix(&members, |member| member.work_table.as_deref());
    let next = same_table
        .last()
        .map_or(from, |last| last.ordinal.saturating_add(1));

    Ok((MemberClaim::from_members(same_table), next))
}
