//! Says what a recorded change has done, for someone who takes over the shift.

use serde::Deserialize;

use crate::commands::audit::list::format_item_counts;
use crate::domain::operation::OperationState;
use crate::domain::saga::repair::{RepairFacts, SagaRepair};
use crate::sagas::repair::RepairOptions;
use crate::store::operator::audit::AuditedOperation;

pub(super) fn describe(operation: &AuditedOperation) -> String {
    describe_repair(operation).unwrap_or_else(|| format_item_counts(operation))
}

fn describe_repair(operation: &AuditedOperation) -> Option<String> {
    let options = RepairOptions::deserialize(&operation.parameters).ok()?;
    let repair = SagaRepair::from_name(&options.repair)?;
    let saga = format!("the {} saga {}", options.saga, options.saga_id);

    let facts = options.facts.as_ref();
    let refund = facts.and_then(RepairFacts::refund);
    let work = match (repair, refund, facts.and_then(RepairFacts::money)) {
        _ if options.confirms.is_some() => {
            format!("a check of the earlier {} of {saga}", repair.noun())
        }
        (SagaRepair::Compensate, Some(refund), _) => format!("a refund of {refund} for {saga}"),
        (_, _, Some(amount)) => format!("a {} of {saga}, worth {amount}", repair.noun()),
        (_, _, None) => format!("a {} of {saga}", repair.noun()),
    };

    let result = match operation.state {
        _ if operation.done > 0 => "done",
        _ if operation.failed > 0 => "failed",
        OperationState::AwaitingApproval => "waiting for approval",
        OperationState::Planned => "planned",
        OperationState::Cancelled => "plan cancelled or rejected",
        _ if operation.skipped > 0 => "attempt skipped",
        _ => "begun, but not confirmed",
    };
    Some(format!("{result}: {work}"))
}
