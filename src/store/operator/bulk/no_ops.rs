//! Counts the rows that match a filter but are left out of a change, because it would do nothing to
//! them or because someone has postponed them.

use std::cmp::Reverse;

use sqlx::FromRow;
use uuid::Uuid;

use super::MemberSelection;
use super::members::MatchingDeadLetters;
use super::spared::TAILS;
use crate::domain::no_op::NoOpCounts;
use crate::domain::postponement::{PostponedMatches, PostponementKind};
use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::service::filters::verdict_filter::AdmittedRows;
use crate::store::service::fragments::{FILTERED_DEAD_LETTERS, MATCHING, around_work_rows};

queries! {
    DEAD_LETTERS = [FILTERED_DEAD_LETTERS, MATCHING, "
        SELECT d.no_op, d.spared_kind AS kind, d.spared_actor AS actor,
               d.is_spared_own AS is_own, count(*)
        FROM matching AS d
        WHERE d.no_op IS NOT NULL OR d.spared_kind IS NOT NULL
        GROUP BY 1, 2, 3, 4"],
        needs: ["wh_dead_letters"];

    HANDED_OVER = [FILTERED_DEAD_LETTERS, MATCHING, "
        SELECT d.dead_letter_id AS id FROM matching AS d WHERE d.no_op = 'handed-over'"],
        needs: ["wh_dead_letters"];

    FOLLOWERS = [TAILS, "
        SELECT NULL::text AS no_op, s.kind, s.actor, s.is_own, count(*)
        FROM spared AS s
        GROUP BY s.kind, s.actor, s.is_own"];

    WORK_ROWS = around_work_rows(
        "SELECT no_op, kind, actor, is_own, count(*) FROM (",
        concat!("
            SELECT state.no_op, spared.*
            FROM passing AS p
            CROSS JOIN LATERAL (SELECT ", include_str!("work_row_no_op.sql"), " OFFSET 0) AS state (no_op)
            LEFT JOIN LATERAL (", include_str!("spared_row.sql"), ") AS spared ON state.no_op IS NULL
            WHERE state.no_op IS NOT NULL OR spared.kind IS NOT NULL"),
        ") AS left_out GROUP BY 1, 2, 3, 4",
    );
}

/// Matches that are left out for the same reason: a state, or else a postponement.
#[derive(FromRow)]
struct LeftOutGroup {
    no_op: Option<String>,
    kind: Option<String>,
    actor: Option<String>,
    is_own: Option<bool>,
    count: i64,
}

pub async fn count_no_ops(
    tx: &mut ReadTx<'_>,
    members: &MemberSelection,
    admitted: &AdmittedRows,
) -> Result<NoOpCounts> {
    let query = match members {
        MemberSelection::DeadLetters(matching) => matching.bind(tx, DEAD_LETTERS, admitted),
        MemberSelection::WorkRows(rows) => rows.bind(tx, WORK_ROWS, admitted),
        MemberSelection::WithFollowers(tails) => tails.bind(tx, FOLLOWERS),
        _ => return Ok(NoOpCounts::default()),
    };
    let mut groups: Vec<LeftOutGroup> = tx
        .fetch_all("count the matches that are left out", query)
        .await?;
    groups.sort_by_key(|group| {
        (
            Reverse(group.count),
            group.kind.clone(),
            group.actor.clone(),
        )
    });

    let states = members.no_ops().iter().filter_map(|&state| {
        let mut groups = groups.iter();
        let group = groups.find(|group| group.no_op.as_deref() == Some(state.name()))?;
        Some((state, group.count.unsigned_abs()))
    });
    let postponed = groups.iter().filter_map(|group| {
        Some(PostponedMatches {
            kind: group.kind.as_deref()?.parse::<PostponementKind>().ok()?,
            actor: group.actor.clone(),
            is_own: group.is_own == Some(true),
            count: group.count.unsigned_abs(),
        })
    });

    Ok(NoOpCounts {
        by_state: states.collect(),
        postponed: postponed.collect(),
        are_followers: matches!(members, MemberSelection::WithFollowers(_)),
    })
}

/// Finds the matches that are left out because they wait for the service to requeue them.
pub async fn find_handed_over(
    tx: &mut ReadTx<'_>,
    matching: &MatchingDeadLetters,
    admitted: &AdmittedRows,
) -> Result<Vec<Uuid>> {
    let query = matching.bind(tx, HANDED_OVER, admitted);
    tx.fetch_ids("find the matches that were handed over", query)
        .await
}
