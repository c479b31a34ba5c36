//! The transaction that may change rows, and the description of the change.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Deref, DerefMut};

use serde_json::Value;
use uuid::Uuid;

use super::read::ReadTx;
use super::statement::Statement;
use super::trial_memory::TrialMemory;
use crate::domain::change::{Actor, ChangeAction};
use crate::domain::stream_hold::StreamHold;
use crate::domain::tables::WorkTable;
use crate::error::{ExitStatus, Result};

/// Whether a transaction's changes are committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommitMode {
    /// Commit the changes and their audit record.
    Apply,
    /// Run the same statements, then roll back without recording anything.
    DryRun,
}

/// The description of an operation in the audit log, apart from its items.
#[derive(Clone, Debug)]
pub struct OperationSpec {
    /// A UUIDv7, so that operations sort by time.
    pub operation_id: Uuid,
    pub action: ChangeAction,
    pub actor: Actor,
    pub reason: String,
    pub ticket: Option<String>,
    /// The ids or filter that selected the items.
    pub selection: Value,
    /// The options that affect the change.
    pub parameters: Value,
    /// The command line after redaction.
    pub argv: Vec<String>,
    /// The ids as the operator gave them, so that the record of a failure can list them too.
    pub requested_ids: Vec<String>,
}

/// A transaction that may change rows; its audit record is written when it ends.
///
/// It cannot be made or committed from outside:
///
/// ```compile_fail
/// # async fn commit(tx: whizbang::testing::AuditedTx<'_>) {
/// tx.commit().await;
/// # }
/// ```
pub struct AuditedTx<'c> {
    pub(in crate::store) read: ReadTx<'c>,
    /// The operation whose rows are being changed.
    pub(in crate::store) spec: OperationSpec,
    reason_with_ticket: String,
    /// Whether this transaction has recorded the current value of `parameters`.
    pub(in crate::store) parameters_recorded: bool,
    /// How many savepoints [`try_in_savepoint`](Self::try_in_savepoint) has set.
    savepoint_count: u32,
    pub(in crate::store) mode: CommitMode,
    /// The ordinal of the first item of this transaction's chunk, which identifies the chunk.
    chunk: Option<i32>,
    /// The ordinals of items that are already fully recorded.
    recorded_ordinals: BTreeSet<i32>,
    /// Whether it writes a record of the operation, which can show what became of a lost commit.
    pub(in crate::store) has_audit_record: bool,
    /// Whether this transaction stores a plan.
    pub(in crate::store) saves_plan: bool,
    pub(in crate::store) trial_memory: TrialMemory,
    /// The rows that are locked only to keep their streams in order.
    pub(in crate::store) held_rows: BTreeMap<WorkTable, BTreeSet<Uuid>>,
    pub(in crate::store) failed_holds: BTreeMap<Uuid, StreamHold>,
}

impl<'c> Deref for AuditedTx<'c> {
    type Target = ReadTx<'c>;

    fn deref(&self) -> &ReadTx<'c> {
        &self.read
    }
}

impl<'c> DerefMut for AuditedTx<'c> {
    fn deref_mut(&mut self) -> &mut ReadTx<'c> {
        &mut self.read
    }
}

impl<'c> AuditedTx<'c> {
    /// Wraps `read` for the operation `spec`. A caller that commits the transaction and its record
    /// itself also passes `CommitMode::Apply`.
    pub(in crate::store) fn new(
        mut read: ReadTx<'c>,
        spec: &OperationSpec,
        mode: CommitMode,
    ) -> Self {
        if mode == CommitMode::Apply {
            read.remembered = None;
        }
        let ticket = spec.ticket.as_ref().map(|ticket| format!(" [{ticket}]"));

        Self {
            read,
            spec: spec.clone(),
            reason_with_ticket: spec.reason.clone() + &ticket.unwrap_or_default(),
            parameters_recorded: false,
            savepoint_count: 0,
            mode,
            chunk: None,
            recorded_ordinals: BTreeSet::new(),
            has_audit_record: false,
            saves_plan: false,
            trial_memory: TrialMemory::default(),
            held_rows: BTreeMap::new(),
            failed_holds: BTreeMap::new(),
        }
    }

    pub fn operation_id(&self) -> Uuid {
        self.spec.operation_id
    }

    pub fn action(&self) -> ChangeAction {
        self.spec.action
    }

    /// The action with its reason and ticket, on one line.
    pub fn summary(&self) -> String {
        format!("{}: {}", self.action().name(), self.reason_with_ticket)
    }

    pub fn reason_with_ticket(&self) -> &str {
        &self.reason_with_ticket
    }

    /// Replaces the recorded options with their resolved values, such as a time on the server's
    /// clock or a generation that was looked up.
    pub fn resolve_parameters(&mut self, parameters: Value) {
        self.parameters_recorded &= self.spec.parameters == parameters;
        self.spec.parameters = parameters;
    }

    pub fn parameters(&self) -> &Value {
        &self.spec.parameters
    }

    /// Marks this transaction as the chunk that starts at item `first_ordinal`.
    pub fn begin_chunk(&mut self, first_ordinal: i32) {
        self.chunk = Some(first_ordinal);
    }

    /// The first item of the chunk, if this transaction performs only part of an operation.
    pub fn chunk(&self) -> Option<i32> {
        self.chunk
    }

    /// Returns the streams that could not be held since the last call.
    pub fn take_failed_holds(&mut self) -> BTreeMap<Uuid, StreamHold> {
        std::mem::take(&mut self.failed_holds)
    }

    /// Marks these items as fully recorded.
    pub(in crate::store) fn mark_recorded(&mut self, ordinals: impl IntoIterator<Item = i32>) {
        self.recorded_ordinals.extend(ordinals);
    }

    pub(in crate::store) fn is_recorded(&self, ordinal: i32) -> bool {
        self.recorded_ordinals.contains(&ordinal)
    }

    /// Whether the transaction will be rolled back, in which case the ids it generates refer to
    /// nothing.
    pub fn is_dry_run(&self) -> bool {
        self.mode == CommitMode::DryRun
    }

    /// Describes what an error in this transaction rolls back. Earlier chunks stay committed.
    pub fn rollback_summary(&self) -> &'static str {
        if self.chunk().is_some() {
            "the current chunk was not applied"
        } else {
            "nothing was changed"
        }
    }

    /// Turns the transaction into a dry run.
    pub(in crate::store) fn make_dry_run(&mut self) {
        self.mode = CommitMode::DryRun;
    }

    /// Runs `work` for another operation, and then returns to this one.
    pub(in crate::store) async fn switch_to<T>(
        &mut self,
        spec: &OperationSpec,
        work: impl AsyncFnOnce(&mut Self) -> Result<T>,
    ) -> Result<T> {
        let own_spec = std::mem::replace(&mut self.spec, spec.clone());
        let own_chunk = self.chunk.take();
        let own_ordinals = std::mem::take(&mut self.recorded_ordinals);
        let parameters_recorded = self.parameters_recorded;
        self.read.remembered = None;
        self.forget_prefetched();

        let result = work(self).await;

        self.spec = own_spec;
        self.chunk = own_chunk;
        self.recorded_ordinals = own_ordinals;
        self.parameters_recorded = parameters_recorded;
        result
    }

    /// Runs a statement and returns the number of rows it changed.
    pub(in crate::store) async fn execute(
        &mut self,
        error_context: &str,
        statement: Statement,
    ) -> Result<u64> {
        let replies = self.read.run(error_context, vec![statement]).await?;
        Ok(replies.iter().map(|reply| reply.rows_affected).sum())
    }

    /// Runs `work` in a savepoint.
    ///
    /// If the server refuses it ([`ExitStatus::Failed`]), only `work` is rolled back and the
    /// refusal is returned as the inner error. Any other failure is returned as the outer error.
    pub async fn try_in_savepoint<T>(
        &mut self,
        work: impl AsyncFnOnce(&mut Self) -> Result<T>,
    ) -> Result<Result<T>> {
        let recorded_ordinals = self.recorded_ordinals.clone();

        // The name is unique, so that a savepoint that was never set can't be mistaken for an outer
        // one.
        self.savepoint_count += 1;
        let savepoint = format!("SAVEPOINT attempt_{}", self.savepoint_count);
        self.read.queue.push(savepoint.clone());
        self.forget_prefetched();

        match work(self).await {
            Ok(value) => {
                self.read
                    .queue
                    .push_deferred(format!("RELEASE {savepoint}"));
                Ok(Ok(value))
            }
            Err(error) if error.status() == ExitStatus::Failed => {
                self.recorded_ordinals = recorded_ordinals;
                let rollback = format!("ROLLBACK TO {savepoint}; RELEASE {savepoint}");
                self.read
                    .run_control("roll back to the savepoint", &rollback)
                    .await?;
                Ok(Err(error))
            }
            Err(error) => Err(error),
        }
    }
}
