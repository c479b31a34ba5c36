//! A change as data: its action, the plan for each item, the outcomes and their totals.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use uuid::Uuid;

use super::recorded::{Recorded, StoredName};
use super::tables::{ItemTable, WorkTable};
use crate::base::sentences::Sentences;
use crate::domain::effect::{self, Effect};
use crate::domain::objection::{Objection, ObjectionCode, Warning, WarningKind};

/// The kind of change that an operation makes.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, strum::EnumString, strum::IntoStaticStr, strum::VariantArray,
)]
#[strum(serialize_all = "kebab-case")]
pub enum ChangeAction {
    /// Moves a work row to the dead letters.
    Promote,
    /// Sets `scheduled_for` to infinity or to a distant time.
    Park,
    /// Restores the schedule that a row had before it was parked.
    Unpark,
    /// Lets a row run now or at a given time.
    Retry,
    /// Clears a dead lease.
    Release,
    /// Sets aside the followers of a postponed row, and leaves that row as it is.
    SetAside,
    /// Puts a dead letter's message back into its work table.
    Replay,
    /// Puts a stored event into the inbox again.
    Redeliver,
    /// Asks the service to apply a stream to its projections again.
    Rebuild,
    /// Keeps a dead letter from the service's own recovery.
    Hold,
    /// Allows the service to recover a dead letter automatically again.
    Unhold,
    /// Marks a dead letter as given up, so that it is never retried.
    GiveUp,
    /// Asks the service to recover a dead letter.
    RetryByService,
    /// Appends a note to a dead letter.
    Note,
    /// Asks the service to recover dead letters, like its sweep for a new generation.
    Sweep,
    /// Asks the service to release the dead letters that it holds for one error.
    ReleaseCohort,
    /// Deletes finished dead letters.
    Purge,
    /// Deletes the dead letters and saved rows of a stream that the service has purged.
    Erase,
    /// Brings purged dead letters back.
    Restore,
    /// Puts a dead letter's message into its work table with another body, as a new message.
    Edit,
    /// Inserts dead letters from a file.
    Import,
    /// Marks findings as resolved.
    Resolve,
    /// Reverses the completed steps of a saga.
    Compensate,
    /// Finishes a saga successfully.
    Complete,
    /// Repairs a saga by a policy.
    Reconcile,
    /// Reverses an earlier operation.
    Undo,
    /// Runs a runbook. The operations of its steps are children of this one.
    Runbook,
    /// Stops watching a job that no longer runs.
    Retire,
    /// Silences a check for a time.
    Acknowledge,
    /// Sets which changes need approval.
    Policy,
    /// Reads the contents of messages, and changes nothing.
    Look,
    /// Removes the row images of old operations from the audit log.
    Prune,
    /// Creates or upgrades the `whizbang_operator` schema.
    Migrate,
    /// A request that a runner refused to execute. It changes nothing.
    Request,
}

/// How an action can let a message run. SQL asks with the macro `has_effect`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::EnumString)]
#[strum(serialize_all = "kebab-case")]
pub enum MessageEffect {
    /// It puts a dead letter's message into its queue.
    Requeues,
    /// It queues a message again that has already run.
    Repeats,
    /// It gives a queued message its earlier schedule back.
    Resumes,
    /// It lets a worker claim a queued message, now or at a given time.
    MakesDue,
    /// It lets the service requeue a dead letter.
    HandsToService,
    /// It adds dead letters, which the service may be allowed to requeue.
    Adds,
    /// It reverses another change, which may have stopped a message.
    Reverts,
    /// It takes a message out of its queue, so that those behind it can run.
    FreesFollowers,
    /// It stops a message, but may do so for less time than before.
    Postpones,
    Nothing,
}

impl ChangeAction {
    /// Whether the action repairs a single saga.
    pub const fn is_repair(self) -> bool {
        matches!(self, Self::Compensate | Self::Complete | Self::Reconcile)
    }

    /// There is no `_` arm, so a new action doesn't compile until it has decided.
    pub const fn effect(self) -> MessageEffect {
        match self {
            Self::Replay | Self::Edit => MessageEffect::Requeues,
            Self::Redeliver => MessageEffect::Repeats,
            Self::Unpark => MessageEffect::Resumes,
            Self::Retry | Self::Release => MessageEffect::MakesDue,
            Self::Unhold | Self::RetryByService | Self::Sweep | Self::ReleaseCohort => {
                MessageEffect::HandsToService
            }
            Self::Import => MessageEffect::Adds,
            Self::Undo => MessageEffect::Reverts,
            Self::Promote => MessageEffect::FreesFollowers,
            Self::Park | Self::Hold => MessageEffect::Postpones,
            Self::SetAside
            | Self::Rebuild
            | Self::GiveUp
            | Self::Note
            | Self::Purge
            | Self::Erase
            | Self::Restore
            | Self::Resolve
            | Self::Compensate
            | Self::Complete
            | Self::Reconcile
            | Self::Runbook
            | Self::Retire
            | Self::Acknowledge
            | Self::Policy
            | Self::Look
            | Self::Prune
            | Self::Migrate
            | Self::Request => MessageEffect::Nothing,
        }
    }

    /// Whether any of its changes needs the guards for a message that will run.
    pub const fn can_let_messages_run(self) -> bool {
        !matches!(self.effect(), MessageEffect::Nothing)
    }

    /// Whether it makes its own messages run, so that there are outcomes to watch.
    pub const fn runs_messages(self) -> bool {
        use MessageEffect::{MakesDue, Repeats, Requeues, Resumes};
        matches!(self.effect(), Requeues | Repeats | Resumes | MakesDue)
    }

    /// Whether it takes messages out of the dead letters, now or through the service. The SQL macro
    /// of the same name has the same rule.
    pub const fn revives_dead_letters(self) -> bool {
        use MessageEffect::{HandsToService, Requeues};
        matches!(self.effect(), Requeues | HandsToService)
    }

    /// Whether `undo` can reverse the action. Purged rows are brought back with `restore` instead,
    /// and an undo is reversed by making the change again.
    pub const fn can_be_undone(self) -> bool {
        !matches!(
            self,
            Self::Purge
                | Self::Redeliver
                | Self::Rebuild
                | Self::SetAside
                | Self::Erase
                | Self::Restore
                | Self::Undo
                | Self::Runbook
                | Self::Resolve
                | Self::Compensate
                | Self::Complete
                | Self::Reconcile
                | Self::Retire
                | Self::Acknowledge
                | Self::Policy
                | Self::Look
                | Self::Prune
                | Self::Migrate
                | Self::Request
        )
    }

    /// Whether an operator can plan the action first, and run it later with `operation apply`.
    pub const fn can_be_planned(self) -> bool {
        !matches!(
            self,
            Self::Edit
                | Self::Reconcile
                | Self::Runbook
                | Self::Retire
                | Self::Acknowledge
                | Self::Policy
                | Self::Look
                | Self::Prune
                | Self::Migrate
                | Self::Request
        )
    }

    /// Whether the action writes to the service's tables as well as to the audit log.
    pub const fn changes_the_service(self) -> bool {
        !matches!(
            self,
            Self::Resolve
                | Self::Retire
                | Self::Acknowledge
                | Self::Policy
                | Self::Look
                | Self::Prune
                | Self::Migrate
                | Self::Request
                | Self::Runbook
        )
    }

    pub const ALL: &[Self] = <Self as strum::VariantArray>::VARIANTS;

    /// The name in records, JSON and messages.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl StoredName for ChangeAction {
    fn stored_name(self) -> &'static str {
        self.name()
    }

    fn from_stored_name(name: &str) -> Option<Self> {
        name.parse().ok()
    }
}

/// The row that an item of a change refers to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ItemTarget {
    pub source_table: Recorded<ItemTable>,
    /// The message id, or `event_work_id` for a projection item.
    pub message_id: Uuid,
    /// Set if the item is a dead letter.
    pub dead_letter_id: Option<Uuid>,
    pub stream_id: Option<Uuid>,
}

impl ItemTarget {
    /// Returns `None` if the item is neither a dead letter nor a work row.
    pub fn row(&self) -> Option<ItemRow> {
        if let Some(id) = self.dead_letter_id {
            return Some(ItemRow { table: None, id });
        }

        let mut tables = WorkTable::ALL.into_iter();
        let table = tables.find(|table| self.source_table.is(*table))?;
        Some(ItemRow {
            table: Some(table),
            id: self.message_id,
        })
    }
}

/// Identifies a work row, or a dead letter if it has no table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ItemRow {
    pub table: Option<WorkTable>,
    pub id: Uuid,
}

impl ItemRow {
    pub fn by_table(rows: &[Self]) -> BTreeMap<Option<WorkTable>, Vec<Uuid>> {
        let mut ids: BTreeMap<_, Vec<Uuid>> = BTreeMap::new();
        for row in rows {
            ids.entry(row.table).or_default().push(row.id);
        }
        ids
    }
}

/// One item of a plan: a row, the objections to changing it, and the intended effect.
#[derive(Clone, Debug)]
pub struct PlannedItem<F> {
    /// The id as the operator gave it.
    pub requested_id: Uuid,
    /// The row, or `None` if the id matches no row or several.
    pub target: Option<ItemTarget>,
    pub objections: Vec<Objection>,
    pub warnings: Vec<Warning>,
    pub effects: Vec<Effect>,
    /// The action-specific data about the row, or `None` if there is no readable row.
    pub facts: Option<F>,
}

impl<F> PlannedItem<F> {
    pub fn map_facts<G>(self, convert: impl FnOnce(F) -> G) -> PlannedItem<G> {
        PlannedItem {
            requested_id: self.requested_id,
            target: self.target,
            objections: self.objections,
            warnings: self.warnings,
            effects: self.effects,
            facts: self.facts.map(convert),
        }
    }

    pub fn dead_letter_id(&self) -> Option<Uuid> {
        self.target.as_ref()?.dead_letter_id
    }

    /// Creates the item for an id that matches no row.
    pub fn not_found(requested_id: Uuid, message: impl Into<Sentences>) -> Self {
        Self::without_row(
            requested_id,
            Objection::new(ObjectionCode::NotFound, message),
        )
    }

    /// Creates the item for an id that matches several rows.
    pub fn ambiguous(requested_id: Uuid, message: impl Into<Sentences>) -> Self {
        Self::without_row(
            requested_id,
            Objection::new(ObjectionCode::Ambiguous, message),
        )
    }

    /// Creates the item for a row that can't be read, and so can't be checked. `problem` names the
    /// column and what is wrong with it.
    pub fn unreadable(requested_id: Uuid, target: ItemTarget, problem: &str) -> Self {
        let objection = Objection::new(
            ObjectionCode::Unreadable,
            format!("The row could not be read ({problem})."),
        );
        Self {
            target: Some(target),
            ..Self::without_row(requested_id, objection)
        }
    }

    pub fn without_row(requested_id: Uuid, objection: Objection) -> Self {
        Self {
            requested_id,
            target: None,
            objections: vec![objection],
            warnings: Vec::new(),
            effects: Vec::new(),
            facts: None,
        }
    }

    pub fn has_objection(&self, code: ObjectionCode) -> bool {
        self.objections.iter().any(|known| known.code == code)
    }

    /// The objections that none of `overrides` overrides.
    pub fn remaining_objections<'a>(
        &'a self,
        overrides: &'a [&'static str],
    ) -> impl Iterator<Item = &'a Objection> {
        self.objections
            .iter()
            .filter(|objection| objection.applies_despite(overrides))
    }

    /// The objections that one of `overrides` overrides.
    pub fn overridden_objections<'a>(
        &'a self,
        overrides: &'a [&'static str],
    ) -> impl Iterator<Item = &'a Objection> {
        self.objections
            .iter()
            .filter(|objection| !objection.applies_despite(overrides))
    }

    /// The objections to report.
    ///
    /// If some cannot be overridden, only those are returned: a flag for the others would not help.
    pub fn decisive_objections(&self, overrides: &[&'static str]) -> Vec<&Objection> {
        let (fixed, overridable): (Vec<_>, Vec<_>) = self
            .objections
            .iter()
            .filter(|objection| objection.applies_despite(overrides))
            .partition(|objection| objection.flag.is_none());
        if fixed.is_empty() { overridable } else { fixed }
    }

    /// Whether the item would be changed.
    pub fn is_ready(&self, overrides: &[&'static str]) -> bool {
        self.facts.is_some() && self.remaining_objections(overrides).next().is_none()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::EnumString, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum ItemResult {
    Done,
    /// Left alone because of its state.
    Skipped,
    /// The id does not match exactly one row, or the server refused the change.
    Failed,
    /// Not processed yet. In a preview, the item would be changed.
    Pending,
}

impl ItemResult {
    /// The name used in the audit log and in JSON.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl StoredName for ItemResult {
    fn stored_name(self) -> &'static str {
        self.name()
    }

    fn from_stored_name(name: &str) -> Option<Self> {
        name.parse().ok()
    }
}

/// The result for one item, as it is recorded and shown.
#[derive(Clone, Debug)]
pub struct ItemOutcome {
    /// The id as the operator gave it. In a stored record, it may be any text.
    pub requested_id: String,
    /// The row, or `None` if the id matches no row or several.
    pub target: Option<ItemTarget>,
    pub result: ItemResult,
    /// A stable code for how the item was changed, or why it was not.
    pub code: Option<String>,
    /// What a verb has done to the item, or would do.
    pub effects: Vec<Effect>,
    /// Why the item was not changed, or what a change without a verb does.
    pub explanation: String,
    /// The objections that `explanation` describes. They are not recorded.
    pub objections: Vec<Objection>,
    pub warnings: Vec<Warning>,
    /// The fields that identify or describe the row after the change.
    pub after: Value,
}

impl ItemOutcome {
    /// Records that the item was not changed, and why.
    #[must_use]
    pub fn unchanged(self, result: ItemResult, code: ObjectionCode) -> Self {
        Self {
            result,
            code: Some(code.name().to_owned()),
            ..self
        }
    }

    /// Describes the change, or why it was not made, for JSON and the audit log.
    pub fn message(&self) -> String {
        if self.effects.is_empty() {
            self.explanation.clone()
        } else {
            effect::describe_one(&self.effects).to_string()
        }
    }

    /// The message for the audit log. It notes when the configuration allowed late delivery, which
    /// the recorded command line doesn't show.
    pub fn recorded_message(&self) -> String {
        let mut warnings = self.warnings.iter();
        match warnings.find(|it| it.kind == WarningKind::AllowedToBeLate) {
            Some(allowance) if self.result == ItemResult::Done => {
                format!("{} {}", self.message(), allowance.about_one)
            }
            _ => self.message(),
        }
    }

    pub fn objection_code(&self) -> Option<ObjectionCode> {
        ObjectionCode::from_recorded(self.code.as_deref())
    }

    /// Creates the outcome of an item that is not a row.
    pub fn new(
        requested_id: impl Into<String>,
        result: ItemResult,
        explanation: impl Into<String>,
    ) -> Self {
        Self {
            requested_id: requested_id.into(),
            target: None,
            result,
            code: None,
            effects: Vec::new(),
            explanation: explanation.into(),
            objections: Vec::new(),
            warnings: Vec::new(),
            after: Value::Null,
        }
    }
}

/// The number of an operation's items with each result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ItemTally {
    pub done: u64,
    pub skipped: u64,
    pub failed: u64,
    /// Items not processed yet. In a preview, the items that would be changed.
    pub pending: u64,
}

impl ItemTally {
    pub fn from_outcomes(outcomes: &[ItemOutcome]) -> Self {
        let mut tally = Self::default();
        for outcome in outcomes {
            tally.add(outcome.result);
        }
        tally
    }

    pub fn add(&mut self, result: ItemResult) {
        *match result {
            ItemResult::Done => &mut self.done,
            ItemResult::Skipped => &mut self.skipped,
            ItemResult::Failed => &mut self.failed,
            ItemResult::Pending => &mut self.pending,
        } += 1;
    }

    /// The total number of items.
    pub fn matched(&self) -> u64 {
        self.done + self.skipped + self.failed + self.pending
    }

    /// The totals as fields of a report's `summary`.
    pub fn summary_fields(&self) -> Vec<(&'static str, Value)> {
        vec![
            ("matched", json!(self.matched())),
            ("done", json!(self.done)),
            ("skipped", json!(self.skipped)),
            ("failed", json!(self.failed)),
            ("pending", json!(self.pending)),
        ]
    }
}

/// The person or job that makes a change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Actor {
    /// `--actor`, or the OS user at this host.
    pub name: String,
    pub os_user: String,
    pub host: String,
    /// The runbook's operation, if this is one of its steps.
    pub parent_operation: Option<Uuid>,
    /// The environments whose approval rules apply: `production`, the profile's own, or both.
    pub environments: Vec<String>,
}

impl Actor {
    /// The environment for the audit log's column.
    pub fn environment(&self) -> Option<String> {
        self.environments.first().cloned()
    }

    /// Adds the other environment to an operation's selection, where the policy looks for it.
    pub fn add_second_environment(&self, selection: &Value) -> Value {
        let mut selection = selection.clone();
        if let Some(name) = self.environments.get(1)
            && let Some(fields) = selection.as_object_mut()
        {
            fields.insert("environment".to_owned(), name.as_str().into());
        }
        selection
    }
}
