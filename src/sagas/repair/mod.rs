//! Repairs one saga, as a stored operation that later attempts continue.
//!
//! An attempt probes, records the start, runs the effect, probes again and records the result.
//! Before the effect, a compensation also holds the saga's messages and repeats the probes. A job
//! also checks, before and after that, that the saga is quiet.
//!
//! Only one session at a time repairs a saga. An operation runs its effect at most once, and stays
//! open until the participants have confirmed or refuted it.

mod attempt;
mod checks;
mod confirm;
mod effect;
mod ending;
mod history;
pub mod hold;
mod leftovers;
mod preview;
mod quiet;
mod record;
mod result;
mod stop;
mod task;
mod unheld;

use uuid::Uuid;

use self::attempt::RepairSession;
pub use self::history::RepairHistory;
use self::leftovers::cancel_obsolete_plan;
pub use self::preview::{
    JobFindings, confirm_instead_of_repeating, find_warnings, plan_for_job, preview,
};
pub use self::record::{RepairOptions, exit_status, no_unique_saga_error};
use self::result::AttemptResult;
pub use self::task::{RepairInitiator, RepairTask};
use super::probe::Prober;
use crate::changes::consent::approver;
use crate::domain::change::ItemOutcome;
use crate::domain::saga::repair::{RepairKey, RepairState};
use crate::error::{ExitStatus, Result};
use crate::invocation::suggest::command;
use crate::session::context::Context;
use crate::store::operator::bulk;
use crate::store::operator::repairs::RepairRefusal;
use crate::store::postgres::named_lock::LockAttempt;
use crate::store::{AuditedTx, CommitMode, OperationSpec, UnfinishedWork};

/// The code of a job's repair whose plan waits for an approver.
pub const AWAITING_APPROVAL: &str = "awaiting-approval";

pub struct RepairReport {
    pub operation_id: Uuid,
    /// `None` if the repair was not started.
    pub state: Option<RepairState>,
    pub outcome: ItemOutcome,
    /// Whether the operation is still open, so that it can be continued.
    pub is_open: bool,
    /// `None` unless this attempt ran the statement or command.
    pub call: Option<CallOutcome>,
    /// Whether the probes afterwards showed that no money is left, even if another step remains.
    pub is_nothing_captured: bool,
}

#[derive(Clone)]
pub enum CallOutcome {
    /// It reported success, or the probes show that it took effect.
    Succeeded,
    /// It reported a failure, or timed out. The clause says how, and is safe to post.
    Failed(Option<String>),
}

/// Makes an attempt at the repair of operation `spec`, which is stored first if it is new.
///
/// If the connection is lost or the process is killed, the next attempt continues the operation.
pub async fn run(
    context: &mut Context<'_>,
    task: &RepairTask<'_>,
    spec: &OperationSpec,
    prober: &mut Prober,
) -> Result<RepairReport> {
    let id = spec.operation_id;
    context.console.announce_change(id);

    let (service, is_stored) = context
        .store
        .read(async |tx| {
            tx.capabilities().require_current_audit_log()?;
            let standing = bulk::fetch_standing(tx, id).await?;
            Ok((tx.capabilities().service.clone(), standing.is_some()))
        })
        .await?;
    let key = task.key(service);
    let refuse = |refusal| AttemptResult::refused(refusal).to_report(task, &key, id);

    // The lock lasts as long as this value.
    let lock = lock_saga(context, &key).await?;
    if let LockAttempt::Taken { holder, .. } = &lock {
        let mut report = refuse(RepairRefusal::locked_by(holder.clone()));
        report.is_open = is_stored;
        if !is_stored {
            let outcome = async |_: &mut AuditedTx<'_>| Ok(vec![report.outcome.clone()]);
            let store = &mut context.store;
            store
                .run_operation(spec, CommitMode::Apply, outcome)
                .await?;
        }
        return Ok(report);
    }

    if !is_stored {
        context.store.propose(spec).await?;
    }
    let history = RepairHistory::fetch(context, task.definition, &key.saga_id).await?;
    let Some(operation) = history.operation(id).cloned() else {
        let why = "its operation has ended in the meantime";
        return Ok(refuse(RepairRefusal::new("moved", why)));
    };

    // A job runs every night, and must not collect plans whose facts are out of date.
    let rivals = history.rivals_of(&operation);
    for plan in rivals.iter().filter(|plan| operation.replaces(plan)) {
        cancel_obsolete_plan(context, plan, spec).await;
    }

    if operation.awaits {
        if matches!(task.initiator, RepairInitiator::Person { .. }) {
            return Err(approver::awaiting_approval_error(id, spec.action.name()));
        }
        let approve = command!("operation approve {id}");
        let why = format!("the policy requires approval; ask an approver to run {approve}");
        let mut report = refuse(RepairRefusal::new(AWAITING_APPROVAL, why));
        report.is_open = true;
        return Ok(report);
    }

    let progress = context.store.progress();
    progress.set_unfinished(Some(UnfinishedWork::Repair(id)));
    let session = RepairSession {
        task,
        key: &key,
        spec,
        operation: &operation,
    };
    let report = session.run(context, history, prober).await;
    progress.set_unfinished(None);

    let report = report.map_err(|error| match error.status() {
        ExitStatus::Unavailable => error.hint(format!(
            "the repair of saga {} may or may not have taken effect; {} continues it, and won't \
             repeat any work",
            key.saga_id,
            command!("operation resume {id}")
        )),
        _ => error,
    })?;
    if report.state == Some(RepairState::Done) {
        for plan in &rivals {
            cancel_obsolete_plan(context, plan, spec).await;
        }
    }
    Ok(report)
}

/// Locks the saga for the whole attempt. This keeps other sessions out, and proves to the next
/// holder of the lock that this attempt has ended.
async fn lock_saga(context: &mut Context<'_>, key: &RepairKey) -> Result<LockAttempt> {
    // The shape `busy_operations` builds the same name.
    let name = format!("repair {} {} {}", key.service, key.saga, key.saga_id);
    context.store.try_lock(&[name]).await
}
