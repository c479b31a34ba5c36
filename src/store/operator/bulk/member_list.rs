//! The members of a change in memory, from which a preview works without writing anything.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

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
    STORED = ["
        SELECT m.ordinal, m.id, m.source_table, m.message_id, m.stream_id
        FROM whizbang_operator.members AS m
        WHERE m.operation_id = $operation"];

    // The digest that `keep_to_policy` in our schema would give a plan.
    DIGEST = ["
        SELECT encode(sha256(convert_to(
            concat_ws(chr(10), $action::text, $parameters::jsonb::text,
                      array_to_string($members::uuid[], ',')), 'UTF8'
        )), 'hex')"];
}

/// How many members a sample has.
const SAMPLE_SIZE: usize = 2_000;
/// A sample takes this many members of a stream together.
const STREAM_PIECE_SIZE: usize = 20;
/// Longer streams are of no consequence to an estimate if they have less than this share of the
/// members.
const NEGLIGIBLE_PERCENT: usize = 5;

/// All members of a change, in the order in which they are changed.
#[derive(Debug, Default)]
pub struct MemberList {
    /// Each claim covers one work table, or none.
    pub claims: Vec<MemberClaim>,
    pub stream_count: u64,
    /// The members that follow no other member of their stream.
    pub(super) stream_heads: MemberClaim,
    /// Members that represent all others, in the same order. There are none if the change is small.
    pub sample: Vec<MemberClaim>,
    /// Whether many members belong to streams of which the sample has only the beginning.
    pub has_long_streams: bool,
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
        Self::fetch(tx, statement(STORED).param("operation", operation)).await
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
        let runs = members.chunk_by(|a, b| a.stream_id.is_some() && a.stream_id == b.stream_id);
        let heads = runs.clone().map(|run| &run[0]);
        let in_long_streams: usize = runs
            .map(<[_]>::len)
            .filter(|&length| length > STREAM_PIECE_SIZE)
            .sum();

        Ok(Self {
            claims: to_claims(&Vec::from_iter(&members)),
            stream_count: streams.len() as u64,
            stream_heads: to_claim(heads, None),
            sample: to_claims(&draw_sample(&members)),
            has_long_streams: in_long_streams * 100 > members.len() * NEGLIGIBLE_PERCENT,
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
            .param("action", action.name())
            .param("parameters", Json(parameters))
            .param("members", ids);
        let (digest,) = tx.fetch_one("compute the plan's digest", query).await?;
        Ok(digest)
    }
}

/// Draws a sample at random, but always the same one.
///
/// A member's outcome depends on those before it in its stream. So a short stream is drawn whole or
/// not at all, and a long one contributes its share from its beginning.
fn draw_sample(members: &[ListedMember]) -> Vec<&ListedMember> {
    if members.len() <= SAMPLE_SIZE {
        return Vec::new();
    }

    let mut streams: BTreeMap<Uuid, Vec<&ListedMember>> = BTreeMap::new();
    for member in members {
        let stream = member.stream_id.unwrap_or(member.id);
        streams.entry(stream).or_default().push(member);
    }

    let mut pieces = Vec::new();
    for (stream, members) in &streams {
        let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(stream);
        let spacing = u64::MAX / members.len().div_ceil(STREAM_PIECE_SIZE) as u64;
        for (index, piece) in (0..).zip(members.chunks(STREAM_PIECE_SIZE)) {
            pieces.push((index * spacing + hash % spacing, piece));
        }
    }

    pieces.sort_by_key(|(position, _)| *position);
    let shuffled = pieces.into_iter().flat_map(|(_, piece)| piece);
    let mut sample: Vec<&ListedMember> = shuffled.take(SAMPLE_SIZE).copied().collect();
    sample.sort_by_key(|member| member.ordinal);
    sample
}

fn to_claims(members: &[&ListedMember]) -> Vec<MemberClaim> {
    let runs = members.chunk_by(|a, b| a.table == b.table);
    runs.map(|run| to_claim(run.iter().copied(), run[0].table))
        .collect()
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

#[cfg(test)]
mod tests {
    use super::*;

    /// One stream of 5,000 members, followed by 1,250 streams of four.
    fn members() -> Vec<ListedMember> {
        let member = |n: u16| ListedMember {
            ordinal: n.into(),
            id: Uuid::from_u128(n.into()),
            table: None,
            stream_id: Some(Uuid::from_u128(if n < 5_000 { 0 } else { n / 4 }.into())),
        };
        (0..10_000).map(member).collect()
    }

    #[test]
    fn a_sample_represents_long_and_short_streams_from_first_to_last() {
        let members = members();
        let sample = draw_sample(&members);
        let share = |ordinals: std::ops::Range<i32>| {
            let within = sample.iter().filter(|m| ordinals.contains(&m.ordinal));
            within.count() as f64 / sample.len() as f64
        };

        assert!((share(0..5_000) - 0.5).abs() < 0.05);
        assert!((share(7_500..10_000) - 0.25).abs() < 0.05);
    }

    #[test]
    fn a_sample_has_the_predecessors_of_each_of_its_members() {
        let members = members();
        let sample = draw_sample(&members);
        let ordinals: BTreeSet<i32> = sample.iter().map(|member| member.ordinal).collect();

        for (before, after) in members.iter().zip(&members[1..]) {
            if before.stream_id == after.stream_id && ordinals.contains(&after.ordinal) {
                assert!(ordinals.contains(&before.ordinal), "{}", before.ordinal);
            }
        }
    }
}
