//! Keeps a change from stopping the streams that it is not about.
//!
//! After every change to a queue, the followers in its streams are [set aside or brought
//! back](crate::domain::claim_window), as the rows ahead of them now require. No verb has to know
//! about that, and the followers are not items of the change.

use std::collections::BTreeMap;

use uuid::Uuid;

use crate::base::sentences::Sentences;
use crate::domain::audit_record::SharedFields;
use crate::domain::change::{ChangeAction, ItemOutcome, ItemResult};
use crate::domain::claim_window::{ANNOUNCEMENT, CROWDED_FROM, MovedFollowers};
use crate::domain::objection::Warning;
use crate::domain::tables::WorkTable;
use crate::error::Result;
use crate::store::AuditedTx;
use crate::store::service::work_rows::claim_window;
use crate::store::service::writes::set_aside::{self, Follower};
use crate::store::service::writes::wakeups;

/// Moves the followers in the streams of the changed items, and says so in the first outcome of
/// each stream.
pub(super) async fn settle(tx: &mut AuditedTx<'_>, outcomes: &mut [ItemOutcome]) -> Result<()> {
    for table in WorkTable::ALL {
        let mut changed = Vec::new();
        let mut first_outcomes: BTreeMap<Uuid, &mut ItemOutcome> = BTreeMap::new();
        for outcome in &mut *outcomes {
            if let Some(target) = &outcome.target
                && let Some(stream) = target.stream_id
                && outcome.result == ItemResult::Done
                && target.source_table == table.name()
            {
                changed.push(target.message_id);
                first_outcomes.entry(stream).or_insert(outcome);
            }
        }

        if !changed.is_empty() && tx.capabilities().has_claim_window(table) {
            settle_in_table(tx, table, &changed, first_outcomes).await?;
        }
    }
    Ok(())
}

async fn settle_in_table(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    changed: &[Uuid],
    mut first_outcomes: BTreeMap<Uuid, &mut ItemOutcome>,
) -> Result<()> {
    let streams: Vec<Uuid> = first_outcomes.keys().copied().collect();
    let followers = set_aside::find_followers(tx, table, &streams, changed).await?;
    let (aside, mut due): (Vec<Follower>, Vec<Follower>) =
        followers.into_iter().partition(|row| row.is_set_aside);
    if tx.action() != ChangeAction::SetAside && !is_crowded(tx, table, due.len()).await? {
        due.clear();
    }

    let mut moved: BTreeMap<Uuid, MovedFollowers> = BTreeMap::new();
    for row in aside.iter().filter(|row| row.until.is_none()) {
        moved.entry(row.stream_id).or_default().returned += 1;
    }

    // A trial only counts, because a worker would skip the rows that it locked.
    let mut set_aside_in: Vec<Uuid> = due.iter().map(|row| row.stream_id).collect();
    if !tx.is_dry_run() {
        set_aside::reschedule(tx, table, &aside).await?;
        if !moved.is_empty() {
            let resumed: Vec<Option<Uuid>> = moved.keys().copied().map(Some).collect();
            wakeups::wake_for_work(tx, table, &resumed).await?;
        }
        set_aside_in = try_to_set_aside(tx, table, &due).await?;
    }

    for stream in set_aside_in {
        moved.entry(stream).or_default().set_aside += 1;
    }
    let mut due_counts: BTreeMap<Uuid, u64> = BTreeMap::new();
    for row in &due {
        *due_counts.entry(row.stream_id).or_default() += 1;
    }

    for (stream, outcome) in &mut first_outcomes {
        let moved = moved.get(stream).copied().unwrap_or_default();
        record(outcome, moved);
        if due_counts
            .get(stream)
            .is_some_and(|&count| count > moved.set_aside)
        {
            outcome.warnings.push(Warning::new(
                "Some messages of its stream could not be set aside, and may stop other streams.",
                "Some messages of their streams could not be set aside, and may stop other streams.",
            ));
        }
    }
    Ok(())
}

/// Whether `follower_count` followers should be set aside. It is safer to do that needlessly than
/// to leave the queue stopped, so a count that takes too long means yes.
async fn is_crowded(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    follower_count: usize,
) -> Result<bool> {
    Ok(match i64::try_from(follower_count) {
        Ok(0) => false,
        Ok(..CROWDED_FROM) => claim_window::count_blocked(tx, table)
            .await?
            .is_none_or(|blocked| blocked >= CROWDED_FROM),
        _ => true,
    })
}

/// Returns the stream of each row that was set aside. If the server refuses, the change goes on
/// without that, because the message that it parks may be dangerous.
async fn try_to_set_aside(
    tx: &mut AuditedTx<'_>,
    table: WorkTable,
    followers: &[Follower],
) -> Result<Vec<Uuid>> {
    if followers.is_empty() {
        return Ok(Vec::new());
    }
    let write = async |tx: &mut AuditedTx<'_>| set_aside::set_aside(tx, table, followers).await;
    Ok(tx.try_in_savepoint(write).await?.unwrap_or_default())
}

fn record(outcome: &mut ItemOutcome, moved: MovedFollowers) {
    if moved == MovedFollowers::default() && !outcome.message.contains(ANNOUNCEMENT) {
        return;
    }

    let planned = Sentences::split(&outcome.message);
    let mut message: Sentences = planned
        .iter()
        .filter(|&text| text != ANNOUNCEMENT)
        .collect();
    message.extend(moved.describe());
    outcome.message = message.to_string();

    let fields = SharedFields {
        followers_set_aside: Some(moved.set_aside).filter(|&count| count > 0),
        followers_returned: Some(moved.returned).filter(|&count| count > 0),
        ..SharedFields::default()
    };
    fields.add_to(&mut outcome.after);
}
