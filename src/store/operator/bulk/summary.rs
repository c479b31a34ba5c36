//! Counts and summarises the members of an operation during planning.

use std::collections::{BTreeMap, HashMap, VecDeque};

use sqlx::FromRow;

use super::members::MatchingLetters;
use super::{Claim, Member, Members, of_one_table};
use crate::base::instant::Instant;
use crate::domain::filter::{DeadLetterFilter, WorkFilter};
use crate::domain::signature::{ErrorSignature, normalized, signature};
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::dead_letters::ERROR_TEXT;
use crate::store::service::filters;
use crate::store::service::filters::verdict_filter::Admitted;
use crate::store::service::fragments::{MATCHING, PASSING, on_work_rows};
use crate::store::service::writes::dispositions;

queries! {
    // Counts an operation's members and their streams.
    // $1 operation
    COUNT = ["
        SELECT count(*) AS members, count(DISTINCT m.stream_id) AS streams FROM whizbang_operator.members AS m WHERE m.operation_id = $1"];

    // Like members_dead_letters.sql, for one work table. Every row has its error, because tables
    // may be interleaved. $18 operation  $19 length of the error text
    MEMBERS_WORK_ROWS = on_work_rows("
        SELECT p.source_table, p.failure_reason, coalesce(p.message_type, p.perspective_name) AS message_type, p.created_at AS at,
               CASE WHEN octet_length(p.error) > $19 THEN left(p.error, $19) ELSE p.error END AS error_text
        FROM whizbang_operator.members AS m
        JOIN passing AS p ON p.message_id = m.id AND p.source_table = m.source_table
        WHERE m.operation_id = $18");

    MEMBERS_DEAD_LETTERS = [include_str!("summary/members_dead_letters.sql")], needs: ["wh_dead_letters"];

    // Like look_dead_letters.sql, for one work table.
    LOOK_WORK_ROWS = on_work_rows(concat!("
        SELECT p.source_table, p.failure_reason, coalesce(p.message_type, p.perspective_name) AS message_type,
               count(*) AS count, min(p.created_at) AS oldest_at, max(p.created_at) AS newest_at
        FROM passing AS p
        WHERE ", include_str!("work_row_no_op.sql"), " IS NULL
        GROUP BY 1, 2, 3"));

    LOOK_DEAD_LETTERS = [PASSING, MATCHING, include_str!("summary/look_dead_letters.sql")], needs: ["wh_dead_letters"];
    PAGE = [include_str!("summary/page.sql")];
}

#[derive(Clone, Copy, Debug, FromRow)]
pub struct Size {
    pub members: i64,
    pub streams: i64,
}

pub async fn size(tx: &mut AuditedTx<'_>) -> Result<Size> {
    let count = statement(COUNT).bind(tx.operation_id());
    tx.row("count the selected items", count).await
}

/// A breakdown of an operation's members.
#[derive(Debug, Default)]
pub struct MemberSummary {
    /// Counts by everything except the error.
    pub kinds: Kinds,
    /// Counts by error signature.
    pub signatures: BTreeMap<Option<ErrorSignature>, i64>,
    /// The normalized error text of each signature.
    pub errors: BTreeMap<ErrorSignature, String>,
}

/// Member counts by kind.
pub type Kinds = HashMap<Kind, Span>;

/// The attributes by which members are grouped.
#[derive(Clone, Debug, PartialEq, Eq, Hash, FromRow)]
pub struct Kind {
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

/// The size of a group, and the time range in which its members died or were stored.
#[derive(Clone, Copy, Debug, Default, FromRow)]
pub struct Span {
    pub count: i64,
    pub oldest_at: Option<Instant>,
    pub newest_at: Option<Instant>,
}

impl Span {
    pub fn add(&mut self, more: Self) {
        self.count += more.count;
        self.oldest_at = [self.oldest_at, more.oldest_at].into_iter().flatten().min();
        self.newest_at = self.newest_at.max(more.newest_at);
    }
}

#[derive(FromRow)]
struct MemberRow {
    #[sqlx(flatten)]
    kind: Kind,
    at: Option<Instant>,
    #[sqlx(default)]
    hash: Option<i64>,
    /// This is `None` for a dead letter if one of the previous [`RECENT_ERRORS`] members has the
    /// same text.
    error_text: Option<String>,
}

/// How many hashes of error texts each row is compared with.
const RECENT_ERRORS: usize = 4;

/// Summarises the stored members in one pass. `members` tells whether they are work rows or dead
/// letters.
pub async fn seen(tx: &mut AuditedTx<'_>, members: &Members) -> Result<MemberSummary> {
    let look = match members {
        Members::WorkRows(_) | Members::Quarantined(_) | Members::Tails(..) => {
            let any = WorkFilter::default();
            let sql = MEMBERS_WORK_ROWS;
            filters::work_rows(sql, &any, &Admitted::ANY, tx.now())
        }
        _ if !tx.capabilities().dead_letters() => return Ok(MemberSummary::default()),
        _ => statement(MEMBERS_DEAD_LETTERS),
    };
    let look = look.bind(tx.operation_id()).bind(ERROR_TEXT);
    let mut seen = MemberSummary::default();
    let mut before: VecDeque<(Option<i64>, Option<ErrorSignature>)> =
        VecDeque::with_capacity(RECENT_ERRORS);
    tx.each(
        "read the selected items",
        look,
        |MemberRow {
             kind,
             at,
             hash,
             error_text,
         }: MemberRow| {
            seen.kinds.entry(kind).or_default().add(Span {
                count: 1,
                oldest_at: at,
                newest_at: at,
            });

            let found = match error_text {
                Some(text) => {
                    let found = signature(&text);
                    if let Some(found) = found {
                        seen.errors
                            .entry(found)
                            .or_insert_with(|| normalized(&text));
                    }
                    found
                }
                None => before
                    .iter()
                    .find(|(same, _)| hash.is_some() && *same == hash)
                    .and_then(|(_, found)| *found),
            };
            *seen.signatures.entry(found).or_default() += 1;
            before.truncate(RECENT_ERRORS - 1);

            before.push_front((hash, found));
        },
    )
    .await?;

    Ok(seen)
}

#[derive(FromRow)]
struct MemberGroup {
    #[sqlx(flatten)]
    kind: Kind,
    #[sqlx(flatten)]
    span: Span,
}

/// A read-only version of [`seen`] that counts what would be selected. Returns `None` if the
/// members can only be counted after they are stored.
pub async fn kinds_of(tx: &mut ReadTx<'_>, members: &Members) -> Result<Option<Kinds>> {
    let all_of = |filter: &DeadLetterFilter| MatchingLetters::new(filter.clone());
    let (letters, sweep, finished) = match members {
        Members::DeadLetters(letters) => (letters.as_ref().clone(), None, false),
        Members::Swept(filter, generation) => (all_of(filter), Some(generation), false),
        Members::Finished(filter) => (all_of(filter), None, true),
        Members::WorkRows(rows) => {
            let look = rows.bind(tx, LOOK_WORK_ROWS).await?;
            return counted(tx, look).await.map(Some);
        }
        Members::Ids(_)
        | Members::Purged(_)
        | Members::Quarantined(_)
        | Members::Tails(..)
        | Members::DoneBy { .. } => return Ok(None),
    };

    let look = letters
        .bind(tx, LOOK_DEAD_LETTERS)
        .await?
        .bind(sweep.cloned())
        .bind(dispositions::left_by_sweep(tx))
        .bind(finished);
    counted(tx, look).await.map(Some)
}

async fn counted(tx: &mut ReadTx<'_>, look: Statement) -> Result<Kinds> {
    let groups: Vec<MemberGroup> = tx
        .rows("count the rows that match the filter", look)
        .await?;
    Ok(groups
        .into_iter()
        .map(|MemberGroup { kind, span }| (kind, span))
        .collect())
}

/// Returns a window of `limit` ordinals, starting with the first member at or after `from`, and the
/// ordinal to continue from.
pub async fn page(tx: &mut AuditedTx<'_>, from: i32, limit: i64) -> Result<(Claim, i32)> {
    let page = statement(PAGE)
        .bind(tx.operation_id())
        .bind(from)
        .bind(limit);
    let members: Vec<Member> = tx.rows("read the selected items", page).await?;
    let of_one = of_one_table(&members, |member| member.work_table.as_deref());
    let next = of_one
        .last()
        .map_or(from, |last| last.ordinal.saturating_add(1));

    Ok((Claim::of(of_one), next))
}
