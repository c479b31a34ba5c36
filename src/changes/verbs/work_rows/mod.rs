//! Code shared by the verbs that change work rows: finding and locking the rows, common guards, and
//! changing schedules.

pub mod attempt_limit;
pub mod followers;
pub mod park;
pub mod promote;
pub mod release_lease;
mod reschedule;
pub mod retention;
pub mod retry;
pub mod unpark;

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};

use clap::Args;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

pub use self::reschedule::reschedule;
use crate::base::instant::Instant;
use crate::base::sentences::Sentences;
use crate::changes::verbs::work_rows::followers::StreamQueues;
use crate::changes::{ItemSubject, Locks};
use crate::domain::change::{ChangeAction, ItemTarget, Objection, PlannedItem};
use crate::domain::other_id::{OtherId, not_found_message};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::flags::recorded::{self, overrides};
use crate::invocation::suggest::command;
use crate::store::service::dead_letters::{self, LetterMatches};
use crate::store::service::health::instances;
use crate::store::service::messages::other_ids;
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::service::work_rows;
use crate::store::service::work_rows::parks;
use crate::store::service::writes::wakeups::WokenInstances;
use crate::store::{AuditedTx, DecodedRow, ReadTx};

/// The hint for a time in the past.
pub const RETRY_NOW_HINT: &str = "to run a message now, use `retry` without a time";
/// The hint for a plan whose time passed before it was applied.
pub const REPLAN_HINT: &str = "cancel the operation and plan it again";
pub const BREAK_AT_MOST_ONCE: &str = "--break-at-most-once";

overrides! {
    // Overrides for the guards on work rows.
    #[command(next_help_heading = "Guards")]
    pub struct WorkRowOverrides {
        /// Also messages that a live instance is working on; what it reports may overwrite the
        /// change
        steal = "steal",
        /// Also scheduled messages that must run only once; they may run twice
        break_at_most_once = "break-at-most-once",
    }
}

// Flags of every verb on work rows.
#[derive(Args, Clone, Debug, Default)]
pub struct WorkRowGuardArgs {
    /// The table to use if an id is in two tables: the selection's `--table`, or the table that
    /// holds a chunk's rows
    #[arg(skip)]
    table: Cell<Option<WorkTable>>,
    #[command(flatten)]
    flags: WorkRowOverrides,
}

#[derive(Deserialize, Serialize)]
struct GuardOptions {
    table: Option<WorkTable>,
}

impl WorkRowGuardArgs {
    /// Restricts later lookups to this table. `None` keeps the current restriction.
    pub fn restrict_to(&self, table: Option<WorkTable>) {
        if table.is_some() {
            self.table.set(table);
        }
    }

    pub fn table(&self) -> Option<WorkTable> {
        self.table.get()
    }

    /// Rebuilds the guards from the parameters of a planned operation.
    pub fn from_recorded(parameters: &Value) -> Result<Self> {
        let GuardOptions { table } = recorded::parse_options(parameters)?;
        Ok(Self {
            table: Cell::new(table),
            flags: WorkRowOverrides::from_recorded(parameters),
        })
    }

    pub fn parameters(&self) -> Value {
        json!(GuardOptions {
            table: self.table()
        })
    }

    pub fn override_flags(&self) -> Vec<&'static str> {
        self.flags.override_flags()
    }
}

/// Describes each planned row for display, by its requested id.
pub fn subjects(planned: &[PlannedItem<WorkRow>]) -> BTreeMap<Uuid, ItemSubject> {
    planned
        .iter()
        .filter_map(|item| {
            Some((
                item.requested_id,
                ItemSubject::from_work_row(item.facts.as_ref()?),
            ))
        })
        .collect()
}

/// The rows of each id. An id can be in two tables.
type RowsById = BTreeMap<Uuid, Vec<(WorkTable, DecodedRow<WorkRow>)>>;

async fn fetch_rows(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    guards: &WorkRowGuardArgs,
) -> Result<RowsById> {
    let mut rows_by_id = RowsById::new();
    for (key, row) in work_rows::fetch_by_id(tx, ids).await? {
        if guards.table().is_none_or(|table| table == key.table) {
            rows_by_id
                .entry(key.message_id)
                .or_default()
                .push((key.table, row));
        }
    }
    Ok(rows_by_id)
}

/// Finds the same rows as [`find`] in one statement, for locking. The objections are incomplete.
pub async fn locate(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    guards: &WorkRowGuardArgs,
) -> Result<Vec<PlannedItem<WorkRow>>> {
    let mut rows_by_id = fetch_rows(tx, ids, guards).await?;
    let live_instances = BTreeSet::new();
    let now = tx.now();
    Ok(ids
        .iter()
        .map(|&id| {
            plan_row(
                id,
                rows_by_id.remove(&id).unwrap_or_default(),
                &live_instances,
                now,
            )
        })
        .collect())
}

/// Finds the work rows with these ids, and adds the objections that all verbs share: the row is
/// processed, or leased by a live instance. An id that is in two tables needs `--table`.
pub async fn find(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    guards: &WorkRowGuardArgs,
    action: ChangeAction,
) -> Result<Vec<PlannedItem<WorkRow>>> {
    tx.prefetch(vec![work_rows::by_id_query(ids), instances::list_query(tx)])
        .await;
    let mut rows_by_id = fetch_rows(tx, ids, guards).await?;

    let missing: Vec<Uuid> = ids
        .iter()
        .copied()
        .filter(|id| !rows_by_id.contains_key(id))
        .collect();
    let dead_letter_matches = if missing.is_empty() || !tx.capabilities().has_dead_letters() {
        BTreeMap::new()
    } else {
        dead_letters::resolve_ids(tx, &missing).await?
    };
    let unmatched: Vec<Uuid> = missing
        .into_iter()
        .filter(|id| !dead_letter_matches.contains_key(id))
        .collect();
    let other_matches = other_ids::find(tx, &unmatched).await?;
    let live_instances = instances::fetch_live_ids(tx).await?;

    let mut planned = Vec::with_capacity(ids.len());
    for &id in ids {
        if let Some(rows) = rows_by_id.remove(&id) {
            planned.push(plan_row(id, rows, &live_instances, tx.now()));
            continue;
        }

        let dead_letters = dead_letter_matches.get(&id);
        let message = match other_matches.get(&id) {
            None => describe_unknown_id(id, guards.table(), dead_letters, action),
            // The row is in a different table than `--table` names.
            Some(OtherId::Message { tables }) => {
                let tables: Vec<&str> = tables.iter().map(|table| table.name()).collect();
                let reason = describe_unknown_id(id, guards.table(), dead_letters, action);
                format!("{reason}: it is in the {}", tables.join(" and the "))
            }
            Some(other) => format!("no work row has this id: {}", other.explain(id, "")),
        };
        planned.push(PlannedItem::not_found(id, message));
    }
    Ok(planned)
}

/// Explains why an id matches no work row. For a dead letter, it suggests the right command.
fn describe_unknown_id(
    id: Uuid,
    table: Option<WorkTable>,
    matches: Option<&LetterMatches>,
    action: ChangeAction,
) -> String {
    let letters = || {
        matches
            .into_iter()
            .flat_map(|matches| &matches.resolved)
            .map(|resolved| &resolved.letter)
    };
    let unrecovered = letters().find(|letter| letter.recovered_at.is_none());
    let Some(latest) = unrecovered.or_else(|| letters().next()) else {
        if let Some(letter) = matches.and_then(|matches| matches.unreadable.first()) {
            return format!("the message is dead letter {}", letter.describe());
        }
        return match table {
            Some(table) => format!("no row in the {table} table has this id"),
            None => not_found_message(id),
        };
    };

    let dead_letter_id = latest.dead_letter_id;
    let subject = if dead_letter_id == id {
        "this is a dead letter".to_owned()
    } else {
        format!("the message is dead letter {dead_letter_id}")
    };
    if latest.recovered_at.is_some() {
        return format!("{subject}, which has already been recovered and has no work row left");
    }

    let replay = command!("replay {dead_letter_id}");
    match action {
        ChangeAction::Promote => {
            format!(
                "{subject} already; see {}",
                command!("dlq show {dead_letter_id}")
            )
        }
        ChangeAction::Park => {
            let hold = command!("dlq hold {dead_letter_id}");
            format!("{subject}; use {hold} to hold it")
        }
        ChangeAction::Unpark => {
            let unhold = command!("dlq unhold {dead_letter_id}");
            format!("{subject}; use {unhold} or {replay} to let it run")
        }
        _ => format!("{subject}; use {replay} to replay it"),
    }
}

fn plan_row(
    id: Uuid,
    mut rows: Vec<(WorkTable, DecodedRow<WorkRow>)>,
    live_instances: &BTreeSet<Uuid>,
    now: Instant,
) -> PlannedItem<WorkRow> {
    let tables: Vec<_> = rows.iter().map(|(table, _)| table.name()).collect();
    let Some((table, row)) = rows.pop() else {
        return PlannedItem::not_found(id, "no work row has this id");
    };
    if !rows.is_empty() {
        let tables = tables.join(" and ");
        let message = format!("the id is in {tables}; choose one with --table");
        return PlannedItem::ambiguous(id, message);
    }

    let target = |stream_id| ItemTarget {
        source_table: table.name().to_owned(),
        message_id: id,
        dead_letter_id: None,
        stream_id,
    };

    let row = match row {
        DecodedRow::Read(row) => row,
        DecodedRow::Unreadable(unreadable) => {
            return PlannedItem::unreadable(id, target(None), &unreadable.reason);
        }
    };

    let mut objections = Vec::new();
    let mut warnings = Vec::new();
    if row.was_refused() {
        let message = format!(
            "its stream refused the event, so it never ran and is now a dead letter; see {}",
            command!("dlq show {id}")
        );
        objections.push(Objection::new("processed", message));
    } else if row.processed_at.is_some() {
        objections.push(Objection::new(
            "processed",
            "the row has already been processed",
        ));
    }

    // An event that waits for the head of its stream keeps its lease, but can't run until it is
    // stored (facts §4).
    let may_be_running = row.is_leased(now) && !row.awaits_stream_head();
    if may_be_running
        && let Some(holder) = row.instance_id
        && live_instances.contains(&holder)
    {
        let message = format!("live instance {holder} is working on it");
        objections.push(Objection::unless("--steal", "leased", message));
        warnings.push(format!(
            "instance {holder} may overwrite this change when it reports its result"
        ));
    }

    PlannedItem {
        requested_id: id,
        target: Some(target(row.stream_id)),
        objections,
        warnings,
        effect: Sentences::default(),
        facts: Some(row),
    }
}

/// Warns about parked rows that are about to run, with the actor, time and reason of each park.
pub async fn warn_about_parked(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<WorkRow>],
) -> Result<()> {
    let now = tx.now();
    let parked: Vec<Uuid> = rows(planned.iter())
        .filter(|row| !is_due(row.scheduled_for, now))
        .map(|row| row.message_id)
        .collect();
    let parks = parks::fetch_latest(tx, &parked).await?;

    for item in planned {
        if let Some(row) = &item.facts
            && let Some(park) = parks.iter().find(|park| park.is_in_effect(row))
        {
            let parked_ago = park.started_at.ago(now);
            item.warnings.push(format!(
                "it was parked {parked_ago} by {} (\"{}\")",
                park.actor, park.reason
            ));
        }
    }

    Ok(())
}

/// Objects to running an occurrence that must run at most once (facts §6.10).
pub fn object_if_at_most_once(row: &WorkRow) -> Option<Objection> {
    let schedule = row.at_most_once_schedule.as_ref()?;
    let message = format!(
        "it belongs to schedule {schedule} and must run at most once; it may already have run and \
         would run again"
    );

    Some(Objection::unless(
        BREAK_AT_MOST_ONCE,
        "at-most-once",
        message,
    ))
}

/// Objects to rescheduling a row that waits to be coalesced.
///
/// Claims never take such a row, and its schedule belongs to the coalesce worker (facts §1.1).
pub fn object_if_coalescing(row: &WorkRow) -> Option<Objection> {
    let note = coalescing_note(row)?;
    let message =
        format!("{note}; it is never claimed, and the grouping worker controls its schedule");
    Some(Objection::new("coalescing", message))
}

/// Describes the group in which the row waits to be coalesced, if any.
pub fn coalescing_note(row: &WorkRow) -> Option<String> {
    let group = row.coalesce_group.as_ref()?;
    Some(format!(
        "it is waiting to be grouped with other messages (group {group})"
    ))
}

/// Objects to changing an inbox row of era D whose state row is missing (facts §1.3). `table` is
/// the value of `--table`.
pub fn object_if_state_missing(row: &WorkRow, table: Option<WorkTable>) -> Option<Objection> {
    if !row.is_state_missing {
        return None;
    }

    let retry = suggest_command("retry", row.message_id, table);
    let message = format!(
        "it can't be claimed because its wh_inbox_state row is missing; run {retry} to create the \
         row"
    );
    Some(Objection::new("state-missing", message))
}

/// Formats a command to suggest in a sentence. `table` is the value of `--table`.
pub fn suggest_command(verb: &str, id: Uuid, table: Option<WorkTable>) -> String {
    command!("{verb} {id}{}", table_flag(table)).to_string()
}

/// Locks the rows table by table, in a fixed order. Waits for a single row, but skips locked rows
/// if there are several.
///
/// Fills `queues` first, so that long queues are not read while the locks are held.
pub async fn lock(
    tx: &mut AuditedTx<'_>,
    located: Vec<PlannedItem<WorkRow>>,
    queues: &StreamQueues,
) -> Result<Locks> {
    queues.load(tx, &located).await?;

    let wait_for_lock = located.len() == 1;
    let mut locked = BTreeSet::new();
    for table in WorkTable::ALL {
        let ids: Vec<Uuid> = rows(located.iter())
            .filter(|row| row.table == table)
            .map(|row| row.message_id)
            .collect();
        locked.extend(work_rows::lock(tx, table, &ids, wait_for_lock).await?);
    }

    Ok(Locks::new(locked, located))
}

/// The rows of the items whose id matched one.
pub fn rows<'a>(
    planned: impl Iterator<Item = &'a PlannedItem<WorkRow>>,
) -> impl Iterator<Item = &'a WorkRow> {
    planned.filter_map(|item| item.facts.as_ref())
}

/// The rows of the items that are in `table`, each with its ordinal.
fn rows_in_table<'a>(
    items: &[(i32, &'a PlannedItem<WorkRow>)],
    table: WorkTable,
) -> Vec<(i32, &'a WorkRow)> {
    items
        .iter()
        .filter_map(|(ordinal, item)| Some((*ordinal, item.facts.as_ref()?)))
        .filter(|(_, row)| row.table == table)
        .collect()
}

/// Whether a row with this schedule can be claimed at `now`.
pub fn is_due(schedule: Option<Instant>, now: Instant) -> bool {
    schedule.is_none_or(|time| time <= now)
}

/// Adds to an effect that the work has to wait, if no instance could be woken.
pub fn append_woken(effect: &Sentences, woken: Option<&WokenInstances>) -> Sentences {
    let mut effect = effect.clone();
    if matches!(woken, Some(WokenInstances::Nobody)) {
        effect.push("No instance of the service is running, so work waits until one starts.");
    }
    effect
}

/// Warns if a row may not be claimed although it is due and nothing blocks it (facts §4).
pub fn claim_warning(row: &WorkRow, capabilities: &Capabilities) -> Option<String> {
    match row.table {
        WorkTable::Inbox if row.stream_id.is_none() && capabilities.has_split_inbox() => Some(
            "it has no stream, so it won't be claimed while another instance owns any stream, and \
             will be deleted if it stays unclaimed"
                .to_owned(),
        ),
        WorkTable::Perspective
            if row.partition_number.is_none()
                && capabilities.has_column("wh_perspective_events", "partition_number") =>
        {
            Some(
                "it has no partition, so only an instance that owns its stream can claim it"
                    .to_owned(),
            )
        }
        _ => None,
    }
}

/// The `--table` flag for a suggested command. An id that is in two tables needs it.
pub fn table_flag(table: Option<WorkTable>) -> String {
    table
        .map(|table| format!(" --table {}", table.name()))
        .unwrap_or_default()
}
