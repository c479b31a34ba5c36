//! Counts and summarises the members of an operation, for its preview.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap, VecDeque};

use sqlx::FromRow;
use uuid::Uuid;

use super::MemberList;
use crate::base::instant::Instant;
use crate::domain::change::ItemRow;
use crate::domain::filter::WorkFilter;
use crate::domain::recorded::Recorded;
use crate::domain::signature::{ErrorSignature, SignatureCache};
use crate::domain::tables::{SourceTable, WorkTable};
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;
use crate::store::service::filters;
use crate::store::service::filters::verdict_filter::AdmittedRows;
use crate::store::service::fragments::on_work_rows;

queries! {
    MEMBERS_DEAD_LETTERS = [include_str!("summary/members_dead_letters.sql")],
        needs: ["wh_dead_letters"];

    // Like `MEMBERS_DEAD_LETTERS`, for work rows. Every row has its error.
    MEMBERS_WORK_ROWS = on_work_rows("
        SELECT p.message_id AS id, p.source_table, p.failure_reason,
               coalesce(p.message_type, p.perspective_name) AS message_type, p.created_at AS at,
               error_start(p.error) AS error_text
        FROM passing AS p
        WHERE p.message_id = ANY ($ids::uuid[])");
}

/// A breakdown of an operation's members.
#[derive(Debug, Default)]
pub struct MemberSummary {
    /// Counts by everything except the error.
    pub kinds: MemberKinds,
    /// Counts by error signature.
    pub signatures: BTreeMap<Option<ErrorSignature>, i64>,
}

/// Member counts by kind.
pub type MemberKinds = HashMap<MemberKind, GroupSpan>;

/// The attributes by which members are grouped.
#[derive(Clone, Debug, PartialEq, Eq, Hash, FromRow)]
pub struct MemberKind {
    pub source_table: Recorded<SourceTable>,
    /// The service's numeric reason code.
    pub failure_reason: Option<i32>,
    /// The message type, or the projection's name for a projection work row.
    pub message_type: Option<String>,
    // The remaining fields apply only to dead letters.
    #[sqlx(default)]
    pub(super) next_recovery: String,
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
    id: Uuid,
    #[sqlx(flatten)]
    kind: MemberKind,
    #[sqlx(default)]
    perspective_name: Option<String>,
    at: Option<Instant>,
    #[sqlx(default)]
    hash: Option<i64>,
    /// This is `None` for a dead letter if one of the previous [`RECENT_ERRORS`] members has the
    /// same text.
    error_text: Option<String>,
}

/// How many hashes of error texts each row is compared with.
const RECENT_ERRORS: usize = 4;

/// Computes the signatures of rows in the order of their query.
#[derive(Default)]
struct MemberSignatures {
    cache: SignatureCache,
    /// The error hashes of the last few rows, with their signatures, latest first.
    recent: VecDeque<(Option<i64>, Option<ErrorSignature>)>,
}

impl MemberSignatures {
    fn next(&mut self, row: &MemberRow) -> Option<ErrorSignature> {
        let signature = match &row.error_text {
            Some(text) => self.cache.get(Some(text)),
            None => self
                .recent
                .iter()
                .find(|(hash, _)| hash.is_some() && *hash == row.hash)
                .and_then(|&(_, signature)| signature),
        };

        self.recent.truncate(RECENT_ERRORS - 1);
        self.recent.push_front((row.hash, signature));
        signature
    }
}

/// Reads each member once, and counts them.
pub async fn summarize(tx: &mut ReadTx<'_>, members: &MemberList) -> Result<MemberSummary> {
    let mut summary = MemberSummary::default();
    for claim in &members.claims {
        for_each_member(tx, claim.table, claim.ids.clone(), |row, signature| {
            let span = GroupSpan {
                count: 1,
                oldest_at: row.at,
                newest_at: row.at,
            };
            summary.kinds.entry(row.kind).or_default().add(span);
            *summary.signatures.entry(signature).or_default() += 1;
        })
        .await?;
    }
    Ok(summary)
}

/// Groups rows by their type and error, the largest group first.
pub async fn group_alike(tx: &mut ReadTx<'_>, rows: &[ItemRow]) -> Result<Vec<Vec<ItemRow>>> {
    let mut groups: BTreeMap<_, Vec<ItemRow>> = BTreeMap::new();
    for (table, ids) in ItemRow::by_table(rows) {
        for_each_member(tx, table, ids, |row, signature| {
            let name = row.perspective_name.or(row.kind.message_type);
            let group = groups.entry((name, signature)).or_default();
            group.push(ItemRow { table, id: row.id });
        })
        .await?;
    }

    let mut groups = Vec::from_iter(groups.into_values());
    groups.sort_by_key(|group| Reverse(group.len()));
    Ok(groups)
}

/// Reads rows of a work table, or else dead letters.
async fn for_each_member(
    tx: &mut ReadTx<'_>,
    table: Option<WorkTable>,
    ids: Vec<Uuid>,
    mut visit: impl FnMut(MemberRow, Option<ErrorSignature>),
) -> Result<()> {
    let query = match table {
        Some(table) => {
            let filter = WorkFilter {
                tables: vec![table],
                ..WorkFilter::default()
            };
            filters::bind_work_filter(MEMBERS_WORK_ROWS, &filter, &AdmittedRows::ANY, tx.now())
        }
        None => statement(MEMBERS_DEAD_LETTERS),
    };

    let mut signatures = MemberSignatures::default();
    tx.for_each_row(
        "read the selected items",
        query.param("ids", ids),
        |row: MemberRow| {
            let signature = signatures.next(&row);
            visit(row, signature);
        },
    )
    .await?;
    Ok(())
}
