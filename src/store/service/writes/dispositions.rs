//! Operator decisions on dead letters: hold, give up, let the service recover, and note.
//!
//! These call the service's own functions, which report and record nothing. We therefore verify
//! their effect and write the disposition, actor and notes ourselves (facts §2, §3.1).

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use super::rows;
use super::undo::DECISION_COLUMNS;
use crate::base::instant::Instant;
use crate::domain::dead_letter::DeadLetter;
use crate::domain::status::{Disposition, RecoveryStatus};
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::query::Query;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::{Statement, statement};
use crate::store::service::dead_letters;
use crate::store::service::fragments::RECENT_GENERATIONS;

queries! {
    HOLD = [include_str!("dispositions/hold.sql")], needs: ["wh_dead_letters"];
    GIVE_UP = [include_str!("dispositions/give_up.sql")], needs: ["wh_dead_letters"];
    SCHEDULE = [include_str!("dispositions/schedule.sql")], needs: ["wh_dead_letters"];
    DISPOSITIONS_DECIDED = [RECENT_GENERATIONS, include_str!("dispositions/decided.sql"), rows::UPDATE],
        tables: ["wh_dead_letters"];
    HAS_GENERATION = [RECENT_GENERATIONS, include_str!("dispositions/has_generation.sql")],
        needs: ["wh_dead_letters"];
    NOTED = [include_str!("dispositions/noted.sql"), rows::UPDATE], tables: ["wh_dead_letters"];
    SWEEPABLE = [include_str!("dispositions/sweepable.sql")], needs: ["wh_dead_letters"];
    SWEPT = [include_str!("dispositions/swept.sql"), rows::UPDATE], tables: ["wh_dead_letters"];
    OLDER = [include_str!("dispositions/older.sql")], needs: ["wh_dead_letters"];
    STATE = [include_str!("dispositions/state.sql")], needs: ["wh_dead_letters"];
    DUE_BEFORE_HOLD = [include_str!("dispositions/due_before_hold.sql")],
        needs: ["wh_dead_letters"];
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OperatorDecision {
    /// Exclude the dead letter from the service's recovery.
    Hold,
    /// Mark the dead letter as given up, so that it is never retried.
    GiveUp,
    /// Let the service recover the dead letter.
    Recover,
}

impl OperatorDecision {
    /// The status that the service's function sets.
    fn status(self) -> RecoveryStatus {
        match self {
            Self::Hold => RecoveryStatus::HELD,
            Self::GiveUp => RecoveryStatus::GIVEN_UP,
            Self::Recover => RecoveryStatus::PENDING,
        }
    }

    fn function(self) -> &'static str {
        match self {
            Self::Hold => "mark_dead_letter_holding",
            Self::GiveUp => "mark_dead_letter_permanently_failed",
            Self::Recover => "schedule_next_dead_letter_attempt",
        }
    }
}

/// A line to append to a dead letter's notes, and its author.
#[derive(Clone, Debug, Default)]
pub struct OperatorNote {
    pub actor: String,
    /// The text, without time and actor.
    pub text: String,
    /// The lines of earlier decisions that apply again, by dead letter. [`decide`] repeats them
    /// below the new line, because the last decision in the notes is the one in effect.
    pub restored_lines: BTreeMap<Uuid, String>,
}

/// The state of a dead letter after a decision or note.
#[derive(Clone, Debug)]
pub struct LetterState {
    /// When the service will recover it.
    pub next_recovery_at: Option<Instant>,
    /// The columns that a decision or a later recovery changes. An undo compares them.
    pub state: Value,
}

/// Applies a decision to the dead letters that have not changed since they were read, and returns
/// their new states.
///
/// Each dead letter is paired with the time at which the service should recover it (`None`: now).
/// Only [`OperatorDecision::Recover`] uses that time. Fails (1) if the service's function had an
/// unexpected effect.
pub async fn decide(
    tx: &mut AuditedTx<'_>,
    decision: OperatorDecision,
    letters: &[(&DeadLetter, Option<Instant>)],
    disposition: Disposition,
    note: &OperatorNote,
) -> Result<BTreeMap<Uuid, LetterState>> {
    let call = match decision {
        OperatorDecision::Hold => bind_expected_state(HOLD, letters),
        OperatorDecision::GiveUp => bind_expected_state(GIVE_UP, letters),
        OperatorDecision::Recover => {
            let due_times: Vec<Option<Instant>> =
                letters.iter().map(|(_, due_at)| *due_at).collect();
            bind_expected_state(SCHEDULE, letters).param("due_times", due_times)
        }
    };
    let function = decision.function();
    let called: Vec<Uuid> = tx.fetch_ids(&format!("call {function}"), call).await?;

    let decided = statement(DISPOSITIONS_DECIDED)
        .param("ids", called.clone())
        .param("status", decision.status().as_i32())
        .param("disposition", disposition.as_i32())
        .param("restored_lines", json!(note.restored_lines))
        .param("actor", note.actor.clone())
        .param("note", note.text.clone());
    let changed =
        update_dead_letters(tx, "record the decision on the dead letters", decided).await?;

    if changed.len() != called.len() {
        let status = decision.status();
        let message = format!(
            "{function} left {} of {} dead letters in a status other than {status}; {}",
            called.len() - changed.len(),
            called.len(),
            tx.rollback_summary()
        );

        return Err(Error::new(ExitStatus::Failed, message).hint(format!(
            "the service's functions are not what this command expects; run {}",
            command!("doctor")
        )));
    }

    Ok(changed)
}

fn bind_expected_state(sql: Query, letters: &[(&DeadLetter, Option<Instant>)]) -> Statement {
    let mut ids = Vec::new();
    let mut statuses = Vec::new();
    let mut dispositions = Vec::new();
    for (letter, _) in letters {
        ids.push(letter.dead_letter_id);
        statuses.push(letter.recovery_status.as_i32());
        dispositions.push(letter.disposition.as_i32());
    }

    statement(sql)
        .param("ids", ids)
        .param("expected_statuses", statuses)
        .param("expected_dispositions", dispositions)
}

/// Locks the older dead letters from which the service could requeue the messages of these.
pub async fn lock_older(tx: &mut AuditedTx<'_>, ids: &[Uuid]) -> Result<BTreeSet<Uuid>> {
    const ERROR_CONTEXT: &str = "look for older dead letters";

    let query = statement(OLDER).param("ids", ids);
    let found: BTreeSet<Uuid> = tx.fetch_ids(ERROR_CONTEXT, query.clone()).await?;
    if found.is_empty() {
        return Ok(found);
    }

    let wait = true;
    dead_letters::lock(tx, &Vec::from_iter(found.iter().copied()), wait).await?;
    // Someone may have decided about one before the lock.
    let remaining: BTreeSet<Uuid> = tx.fetch_ids(ERROR_CONTEXT, query).await?;
    Ok(&found & &remaining)
}

/// Appends a line to the notes, and returns the new states.
pub async fn add_note(
    tx: &mut AuditedTx<'_>,
    ids: &[Uuid],
    note: &OperatorNote,
) -> Result<BTreeMap<Uuid, LetterState>> {
    let noted = statement(NOTED)
        .param("ids", ids.to_vec())
        .param("actor", note.actor.clone())
        .param("note", note.text.clone());
    update_dead_letters(tx, "add the note", noted).await
}

/// Finds the dead letters among `ids` that the service's sweep for `generation` would retry.
pub async fn find_sweepable(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
    generation: &str,
) -> Result<BTreeSet<Uuid>> {
    let query = statement(SWEEPABLE)
        .param("ids", ids.to_vec())
        .param("generation", generation.to_owned());
    tx.fetch_ids("preview the sweep", query).await
}

/// Imitates the service's sweep for `generation` on these dead letters, and returns the new states
/// of those it changed.
pub async fn sweep(
    tx: &mut AuditedTx<'_>,
    ids: &[Uuid],
    generation: &str,
    note: &OperatorNote,
) -> Result<BTreeMap<Uuid, LetterState>> {
    let swept = statement(SWEPT)
        .param("ids", ids.to_vec())
        .param("generation", generation.to_owned())
        .param("actor", note.actor.clone())
        .param("note", note.text.clone());
    update_dead_letters(tx, "sweep the dead letters", swept).await
}

/// Updates dead letters from `images`, and returns their new states.
async fn update_dead_letters(
    tx: &mut AuditedTx<'_>,
    error_context: &str,
    images: Statement,
) -> Result<BTreeMap<Uuid, LetterState>> {
    let changed = images
        .update(tx, error_context, "wh_dead_letters", &DECISION_COLUMNS)
        .await?;
    fetch_current_states(tx, &changed).await
}

/// Reads the columns of dead letters that operators and recovery change.
pub async fn fetch_current_states(
    tx: &mut ReadTx<'_>,
    ids: &BTreeSet<Uuid>,
) -> Result<BTreeMap<Uuid, LetterState>> {
    let query = statement(STATE).param("ids", ids.iter().copied().collect::<Vec<_>>());
    let rows: Vec<LetterStateRow> = tx.fetch_all("read the dead letters", query).await?;

    let mut states = BTreeMap::new();
    for row in rows {
        let state = LetterState {
            next_recovery_at: row.next_recovery_at,
            state: row.state.0,
        };
        states.insert(row.id, state);
    }
    Ok(states)
}

/// Whether the running generation seems to be known. Without it, a decision can't be protected from
/// the sweep with which an instance starts.
pub async fn is_generation_known(tx: &mut ReadTx<'_>) -> Result<bool> {
    let (is_known,) = tx
        .fetch_one("look up the generation", statement(HAS_GENERATION))
        .await?;
    Ok(is_known)
}

/// Looks up when dead letters were due before one of our operations held them or gave them up.
/// Other dead letters are omitted.
pub async fn fetch_due_times_before_hold(
    tx: &mut ReadTx<'_>,
    ids: &[Uuid],
) -> Result<BTreeMap<Uuid, Option<Instant>>> {
    if !tx.capabilities().has_operator_schema() {
        return Ok(BTreeMap::new());
    }

    let service = tx.capabilities().service.clone();
    let query = statement(DUE_BEFORE_HOLD)
        .param("ids", ids.to_vec())
        .param("service", service);
    let rows: Vec<PreviousSchedule> = tx.fetch_all("look up when they were due", query).await?;
    Ok(rows
        .into_iter()
        .map(|row| (row.id, row.next_recovery_at))
        .collect())
}

#[derive(FromRow)]
struct PreviousSchedule {
    id: Uuid,
    next_recovery_at: Option<Instant>,
}

#[derive(FromRow)]
struct LetterStateRow {
    id: Uuid,
    next_recovery_at: Option<Instant>,
    state: Json<Value>,
}
