//! What the verbs on work rows share: finding and locking the rows, the guards that all of them
//! have, and changing schedules.

pub mod attempt_limit;
pub mod followers;
pub mod park;
pub mod promote;
pub mod release_lease;
pub mod retention;
pub mod retry;
pub mod unpark;

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};

use clap::Args;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::base::instant::Instant;
use crate::changes::verbs::work_rows::followers::Lines;
use crate::changes::verbs::work_rows::retention::Renewals;
use crate::changes::{Locks, Subject, done, moved};
use crate::domain::backoff::DEFAULT_MAX_ATTEMPTS;
use crate::domain::change::{Action, Objection, Outcome, Planned, Target};
use crate::domain::other_id::{OtherId, nowhere};
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::flags::recorded::{self, overrides};
use crate::invocation::suggest::command;
use crate::store::operator::images;
use crate::store::service::dead_letters::{self, LetterMatches};
use crate::store::service::health::instances;
use crate::store::service::messages::other_ids;
use crate::store::service::schema::capabilities::Capabilities;
use crate::store::service::work_rows;
use crate::store::service::work_rows::parks::{self, Park};
use crate::store::service::writes::result_check::{self, AssignedValues};
use crate::store::service::writes::schedules;
use crate::store::service::writes::wakeups::{self, Notified};
use crate::store::{AuditedTx, Decoded, ReadTx};

/// The hint for a time in the past.
pub const RETRY_NOW: &str = "to run a message now, use `retry` without a time";
/// The hint for a plan whose time passed before it was applied.
pub const PLAN_ANEW: &str = "cancel the operation and plan it again";
pub const BREAK_AT_MOST_ONCE: &str = "--break-at-most-once";

overrides! {
    // Overrides for the guards on work rows.
    #[command(next_help_heading = "Guards")]
    pub struct GuardFlags {
        /// Also messages that a live instance is working on; what it reports may overwrite the
        /// change
        steal = "steal",
        /// Also scheduled messages that must run only once; they may run twice
        break_at_most_once = "break-at-most-once",
    }
}

// Flags of every verb on work rows.
#[derive(Args, Clone, Debug, Default)]
pub struct Guards {
    /// The table to use if an id is in two tables: the selection's `--table`, or the table that
    /// holds a chunk's rows
    #[arg(skip)]
    table: Cell<Option<WorkTable>>,
    #[command(flatten)]
    flags: GuardFlags,
}

#[derive(Deserialize, Serialize)]
struct GuardOptions {
    table: Option<WorkTable>,
}

impl Guards {
    /// Restricts later lookups to this table. `None` changes nothing.
    pub fn only(&self, table: Option<WorkTable>) {
        if table.is_some() {
            self.table.set(table);
        }
    }

    pub fn table(&self) -> Option<WorkTable> {
        self.table.get()
    }

    /// Rebuilds the guards from the parameters of a planned operation.
    pub fn recorded(parameters: &Value) -> Result<Self> {
        let GuardOptions { table } = recorded::options(parameters)?;
        Ok(Self {
            table: Cell::new(table),
            flags: GuardFlags::recorded(parameters),
        })
    }

    pub fn parameters(&self) -> Value {
        json!(GuardOptions {
            table: self.table()
        })
    }

    pub fn given(&self) -> Vec<&'static str> {
        self.flags.given()
    }
}

pub fn subjects(planned: &[Planned<WorkRow>]) -> BTreeMap<Uuid, Subject> {
    let subject =
        |item: &Planned<WorkRow>| Some((item.named, Subject::of_row(item.facts.as_ref()?)));
    planned.iter().filter_map(subject).collect()
}

/// The rows of each id. An id can be in two tables.
type RowsById = BTreeMap<Uuid, Vec<(WorkTable, Decoded<WorkRow>)>>;

async fn by_id(tx: &mut ReadTx<'_>, ids: &[Uuid], guards: &Guards) -> Result<RowsById> {
    let mut found = RowsById::new();
    for (key, row) in work_rows::by_id(tx, ids).await? {
        if guards.table().is_none_or(|table| table == key.table) {
            found
                .entry(key.message_id)
                .or_default()
                .push((key.table, row));
        }
    }
    Ok(found)
}

/// Finds the same rows as [`find`] in one statement, only to lock them. The objections are
/// incomplete.
pub async fn locate(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    guards: &Guards,
) -> Result<Vec<Planned<WorkRow>>> {
    let mut found = by_id(tx, ids, guards).await?;
    let live = BTreeSet::new();
    let now = tx.now();
    Ok(ids
        .iter()
        .map(|&id| planned(id, found.remove(&id).unwrap_or_default(), &live, now))
        .collect())
}

/// Finds the rows that ids name, with the objections that every verb on work rows has: processed,
/// or leased by a live instance. A row in two tables needs `--table`.
pub async fn find(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    guards: &Guards,
    action: Action,
) -> Result<Vec<Planned<WorkRow>>> {
    tx.foresee(vec![work_rows::ask(ids), instances::ask(tx)])
        .await;
    let mut found = by_id(tx, ids, guards).await?;
    let missing: Vec<Uuid> = ids
        .iter()
        .copied()
        .filter(|id| !found.contains_key(id))
        .collect();
    let dead = if missing.is_empty() || !tx.capabilities().dead_letters() {
        BTreeMap::new()
    } else {
        dead_letters::named(tx, &missing).await?
    };
    let nowhere: Vec<Uuid> = missing
        .into_iter()
        .filter(|id| !dead.contains_key(id))
        .collect();
    let other = other_ids::find(tx, &nowhere).await?;
    let live = instances::live(tx).await?;
    let now = tx.now();

    Ok(ids
        .iter()
        .map(|&id| match found.remove(&id) {
            Some(rows) => planned(id, rows, &live, now),
            None => {
                let dead = dead.get(&id);
                let message = match other.get(&id) {
                    None => not_found(id, guards.table(), dead, action),
                    // The row is in a different table than `--table` names.
                    Some(OtherId::Message { tables }) => {
                        let tables: Vec<&str> = tables.iter().map(|table| table.name()).collect();
                        let here = not_found(id, guards.table(), dead, action);
                        format!("{here}: it is in the {}", tables.join(" and the "))
                    }
                    Some(other) => format!("no work row has this id: {}", other.sentence(id, "")),
                };

                Planned::unknown(id, message)
            }
        })
        .collect())
}

/// Explains why an id names no work row. For a dead letter, suggests the right command.
fn not_found(
    id: Uuid,
    table: Option<WorkTable>,
    dead: Option<&LetterMatches>,
    action: Action,
) -> String {
    let letters = || {
        dead.into_iter()
            .flat_map(|dead| &dead.found)
            .map(|found| &found.letter)
    };
    let open = letters().find(|letter| letter.recovered_at.is_none());
    let Some(latest) = open.or_else(|| letters().next()) else {
        if let Some(odd) = dead.and_then(|dead| dead.unreadable.first()) {
            return format!("the message is dead letter {}", odd.sentence());
        }
        return match table {
            Some(table) => format!("no row in the {table} table has this id"),
            None => nowhere(id),
        };
    };

    let dead_letter = latest.dead_letter_id;
    let what = if dead_letter == id {
        "this is a dead letter".to_owned()
    } else {
        format!("the message is dead letter {dead_letter}")
    };
    if latest.recovered_at.is_some() {
        return format!("{what}, which has already been recovered and has no work row left");
    }

    let instead = match action {
        Action::Promote => format!("already; see {}", command!("dlq show {dead_letter}")),
        Action::Park => format!("use {} to hold it", command!("dlq hold {dead_letter}")),
        Action::Unpark => {
            let unhold = command!("dlq unhold {dead_letter}");
            format!(
                "use {unhold} or {} to let it run",
                command!("replay {dead_letter}")
            )
        }
        _ => format!("use {} to replay it", command!("replay {dead_letter}")),
    };

    let between = if action == Action::Promote { " " } else { "; " };
    format!("{what}{between}{instead}")
}

fn planned(
    id: Uuid,
    mut rows: Vec<(WorkTable, Decoded<WorkRow>)>,
    live: &BTreeSet<Uuid>,
    now: Instant,
) -> Planned<WorkRow> {
    let tables: Vec<_> = rows.iter().map(|(table, _)| table.name()).collect();
    let Some((table, row)) = rows.pop() else {
        return Planned::unknown(id, "no work row has this id");
    };

    if !rows.is_empty() {
        return Planned::ambiguous(
            id,
            format!(
                "the id is in {}; choose one with --table",
                tables.join(" and ")
            ),
        );
    }

    let target = |stream_id| Target {
        source_table: table.name().to_owned(),
        message_id: id,
        dead_letter_id: None,
        stream_id,
    };

    let row = match row {
        Decoded::Read(row) => row,
        Decoded::Unreadable(odd) => return Planned::unreadable(id, target(None), &odd.why),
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
    let may_be_running = row.leased(now) && !row.awaits_stream_head();
    if let Some(holder) = row
        .instance_id
        .filter(|holder| may_be_running && live.contains(holder))
    {
        let message = format!("live instance {holder} is working on it");
        objections.push(Objection::unless("--steal", "leased", message));
        warnings.push(format!(
            "instance {holder} may overwrite this change when it reports its result"
        ));
    }

    Planned {
        named: id,
        target: Some(target(row.stream_id)),
        objections,
        warnings,
        effect: String::new(),
        facts: Some(row),
    }
}

/// Warns about parked rows that are about to run, saying who parked them, when and why.
pub async fn warn_about_parked(
    tx: &mut ReadTx<'_>,
    planned: &mut [Planned<WorkRow>],
) -> Result<()> {
    let now = tx.now();
    let parked = rows(planned.iter()).filter(|row| !is_due(row.scheduled_for, now));
    let parks = parks::latest(tx, &parked.map(|row| row.message_id).collect::<Vec<_>>()).await?;
    for item in planned {
        let Some(row) = &item.facts else { continue };
        let Some(park) = parks.iter().find(|park| park.holds(row)) else {
            continue;
        };

        let Park {
            actor,
            started_at,
            reason,
            ..
        } = park;

        item.warnings.push(format!(
            "{actor} parked it {}: {reason}",
            started_at.ago(now)
        ));
    }

    Ok(())
}

/// Objects to running an occurrence that must run at most once (facts §6.10).
pub fn at_most_once(row: &WorkRow) -> Option<Objection> {
    let schedule = row.at_most_once.as_ref()?;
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
pub fn coalescing(row: &WorkRow) -> Option<Objection> {
    coalesces(row).map(|message| {
        Objection::new(
            "coalescing",
            format!(
                "{message}; it is never claimed, and the grouping worker controls its schedule"
            ),
        )
    })
}

/// A sentence that says that the row waits to be coalesced, if it does.
pub fn coalesces(row: &WorkRow) -> Option<String> {
    let group = row.coalesce_group.as_ref()?;
    Some(format!(
        "it is waiting to be grouped with other messages (group {group})"
    ))
}

/// Objects to changing an inbox row of era D whose state row is missing (facts §1.3). `table` is
/// the value of `--table`.
pub fn state_missing(row: &WorkRow, table: Option<WorkTable>) -> Option<Objection> {
    row.state_missing.then(|| {
        let retry = instead("retry", row.message_id, table);
        let message = format!(
            "it can't be claimed because its wh_inbox_state row is missing; run {retry} to create \
             the row"
        );
        Objection::new("state-missing", message)
    })
}

/// Formats a command to suggest in a sentence. `table` is the value of `--table`.
pub fn instead(verb: &str, id: Uuid, table: Option<WorkTable>) -> String {
    command!("{verb} {id}{}", table_flag(table)).to_string()
}

/// Locks the rows table by table, in a fixed order. Waits for a single row, but skips locked rows
/// if there are several.
///
/// Fills `lines` first, so that long queues are not read while the locks are held.
pub async fn lock(
    tx: &mut AuditedTx<'_>,
    found: Vec<Planned<WorkRow>>,
    lines: &Lines,
) -> Result<Locks> {
    lines.look(tx, &found).await?;
    let wait = found.len() == 1;
    let mut locked = BTreeSet::new();
    for table in WorkTable::ALL {
        let ids: Vec<Uuid> = rows(found.iter())
            .filter(|row| row.table == table)
            .map(|row| row.message_id)
            .collect();
        locked.extend(work_rows::lock(tx, table, &ids, wait).await?);
    }

    Ok(Locks::new(locked, found))
}

pub fn rows<'a>(
    planned: impl Iterator<Item = &'a Planned<WorkRow>>,
) -> impl Iterator<Item = &'a WorkRow> {
    planned.filter_map(|item| item.facts.as_ref())
}

/// Reschedules the rows, clears their leases, applies `renewals` and records them as they were
/// before.
///
/// Wakes the instances that can claim a row immediately.
pub async fn reschedule(
    tx: &mut AuditedTx<'_>,
    items: &[(i32, &Planned<WorkRow>)],
    reset_attempts: bool,
    renewals: &Renewals,
    schedule: impl Fn(&WorkRow) -> Option<Instant>,
) -> Result<Vec<Outcome>> {
    let now = tx.now();
    let mut changed = BTreeSet::new();
    let mut notified = BTreeMap::new();
    let given = |row: &WorkRow| {
        let mut given =
            json!({"scheduled_for": schedule(row), "instance_id": null, "lease_expiry": null});
        if reset_attempts {
            given["attempts"] = json!(0);
            given["failures"] = json!(row.failures.map(|_| 0));
        }

        if renewals.has(row) {
            given["received_at"] = json!(now);
        }
        given
    };

    for table in WorkTable::ALL {
        let of_table: Vec<(i32, &WorkRow)> = items
            .iter()
            .filter_map(|(ordinal, item)| Some((*ordinal, item.facts.as_ref()?)))
            .filter(|(_, row)| row.table == table)
            .collect();
        if of_table.is_empty() {
            continue;
        }

        let ordinals: Vec<i32> = of_table.iter().map(|(ordinal, _)| *ordinal).collect();
        let ids: Vec<Uuid> = of_table.iter().map(|(_, row)| row.message_id).collect();
        images::of_work_rows(tx, table, &ordinals, &ids).await?;

        let items: Vec<AssignedValues> = of_table
            .iter()
            .map(|(ordinal, row)| AssignedValues {
                ordinal: *ordinal,
                message_id: row.message_id,
                columns: given(row),
            })
            .collect();

        let operation = tx.operation_id();
        let change = async |tx: &mut AuditedTx<'_>| {
            let (stateless, whole): (Vec<&WorkRow>, Vec<&WorkRow>) = of_table
                .iter()
                .map(|(_, row)| *row)
                .partition(|row| row.state_missing);
            let rows = whole.into_iter().map(|row| (row.message_id, given(row)));
            let mut changed = schedules::reschedule(tx, table, rows).await?;
            if !stateless.is_empty() {
                let ids: Vec<Uuid> = stateless.iter().map(|row| row.message_id).collect();
                let times: Vec<Option<Instant>> =
                    stateless.iter().map(|row| schedule(row)).collect();
                changed.extend(schedules::give_state(tx, &ids, &times).await?);
            }

            renewals
                .apply(tx, of_table.iter().map(|(_, row)| *row), &changed)
                .await?;

            Ok(changed)
        };
        changed.extend(result_check::change_rows(tx, table, operation, items, change).await?);

        let claimable: Vec<Option<Uuid>> = of_table
            .iter()
            .filter(|(_, row)| changed.contains(&row.message_id) && is_due(schedule(row), now))
            .map(|(_, row)| row.stream_id)
            .collect();
        if !claimable.is_empty() {
            notified.insert(table, wakeups::work(tx, table, &claimable).await?);
        }
    }

    let outcome = |item: &Planned<WorkRow>| match item.facts.as_ref() {
        Some(row) if changed.contains(&row.message_id) => {
            let scheduled_for = schedule(row);
            let notified = notified
                .get(&row.table)
                .filter(|_| is_due(scheduled_for, now));
            let mut after = given(row);
            after["scheduled_for_before"] = json!(row.scheduled_for);
            after["at_cap_before"] = json!(row.is_at_cap(DEFAULT_MAX_ATTEMPTS));
            after["at_most_once"] = json!(row.at_most_once.is_some());

            done(item, with_notified(&item.effect, notified), after)
        }
        _ => moved(item),
    };

    Ok(items.iter().map(|(_, item)| outcome(item)).collect())
}

/// Whether a row with this schedule can be claimed at `now`.
pub fn is_due(schedule: Option<Instant>, now: Instant) -> bool {
    schedule.is_none_or(|time| time <= now)
}

/// Appends to the effect who was woken.
pub fn with_notified(effect: &str, notified: Option<&Notified>) -> String {
    match notified {
        Some(notified) => format!("{effect}; {}", notified.phrase()),
        None => effect.to_owned(),
    }
}

/// What may keep a row from being claimed although it is due and nothing blocks it (facts §4).
pub fn claim_warning(row: &WorkRow, capabilities: &Capabilities) -> Option<String> {
    match row.table {
        WorkTable::Inbox if row.stream_id.is_none() && capabilities.split_inbox() => Some(
            "it has no stream, so it won't be claimed while another instance owns any stream, and \
             will be deleted if it stays unclaimed"
                .to_owned(),
        ),
        WorkTable::Perspective
            if row.partition_number.is_none()
                && capabilities.column("wh_perspective_events", "partition_number") =>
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
