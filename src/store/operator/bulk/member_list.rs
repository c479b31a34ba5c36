//! The members of a change in memory, from which a preview works without writing anything.

use std::collections::BTreeSet;

use serde_json::Value;
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::MemberClaim;
use crate::domain::change::ChangeAction;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};

queries! {
    // The members that remain of a stored operation.
    // $1 operation
    STORED = ["
        SELECT m.ordinal, m.id, m.source_table, m.message_id, m.stream_id
        FROM whizbang_operator.members AS m
        WHERE m.operation_id = $1"];

    // The digest that `keep_to_policy` in our schema would give a plan.
    // $1 action  $2 parameters  $3 the members in order
    DIGEST = ["
        SELECT encode(sha256(convert_to(
            concat_ws(chr(10), $1::text, $2::jsonb::text, array_to_string($3::uuid[], ',')), 'UTF8'
        )), 'hex')"];
}

/// All members of a change, in the order in which they are changed.
#[derive(Debug, Default)]
pub struct MemberList {
    /// Each claim covers one work table, or none.
    pub claims: Vec<MemberClaim>,
    pub stream_count: u64,
    /// The members that follow no other member of their stream.
    pub(super) stream_heads: MemberClaim,
}

/// A row of a selection. `insert_members.sql` lists its columns.
#[derive(FromRow)]
struct SelectedRow {
    ordinal: i32,
    id: Uuid,
    source_table: Option<String>,
    message_id: Option<Uuid>,
    stream_id: Option<Uuid>,
}

struct ListedMember {
    ordinal: i32,
    id: Uuid,
    table: Option<WorkTable>,
    stream_id: Option<Uuid>,
}

impl From<SelectedRow> for ListedMember {
    fn from(row: SelectedRow) -> Self {
        // As in `claim.sql`, a member that is named by its message is a work row.
        let table = row.source_table.filter(|_| row.message_id == Some(row.id));
        Self {
            ordinal: row.ordinal,
            id: row.id,
            table: table.as_deref().and_then(WorkTable::from_wh_name),
            stream_id: row.stream_id,
        }
    }
}

impl MemberList {
    /// Reads the members that remain of a stored operation.
    pub async fn fetch_stored(tx: &mut ReadTx<'_>, operation: Uuid) -> Result<Self> {
        Self::fetch(tx, statement(STORED).bind(operation)).await
    }

    pub(super) async fn fetch(tx: &mut ReadTx<'_>, selection: Statement) -> Result<Self> {
        let mut members: Vec<ListedMember> = Vec::new();
        tx.for_each_row("select the items", selection, |row: SelectedRow| {
            members.push(row.into());
        })
        .await?;
        members.sort_unstable_by_key(|member| member.ordinal);

        let streams: BTreeSet<Uuid> = members
            .iter()
            .filter_map(|member| member.stream_id)
            .collect();
        let claims = members
            .chunk_by(|a, b| a.table == b.table)
            .map(|run| to_claim(run.iter(), run[0].table));
        let heads = members
            .chunk_by(|a, b| a.stream_id.is_some() && a.stream_id == b.stream_id)
            .map(|run| &run[0]);

        Ok(Self {
            claims: claims.collect(),
            stream_count: streams.len() as u64,
            stream_heads: to_claim(heads, None),
        })
    }

    pub fn count(&self) -> u64 {
        self.claims.iter().map(|claim| claim.ids.len() as u64).sum()
    }

    /// Computes the digest of a plan of these members. `canary` has the ordinals that run first.
    pub async fn digest(
        &self,
        tx: &mut ReadTx<'_>,
        action: ChangeAction,
        parameters: Value,
        canary: &[i32],
    ) -> Result<String> {
        let canary = BTreeSet::from_iter(canary);
        let mut members: Vec<(&i32, &Uuid)> = self
            .claims
            .iter()
            .flat_map(|claim| claim.ordinals.iter().zip(&claim.ids))
            .collect();
        members.sort_by_key(|(ordinal, _)| !canary.contains(ordinal));
        let ids: Vec<Uuid> = members.into_iter().map(|(_, id)| *id).collect();

        let query = statement(DIGEST)
            .bind(action.name())
            .bind(Json(parameters))
            .bind(ids);
        let (digest,) = tx.fetch_one("compute the plan's digest", query).await?;
        Ok(digest)
    }
}

fn to_claim<'a>(
    members: impl Iterator<Item = &'a ListedMember>,
    table: Option<WorkTable>,
) -> MemberClaim {
    let (ordinals, ids) = members.map(|member| (member.ordinal, member.id)).unzip();
    MemberClaim {
        ordinals,
        ids,
        table,
    }
}
