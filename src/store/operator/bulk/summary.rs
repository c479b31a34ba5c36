//! Counts and summarises the members of an operation, for its preview.

use std::collections::{BTreeMap, HashMap, VecDeque};

use sqlx::FromRow;

use super::MemberList;
use crate::base::instant::Instant;
use crate::domain::error_text::headline;
use crate::domain::filter::WorkFilter;
use crate::domain::signature::{ErrorSignature, signature};
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::filters;
use crate::store::service::filters::verdict_filter::AdmittedCases;
use crate::store::service::fragments::on_work_rows;

queries! {
    MEMBERS_DEAD_LETTERS = [include_str!("summary/members_dead_letters.sql")],
        needs: ["wh_dead_letters"];

    // Like `MEMBERS_DEAD_LETTERS`, for work rows. Every row has its error.
    // $18 ids
    MEMBERS_WORK_ROWS = on_work_rows("
        SELECT p.source_table, p.failure_reason,
               coalesce(p.message_type, p.perspective_name) AS message_type, p.created_at AS at,
               error_start(p.error) AS error_text
        FROM passing AS p
        WHERE p.message_id = ANY ($18::uuid[])");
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
#[derive(Clone, Copy, Debug, Default)]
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

/// Reads each member once, and counts them.
pub async fn summarize(tx: &mut ReadTx<'_>, members: &MemberList) -> Result<MemberSummary> {
    let mut builder = MemberSummaryBuilder::default();
    for claim in &members.claims {
        let query = match claim.table {
            Some(table) => {
                let filter = WorkFilter {
                    tables: vec![table],
                    ..WorkFilter::default()
                };
                filters::bind_work_filter(MEMBERS_WORK_ROWS, &filter, &AdmittedCases::ANY, tx.now())
            }
            None if tx.capabilities().has_dead_letters() => statement(MEMBERS_DEAD_LETTERS),
            None => continue,
        };

        let query = query.bind(claim.ids.clone());
        tx.for_each_row("read the selected items", query, |row| builder.add(row))
            .await?;
    }
    Ok(builder.summary)
}
