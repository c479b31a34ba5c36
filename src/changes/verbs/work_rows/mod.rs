//! The verbs that change work rows, and the guards and wording that they share.

pub mod attempt_limit;
pub mod followers;
mod lookup;
mod outage;
pub mod park;
pub mod promote;
pub mod release_lease;
mod reschedule;
pub mod retention;
pub mod retry;
mod rule;
pub mod set_aside;
mod tails;
pub mod unpark;

use clap::Args;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use self::rule::PlannedRow;
use crate::base::instant::Instant;
use crate::base::sentences::Sentences;
use crate::changes::verbs::guards::rerun::RerunGuard;
use crate::domain::change::PlannedItem;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::replay::warnings::streamless_warning;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::flags::recorded::{self, overrides};
use crate::invocation::suggest::command;
use crate::store::ReadTx;
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::service::work_rows::parks;
use crate::store::service::writes::wakeups::WokenInstances;

/// The hint for a time in the past.
pub const RETRY_NOW_HINT: &str = "to run a message now, use `retry` without a time";
/// The hint for a plan whose time passed before it was applied.
pub const REPLAN_HINT: &str = "cancel the operation and plan it again";
pub const BREAK_AT_MOST_ONCE: &str = "--break-at-most-once";

overrides! {
    // Overrides for the guards on work rows.
    #[command(next_help_heading = "Guards")]
    pub struct WorkRowOverrides {
        /// Include messages that a live instance is working on; that doesn't stop it, and what it
        /// reports may overwrite the change
        steal = "steal",
        /// Include scheduled messages that must run only once; they may run twice
        break_at_most_once = "break-at-most-once",
    }
}

// Flags of every verb on work rows.
#[derive(Args, Clone, Debug, Default)]
pub struct WorkRowGuardArgs {
    /// The table to use if an id is in two tables, from the selection's `--table`
    #[arg(skip)]
    table: Option<WorkTable>,
    #[command(flatten)]
    flags: WorkRowOverrides,
    /// The flags of the verbs that can make a parked row runnable
    #[arg(skip)]
    rerun: RerunGuard,
}

#[derive(Deserialize, Serialize)]
struct GuardOptions {
    table: Option<WorkTable>,
}

impl WorkRowGuardArgs {
    /// Looks ids up only in this table, if there is one.
    #[must_use]
    pub fn with_table(self, table: Option<WorkTable>) -> Self {
        Self { table, ..self }
    }

    #[must_use]
    pub fn with_rerun(self, rerun: RerunGuard) -> Self {
        Self { rerun, ..self }
    }

    /// Rebuilds the guards from the parameters of a planned operation.
    pub fn from_recorded(parameters: &Value) -> Result<Self> {
        let GuardOptions { table } = recorded::parse_options(parameters)?;
        Ok(Self {
            table,
            flags: WorkRowOverrides::from_recorded(parameters),
            rerun: RerunGuard::from_recorded(parameters),
        })
    }

    pub fn parameters(&self) -> Value {
        json!(GuardOptions { table: self.table })
    }

    pub fn override_flags(&self) -> Vec<&'static str> {
        [self.flags.override_flags(), self.rerun.override_flags()].concat()
    }
}

/// Warns about parked rows that are about to run, with the actor, time and reason of each park.
async fn warn_about_parked(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<PlannedRow>],
) -> Result<()> {
    let now = tx.now();
    let parked: Vec<Uuid> = rows(planned)
        .filter(|row| !is_due(row.scheduled_for, now))
        .map(|row| row.message_id)
        .collect();
    let parks = parks::fetch_latest(tx, &parked).await?;

    for item in planned {
        if let Some(PlannedRow { row, .. }) = &item.facts
            && let Some(park) = parks.iter().find(|park| park.is_in_effect(row))
        {
            let parked_ago = park.started_at.ago(now);
            item.warnings.push(Warning::new(
                format!(
                    "It was parked {parked_ago} by {} (\"{}\").",
                    park.actor, park.reason
                ),
                format!("They were parked by {} (\"{}\").", park.actor, park.reason),
            ));
        }
    }

    Ok(())
}

/// Objects to running an occurrence that must run at most once (facts §6.10).
pub fn object_if_at_most_once(row: &WorkRow) -> Option<Objection> {
    let schedule = row.at_most_once_schedule.as_ref()?;
    let message = format!(
        "It belongs to schedule {schedule}, and must run at most once. It may already have run, \
         and would run again."
    );

    Some(Objection::unless(
        BREAK_AT_MOST_ONCE,
        ObjectionCode::AtMostOnce,
        message,
    ))
}

/// Objects to rescheduling a row that waits to be coalesced.
///
/// Claims never take such a row, and its schedule belongs to the coalesce worker (facts §1.1).
pub fn object_if_coalescing(row: &WorkRow) -> Option<Objection> {
    let note = coalescing_note(row)?;
    let message = format!(
        "{} It is never claimed, and the grouping worker controls its schedule.",
        note.about_one
    );
    Some(Objection::new(ObjectionCode::Coalescing, message))
}

/// Describes the group in which the row waits to be coalesced, if any.
pub fn coalescing_note(row: &WorkRow) -> Option<Warning> {
    let group = row.coalesce_group.as_ref()?;
    Some(Warning::new(
        format!("It is waiting to be grouped with other messages (group {group})."),
        "They are waiting to be grouped with other messages.",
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
        "It can't be claimed, because its wh_inbox_state row is missing. Run {retry} to create the \
         row."
    );
    Some(Objection::new(ObjectionCode::StateMissing, message))
}

/// Formats a command to suggest in a sentence. `table` is the value of `--table`.
pub fn suggest_command(verb: &str, id: Uuid, table: Option<WorkTable>) -> String {
    command!("{verb} {id}{}", table_flag(table)).to_string()
}

/// The rows of the items whose id matched one.
fn rows(planned: &[PlannedItem<PlannedRow>]) -> impl Iterator<Item = &WorkRow> {
    planned
        .iter()
        .filter_map(|item| Some(&item.facts.as_ref()?.row))
}

/// The items that are in `table`, each with its ordinal.
fn rows_in_table<'a>(
    items: &[(i32, &'a PlannedItem<PlannedRow>)],
    table: WorkTable,
) -> Vec<(i32, &'a PlannedRow)> {
    items
        .iter()
        .filter_map(|(ordinal, item)| Some((*ordinal, item.facts.as_ref()?)))
        .filter(|(_, facts)| facts.row.table == table)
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
pub fn claim_warning(row: &WorkRow, capabilities: &Capabilities) -> Option<Warning> {
    match row.table {
        WorkTable::Inbox if row.stream_id.is_none() && capabilities.has_split_inbox() => {
            Some(streamless_warning())
        }
        WorkTable::Perspective
            if row.partition_number.is_none()
                && capabilities.has_column("wh_perspective_events", "partition_number") =>
        {
            Some(Warning::new(
                "It has no partition, so only an instance that owns its stream can claim it.",
                "They have no partition, so only instances that own their streams can claim them.",
            ))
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
