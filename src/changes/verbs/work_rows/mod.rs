//! The verbs that change work rows, and the guards and wording that they share.

pub mod attempt_limit;
pub mod followers;
mod lookup;
mod outage;
pub mod park;
pub mod promote;
pub mod release_lease;
pub mod renew_pauses;
mod reschedule;
pub mod retention;
pub mod retry;
mod rule;
pub mod set_aside;
mod tails;
pub mod trial;
pub mod unpark;

use std::collections::BTreeSet;

use clap::Args;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use self::rule::PlannedRow;
use crate::base::instant::Instant;
use crate::changes::verbs::guards::flags::{AtMostOnceGuard, RerunGuard};
use crate::domain::change::PlannedItem;
use crate::domain::effect::Effect;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::overtaking;
use crate::domain::release::Rules;
use crate::domain::replay::warnings::streamless_warning;
use crate::domain::rerun::at_most_once_objection;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::flags::recorded::{self, overrides};
use crate::invocation::suggest::command;
use crate::store::ReadTx;
use crate::store::service::streams::fetch_rows_with_context;
use crate::store::service::work_rows::parks::ScheduleHistory;

/// The hint for a time in the past.
pub const RETRY_NOW_HINT: &str = "to run a message now, use `retry` without a time";
/// The hint for a plan whose time passed before it was applied.
pub const REPLAN_HINT: &str = "cancel the operation and plan it again";

overrides! {
    // Overrides for the guards on work rows.
    #[command(next_help_heading = "Guards")]
    pub struct WorkRowOverrides {
        /// Include messages that a live instance is working on; that doesn't stop it, and what it
        /// reports may overwrite the change
        steal = "steal",
        ..at_most_once: AtMostOnceGuard,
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

/// Records the postponements that a change ends, because their rows run sooner or leave their queues.
async fn find_ended_postponements(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<PlannedRow>],
    removes_rows: bool,
) -> Result<()> {
    let now = tx.now();
    let ends =
        |facts: &PlannedRow, until: Option<Instant>| removes_rows || facts.new_schedule < until;
    let facts = planned.iter_mut().filter_map(|item| item.facts.as_mut());
    let waiting = Vec::from_iter(facts.filter(|facts| {
        !is_due(facts.row.scheduled_for, now) && ends(facts, facts.row.scheduled_for)
    }));
    let ids = Vec::from_iter(waiting.iter().map(|facts| facts.row.message_id));
    let history = ScheduleHistory::fetch(tx, &ids).await?;

    for facts in waiting {
        let postponements = history.postponements(&facts.row, now).into_iter();
        let ended = postponements
            .map(|(it, _)| it)
            .filter(|it| ends(facts, Some(it.until)));
        facts.ended_postponements = ended.collect();
        // Someone who has repaired their park has two.
        facts.ended_postponements.dedup_by(|a, b| {
            (a.kind, a.until, &a.actor, &a.role) == (b.kind, b.until, &b.actor, &b.role)
        });
    }
    Ok(())
}

/// Warns about the projection items whose projections have already passed them.
async fn warn_about_passed(
    tx: &mut ReadTx<'_>,
    planned: &mut [PlannedItem<PlannedRow>],
) -> Result<()> {
    let items = rows(planned).filter(|row| row.table == WorkTable::Perspective);
    let ids = Vec::from_iter(items.map(|row| row.message_id));
    let mut found = fetch_rows_with_context(tx, &ids, Some(WorkTable::Perspective)).await?;
    found.retain(|(_, row)| row.as_read().is_some_and(|facts| facts.is_passed));
    let passed = BTreeSet::from_iter(found.iter().map(|(key, _)| key.message_id));

    for item in planned {
        if let Some(facts) = &item.facts
            && passed.contains(&facts.row.message_id)
        {
            item.warnings.push(overtaking::passed_warning());
        }
    }
    Ok(())
}

pub fn object_if_at_most_once(row: &WorkRow) -> Option<Objection> {
    let schedule = row.at_most_once_schedule.as_deref();
    schedule.map(at_most_once_objection)
}

/// Objects to rescheduling a row that waits to be coalesced.
///
/// Claims never take such a row, and its schedule belongs to the coalesce worker (facts §1.1).
pub fn object_if_coalescing(row: &WorkRow) -> Option<Objection> {
    let note = coalescing_note(row)?;
    let message = format!(
        "{} It is never claimed, and the grouping worker controls its schedule. To keep it from \
         running, use {}.",
        note.about_one,
        command!("promote {}", row.message_id)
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

/// Objects to changing an inbox row whose state row is missing (facts §1.3). `table` is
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

/// The effect of postponing a row that no worker holds.
fn wait_until(end: Instant) -> Effect {
    match end {
        Instant::Infinity => Effect::new(
            "It won't run until you unpark it.",
            "They won't run until you unpark them.",
        ),
        time => Effect::new(
            format!("It won't run until {}.", time.date_and_time()),
            format!("They won't run until {}.", time.date_and_time()),
        ),
    }
}

/// Warns if a row may not be claimed although it is due and nothing blocks it (facts §4).
pub fn claim_warning(row: &WorkRow, rules: Rules) -> Option<Warning> {
    match row.table {
        WorkTable::Inbox if row.stream_id.is_none() && rules.skips_streamless_rows => {
            Some(streamless_warning())
        }
        WorkTable::Perspective if row.partition_number.is_none() => Some(Warning::new(
            "It has no partition, so only an instance that owns its stream can claim it.",
            "They have no partition, so only instances that own their streams can claim them.",
        )),
        _ => None,
    }
}

/// The `--table` flag for a suggested command. An id that is in two tables needs it.
pub fn table_flag(table: Option<WorkTable>) -> String {
    table
        .map(|table| format!(" --table {}", table.queue_name()))
        .unwrap_or_default()
}
