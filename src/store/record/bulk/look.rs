//! What the members of an operation are, while it is planned.

use std::collections::{BTreeMap, HashMap, VecDeque};

use sqlx::FromRow;

use super::{Claim, Member, Members, of_one_table};
use crate::domain::filter::{DeadLetterFilter, WorkFilter};
use crate::domain::signature::{ErrorSignature, normalized, signature};
use crate::domain::tools::instant::Instant;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::read::{ReadTx, Statement, statement};
use crate::store::service::dead_letters::ERROR_TEXT;
use crate::store::service::filters::{self, on_dead_letters, on_work_rows};
use crate::store::service::judged::{self, Admitted};
use crate::store::service::writes::dispositions;

/// How many members an operation has, and of how many streams they are.
#[derive(Clone, Copy, Debug, FromRow)]
pub struct Size {
    /// The members.
    pub members: i64,
    /// Their streams.
    pub streams: i64,
}

/// The size of the operation of the transaction.
///
/// # Errors
/// What the database runs into.
pub async fn size(tx: &mut AuditedTx<'_>) -> Result<Size> {
    let count = statement(sql!("record/bulk/count.sql")).bind(tx.operation_id());
    tx.row("count the members", count).await
}

/// What the members of an operation have in common.
#[derive(Debug, Default)]
pub struct Seen {
    /// By all that they are counted by but their errors.
    pub kinds: Kinds,
    /// By the signature of their error.
    pub signatures: BTreeMap<Option<ErrorSignature>, i64>,
    /// What the errors of each signature say.
    pub errors: BTreeMap<ErrorSignature, String>,
}

/// Members that are alike.
pub type Kinds = HashMap<Kind, Span>;

/// What members are alike in.
#[derive(Clone, Debug, PartialEq, Eq, Hash, FromRow)]
pub struct Kind {
    /// The table, by its name there.
    pub source_table: String,
    /// The number of the reason.
    pub failure_reason: Option<i32>,
    /// The type; of a projection's work row the projection.
    pub message_type: Option<String>,
    // Of dead letters alone.
    #[sqlx(default)]
    pub(super) recovery_status: i32,
    #[sqlx(default)]
    pub(super) disposition: i32,
    #[sqlx(default)]
    pub(super) recovered: bool,
    #[sqlx(default)]
    pub(super) due: bool,
}

/// How many there are, and when they died or were stored.
#[derive(Clone, Copy, Debug, Default, FromRow)]
pub struct Span {
    /// How many.
    pub count: i64,
    /// When the oldest did.
    pub oldest_at: Option<Instant>,
    /// When the newest did.
    pub newest_at: Option<Instant>,
}

impl Span {
    /// More of the same.
    pub fn add(&mut self, more: Self) {
        self.count += more.count;
        self.oldest_at = [self.oldest_at, more.oldest_at].into_iter().flatten().min();
        self.newest_at = self.newest_at.max(more.newest_at);
    }
}

#[derive(FromRow)]
struct MemberSeen {
    #[sqlx(flatten)]
    kind: Kind,
    at: Option<Instant>,
    #[sqlx(default)]
    hash: Option<i64>,
    /// Of dead letters left out where one of the [`BEFORE`] members before has the same one.
    error_text: Option<String>,
}

/// How many hashes of error texts each row is compared with.
const BEFORE: usize = 4;

/// Looks at each member once; `members` says what they are.
///
/// # Errors
/// What the database runs into.
pub async fn seen(tx: &mut AuditedTx<'_>, members: &Members) -> Result<Seen> {
    let look = match members {
        Members::WorkRows(_) | Members::Quarantined(_) | Members::Tails(..) => {
            let any = WorkFilter::default();
            let sql = on_work_rows!(tx.capabilities(), "record/bulk/members_work_rows.sql");
            filters::work_rows(sql, &any, &Admitted::ANY, tx.now())
        }
        _ if !tx.capabilities().dead_letters() => return Ok(Seen::default()),
        _ => statement(sql!("record/bulk/members_dead_letters.sql")),
    };
    let look = look.bind(tx.operation_id()).bind(ERROR_TEXT);
    let mut seen = Seen::default();
    let mut before: VecDeque<(Option<i64>, Option<ErrorSignature>)> = VecDeque::with_capacity(BEFORE);
    tx.each("look at the members", look, |MemberSeen { kind, at, hash, error_text }: MemberSeen| {
        seen.kinds.entry(kind).or_default().add(Span { count: 1, oldest_at: at, newest_at: at });
        let found = match error_text {
            Some(text) => {
                let found = signature(&text);
                if let Some(found) = found {
                    seen.errors.entry(found).or_insert_with(|| normalized(&text));
                }
                found
            }
            None => {
                before.iter().find(|(same, _)| hash.is_some() && *same == hash).and_then(|(_, found)| *found)
            }
        };
        *seen.signatures.entry(found).or_default() += 1;
        before.truncate(BEFORE - 1);
        before.push_front((hash, found));
    })
    .await?;
    Ok(seen)
}

#[derive(FromRow)]
struct Alike {
    #[sqlx(flatten)]
    kind: Kind,
    #[sqlx(flatten)]
    span: Span,
}

/// What would become members, as in [`seen`], for whoever may only look; `None` where that cannot be told without noting them.
///
/// # Errors
/// Schema (7) where the service keeps no dead letters; what the database runs into.
pub async fn kinds_of(tx: &mut ReadTx<'_>, members: &Members) -> Result<Option<Kinds>> {
    let (filter, sweep, finished): (&DeadLetterFilter, Option<&String>, bool) = match members {
        // Of a message that died more than once more than one is counted.
        Members::DeadLetters(filter) | Members::Messages(filter, _) => (filter, None, false),
        Members::Swept(filter, generation) => (filter, Some(generation), false),
        Members::Finished(filter) => (filter, None, true),
        Members::WorkRows(filter) => {
            let admitted = judged::work_rows(tx, filter).await?;
            let sql = on_work_rows!(tx.capabilities(), "record/bulk/look_work_rows.sql");
            return counted(tx, filters::work_rows(sql, filter, &admitted, tx.now())).await.map(Some);
        }
        Members::Ids(_)
        | Members::Purged(_)
        | Members::Quarantined(_)
        | Members::Tails(..)
        | Members::DoneBy { .. } => return Ok(None),
    };
    tx.capabilities().require_dead_letters()?;
    let (admitted, _) = judged::dead_letters(tx, filter, false).await?;
    let look = filters::dead_letters(
        on_dead_letters!("record/bulk/look_dead_letters.sql"),
        filter,
        &admitted,
        filters::Seen::by(tx),
    )
    .bind(sweep.cloned())
    .bind(dispositions::left_by_sweep(tx))
    .bind(finished);
    counted(tx, look).await.map(Some)
}

async fn counted(tx: &mut ReadTx<'_>, look: Statement<'_>) -> Result<Kinds> {
    let alike: Vec<Alike> = tx.rows("count what passes the filter", look).await?;
    Ok(alike.into_iter().map(|Alike { kind, span }| (kind, span)).collect())
}

/// The members of `limit` ordinals from the first one on that is not below `from`, with the ordinal after the last.
///
/// # Errors
/// What the database runs into.
pub async fn page(tx: &mut AuditedTx<'_>, from: i32, limit: i64) -> Result<(Claim, i32)> {
    let page = statement(sql!("record/bulk/page.sql")).bind(tx.operation_id()).bind(from).bind(limit);
    let members: Vec<Member> = tx.rows("look at the members", page).await?;
    let of_one = of_one_table(&members, |member| member.work_table.as_deref());
    let next = of_one.last().map_or(from, |last| last.ordinal.saturating_add(1));
    Ok((Claim::of(of_one), next))
}
